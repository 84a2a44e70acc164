/**
 * The database names the oldest gateway that may write to it, and a trigger on every table refuses older ones. A
 * gateway's version is the number of its newest migration. See docs/adr/0081-one-fence-for-outdated-gateways.md.
 */
import { type Exec, type Queries, StoreUnavailableError } from './store.ts';

/** The migration that creates `min_writer` and the trigger function. */
const FENCE_MIGRATION = 43;

export const OUTDATED = 'this gateway is outdated: a newer one has migrated the database';

/** Returns the `application_name` by which the trigger knows a gateway's version. */
export const writerName = (version: number): string => `quorum-operator-signer/${version}`;

/** The fence refused a write. The connection is intact, and reads still work. */
export class OutdatedGatewayError extends StoreUnavailableError {
  readonly isOutdated = true;

  constructor() {
    super(OUTDATED);
  }
}

/** Rethrows the trigger's refusal as an OutdatedGatewayError, and returns for any other error. */
export function throwIfFenced(error: unknown): void {
  if ((error as { constraint?: string }).constraint === 'min_writer') throw new OutdatedGatewayError();
}

/** Lists the tables of the database's user. A partition is written through its parent. */
function ownTables(queries: Queries): Promise<{ name: string; isFenced: boolean }[]> {
  return queries.query(
    `SELECT oid::regclass::text AS name,
       EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname = 'refuse_if_outdated') AS "isFenced"
     FROM pg_class c WHERE relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema())
       AND relkind IN ('r', 'p') AND NOT relispartition AND pg_has_role(relowner, 'USAGE') ORDER BY 1`,
  );
}

/** Waits for running writes, and holds back new ones until the transaction ends. Each write then precedes a migration or meets its fence. */
export async function stopWriters(queries: Queries, exec: Exec): Promise<void> {
  // A signature holds a row of `nonces`, and writes the audit log on a second connection. Let it finish first.
  await exec('LOCK TABLE nonces IN EXCLUSIVE MODE');
  const names = (await ownTables(queries)).map(({ name }) => name);
  await exec(`LOCK TABLE ${names.join(', ')} IN SHARE ROW EXCLUSIVE MODE`);
}

/** Refuses writes by gateways that lack migration `version`, also to the tables that it has created. */
export async function raiseFence(queries: Queries, exec: Exec, version: number): Promise<void> {
  if (version < FENCE_MIGRATION) return;
  await queries.query('UPDATE database_identity SET min_writer = greatest(min_writer, $1)', [version]);
  const triggers = (await ownTables(queries))
    .filter(({ isFenced }) => !isFenced)
    .map(
      ({ name }) => `CREATE TRIGGER refuse_if_outdated BEFORE INSERT OR UPDATE OR DELETE ON ${name}
        FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_outdated();`,
    );
  await exec(triggers.join('\n'));
}
