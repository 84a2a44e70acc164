/** A payer who means valid payments, leaves out what a seed picks, repeats requests, and never accepts a doubt. */
import { setTimeout as sleep } from 'node:timers/promises';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { formatUnits, toBeHex } from 'ethers';
import fc from 'fast-check';
import type { PrivateNetwork } from './private-network.ts';

export const ASSETS = ['coin', 'public', 'private'] as const;
export type Asset = (typeof ASSETS)[number];
const DECIMALS = { coin: 18, public: 6, private: 6 };

const twoDigits = (number: number): string => String(number).padStart(2, '0');
const dateOf = (n: number) => [2027 + Math.floor(n / 144), 1 + (Math.floor(n / 12) % 12), 13 + (n % 12)].map(twoDigits);
/** The reference of invoice `n`, and what a spreadsheet saves instead. */
const REFERENCES = {
  zeros: (n: number) => [`00${n}`, `${n}`],
  decimal: (n: number) => [`${n}.10`, `${n}.1`],
  exponent: (n: number) => [`${n}E3`, `${n}000`],
  long: (n: number) => [`${n}1234567890123456`, `${n}1234567890123456`.slice(0, 15).padEnd(`${n}`.length + 16, '0')],
  date: (n: number) => [dateOf(n).join('-'), dateOf(n).reverse().join('.')],
};

const attempt = fc.record({
  gateway: fc.constantFrom('alpha', 'deployment' as const),
  /** `otherParties` leaves only the sender as a party. A single REST transfer has documented defaults for unit and asset. */
  omits: fc.oneof(
    fc.constant<string[]>([]),
    fc.subarray<string>(['unit', 'asset', 'decimalMark', 'privacy', 'otherParties'], { minLength: 1, maxLength: 2 }),
  ),
  waits: fc.constantFrom(undefined, 0, 30),
});
const repeat = fc.option(fc.record({ attempt, isAltered: fc.boolean() }), { nil: undefined, freq: 4 });

const choices = fc.record({
  /** In thousandths of a token or coin. Whole thousands and three decimal places have two readings. */
  amounts: fc.array(
    fc.oneof(
      fc.integer({ min: 1_001, max: 99_999 }),
      fc.integer({ min: 1_001, max: 9_999 }).map((whole) => whole * 1_000),
    ),
    { minLength: 1, maxLength: 3 },
  ),
  unit: fc.constantFrom('token', 'base'),
  mark: fc.constantFrom('point', 'comma'),
  reference: fc.constantFrom(...(Object.keys(REFERENCES) as (keyof typeof REFERENCES)[])),
  has: fc.record({
    name: fc.boolean(),
    reference: fc.boolean(),
    key: fc.boolean(),
    account: fc.boolean(),
    sendReference: fc.boolean(),
    /** A file names its asset in a column, and a call or transfer mints. */
    variant: fc.boolean(),
  }),
  first: attempt,
  /** Milliseconds after which a REST client gives up on the first answer, and sends the request again. */
  timeoutMs: fc.option(fc.nat(300), { nil: undefined, freq: 2 }),
  beforeChange: repeat,
  afterChange: repeat,
});

type ValueOf<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never;
type Attempt = ValueOf<typeof attempt> & { isAltered?: boolean };

/** Each row has its own payee, whose balances show what was paid. */
export interface Row {
  readonly name: string;
  /** Before and after the payee's change. */
  readonly addresses: readonly [string, string];
  /** In base units. */
  readonly amount: bigint;
  readonly references: readonly string[];
}

export interface Order extends ValueOf<typeof choices> {
  readonly client: 'rest' | 'plugin';
  readonly kind: 'transfer' | 'file' | 'call';
  readonly asset: Asset;
  readonly rows: readonly Row[];
  /** The request and result of each attempt, for the report of a failure. */
  readonly log: string[];
  /** Whether an attempt left out nothing that the order needs. */
  wasComplete: boolean;
}

export const mints = ({ kind, asset, has }: Order): boolean => kind !== 'file' && asset !== 'coin' && has.variant;

