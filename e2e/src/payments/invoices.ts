/** Invoices that users try to pay many times, with odd tokens, while keys, users and policies change. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@quorum-operator/common/test/until.ts';
import { ODD_TOKENS, oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import type { Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { Interface, Transaction, toBeHex } from 'ethers';
import fc from 'fast-check';
import { erc20, ROTATION, type Treasury, type User } from './treasury.ts';

/** `pausable` sometimes reverts, or succeeds and moves nothing. */
const KINDS = [...ODD_TOKENS, 'pausable'] as const;
type Kind = (typeof KINDS)[number];
/** Tokens whose successful transfers may lack a Transfer event. */
export const SILENT: readonly Kind[] = ['noEvent', 'feeNoEvent', 'queued', 'pausable'];
const SUPPLY = 1_000_000n;
const MODES = { normal: 0, reverts: 1, movesNothing: 6 };
const minting = new Interface(['function mint(address,uint256)']);

const PREFIXES = ['INV-1 ', 'INV\u20111 ', 'INV-\uff11 ', 'INV-1\u00a0', 'IN\u034fV-1 '];
const CHANGES = ['rotate', 'rotate', 'rotate', 'rotate', 'disable', 'delete', 'policy', 'freeze', 'pause'] as const;
type Change = (typeof CHANGES)[number] | 'price';

/** Each invoice has its own payee, whose balance shows how often it was paid. */
export interface Invoice {
  number: number;
  kind: Kind;
  token: string;
  payee: string;
  amount: number;
  operation: 'transfer' | 'mint';
  /** The amount after the token's fee. */
  net: number;
}

const attempt = fc.record({
  user: fc.constantFrom<User>('alice', 'bob'),
  approver: fc.constantFrom<User>('bob', 'carol', 'dave'),
  prefix: fc.constantFrom(...PREFIXES),
  gateway: fc.constantFrom(0, 1),
  delayMs: fc.nat(400),
  pick: fc.nat(999),
});
type Attempt = typeof attempt extends fc.Arbitrary<infer Value> ? Value : never;

export class Invoices {
  readonly all: Invoice[] = [];
  /** Reasons and states of all responses. */
  readonly seen: Set<string> = new Set();
  readonly #treasury: Treasury;
  readonly #tokens = new Map<Kind, string>();
  readonly #requests: string[] = [];
  #rotationStep = 0;
  #replacements = 0;

  constructor(treasury: Treasury) {
    this.#treasury = treasury;
  }

