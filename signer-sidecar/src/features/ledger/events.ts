/** Converts JSON-RPC blocks and receipts to events: one JSON line each, used for both the log and the database. */
import { type FullBlock, MalformedBlockError } from '../../adapters/geth/block-reader.ts';
import {
  isPrivateV,
  PRIVACY_MARKER,
  type RpcBlock,
  type RpcReceipt,
  type RpcTransaction,
} from '../../adapters/geth/rpc-types.ts';
import { readSealing, type Sealing } from './header.ts';
import { missedTurns } from './turns.ts';

/** `private`: v is 37 or 38. `marker`: a privacy marker transaction, which wraps a private one. */
export type TransactionKind = 'public' | 'private' | 'marker';

export interface Previous {
  hash: string;
  /** Block timestamp, as Unix time in seconds. */
  timestamp: number;
  proposer: string;
  validators: readonly string[];
}

export interface LineContext {
  consortium: string;
  organization: string;
  node: string;
  /** Returns the node name for a validator address, or undefined if the member directory does not list it. */
  memberOf(address: string): string | undefined;
}

export interface BlockEvents {
  number: number;
  hash: string;
  parentHash: string;
  timestamp: number;
  sealing: Sealing;
  missed: string[];
  seconds: number | undefined;
  gasUsed: number;
  line: string;
  transactions: { from: string; kind: TransactionKind; contract: boolean; failed: boolean }[];
  transactionLines: string[];
  /** Lines for votes and for added or removed validators. */
  eventLines: string[];
}

const ADDRESS = /^0x[0-9a-f]{40}$/;
const HASH = /^0x[0-9a-f]{64}$/;

/** Formats Unix seconds as RFC 3339 with milliseconds, clamped to the end of the year 9999. */
export function timeOf(timestamp: number): string {
  return new Date(Math.min(timestamp * 1000, 253_402_300_799_000)).toISOString();
}

/**
 * @param previous the previous block; undefined for the first observed block
 * @throws MalformedBlockError for invalid hashes, addresses or receipts, so that they never reach a line
 */
export function blockEvents(
  { block, receipts, unknown, validators }: FullBlock,
  previous: Previous | undefined,
  context: LineContext,
): BlockEvents {
  const sealing = readSealing(block, validators);
  const number = Number(block.number);
  const timestamp = Number(block.timestamp);
  if (!HASH.test(block.hash) || !HASH.test(block.parentHash) || !Number.isSafeInteger(number)) {
    throw new MalformedBlockError(`block ${block.number} is malformed`);
  }
  if (receipts.length !== block.transactions.length) {
    throw new MalformedBlockError(
      `block ${number} has ${block.transactions.length} transactions but ${receipts.length} receipts`,
    );
  }
  const seconds = previous === undefined ? undefined : timestamp - previous.timestamp;
  const missed = missedTurns(sealing.validators, previous?.proposer, sealing.round ?? 0);
  const head = lineHead(context, timeOf(timestamp));
  const transactions: BlockEvents['transactions'] = [];
  const transactionLines: string[] = [];
  const start = `${head}"event":"transaction","block":${number},"index":`;
  for (let index = 0; index < receipts.length; index += 1) {
    const { line, summary } = transaction(block, block.transactions[index]!, receipts[index] ?? undefined, unknown);
    transactions.push(summary);
    transactionLines.push(`${start}${index},${line}`);
  }
  const count = (test: (one: (typeof transactions)[number]) => boolean) => transactions.filter(test).length;
  const gasUsed = Number(block.gasUsed);
  const body = {
    event: 'block',
    block: number,
    hash: block.hash,
    parent: block.parentHash,
    proposer: sealing.proposer,
    member: context.memberOf(sealing.proposer),
    round: sealing.round,
    committers: sealing.committers,
    validators: sealing.validators.length,
    missed,
    seconds,
    transactions: transactions.length,
    public: count(({ kind }) => kind === 'public'),
    private: count(({ kind }) => kind === 'private'),
    markers: count(({ kind }) => kind === 'marker'),
    contracts: count(({ contract }) => contract),
    failed: count(({ failed }) => failed),
    gas: gasUsed,
    gasLimit: Number(block.gasLimit),
  };
  return {
    number,
    hash: block.hash,
    parentHash: block.parentHash,
    timestamp,
    sealing,
    missed,
    seconds,
    gasUsed,
    line: head + JSON.stringify(body).slice(1),
    transactions,
    transactionLines,
    eventLines: chainEvents(number, sealing, previous, context).map((event) => head + JSON.stringify(event).slice(1)),
  };
}

/** Returns the common prefix of event lines, an unclosed JSON object. `time` is the block's timestamp. */
export function lineHead({ consortium, organization, node }: LineContext, time: string): string {
  const fixed = { level: 30, time, program: 'ledger', consortium, organization, node };
  return `${JSON.stringify(fixed).slice(0, -1)},`;
}

function transaction(
  block: RpcBlock,
  { hash, from, to, v }: RpcTransaction,
  receipt: RpcReceipt | undefined,
  unknown: FullBlock['unknown'],
) {
  const contract = receipt?.contractAddress ?? null;
  if (!HASH.test(hash) || !ADDRESS.test(from)) throw malformed(hash);
  if (receipt && (receipt.transactionHash !== hash || receipt.blockHash !== block.hash)) throw malformed(hash);
  if ((to !== null && !ADDRESS.test(to)) || (contract !== null && !ADDRESS.test(contract))) throw malformed(hash);
  const kind: TransactionKind = isPrivateV(v)
    ? 'private'
    : receipt?.isPrivacyMarkerTransaction === true || to === PRIVACY_MARKER
      ? 'marker'
      : 'public';
  const outcome = outcomeOf(to, unknown?.has(hash) ? undefined : receipt);
  const line =
    `"hash":"${hash}","from":"${from}","to":${to === null ? 'null' : `"${to}"`},"kind":"${kind}",` +
    `"contract":${JSON.stringify(outcome.contract)},"status":${outcome.status},"gas":${receipt ? Number(receipt.gasUsed) : null}}`;
  return { line, summary: { from, kind, contract: outcome.contract !== null, failed: outcome.status === 0 } };
}

/** Status and created contract as the ledger records them. Both are null without a receipt. */
export function outcomeOf(
  to: string | null,
  receipt: RpcReceipt | undefined,
): { status: 0 | 1 | null; contract: string | null } {
  if (receipt === undefined) return { status: null, contract: null };
  if (receipt.status === '0x0') return { status: 0, contract: null };
  return { status: 1, contract: to === null ? receipt.contractAddress : null };
}

function malformed(hash: string): MalformedBlockError {
  return new MalformedBlockError(`transaction ${String(hash).slice(0, 70)} is malformed`);
}

function chainEvents(block: number, sealing: Sealing, previous: Previous | undefined, context: LineContext): object[] {
  const events: object[] = [];
  const add = (event: string, address: string, more: object = {}) =>
    events.push({
      event,
      block,
      id: `${block}/${event}/${address}`,
      subject: address,
      member: context.memberOf(address),
      ...more,
    });
  const { vote, validators, proposer } = sealing;
  if (vote !== undefined) add('vote', vote.recipient, { voter: proposer, authorize: vote.authorize });
  if (previous === undefined || previous.validators.length === 0 || validators.length === 0) return events;
  const [before, now] = [new Set(previous.validators), new Set(validators)];
  for (const one of now) if (!before.has(one)) add('validator_added', one);
  for (const one of before) if (!now.has(one)) add('validator_removed', one);
  return events;
}