export class CarelessPayer {
  readonly #network: PrivateNetwork;
  readonly #tokens: Record<Asset, string | undefined>;
  #invoices = 100;

  constructor(network: PrivateNetwork, tokens: Record<Asset, string | undefined>) {
    this.#network = network;
    this.#tokens = tokens;
  }

  /** Returns `counts` orders per client for each kind and asset. A call pays no coin. */
  plan(seed: number, counts: Record<Order['client'], number>): Order[] {
    const classes = (['rest', 'plugin'] as const).flatMap((client) =>
      (['transfer', 'file', 'call'] as const).flatMap((kind) =>
        ASSETS.filter((asset) => kind !== 'call' || asset !== 'coin').flatMap((asset) =>
          Array.from({ length: counts[client] }, () => ({ client, kind, asset })),
        ),
      ),
    );
    return fc.sample(choices, { seed, numRuns: classes.length, unbiased: true }).map((chosen, at) => {
      const { kind, asset } = classes[at]!;
      const rows = chosen.amounts.slice(0, kind === 'file' ? undefined : 1).map((thousandths): Row => {
        const n = ++this.#invoices;
        return {
          name: `Payee ${n}`,
          // Their last four digits differ, or the second would be a `similar_address`.
          addresses: [toBeHex(0xa000 + n, 20), toBeHex(0xb000 + n, 20)],
          amount: BigInt(thousandths) * 10n ** BigInt(DECIMALS[asset] - 3),
          references: REFERENCES[chosen.reference](n),
        };
      });
      return { ...chosen, ...classes[at]!, rows, log: [], wasComplete: false };
    });
  }

