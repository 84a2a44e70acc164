/**
 * Records the outcome of private transactions as the organization's private state has it. The observer also watches
 * consensus, so it does not wait for a party and records the outcome as unknown. This check follows behind and corrects
 * unknown outcomes, and stored ones that came from a node without Tessera.
 */
import type { LineOutput } from '@quorum-operator/common/formats/logs/output.ts';
import type { FullBlock } from '../../adapters/geth/block-reader.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { getReceipts } from '../../adapters/geth/receipts.ts';
import { isPrivateV, type RpcReceipt } from '../../adapters/geth/rpc-types.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { type LineContext, lineHead, outcomeOf } from './events.ts';

/** Per step: blocks to search, and blocks with private transactions to check. */
const RANGE = 50_000;
const BLOCKS_AT_ONCE = 50;
/** A party that answers is not this many blocks behind, so an older receipt that it lacks is beyond its `--txlookuplimit`. */
const MAX_PARTY_LAG = 1_000;

interface Row {
  block: string | number;
  index: number;
  time: Date | string;
  hash: string;
  to: string | null;
  contract: string | null;
  status: number | null;
}

/**
 * @returns per hash the receipt, null if the party does not have it yet, or undefined if the Tesseras disagree
 * @throws RpcError if the private state is unavailable
 */
async function privateReceipts(
  state: ChainClient,
  hashes: readonly string[],
): Promise<(RpcReceipt | null | undefined)[]> {
  const receipts: (RpcReceipt | null | undefined)[] = [];
  for (let at = 0; at < hashes.length; at += 100) {
    for (const receipt of await getReceipts(state, hashes.slice(at, at + 100)))
      receipts.push(receipt instanceof Error ? undefined : receipt);
  }
  return receipts;
}

export class PrivateOutcomes {
  readonly #store: Queries;
  readonly #state: PrivateState;
  readonly #output: LineOutput;
  readonly #context: LineContext;

  constructor(store: Queries, state: PrivateState, output: LineOutput, context: LineContext) {
    this.#store = store;
    this.#state = state;
    this.#output = output;
    this.#context = context;
  }

  /** Replaces the receipts of private transactions with a party's receipts. Never rejects. */
  async apply(blocks: FullBlock[]): Promise<FullBlock[]> {
    const hashes = blocks.flatMap(({ block }) =>
      block.transactions.flatMap(({ hash, v }) => (isPrivateV(v) ? hash : [])),
    );
    if (hashes.length === 0 || this.#state.tesseras().length === 0) return blocks;
    const receipts = await privateReceipts(this.#state, hashes).catch(() => []);
    const ofParty = new Map(hashes.map((hash, at) => [hash, receipts[at]]));
    const unknown = new Set(hashes.filter((hash) => !ofParty.get(hash)));
    return blocks.map((full) => ({
      ...full,
      receipts: full.receipts.map((receipt, at) => ofParty.get(full.block.transactions[at]!.hash) ?? receipt),
      unknown,
    }));
  }

  /** Moves the cursor back to `block`, because the blocks from there on are about to be written. */
  async reopen(block: number): Promise<void> {
    await this.#store.query('UPDATE ledger_private_outcomes SET next_block = $1 WHERE next_block > $1', [block]);
  }

  /**
   * Checks the next range of blocks.
   * @param before the lowest block that the observer has not written yet
   * @returns whether more blocks are ready to check
   * @throws RpcError if the private state is unavailable
   */
  async step(before: number): Promise<boolean> {
    if (this.#state.tesseras().length === 0) return false;
    const [cursor] = await this.#store.query<{ next_block: string }>('SELECT next_block FROM ledger_private_outcomes');
    const from = Number(cursor?.next_block ?? 0);
    if (from >= before) return false;
    const end = Math.min(from + RANGE, before);
    const blocks = await this.#store.query<{ block: string }>(
      'SELECT block FROM ledger_blocks WHERE block >= $1 AND block < $2 AND private > 0 ORDER BY block LIMIT $3',
      [from, end, BLOCKS_AT_ONCE],
    );
    const rows = await this.#store.query<Row>(
      `SELECT block, index, time, hash, "to", contract, status FROM ledger_transactions
       WHERE block = ANY($1::bigint[]) AND kind = 'private' ORDER BY block, index`,
      [blocks.map(({ block }) => Number(block))],
    );
    const receipts = await privateReceipts(
      this.#state,
      rows.map(({ hash }) => hash),
    );
    if (rows.some(({ block }, at) => receipts[at] === null && Number(block) + MAX_PARTY_LAG > before)) return false;
    for (const [at, row] of rows.entries()) if (receipts[at] !== null) await this.#correct(row, receipts[at]);
    const next = blocks.length === BLOCKS_AT_ONCE ? Number(blocks.at(-1)!.block) + 1 : end;
    await (cursor === undefined
      ? this.#store.query('INSERT INTO ledger_private_outcomes (next_block) VALUES ($1) ON CONFLICT DO NOTHING', [next])
      : this.#store.query('UPDATE ledger_private_outcomes SET next_block = $1 WHERE next_block = $2', [next, from]));
    return next < before;
  }

  async #correct(row: Row, receipt: RpcReceipt | undefined): Promise<void> {
    const { status, contract } = outcomeOf(row.to, receipt);
    // Only a party can report a failure, so a stored failure is correct.
    if (row.status === 0 || (status === row.status && contract === row.contract)) return;
    const block = Number(row.block);
    const line = { event: 'outcome', block, index: row.index, hash: row.hash, contract, status };
    await this.#output.write([
      lineHead(this.#context, new Date(row.time).toISOString()) + JSON.stringify(line).slice(1),
    ]);
    await this.#store.query(
      `WITH corrected AS (
         UPDATE ledger_transactions SET status = $3, contract = $4
         WHERE block = $1 AND index = $2 AND status IS NOT DISTINCT FROM $5::smallint AND contract IS NOT DISTINCT FROM $6::text
         RETURNING block)
       UPDATE ledger_blocks SET failed = failed + $7, contracts = contracts + $8 WHERE block IN (SELECT block FROM corrected)`,
      [
        ...[block, row.index, status, contract, row.status, row.contract],
        Number(status === 0),
        Number(contract !== null) - Number(row.contract !== null),
      ],
    );
  }
}
