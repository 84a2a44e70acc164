import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { ensureBaselineSigner } from '@quorum-operator/common/test/programs/build.ts';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { unpackSoftHsm } from '@quorum-operator/signer-sidecar/adapters/hsm/softhsm.ts';
import { makeTestToken, type TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import type { Bench } from '../bench.ts';
import type { Figure } from '../figures.ts';
import { median } from '../statistics.ts';
import { type GatewayMethods, gatewayMethods } from './gateway.ts';
import { missingForSigner } from './prerequisites.ts';
import { addSamples, cpuMicroseconds, rate, type Sample } from './sample.ts';
import { baselineMethod, ethersMethod, inProcessMethods, type SigningMethod } from './signing-methods.ts';

/** Each round measures every method. A host's speed drifts by the minute, so ratios are taken within a round. */
const ROUNDS = 5;
/** Signatures per round. ethers is ten times slower, and the gateway writes to a database. */
const COUNTS: Record<MethodName, number> = {
  baseline: 2000,
  signOnly: 2000,
  transaction: 2000,
  https: 1000,
  send: 300,
  ethers: 100,
  article: 10,
};
/** Times that the methods alternate within a round, because a busy host's speed varies by the second. */
const TURNS = 5;
/** Warm-up as a multiple of a round, to open connections. Long-running code gets more, for V8 to optimize it. */
const WARM_UP = 0.5;
const WARM_UP_COMPILED = 4;
/** Fraction of a turn that runs unmeasured first, to absorb the previous method's caches and garbage. */
const SETTLE = 0.25;
const COMPILED: ReadonlySet<MethodName> = new Set(['signOnly', 'transaction', 'https', 'send']);

type MethodName = 'baseline' | 'signOnly' | 'transaction' | 'https' | 'send' | 'ethers' | 'article';
type Round = Record<MethodName, Sample>;

const RATIOS: readonly { name: string; method: MethodName; goal?: number }[] = [
  { name: 'signer.sign_only_cpu_ratio', method: 'signOnly', goal: 0.75 },
  { name: 'signer.transaction_cpu_ratio', method: 'transaction', goal: 0.7 },
  { name: 'signer.https_cpu_ratio', method: 'https', goal: 0.55 },
  { name: 'signer.send_cpu_ratio', method: 'send' },
  { name: 'signer.ethers_cpu_ratio', method: 'ethers' },
  { name: 'signer.article_cpu_ratio', method: 'article' },
];
const RATES: readonly { name: string; method: MethodName }[] = [
  { name: 'signer.baseline_per_s', method: 'baseline' },
  { name: 'signer.sign_only_per_s', method: 'signOnly' },
  { name: 'signer.transaction_per_s', method: 'transaction' },
  { name: 'signer.https_per_s', method: 'https' },
  { name: 'signer.send_per_s', method: 'send' },
  { name: 'signer.ethers_per_s', method: 'ethers' },
  { name: 'signer.article_per_s', method: 'article' },
];
const BASELINE_CPU = 'signer.baseline_cpu_us';
const DATABASE_CPU = 'signer.https_database_cpu_us';

/**
 * Measures the signer on SoftHSM against a C program that only signs. A ratio is the baseline's CPU time per signature
 * divided by ours.
 */
export const signerBench: Bench = {
  figures: [...RATIOS.map(({ name }) => name), ...RATES.map(({ name }) => name), BASELINE_CPU, DATABASE_CPU],
  async missing() {
    if ((await findProgram('gcc')) === undefined) return 'gcc is not installed';
    return missingForSigner();
  },
  async run(log) {
    const program = await ensureBaselineSigner(log);
    const stops: (() => Promise<void>)[] = [];
    try {
      return await measure(program, log, stops);
    } finally {
      for (const stop of stops.reverse()) await stop();
    }
  },
};

/** Unpacks a separate copy of the token, because SoftHSM rewrites a token's files at each login. */
async function unpackedFor(token: TestToken, method: MethodName): Promise<TestToken> {
  const { softhsm } = token.options;
  const directory = join(token.directory, method);
  await unpackSoftHsm(softhsm!.archiveFile, directory);
  return { ...token, options: { ...token.options, softhsm: { ...softhsm!, directory } } };
}

async function measure(
  program: string,
  log: (line: string) => void,
  stops: (() => Promise<void>)[],
): Promise<Figure[]> {
  const keep = <T extends SigningMethod>(method: T): T => {
    stops.push(() => method.stop());
    return method;
  };
  log('signer: making tokens, starting the HSM process and the gateway');
  const token = await makeTestToken();
  stops.push(async () => rmSync(token.directory, { recursive: true, force: true }));
  const baseline = keep(baselineMethod(program, await unpackedFor(token, 'baseline')));
  const ethers = keep(ethersMethod(await unpackedFor(token, 'ethers'), false));
  const article = keep(ethersMethod(await unpackedFor(token, 'article'), true));
  const { signOnly, transaction } = await inProcessMethods(await unpackedFor(token, 'signOnly'));
  keep(signOnly);
  const gateway = await gatewayMethods(await unpackedFor(token, 'https'));
  keep(gateway.https);
  const methods: Record<MethodName, SigningMethod> = {
    baseline,
    signOnly,
    transaction,
    https: gateway.https,
    send: gateway.send,
    ethers,
    article,
  };

  for (const name of Object.keys(methods) as MethodName[]) {
    await methods[name].measure(Math.ceil(COUNTS[name] * (COMPILED.has(name) ? WARM_UP_COMPILED : WARM_UP)));
  }
  const rounds: Round[] = [];
  const database: number[] = [];
  for (let index = 0; index < ROUNDS; index++) {
    rounds.push(await oneRound(methods, gateway, database));
    log(`signer: round ${index + 1} of ${ROUNDS}: ${roundText(rounds.at(-1)!)}`);
  }
  return figuresOf(rounds, database);
}

async function oneRound(
  methods: Record<MethodName, SigningMethod>,
  gateway: GatewayMethods,
  database: number[],
): Promise<Round> {
  const round: Partial<Round> = {};
  let databaseSeconds = 0;
  for (let turn = 0; turn < TURNS; turn++) {
    for (const name of Object.keys(methods) as MethodName[]) {
      const signatures = COUNTS[name] / TURNS;
      await methods[name].measure(Math.ceil(signatures * SETTLE));
      const before = gateway.databaseCpuSeconds();
      round[name] = addSamples(round[name], await methods[name].measure(signatures));
      if (name === 'https') databaseSeconds += gateway.databaseCpuSeconds() - before;
    }
  }
  database.push((databaseSeconds / COUNTS.https) * 1e6);
  return round as Round;
}

const roundText = (round: Round) =>
  Object.entries(round)
    .map(([name, sample]) => `${name} ${Math.round(cpuMicroseconds(sample))} us`)
    .join(', ');

function figuresOf(rounds: readonly Round[], database: readonly number[]): Figure[] {
  const over = (value: (round: Round) => number) => median(rounds.map(value));
  return [
    ...RATIOS.map(({ name, method, goal }): Figure => {
      const value = over((round) => cpuMicroseconds(round.baseline) / cpuMicroseconds(round[method]));
      return { name, value, goal: goal === undefined ? undefined : { comparison: '>=', value: goal } };
    }),
    ...RATES.map(({ name, method }): Figure => ({ name, value: over((round) => rate(round[method])) })),
    { name: BASELINE_CPU, value: over((round) => cpuMicroseconds(round.baseline)) },
    { name: DATABASE_CPU, value: median(database) },
  ];
}
