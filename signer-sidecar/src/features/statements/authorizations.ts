/** Tracks what other addresses may take from one holding (ADR 0073). */
import { randomUUID } from 'node:crypto';
import type { StatementEntry } from '@quorum-operator/common/contracts/statement.ts';
import type { Call, Holding, SignerRecord } from './scan.ts';

/** One foreign allowance is enough to distrust weak evidence, and a copied key must not fill the table. */
const MAX_FOREIGN = 100;

export interface Authorization extends Holding {
  readonly id: string;
  /**
   * allowance: set by a transaction of the signer. permit: EIP-2612. transfer: EIP-3009, whose `spender` is the
   * recipient. foreign: an allowance that the signer did not give, and that authorizes nothing.
   */
  readonly kind: 'allowance' | 'permit' | 'transfer' | 'foreign';
  readonly spender: string;
  /** Base units, as decimal strings. */
  readonly amount: string;
  used: string;
  /** The Approval event. Absent for a transfer, and for an unsubmitted permit. */
  block?: number | undefined;
  logIndex?: number | undefined;
  hash?: string | undefined;
  /** The block in which it was replaced or used up. */
  ended?: number | undefined;
  readonly transactionId?: string | undefined;
  /** The digest of typed data, as in the audit log. */
  readonly digest?: string | undefined;
}

/** An Approval event whose owner is the holding's key. */
export interface Approval extends Holding {
  readonly block: number;
  readonly time: string;
  readonly logIndex: number;
  readonly hash: string;
  readonly spender: string;
  readonly amount: string;
  readonly call: Call | undefined;
  record?: SignerRecord | undefined;
}

type Position = { readonly block: number; readonly logIndex?: number | undefined };

export const viewOf = ({
  kind,
  spender,
  amount,
  hash,
  transactionId,
  digest,
}: Authorization): StatementEntry['authorization'] =>
  kind === 'foreign' ? undefined : { kind, spender, amount, hash, transactionId, digest };

export class Authorizations {
  readonly changed: Set<Authorization> = new Set();
  readonly #bySpender: Map<string, Authorization[]>;
  readonly #foreign: Authorization[];

  constructor(stored: readonly Authorization[]) {
    this.#bySpender = Map.groupBy(stored, ({ spender }) => spender);
    this.#foreign = stored.filter(({ kind }) => kind === 'foreign');
  }

  /** Call it for the events in the chain's order, and for those of a block before its debits are linked. */
  approve({ call, record, time: _, ...approval }: Approval): void {
    const { spender, amount, block, logIndex, hash } = approval;
    const open = this.#of(spender).filter((each) => each.block !== undefined && each.ended === undefined);
    const permit = this.unsubmitted('permit', spender, amount);
    const isSigned = record?.payment === null && call?.from === approval.address && call.to === approval.token;
    if (isSigned || permit) for (const each of open) this.#change(each, { ended: block });
    if (isSigned) {
      const ended = amount === '0' ? block : undefined;
      this.#add({ ...approval, kind: 'allowance', transactionId: record.id ?? undefined, ended });
    } else if (permit) this.#change(permit, { block, logIndex, hash });
    // Some tokens also emit the event with the rest of an allowance that is being spent.
    else if (amount !== '0' && !open.some((each) => each.kind === 'foreign' || BigInt(each.amount) >= BigInt(amount))) {
      if (this.foreignSpenders(block).length < MAX_FOREIGN)
        this.#foreign.push(this.#add({ ...approval, kind: 'foreign' }));
    }
  }

  unsubmitted(kind: 'permit' | 'transfer', spender: string, amount: string): Authorization | undefined {
    return this.#of(spender).find(
      (each) => each.kind === kind && each.amount === amount && (each.block ?? each.ended) === undefined,
    );
  }

  /** Returns the spender's allowance from the signer at a log, or without `logIndex` at the end of a block. */
  allowance(spender: string, { block, logIndex = Infinity }: Position): Authorization | undefined {
    const latest = this.#of(spender)
      .filter((each) => each.kind !== 'foreign' && each.block !== undefined)
      .sort((one, other) => one.block! - other.block! || one.logIndex! - other.logIndex!)
      .findLast((each) => each.block! < block || (each.block === block && each.logIndex! < logIndex));
    return (latest?.ended ?? block) >= block ? latest : undefined;
  }

  /** Lists the spenders that have an allowance from the signer during a block, the latest first. */
  spenders(block: number): string[] {
    const all = [...this.#bySpender.keys()].flatMap((spender) => this.allowance(spender, { block }) ?? []);
    return all.sort((one, other) => other.block! - one.block!).map(({ spender }) => spender);
  }

  foreignSpenders(block: number): string[] {
    return this.#foreign
      .filter((each) => each.block! <= block && (each.ended ?? block) >= block)
      .map(({ spender }) => spender);
  }

  /** @returns false if less than `amount` is left */
  use(authorization: Authorization, amount: string, block: number): boolean {
    const used = BigInt(authorization.used) + BigInt(amount);
    const left = BigInt(authorization.amount) - used;
    if (left >= 0n) this.#change(authorization, { used: String(used), ...(left === 0n && { ended: block }) });
    return left >= 0n;
  }

  #of(spender: string): Authorization[] {
    return this.#bySpender.get(spender) ?? [];
  }

  #add(fields: Omit<Authorization, 'id' | 'used'>): Authorization {
    const added = { ...fields, id: randomUUID(), used: '0' };
    this.#bySpender.set(added.spender, [...this.#of(added.spender), added]);
    this.changed.add(added);
    return added;
  }

  #change(authorization: Authorization, fields: Partial<Authorization>): void {
    this.changed.add(Object.assign(authorization, fields));
  }
}
