import type { Queries } from './store.ts';

/** SQL: a text that changes whenever administrators confirm policies, accounts, issuers or payees. */
export const RULES_VERSION = `concat(
  (SELECT string_agg(concat(record ->> 'revision', ' ', record ->> 'version'), ' ' ORDER BY organization) FROM administrator_quorums),
  '/', (SELECT string_agg(version, ' ' ORDER BY organization) FROM own_payees))`;

export async function readRulesVersion(queries: Queries): Promise<string> {
  const [row] = await queries.query<{ version: string }>(`SELECT ${RULES_VERSION} AS version`, [], 'rules-version');
  return row!.version;
}
