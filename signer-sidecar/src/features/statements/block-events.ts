import type { MinedLog } from '../../adapters/geth/rpc-types.ts';
import { APPROVAL_TOPIC, type TokenEvent, TRANSFER_TOPIC, tokenEvent } from '../../adapters/geth/transfer-events.ts';
import type { Holding } from './scan.ts';

/** A block's transfers that are kept one by one. Further ones are added up by transaction. */
const MAX_TRANSFERS = 65_536;
const MAX_ZERO_TRANSFERS = 100;
/** Beyond this many in a block, only one Approval event of each transaction is kept. */
const MAX_APPROVALS = 10_000;

export interface BlockEvent extends TokenEvent {
  readonly hash: string;
  readonly logIndex: number;
  /** The position among the token's Transfer events in the block. */
  readonly index: number;
  amount: bigint;
  count: number;
}

/** Collects the events of one block that name a holding, in bounded memory. */
export class BlockEvents {
  readonly transfers: BlockEvent[] = [];
  /** The highest per transaction and spender. A token can report an allowance again as it is spent. */
  readonly approvals: Map<string, BlockEvent> = new Map();
  readonly #tokens = new Map<string, { readonly keys: ReadonlySet<string>; transfers: number }>();
  readonly #sums = new Map<string, BlockEvent>();
  readonly #strings = new Map<string, string>();
  #zeros = 0;

  constructor(holdings: readonly Holding[]) {
    for (const [token, own] of Map.groupBy(holdings, (each) => each.token))
      this.#tokens.set(token, { keys: new Set(own.map(({ address }) => address)), transfers: 0 });
  }

  readonly add = (log: MinedLog): void => {
    const token = this.#tokens.get(log.address.toLowerCase());
    const isTransfer = log.topics[0] === TRANSFER_TOPIC;
    if (token === undefined || !(isTransfer || log.topics[0] === APPROVAL_TOPIC)) return;
    const index = isTransfer ? token.transfers++ : 0;
    const event = tokenEvent(log);
    if (event === undefined) return;
    const [from, to] = [event.from, event.to].map((address) => (token.keys.has(address) ? address : ''));
    if (!from && !(to && isTransfer)) return;
    const { amount, indexed } = event;
    const party = isTransfer || this.approvals.size >= MAX_APPROVALS ? to : event.to;
    const key = `${log.transactionHash}${log.address}${from}/${party}/${indexed}`;
    if (isTransfer) this.#addTransfer(`${key}/${amount === 0n}`, amount, () => this.#keep(event, log, index));
    else if (indexed === 2 && amount > (this.approvals.get(key)?.amount ?? -1n))
      this.approvals.set(key, this.#keep(event, log, index));
  };

  #addTransfer(key: string, amount: bigint, keep: () => BlockEvent): void {
    const isFull = amount === 0n ? this.#zeros++ >= MAX_ZERO_TRANSFERS : this.transfers.length >= MAX_TRANSFERS;
    const sum = isFull ? this.#sums.get(key) : undefined;
    if (sum === undefined) {
      this.transfers.push(keep());
      if (isFull) this.#sums.set(key, this.transfers.at(-1)!);
    } else {
      sum.amount += amount;
      sum.count += 1;
    }
  }

  #keep({ emitter, from, to, amount, indexed }: TokenEvent, log: MinedLog, index: number): BlockEvent {
    return {
      emitter: this.#shared(emitter),
      from: this.#shared(from),
      to: this.#shared(to),
      hash: this.#shared(log.transactionHash),
      logIndex: Number(log.logIndex),
      amount,
      indexed,
      index,
      count: 1,
    };
  }

  /** Returns one copy of equal strings, which are most of an event's memory. */
  #shared(text: string): string {
    if (!this.#strings.has(text)) this.#strings.set(text, text);
    return this.#strings.get(text)!;
  }
}
