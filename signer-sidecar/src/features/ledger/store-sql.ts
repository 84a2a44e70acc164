/** SQL that stores event lines as rows. Column names match the lines' field names. */

const blockColumns =
  'block bigint, time timestamptz, hash text, parent text, proposer text, round integer, committers jsonb, missed jsonb, ' +
  'validators integer, seconds integer, transactions integer, public integer, private integer, markers integer, ' +
  'contracts integer, failed integer, gas bigint, "gasLimit" bigint';
const transactionColumns =
  'block bigint, index integer, time timestamptz, hash text, "from" text, "to" text, kind text, contract text, ' +
  'status smallint, gas bigint';
export const eventColumns =
  'id text, time timestamptz, event text, block bigint, node text, subject text, member text, detail jsonb';

const names = (columns: string) => columns.replace(/ (bigint|timestamptz|text|integer|jsonb|smallint|boolean)/g, '');

/** @param parameter a placeholder such as `$1`, bound to a JSON array of lines */
export function insert(table: string, columns: string, parameter: string, condition = ''): string {
  return `INSERT INTO ${table} (${names(columns)})
    SELECT ${names(columns)} FROM json_to_recordset(${parameter}::json) AS x (${columns})${condition}`;
}

/**
 * Stores a batch and advances the cursor atomically. Parameters: $1 new next block, $2 its predecessor, $3 scan ID, $4
 * old next block, $5 blocks, $6 transactions, $7 events.
 */
export const STORE = `WITH moved AS (
    UPDATE ledger_scans SET next_block = $1, previous = $2::jsonb,
      done_at = CASE WHEN last_block < $1 THEN now() END
    WHERE id = $3 AND next_block = $4 AND done_at IS NULL RETURNING id),
  blocks AS (${insert('ledger_blocks', blockColumns, '$5', ' WHERE EXISTS (SELECT FROM moved)')}),
  transactions AS (${insert('ledger_transactions', transactionColumns, '$6', ' WHERE EXISTS (SELECT FROM moved)')}),
  events AS (
    INSERT INTO ledger_events (${names(eventColumns)})
    SELECT id, time, event, block, node, subject, member,
      jsonb_strip_nulls(jsonb_build_object('voter', voter, 'authorize', authorize))
    FROM json_to_recordset($7::json) AS x (${eventColumns.replace('detail jsonb', 'voter text, authorize boolean')})
    WHERE EXISTS (SELECT FROM moved))
  SELECT id FROM moved`;
