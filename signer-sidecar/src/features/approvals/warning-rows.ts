/** The warnings about how a request's text was read. They are stored for its approvers, because the text is not. */
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Queries } from '../../adapters/store/store.ts';

export async function insertWarnings(queries: Queries, id: string, warnings: readonly FileProblem[]): Promise<void> {
  if (warnings.length === 0) return;
  await queries.query(
    `INSERT INTO approval_warnings SELECT $1, n, warning
     FROM json_array_elements_text($2::json) WITH ORDINALITY AS w (warning, n)`,
    [id, JSON.stringify(warnings.map((warning) => JSON.stringify(warning)))],
  );
}

export async function storedWarnings<Warning extends FileProblem>(queries: Queries, id: string): Promise<Warning[]> {
  const sql = 'SELECT warning FROM approval_warnings WHERE approval_id = $1 ORDER BY n';
  return (await queries.query<{ warning: string }>(sql, [id])).map(({ warning }) => JSON.parse(warning));
}
