import type { Queries } from '../../adapters/store/store.ts';

/**
 * Returns for each reference whether it is new: no stored payment or approval request of any account, and no other
 * reference of the list, looks the same. Only other references need the checks of payments/references.ts.
 */
export async function areNewReferences(queries: Queries, references: readonly string[]): Promise<boolean[]> {
  if (references.length === 0) return [];
  const rows = await queries.query<{ key: string; uses: number }>(
    `SELECT spellings[1] AS key, (cardinality(spellings) - 1 + (SELECT count(*) FROM payments WHERE reference = spellings[1])
       + (SELECT count(*) FROM approval_requests WHERE reference = spellings[1]))::int AS uses
     FROM json_array_elements_text($1::json) WITH ORDINALITY AS wanted (given, n), reference_spellings(given) AS spellings
     ORDER BY n`,
    [JSON.stringify(references)],
    'references-uses',
  );
  const byKey = Map.groupBy(rows, ({ key }) => key);
  return rows.map(({ key, uses }) => uses === 0 && byKey.get(key)!.length === 1);
}