  /** Makes each change once, in the seed's order. During each, users pay new invoices and repeat earlier ones. */
  async payDuringChanges(seed: number): Promise<void> {
    const sample = <T>(values: fc.Arbitrary<T>, numRuns: number): T[] =>
      fc.sample(values, { seed, numRuns, unbiased: true });
    const all: Change[] = this.#treasury.priced ? [...CHANGES, 'price', 'price'] : [...CHANGES];
    const changes = sample(fc.shuffledSubarray(all, { minLength: all.length }), 1)[0]!;
    const attempts = sample(attempt, 1_000);
    await Promise.all(KINDS.map((kind) => this.#deploy(kind)));
    await this.#declare(1);
    for (const change of changes) {
      if (change === 'price') await this.#raiseMinimum();
      const kinds = [0, 1, 2, 3, 4].map((at) =>
        change === 'pause' ? 'pausable' : KINDS[(this.all.length + at) % KINDS.length]!,
      );
      const fresh = kinds.map((kind) => this.#issue(kind, attempts.pop()!.pick));
      const earlier = fresh.map(() => this.all[attempts.pop()!.pick % this.all.length]!);
      const payments = [...fresh, ...fresh, ...earlier].map((invoice) => this.#attempt(invoice, attempts.pop()!));
      await Promise.all([sleep(attempts.pop()!.delayMs).then(() => this.#change(change)), ...payments]);
      if (change === 'price') {
        const repeats = fresh.map((invoice) => this.#attempt(invoice, attempts.pop()!));
        await Promise.all([this.#replaceStuck(), ...repeats]);
      }
    }
  }

  /** Submits every invoice again, and approves all requests. */
  async payTheRest(): Promise<void> {
    await Promise.all(this.all.map((invoice) => this.#pay(invoice, 'alice', PREFIXES[0]!, 0)));
    for (const approver of ['carol', 'dave'] as const)
      await Promise.all(this.#requests.map((id) => this.#approve(id, approver, 0)));
  }

  /** Returns the invoice's payments as an accountant sees them, once each has an outcome. */
  async record({ number }: Invoice): Promise<Reply['body'][]> {
    const path = `/v1/transactions?reference=${encodeURIComponent(PREFIXES[0]! + number)}`;
    const accountant = { subject: 'accountant', scopes: 'signer:payments:read', session: false } as const;
    let payments: Reply['body'][] = [];
    await until(async () => {
      payments = (await this.#treasury.call('alice', path, undefined, accountant)).body.transactions;
      payments = payments.filter(({ state, outcome }) => state !== 'replaced' || outcome !== undefined);
      return payments.every(({ outcome = 'unknown' }) => outcome !== 'unknown');
    });
    return payments;
  }

  async balance({ token, payee }: Invoice): Promise<number> {
    return Number(await this.#treasury.chain.call({ to: token, data: erc20.encodeFunctionData('balanceOf', [payee]) }));
  }

  async #deploy(kind: Kind): Promise<void> {
    const treasury = this.#treasury;
    const token =
      kind === 'pausable'
        ? (await treasury.newTokens(1))[0]!
        : await treasury.sendFromOutside(null, oddTokenCreation(kind, treasury.account, SUPPLY));
    this.#tokens.set(kind, token);
  }

  #issue(kind: Kind, pick: number): Invoice {
    const [number, amount] = [this.all.length, 10 + (pick % 91)];
    const operation = kind !== 'pausable' && pick % 5 === 0 ? 'mint' : 'transfer';
    const fee = kind.startsWith('fee') && operation === 'transfer' ? Math.floor(amount / 10) : 0;
    const net = kind === 'queued' ? 0 : amount - fee;
    this.all.push({
      number,
      kind,
      token: this.#tokens.get(kind)!,
      payee: toBeHex(0x2000 + number, 20),
      amount,
      operation,
      net,
    });
    return this.all[number]!;
  }

  async #attempt(invoice: Invoice, { user, approver, prefix, gateway, delayMs, pick }: Attempt): Promise<void> {
    await sleep(delayMs);
    await this.#pay(invoice, user, prefix, gateway);
    const id = pick % 3 === 0 ? this.#requests[pick % this.#requests.length] : undefined;
    if (id !== undefined) await this.#approve(id, approver, gateway);
  }

  async #pay(
    { number, token, payee, amount, operation }: Invoice,
    user: User,
    prefix: string,
    gateway: number,
  ): Promise<void> {
    const transfer = { token, receiver: payee, amount: String(amount), operation, reference: prefix + number };
    const { body } = await this.#treasury.pay(user, transfer, { gateway });
    this.seen.add(body.reason ?? body.state);
    if (body.state === 'awaiting_approval') this.#requests.push(body.id);
  }

  async #approve(id: string, approver: User, gateway: number): Promise<void> {
    const { body } = await this.#treasury.call(approver, `/v1/approvals/${id}/approve`, { wait: 0 }, { gateway });
    this.seen.add(body.reason ?? body.state);
  }

  #declare(count: number): Promise<string> {
    const addresses = [...this.#tokens.values()];
    const approval = { above: String(90 - 15 * count), count, roles: ['approver'] };
    const tokens = addresses.map((address) => ({ address, approval, mint: { approval } }));
    return this.#treasury.declare([
      { name: `invoices-${count}`, roles: ['payer'], tokens },
      this.#treasury.movePolicy(addresses),
      { name: 'by-hand', users: [{ subject: 'adele' }], methods: ['eth_signTransaction'] },
    ]);
  }

  async #change(change: Change): Promise<void> {
    const treasury = this.#treasury;
    if (change === 'rotate') await this.#rotate();
    if (change === 'policy') await this.#declare(2);
    if (change === 'disable') for (const enabled of [false, true]) await treasury.setEnabled('bob', enabled);
    if (change === 'delete') await treasury.deleteUser('carol').then(() => treasury.enrolAgain('carol'));
    if (change === 'freeze')
      for (const action of ['freeze', 'unfreeze']) await treasury.call('adele', `/v1/accounts/default/${action}`, {});
    if (change === 'pause') await this.#pause();
  }

  /** The gateways learn of the new minimum only after the next payments. */
  async #raiseMinimum(): Promise<void> {
    for (const invoice of this.all) await this.record(invoice);
    await this.#treasury.priced!.setMinimum(2n * this.#treasury.priced!.minimum);
  }

  /** Reprices, cancels or resends by hand each transaction that the validator has dropped. */
  async #replaceStuck(): Promise<void> {
    const treasury = this.#treasury;
    const { minimum } = treasury.priced!;
    await treasury.declarePrice(minimum);
    const replaced = new Set<string>();
    await until(
      async () => {
        const open = await treasury.store.query<{ id: string; raw: string; hash: string }>(
          "SELECT id, raw, hash FROM transactions WHERE status IN ('signed', 'sent') AND sent_at IS NOT NULL",
        );
        for (const { id, raw, hash } of open) {
          if (replaced.has(id) || Transaction.from(raw).gasPrice! >= minimum) continue;
          replaced.add(id);
          const way = ['by hand', 'repriced', 'cancelled'][this.#replacements++ % 3]!;
          const reply =
            way === 'by hand'
              ? void (await treasury.replaceByHand(hash))
              : await treasury.call('adele', `/v1/transactions/${id}/replace`, { cancel: way === 'cancelled' });
          if (reply && reply.status !== 202) throw new Error(reply.text);
          this.seen.add(way);
        }
        return open.length === 0;
      },
      undefined,
      120_000,
    );
  }

  /** Pays one invoice in each of the token's modes, so that every run has a success that moved nothing. */
  async #pause(): Promise<void> {
    const invoice = this.#issue('pausable', 0);
    for (const mode of [MODES.movesNothing, MODES.reverts, MODES.normal]) {
      await this.#treasury.sendFromOutside(invoice.token, erc20.encodeFunctionData('setMode', [mode]));
      await this.#pay(invoice, 'alice', PREFIXES[0]!, 0);
      await this.record(invoice);
    }
  }

  async #rotate(): Promise<void> {
    const treasury = this.#treasury;
    const step = (['declared', 'moved', 'retired', 'removed'] as const)[this.#rotationStep++]!;
    // The documented procedure removes the old key only after its transactions are mined.
    if (step === 'removed') for (const invoice of this.all) await this.record(invoice);
    if (step !== 'moved') return treasury.rollOut(ROTATION[step]);
    // A move without an event may need a settlement, so the new key gets such tokens from their issuer.
    const grant = minting.encodeFunctionData('mint', [treasury.addressOf('second'), SUPPLY]);
    const fund = ([kind, token]: [Kind, string]): Promise<unknown> =>
      SILENT.includes(kind) && kind !== 'pausable' ? treasury.sendFromOutside(token, grant) : treasury.moveFunds(token);
    await Promise.all([...this.#tokens].map(fund));
  }
}