  /** Sends each order, and acts as if its answer were lost. Between the repeats, every payee gets another address. */
  async pay(orders: readonly Order[]): Promise<void> {
    const declare = (at: 0 | 1) =>
      this.#network.declarePayees(
        orders.flatMap(({ rows }) => rows.map(({ name, addresses }) => ({ name, address: addresses[at] }))),
      );
    const again = async (order: Order, chosen: Order['afterChange']) =>
      chosen && this.#send(order, { ...chosen.attempt, isAltered: chosen.isAltered });
    await declare(0);
    await forEach(orders, async (order) => {
      const { client, first, timeoutMs } = order;
      const hasty = client === 'rest' && timeoutMs !== undefined;
      await Promise.all([this.#send(order, first), hasty && sleep(timeoutMs).then(() => this.#send(order, first))]);
      await again(order, order.beforeChange);
    });
    await declare(1);
    await forEach(orders, (order) => again(order, order.afterChange));
  }

  async #send(order: Order, attempt: Attempt): Promise<void> {
    const key = order.has.key && order.kind !== 'file' ? order.rows[0]!.addresses[0] : undefined;
    order.wasComplete ||= attempt.omits.length === 0;
    const csv = order.kind === 'file' ? this.#terms(order, attempt).csv : undefined;
    if (order.client === 'rest') {
      const body = this.#body(order, attempt);
      const path = { transfer: '/v1/transfers', file: '/v1/payment-files', call: '/v1/calls' }[order.kind];
      const { reason, state, doubts, errors } = await until(async () => {
        const response = await this.#network.call(attempt.gateway, path, body, key);
        return response.reason !== 'too_many_files' && response;
      });
      const reasons = (doubts ?? errors ?? []).map((each: { reason: string }) => each.reason);
      order.log.push(`${JSON.stringify({ ...body, key, file: csv })}: ${reason ?? state} ${reasons}`);
      return;
    }
    const args = [...this.#arguments(order, attempt), ...flags({ 'idempotency-key': key })];
    const { code, stderr } = await quorum(...args, ...(await this.#network.login(attempt.gateway)));
    order.log.push(`${args.join(' ')} ${JSON.stringify(csv ?? '')}: exit ${code} ${stderr}`);
  }

  /** The fields that both clients have. Those that the payer leaves out are undefined. */
  #terms(order: Order, { omits, waits, isAltered }: Attempt) {
    const { kind, asset, has, rows, unit, mark } = order;
    const stated = <Value>(name: string, value: Value) => (omits.includes(name) ? undefined : value);
    const token = this.#tokens[asset];
    const lines = rows.map(({ name, addresses, amount, references }) => ({
      recipient: has.name ? name : addresses[0],
      base: String(amount),
      decimal: formatUnits(amount, DECIMALS[asset]),
      typed: Number(formatUnits(amount, DECIMALS[asset])).toLocaleString(mark === 'point' ? 'en-US' : 'de-DE'),
      reference: references[isAltered ? 1 : 0]!,
    }));
    const reference = has.reference ? lines[0]!.reference : undefined;
    const named = stated('asset', token ?? 'native');
    const column = kind === 'file' && has.variant ? named : undefined;
    const header = ['recipient', 'amount', 'reference', ...(column ? ['token'] : [])];
    const cells = lines.map((line) => [line.recipient, line.typed, line.reference, ...(column ? [column] : [])]);
    const canSendReference = token !== undefined && (kind === 'file' || (reference !== undefined && !mints(order)));
    return {
      ...lines[0]!,
      token,
      reference,
      named: column ? undefined : named,
      unit: stated('unit', unit),
      decimalMark: stated('decimalMark', mark),
      csv: [header, ...cells].map((row) => row.join('\t')).join('\n'),
      signature: `${mints(order) ? 'mint' : 'transfer'}(address,uint256)`,
      sendReference: (has.sendReference && canSendReference) || undefined,
      account: has.account ? 'default' : undefined,
      // A file signs rows only while its request waits.
      wait: kind === 'file' ? waits || undefined : waits,
      privateFor:
        asset === 'private' ? stated('privacy', stated('otherParties', this.#network.keys('bravo')) ?? []) : undefined,
    };
  }

  #body(order: Order, attempt: Attempt): object {
    const terms = this.#terms(order, attempt);
    const { token, recipient, base, reference, sendReference, account, wait, privateFor } = terms;
    const shared = { account, wait, privateFor };
    if (order.kind === 'call')
      return { ...shared, to: token, signature: terms.signature, arguments: [recipient, base] };
    if (order.kind === 'file') {
      const file = Buffer.from(terms.csv).toString('base64');
      return { ...shared, sendReference, file, token: terms.named, decimalMark: terms.decimalMark };
    }
    const amount = order.unit === 'token' ? { amount: terms.decimal, amountUnits: 'token' } : { amount: base };
    const operation = mints(order) ? 'mint' : undefined;
    return { ...shared, ...amount, token, receiver: recipient, reference, sendReference, operation };
  }

  #arguments(order: Order, attempt: Attempt): string[] {
    const terms = this.#terms(order, attempt);
    const { recipient, base, reference, account, wait, privateFor } = terms;
    const shared = flags({ account, wait, 'private-for': privateFor?.[0], private: privateFor?.length === 0 });
    if (order.kind === 'call') return ['call', terms.token!, terms.signature, recipient, base, ...shared];
    const paying = [...shared, ...flags({ token: terms.named, 'send-reference': terms.sendReference })];
    const mark = flags({ 'decimal-mark': terms.decimalMark });
    if (order.kind === 'file')
      return ['pay', '--file', this.#network.write('invoices.csv', terms.csv), '--yes', ...paying, ...mark];
    const amount = order.unit === 'token' ? [terms.typed, recipient, ...mark] : [base, recipient];
    return ['pay', ...amount, ...paying, ...flags({ units: terms.unit, reference, mint: mints(order) })];
  }
}

function flags(values: Record<string, string | number | boolean | undefined>): string[] {
  return Object.entries(values).flatMap(([name, value]) =>
    value === undefined || value === false ? [] : value === true ? `--${name}` : `--${name}=${value}`,
  );
}

/** The plugin runs in this process and captures its output, so its commands take turns. A gateway takes few files at once. */
async function forEach(orders: readonly Order[], work: (order: Order) => Promise<unknown>): Promise<void> {
  const lanes = Map.groupBy(orders, ({ client, kind }) => (client === 'plugin' ? 1 : kind === 'file' ? 3 : 16));
  await Promise.all([...lanes].map(([atOnce, lane]) => inParallel(lane.length, atOnce, (at) => work(lane[at]!))));
}
