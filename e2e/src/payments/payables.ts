/** An application that repeats every request until it succeeds, and an administrator who follows the runbook AccountFrozen. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@quorum-operator/common/test/until.ts';
import { type Reply, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { type Log, toBeHex } from 'ethers';
import { erc20, type Treasury } from './treasury.ts';

/** What identifies a request when it is repeated. */
const STYLES = ['both', 'reference', 'key', 'rpc'] as const;

/** Refusals that end without a change of the request, although they are not marked as retryable. */
const WAITS = ['account_frozen', 'outcome_unknown', 'reference_conflict'];

/** Each invoice has its own payee, whose transfers show how often it was paid. */
export interface Invoice {
  readonly payee: string;
  readonly style: (typeof STYLES)[number];
}

export class Payables {
  readonly all: Invoice[] = [];
  /** The payees of the transactions that the signer listed as missing. Their invoices are not repeated. */
  readonly reconciled: Set<string> = new Set();
  readonly #treasury: Treasury;
  readonly #token: string;
  readonly #random: (below: number) => number;

  constructor(treasury: Treasury, token: string, random: (below: number) => number) {
    this.#treasury = treasury;
    this.#token = token;
    this.#random = random;
  }

  add(count: number): Invoice[] {
    const added = Array.from({ length: count }, (_, at) => ({
      payee: toBeHex(0x10_000 + this.all.length + at, 20),
      style: STYLES[this.#random(STYLES.length)]!,
    }));
    this.all.push(...added);
    return added;
  }

  /** Sends a request once, at a random gateway. Returns `paid`, or the reason of the refusal. */
  async request(invoice: Invoice): Promise<string> {
    if (this.reconciled.has(invoice.payee)) return 'paid';
    const gateway = this.#random(this.#treasury.gateways.length || 1);
    const reply = await this.#send(invoice, gateway).catch(() => undefined);
    if (reply === undefined) return 'no_response';
    const { reason, retryable } = reply.body.error?.data ?? reply.body;
    // The holder of a reference may be a lost transaction, whose nonce a filler then takes.
    if (reason === undefined || reply.body.holder?.outcome === 'moved') return 'paid';
    if (!retryable && !WAITS.includes(reason)) throw new Error(reply.text);
    return reason;
  }

  #send({ payee, style }: Invoice, gateway: number): Promise<Reply> {
    const treasury = this.#treasury;
    const options = { gateway, ...(style !== 'reference' && { key: `${this.#token}-${payee}` }) };
    if (style === 'rpc') {
      const fields = {
        from: treasury.account,
        to: this.#token,
        data: erc20.encodeFunctionData('transfer', [payee, 1]),
      };
      return treasury.call('alice', '/', rpc('eth_sendTransaction', [fields]), options);
    }
    // The reference is unlike the others, which would be a doubt.
    const reference = style === 'key' ? undefined : `${this.#token.slice(2, 8)}/${Number(payee)}`;
    return treasury.pay('alice', { token: this.#token, receiver: payee, amount: '1', reference }, options);
  }

  /** Pays new invoices and repeats earlier ones while `work` runs. */
  async during<T>(work: Promise<T>): Promise<T> {
    let isRunning = true;
    const lane = async (): Promise<void> => {
      for (; isRunning; await sleep(this.#random(1_000))) {
        const recent = this.all.at(-1 - this.#random(8));
        await this.request(this.#random(3) > 0 && recent ? recent : this.add(1)[0]!);
      }
    };
    const lanes = [lane(), lane()];
    return work.finally(() => {
      isRunning = false;
      return Promise.all(lanes);
    });
  }

  /** Repeats the requests until each has succeeded. Returns false at the first `account_frozen`. */
  async repeat(invoices: readonly Invoice[] = this.all): Promise<boolean> {
    let open = invoices;
    let reasons: string[] = [];
    const round = async (): Promise<boolean> => {
      reasons = await Promise.all(open.map((invoice) => this.request(invoice)));
      open = open.filter((_, at) => reasons[at] !== 'paid');
      return open.length === 0 || reasons.includes('account_frozen');
    };
    await until(round, () => `requests that got ${[...new Set(reasons)]}`, 180_000, 250);
    return open.length === 0;
  }

  /** Sends an administrator's request, and repeats it while the database is unavailable. */
  async administer(path: string, body?: object): Promise<Reply['body']> {
    const send = async () => {
      const reply = await this.#treasury.call('adele', `/v1/accounts${path}`, body);
      if (reply.status >= 300 && reply.status !== 503) throw new Error(reply.text);
      return reply.status !== 503 && reply.body;
    };
    return until(send, path, 180_000);
  }

  /** Lists the missing transactions once none is pending, stops their invoices, and unfreezes the account. */
  async reconcile(): Promise<void> {
    const path = '/default/missing-transactions';
    await until(async () => (await this.administer(path)).pending === 0);
    for (let query: string | undefined = ''; query !== undefined; ) {
      const { transactions, next } = await this.administer(path + query);
      // The list also has the missing payments of earlier seeds, which use the same payees.
      for (const { token, recipient } of transactions)
        if (token === this.#token.toLowerCase()) this.reconciled.add(recipient);
      query = next === undefined ? undefined : `?block=${next}`;
    }
    await this.administer('/default/unfreeze', {});
  }

  /** Returns the payees of the token's transfers from the account, once its node's pool is empty. */
  async paidOnChain(): Promise<string[]> {
    const { chain, account } = this.#treasury;
    await until(
      async () => (await chain.getTransactionCount(account, 'pending')) === (await chain.getTransactionCount(account)),
    );
    return (await this.#transfers()).map((each) => erc20.parseLog(each)!.args.to.toLowerCase()).sort();
  }

  /** Returns the nonce of the last mined payment. A filler uses a nonce too, but pays nothing. */
  async lastPaidNonce(): Promise<number> {
    return (await (await this.#transfers()).at(-1)!.getTransaction()).nonce;
  }

  #transfers(): Promise<Log[]> {
    const { chain, account } = this.#treasury;
    const topics = erc20.encodeFilterTopics('Transfer', [account]);
    return chain.getLogs({ address: this.#token, topics, fromBlock: 0 });
  }
}
