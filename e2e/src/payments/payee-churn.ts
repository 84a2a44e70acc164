/** Payers and approvers who act on what they were last shown, while a seed changes the payees between their steps. */
import type { Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { id } from 'ethers';
import fc from 'fast-check';
import { expect } from 'vitest';
import type { Administrators } from './administrators.ts';
import type { Treasury } from './treasury.ts';

/** Amounts above this need an approval. */
export const THRESHOLD = 100_000;
/** A changed address is meant here. A former one never is. */
const accept = ['payee_changed'];

export interface Supplier {
  /** The last is its present name. */
  readonly names: string[];
  /** Absent while the supplier is removed. */
  address: string | undefined;
}

interface Shown {
  readonly recipient: string;
  readonly recipientName: string | undefined;
  readonly policyVersion: string;
}

export interface Invoice {
  readonly supplier: Supplier;
  /** Unique, so that the chain shows which invoice a transfer paid. */
  readonly amount: number;
  readonly reference: string;
  shown: Shown;
  /** Set while it waits for approval. */
  approvalId?: string;
  /** The names under which it may have been paid. A concurrent change gives two. */
  paidAs?: (string | undefined)[];
}

const step = fc.record({
  edit: fc.constantFrom('move', 'move', 'rename', 'remove'),
  supplier: fc.nat(2),
  reusesAddress: fc.boolean(),
  /** The step of the invoice before which the edit is proposed, and that before which it is confirmed. 4 is after the last. */
  at: fc.tuple(fc.nat(4), fc.integer({ min: 1, max: 4 })),
  isConcurrent: fc.nat(3).map((n) => n === 0),
  isFile: fc.boolean(),
  needsApproval: fc.nat(2).map((n) => n > 0),
  /** The plugin sends the typed name again, and the page the reviewed address. */
  sendsName: fc.boolean(),
  /** A program of 0.7.0 names no review. */
  approvesUnbound: fc.nat(2).map((n) => n === 0),
  gateways: fc.array(fc.nat(1), { minLength: 5, maxLength: 5 }),
});
type Round = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

export class PayeeChurn {
  readonly invoices: Invoice[] = [];
  readonly suppliers: Supplier[] = [];
  readonly #treasury: Treasury;
  readonly #admins: Administrators;
  readonly #token: string;
  readonly #seed: number;
  readonly #freed: string[] = [];
  #count = 0;

  constructor(treasury: Treasury, admins: Administrators, token: string, seed: number) {
    this.#treasury = treasury;
    this.#admins = admins;
    this.#token = token;
    this.#seed = seed;
  }

  async run(rounds: number): Promise<void> {
    for (let n = 0; n < 3; n += 1) this.suppliers.push({ names: [this.#newName()], address: undefined });
    for (const round of fc.sample(step, { seed: this.#seed, numRuns: rounds, unbiased: true }))
      await this.#round(round);
  }

  #newName = (): string => `Firm ${this.#seed}-${++this.#count}`;

  #holderOf(address: string): Supplier | undefined {
    return this.suppliers.find((each) => each.address === address);
  }

  /** Proposes an edit, and returns the function that confirms it. A removed supplier gets an address again. */
  async #propose(supplier: Supplier, { edit, reusesAddress, gateways }: Round): Promise<() => Promise<void>> {
    const [name, former] = [supplier.names.at(-1)!, supplier.address];
    const kind = former === undefined ? 'move' : edit;
    const moved = () => (reusesAddress && this.#freed.shift()) || id(this.#newName()).slice(0, 42);
    const address = kind === 'move' ? moved() : kind === 'rename' ? former : undefined;
    const newName = kind === 'rename' ? this.#newName() : name;
    const body = { payees: address ? [{ name: newName, address }] : [], remove: kind === 'move' ? [] : [name] };
    const { proposal } = (await this.#treasury.call('bob', '/v1/payee-proposals', body)).body;
    return async () => {
      expect((await this.#admins.confirm('adele', proposal.id, { gateway: gateways[4]! })).body.state).toBe('applied');
      if (kind === 'rename') supplier.names.push(newName);
      else if (former !== undefined) this.#freed.push(former);
      supplier.address = address;
    };
  }

  async #round(round: Round): Promise<void> {
    const supplier = this.suppliers[round.supplier]!;
    if (supplier.address === undefined) await (await this.#propose(supplier, round))();
    const count = ++this.#count;
    const terms = {
      supplier,
      amount: count + (round.needsApproval ? THRESHOLD : 0),
      reference: `${this.#seed}/${count}`,
    };
    const [proposesAt, confirmsAt] = [Math.min(...round.at), round.at[1]];
    let confirm!: () => Promise<void>;
    let invoice!: Invoice;
    let typed!: string;
    const steps: (() => Promise<unknown>)[] = [
      async () => {
        typed = supplier.names.at(-1)!;
        const { body } = await this.#send(terms, typed, { dryRun: true }, round, 0);
        const { receiver, recipient = receiver, recipientName } = body.rows?.[0] ?? body;
        invoice = { ...terms, shown: { recipient, recipientName, policyVersion: body.policyVersion } };
        this.invoices.push(invoice);
      },
      () => {
        const { recipient, policyVersion: reviewedVersion } = invoice.shown;
        return this.#send(terms, round.sendsName ? typed : recipient, { reviewedVersion }, round, 1);
      },
      async () => {
        const { body } = await this.#treasury.call('carol', `/v1/approvals/${invoice.approvalId}`, undefined, {
          gateway: round.gateways[2]!,
        });
        const { recipient, recipientName } = body.file?.rows[0] ?? body;
        invoice.shown = { recipient, recipientName, policyVersion: body.policyVersion };
      },
      () => {
        const body = {
          accept,
          wait: 0,
          reviewedVersion: round.approvesUnbound ? undefined : invoice.shown.policyVersion,
        };
        return this.#treasury.call('carol', `/v1/approvals/${invoice.approvalId}/approve`, body, {
          gateway: round.gateways[3]!,
        });
      },
    ];
    for (const at of [0, 1, 2, 3, 4]) {
      if (at === proposesAt) confirm = await this.#propose(supplier, round);
      const confirming = at === confirmsAt ? confirm() : undefined;
      if (!round.isConcurrent) await confirming;
      const before = invoice && this.#standing(invoice);
      const reply = at < 2 || invoice.approvalId ? await steps[at]?.() : undefined;
      await confirming;
      if (reply)
        await this.#judge(
          invoice,
          reply as Reply,
          [before, this.#standing(invoice)],
          at === 3 && round.approvesUnbound,
          round,
        );
    }
  }

  #send(
    { amount, reference }: Pick<Invoice, 'amount' | 'reference'>,
    recipient: string,
    more: object,
    { isFile, gateways }: Round,
    at: number,
  ): Promise<Reply> {
    const row = { amount: String(amount), reference };
    const body = { token: this.#token, accept, wait: 0, ...more };
    const options = { gateway: gateways[at]! };
    return isFile
      ? this.#treasury.call('alice', '/v1/payment-files', { ...body, rows: [{ ...row, recipient }] }, options)
      : this.#treasury.pay('alice', { ...body, ...row, amountUnits: 'token', receiver: recipient }, options);
  }

  /** Returns the present name of the shown address, if it is still that of the invoice's supplier. */
  #standing({ supplier, shown }: Invoice): string | undefined {
    return this.#holderOf(shown.recipient) === supplier ? supplier.names.at(-1) : undefined;
  }

  /** @param names the standing of the invoice's address before and after the request */
  async #judge(
    invoice: Invoice,
    { status, body, text }: Reply,
    names: (string | undefined)[],
    isUnbound: boolean,
    round: Round,
  ): Promise<void> {
    const valid = names.filter((name) => name !== undefined && (isUnbound || name === invoice.shown.recipientName));
    const log = `${invoice.reference} ${JSON.stringify({ round, names, shown: invoice.shown })}: ${text}`;
    const isRefused = status >= 400 || body.state === 'incomplete';
    expect(status, log).toBeLessThan(500);
    if (valid.length !== 1) expect(isRefused, log).toBe(valid.length === 0);
    if (isRefused) return;
    if (body.state === 'awaiting_approval') invoice.approvalId = body.approval.id;
    else if (round.isFile && invoice.approvalId ? await this.#runSigns(invoice.approvalId) : true)
      invoice.paidAs = valid;
    else expect(valid.length, log).toBe(1);
  }

  /** Waits until the gateway's own run of an approved file has signed its row, or has stopped. */
  async #runSigns(approvalId: string): Promise<boolean> {
    const read = async () => (await this.#treasury.call('carol', `/v1/approvals/${approvalId}`)).body;
    const isOver = ({ file, nextStep = '' }: Reply['body']) =>
      file.signed > 0 || nextStep.startsWith('Paying has stopped');
    await expect.poll(async () => isOver(await read()), { timeout: 30_000 }).toBe(true);
    return (await read()).file.signed > 0;
  }
}
