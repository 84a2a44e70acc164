import { readFileSync } from 'node:fs';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { startHsm } from '@quorum-operator/signer-sidecar/adapters/hsm/client.ts';
import { signTransaction } from '@quorum-operator/signer-sidecar/features/accounts/sign.ts';
import { NetworkHsm } from '@quorum-operator/signer-sidecar/test/network-hsm/network-hsm.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { makeNetworkKeys } from '@quorum-operator/signer-sidecar/test/token/network-fixture.ts';
import type { TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { pino } from 'pino';
import type { Bench } from '../bench.ts';
import type { Figure } from '../figures.ts';
import { type OpenLoop, openLoop } from '../open-loop.ts';
import { median } from '../statistics.ts';
import { undisturbed } from '../undisturbed.ts';
import { type GatewayMethods, gatewayMethods } from './gateway.ts';
import { CHAIN_ID, DATA, GAS, TO } from './transactions.ts';

/** Signing latency of the simulated HSM. SESSIONS is its concurrency. */
const LATENCY_MS = 5;
const SESSIONS = 64;
const TOKEN = { label: 'network', serial: '0001', pin: 'crypto-user:4711' };
/** Requests offered per second. */
const RATE = 5_100;
const SECONDS = 5;
/** Long enough for V8 to finish optimizing. */
const WARM_SECONDS = 15;
/** Odd, so that each median is a value from an actual round. */
const ROUNDS = 5;
/** One signature in a hundred hangs until its deadline has passed. */
const HANG = { hang_every: 100, hang_ms: 1_000 };
const DEADLINE_MS = 1_000;

const name = {
  rate: 'signer.network_hsm_per_s',
  p50: 'signer.network_hsm_p50_ms',
  p99: 'signer.network_hsm_p99_ms',
  hangingRate: 'signer.network_hsm_hanging_per_s',
  hangingRatio: 'signer.network_hsm_hanging_rate_ratio',
  half: 'signer.network_hsm_half_load_p99_ms',
  halfWorst: 'signer.network_hsm_half_load_p99_worst_ms',
  https: 'signer.network_hsm_https_per_s',
  batched: 'signer.network_hsm_batched_per_s',
  batchedP50: 'signer.network_hsm_batched_p50_ms',
  batchedP99: 'signer.network_hsm_batched_p99_ms',
  httpsHalf: 'signer.network_hsm_https_half_load_p99_ms',
  httpsHalfWorst: 'signer.network_hsm_https_half_load_p99_worst_ms',
  derivingHalf: 'signer.network_hsm_deriving_p99_ms',
  derivingHalfWorst: 'signer.network_hsm_deriving_p99_worst_ms',
  derived: 'signer.network_hsm_derived_per_s',
  growth: 'signer.memory_growth_ratio',
  memory: 'signer.memory_mib',
};

/** Measures the signer's throughput and latency with a stand-in for a network HSM. */
export const networkBench: Bench = {
  figures: Object.values(name),
  async missing() {
    if ((await findProgram('gcc')) === undefined) return 'gcc is not installed';
    if (postgresBinaries() === undefined) return 'no Postgres server is installed (Debian: apt-get install postgresql)';
    return process.platform === 'linux' ? undefined : 'memory of other processes is read from /proc';
  },
  async run(log) {
    const device = await NetworkHsm.create([TOKEN], { latency_us: LATENCY_MS * 1000 });
    try {
      const keys = await makeNetworkKeys(device, TOKEN, ['default']);
      const { options } = { options: device.options(TOKEN, { sessions: SESSIONS, signTimeoutMs: DEADLINE_MS }) };
      const pinFile = device.pinFile(TOKEN.serial);
      const record = { version: 1 as const, ...TOKEN, keys, service: { ...TOKEN, keys: [] } };
      const token: TestToken = { options: { ...options, pinFile }, record, pinFile, directory: device.directory };
      return [...(await inProcess(device, token, log)), ...(await throughGateway(device, token, log))];
    } finally {
      device.remove();
    }
  },
};

/** Measures whole transactions through the HSM client and its child process, at a fixed rate. */
async function inProcess(device: NetworkHsm, token: TestToken, log: (line: string) => void): Promise<Figure[]> {
  const hsm = await startHsm(token.options, pino({ level: 'silent' }));
  try {
    await poll(() => hsm.ready(), { timeoutMs: 60_000, what: 'the HSM process' });
    const { id: keyId, address } = hsm.keys()[0]!;
    const account = { name: 'default', keyId, address: address.toLowerCase() };
    const body = { type: 0 as const, chainId: CHAIN_ID, gas: GAS, gasPrice: 0n, to: TO, value: 0n, data: DATA };
    const one = (nonce: number) => signTransaction(hsm, account, body, nonce);
    await openLoop(RATE, WARM_SECONDS, one);
    const rounds: { full: OpenLoop; half: OpenLoop; hanging: OpenLoop; baseline: OpenLoop }[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const full = await undisturbed(() => openLoop(RATE, SECONDS, one), log);
      const half = await undisturbed(() => openLoop(RATE / 2, SECONDS, one), log);
      // An overloaded baseline would make hanging signatures look harmless, so compare at a rate that the host sustains.
      const [rate, baseline] = full.goodPerSecond >= 0.99 * RATE ? [RATE, full] : [RATE / 2, half];
      device.control(HANG);
      const hanging = await undisturbed(() => openLoop(rate, SECONDS, one), log);
      device.control({ hang_every: 0 });
      await openLoop(RATE / 4, 1, one);
      rounds.push({ full, half, hanging, baseline });
      log(`network HSM: round ${round + 1} of ${ROUNDS}: ${text(full)}; hanging ${text(hanging)}; half ${text(half)}`);
    }
    const over = (value: (round: (typeof rounds)[number]) => number) => median(rounds.map(value));
    return [
      { name: name.rate, value: over(({ full }) => full.goodPerSecond) },
      { name: name.p50, value: over(({ full }) => full.p50) },
      { name: name.p99, value: over(({ full }) => full.p99) },
      { name: name.hangingRate, value: over(({ hanging }) => hanging.goodPerSecond) },
      {
        name: name.hangingRatio,
        value: over(({ baseline, hanging }) => hanging.goodPerSecond / (0.99 * baseline.goodPerSecond)),
        goal: { comparison: '>=', value: 0.98 },
      },
      ...tail(
        name.half,
        name.halfWorst,
        rounds.map(({ half }) => half),
      ),
    ];
  } finally {
    await hsm.stop();
  }
}

function tail(middle: string, worst: string, rounds: readonly OpenLoop[]): Figure[] {
  const values = rounds.map(({ p99 }) => p99);
  return [
    { name: middle, value: median(values) },
    { name: worst, value: Math.max(...values) },
  ];
}

const text = ({ goodPerSecond, failed, p50, p99, late99 }: OpenLoop) =>
  `${Math.round(goodPerSecond)}/s, p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms (the generator's ${late99.toFixed(1)}), ${failed} failed`;

/** Calls per batch. ethers batches the calls that are made within 10 ms. */
const BATCH = 20;
/** Requests per closed-loop round at the gateway. */
const GATEWAY_REQUESTS = 8_000;
const WARM_UP = 50_000;
const REQUESTS = 100_000;

/** Measures eth_signTransaction at the gateway, on the same HSM. */
async function throughGateway(device: NetworkHsm, token: TestToken, log: (line: string) => void): Promise<Figure[]> {
  log('network HSM: starting the gateway');
  const gateway = await gatewayMethods(token);
  try {
    const { generator } = gateway;
    await generator.closed(20_000); // lets V8 finish optimizing the gateway
    await generator.open(RATE / 2, SECONDS, BATCH);
    const rounds: { rate: number; batched: OpenLoop; half: OpenLoop; deriving: Deriving }[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const rate = GATEWAY_REQUESTS / (await undisturbed(() => generator.closed(GATEWAY_REQUESTS), log));
      const batched = await undisturbed(() => generator.open(RATE, SECONDS, BATCH), log);
      const half = await undisturbed(() => generator.open(rate / 2, SECONDS), log);
      const deriving = await undisturbed(() => derivingAt(rate / 2, gateway), log);
      rounds.push({ rate, batched, half, deriving });
      const texts = `batched ${text(batched)}; half ${text(half)}; deriving ${text(deriving.loop)}, ${deriving.perSecond}/s derived`;
      log(`network HSM: gateway, round ${round + 1} of ${ROUNDS}: ${Math.round(rate)}/s; ${texts}`);
    }

    device.control({ latency_us: 0 });
    await generator.closed(WARM_UP);
    await gateway.collect();
    const before = residentMib(gateway.processes);
    log(`network HSM: ${memory(gateway.processes)} after ${WARM_UP} requests`);
    const later: number[] = [];
    for (let done = 0; done < REQUESTS; done += REQUESTS / 4) {
      await generator.closed(REQUESTS / 4);
      const grown = memory(gateway.processes);
      await gateway.collect();
      later.push(residentMib(gateway.processes));
      log(`network HSM: ${grown}, collected ${memory(gateway.processes)} after ${REQUESTS / 4} more`);
    }
    const after = later.at(-1)!;
    const ofBatched = (value: (loop: OpenLoop) => number) => median(rounds.map(({ batched }) => value(batched)));
    return [
      { name: name.https, value: median(rounds.map(({ rate }) => rate)) },
      { name: name.batched, value: ofBatched(({ goodPerSecond }) => goodPerSecond) },
      { name: name.batchedP50, value: ofBatched(({ p50 }) => p50) },
      { name: name.batchedP99, value: ofBatched(({ p99 }) => p99) },
      ...tail(
        name.httpsHalf,
        name.httpsHalfWorst,
        rounds.map(({ half }) => half),
      ),
      ...tail(
        name.derivingHalf,
        name.derivingHalfWorst,
        rounds.map(({ deriving }) => deriving.loop),
      ),
      { name: name.derived, value: median(rounds.map(({ deriving }) => deriving.perSecond)) },
      { name: name.growth, value: after / before, goal: { comparison: '<=', value: 1.1 } },
      { name: name.memory, value: after },
    ];
  } finally {
    await gateway.https.stop();
  }
}

interface Deriving {
  loop: OpenLoop;
  perSecond: number;
}

/** Measures signing with an open session while other users open sessions as fast as the gateway allows. */
async function derivingAt(perSecond: number, gateway: GatewayMethods): Promise<Deriving> {
  let running = true;
  let derived = 0;
  const user = async () => {
    while (running) {
      await gateway.openSession().then(
        () => derived++,
        () => new Promise((resolve) => setTimeout(resolve, 20)), // the queue is full, or the user is throttled
      );
    }
  };
  const users = Array.from({ length: 4 }, user);
  const loop = await gateway.generator.open(perSecond, SECONDS);
  running = false;
  await Promise.all(users);
  return { loop, perSecond: derived / SECONDS };
}

const residentOf = (pid: number) =>
  Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
const residentMib = (pids: readonly number[]) => pids.map(residentOf).reduce((sum, each) => sum + each, 0);
const memory = (pids: readonly number[]) => `${pids.map((pid) => residentOf(pid).toFixed(0)).join(' + ')} MiB`;
