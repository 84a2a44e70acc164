import { Agent, get } from 'node:https';
import { json } from 'node:stream/consumers';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import type { EventPage } from '@quorum-operator/common/contracts/events.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import type { Bench } from '../bench.ts';
import { Connections } from '../connections.ts';
import type { Gateway } from '../gateway-process.ts';
import { treeCpuSeconds } from '../processes.ts';
import { scaled } from '../scale.ts';
import { PAYEE } from './chain.ts';
import { settled } from './mining.ts';
import { medians, type Pair, pairText } from './rounds.ts';
import { IN_FLIGHT, missing, TestBed } from './test-bed.ts';
import { enrolPayer, limitedPolicy } from './token-rules.ts';

const WARM_UP_ROUNDS = 2;
const ROUNDS = 7;
const TRANSFERS = scaled(1_000);

/** No setting turns statements off, so the baseline's gateway loads an empty module in place of their background work. */
const WITHOUT_STATEMENTS = `data:text/javascript,${encodeURIComponent(`
  import { registerHooks } from 'node:module';
  const empty = { format: 'module', source: 'export function startStatements() {}', shortCircuit: true };
  registerHooks({ load: (url, context, next) => (url.endsWith('/statements/run.ts') ? empty : next(url, context)) });`)}`;

const DROP_TRIGGERS = `DO $$ DECLARE target regproc; BEGIN
  FOR target IN SELECT DISTINCT tgfoid FROM pg_trigger WHERE tgname LIKE 'events%' LOOP
    EXECUTE format('DROP FUNCTION %s CASCADE', target);
  END LOOP; END $$`;

const PARTS = ['gateway', 'database', 'node'] as const;
type Sample = Record<(typeof PARTS)[number] | 'all', number>;

const name = { ratio: 'gateway.following_cpu_ratio', cpu: 'gateway.following_cpu_us' };
const nameOf = (part: string) => `gateway.following_${part}_cpu_ratio`;

/**
 * Measures what statements, events and one reader add to the CPU of a checked transfer. Each side has its own gateway,
 * database and chain. Both run at the same time, so that idle time and other load on the host count alike.
 */
export const followingBench: Bench = {
  figures: [...Object.values(name), ...PARTS.map(nameOf)],
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const [ours, baseline] = [await side(testBed, true), await side(testBed, false)];
    const pairs: Pair<Sample>[] = [];
    for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
      const [sampleOurs, sampleBaseline] = await Promise.all([ours(), baseline()]);
      if (round < 0) continue;
      pairs.push({ ours: sampleOurs(), baseline: sampleBaseline() });
      log(`following, µs with/without: ${pairText(pairs.at(-1)!)}`);
    }
    const all = medians(pairs, 'all');
    return [
      { name: name.ratio, value: all.ratio, goal: { comparison: '<=', value: 1.15 } },
      { name: name.cpu, value: all.ours },
      ...PARTS.map((part) => ({ name: nameOf(part), value: medians(pairs, part).ratio })),
    ];
  },
};

/** Returns a function that runs one round. Its result reads the microseconds per transfer since the round began. */
async function side(testBed: TestBed, follows: boolean): Promise<() => Promise<() => Sample>> {
  const [token, postgres] = [await testBed.token(), await testBed.postgres()];
  const chain = await testBed.chain({ [token.record.keys[0]!.address]: 0 });
  const gateway = await testBed.gateway(chain, token, postgres, {
    policies: [limitedPolicy(chain.contract)],
    nodeFlags: follows ? [] : ['--import', WITHOUT_STATEMENTS],
  });
  if (!follows) await postgres.sql(DROP_TRIGGERS);
  const endpoint = { ...(await enrolPayer(gateway)), path: '/v1/transfers' };
  const awaitEvents = await eventReader(testBed, gateway);
  const transfer = JSON.stringify({ token: chain.contract, receiver: PAYEE, amount: '1', wait: 0 });
  const cpuUs = () => [gateway.pid, postgres.pid!, chain.pid].map((pid) => (treeCpuSeconds(pid) / TRANSFERS) * 1e6);
  return async () => {
    using connections = await Connections.open(endpoint, IN_FLIGHT);
    const before = cpuUs();
    const sending = inParallel(TRANSFERS, IN_FLIGHT, async () => {
      const response = await connections.post(transfer, `idempotency-key: ${crypto.randomUUID()}`);
      if (!/"state":"(sent|mined)"/.test(response)) throw new Error(`the transfer was not sent: ${response}`);
    });
    await Promise.all([sending.then(() => settled(postgres)), follows && awaitEvents()]);
    const traces = await postgres.sql('SELECT FROM statement_scans UNION ALL SELECT FROM event_outbox LIMIT 1');
    if (!follows && traces.length > 0) throw new Error('the baseline records statements or events');
    return () => {
      const [own, database, node] = cpuUs().map((us, index) => us - before[index]!) as [number, number, number];
      return { all: own + database + node, gateway: own, database, node };
    };
  };
}

/** Returns a function that reads all events, until each transfer of a round is reported as paid and as debited. */
async function eventReader(testBed: TestBed, { port, endpoint, token }: Gateway): Promise<() => Promise<unknown>> {
  const jwt = await token('erp', 'signer:payments:read', { exp: Math.floor(Date.now() / 1000) + 3_600 });
  const agent = new Agent({ ca: endpoint.ca, servername: 'localhost', keepAlive: true });
  testBed.defer(() => agent.destroy());
  const options = { agent, headers: { authorization: `Bearer ${jwt}` } };
  const url = new URL(`https://127.0.0.1:${port}/v1/events?wait=30`);
  return () => {
    let open = 2 * TRANSFERS;
    const readPage = async () => {
      const body = await new Promise((resolve, reject) =>
        get(url, options, (response) => resolve(json(response))).on('error', reject),
      );
      const { events, next } = body as EventPage;
      if (next === undefined) throw new Error(`the events were refused: ${JSON.stringify(body)}`);
      url.searchParams.set('after', next);
      open -= events.filter(({ type }) => type === 'payment.paid' || type === 'funds.debited').length;
      return open === 0;
    };
    return until(readPage, () => `${open} more events`, 300_000, 0);
  };
}
