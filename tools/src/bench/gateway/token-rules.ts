import { type Policy, policy } from '@quorum-operator/common/api/policies.ts';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import { ISSUER, post } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { toBeHex } from 'ethers';
import type { Bench } from '../bench.ts';
import { Connections, type Endpoint } from '../connections.ts';
import type { Figure } from '../figures.ts';
import type { Gateway } from '../gateway-process.ts';
import { treeCpuSeconds } from '../processes.ts';
import { PAYEE } from './chain.ts';
import { inTurns, medians, type Pair, pairText } from './rounds.ts';
import { IN_FLIGHT, missing, TestBed } from './test-bed.ts';

const PAYER = 'paula';
const WARM_UP = 500;
/** Many short rounds, so that blocks, checkpoints and other load on the host fall on both sides alike. */
const ROUNDS = { rest: 16, rpc: 48 };
const TRANSFERS = 128;
/** Rounds of one transfer per side. */
const SINGLES = 300;

const GOAL = { comparison: '<=', value: 1.1 } as const;
const namesOf = (api: string) => ({
  cpu: `gateway.token_rules_${api}_cpu_ratio`,
  time: `gateway.token_rules_${api}_time_ratio`,
  latency: `gateway.token_rules_${api}_p50_ratio`,
  cpuUs: `gateway.token_rules_${api}_cpu_us`,
});

/**
 * Measures a token transfer under recipients, three limits and an approval threshold, against the same transfer under a
 * policy without token rules. Two users share one gateway, account and database, so that only their policy differs.
 */
export const tokenRulesBench: Bench = {
  figures: ['rest', 'rpc'].flatMap((api) => Object.values(namesOf(api))),
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const [token, postgres] = [await testBed.token(), await testBed.postgres()];
    const chain = await testBed.chain({ [token.record.keys[0]!.address]: 0 });
    const gateway = await testBed.gateway(chain, token, postgres, { policies: [limitedPolicy(chain.contract)] });
    const users = { ours: await enrolPayer(gateway), baseline: gateway.endpoint };
    const cpuSeconds = () => ({ gateway: treeCpuSeconds(gateway.pid), database: treeCpuSeconds(postgres.pid!) });
    const transfer = JSON.stringify({ token: chain.contract, receiver: PAYEE, amount: '1', wait: 0 });
    const rest = { api: 'rest', path: '/v1/transfers', body: transfer, accepted: '"state":"sent"' } as const;
    const rpc = { api: 'rpc', path: '/', body: chain.unsigned(gateway.address), accepted: '"result":"0x' } as const;
    return [...(await compare(rest, users, cpuSeconds, log)), ...(await compare(rpc, users, cpuSeconds, log))];
  },
};

export function limitedPolicy(address: string): Policy {
  const rules = {
    address,
    recipients: [...Array.from({ length: 99 }, (_, index) => toBeHex(index + 1, 20)), PAYEE],
    maxPerTransaction: '100000',
    maxPerDay: '5000000',
    maxPerUserAndDay: '500000',
    approval: { above: '50000', count: 2, roles: ['approver'] },
  };
  return policy.parse({ name: 'limited', users: [{ subject: PAYER }], tokens: [rules] });
}

export async function enrolPayer(
  { port, pki, bearer, session, endpoint, token }: Gateway,
  subject: string = PAYER,
  roles?: string[],
): Promise<Endpoint> {
  const create = async (path: string, body: object, jwt: string, headers = {}) => {
    const reply = await post(port, pki, body, { path, token: jwt, headers });
    if (reply.status !== 201) throw new Error(`${path} was refused: ${reply.status} ${reply.text}`);
    return reply.body;
  };
  const jwt = await token(subject, 'rpc://eth_* signer:admin', { roles, exp: Math.floor(Date.now() / 1000) + 3_600 });
  const password = crypto.randomUUID();
  const { code } = await create('/v1/users', { issuer: ISSUER, subject }, bearer, { 'quorum-session': session });
  await create('/v1/enrolments', { code, password }, jwt);
  const { secret } = await create('/v1/sessions', { password, seconds: 3_600 }, jwt);
  return { ...endpoint, headers: [`authorization: Bearer ${jwt}`, `quorum-session: ${secret}`] };
}

async function compare(
  { api, path, body, accepted }: { api: keyof typeof ROUNDS; path: string; body: string; accepted: string },
  users: Pair<Endpoint>,
  cpuSeconds: () => Record<'gateway' | 'database', number>,
  log: (line: string) => void,
): Promise<Figure[]> {
  using ours = await Connections.open({ ...users.ours, path }, IN_FLIGHT);
  using baseline = await Connections.open({ ...users.baseline, path }, IN_FLIGHT);
  const sides = <Sample>(turn: (connections: Connections) => Promise<Sample>) => ({
    ours: () => turn(ours),
    baseline: () => turn(baseline),
  });
  const send = async (connections: Connections, count: number) => {
    const started = performance.now();
    await inParallel(count, IN_FLIGHT, async () => {
      const response = await connections.post(
        body,
        api === 'rest' ? `idempotency-key: ${crypto.randomUUID()}` : undefined,
      );
      if (!response.includes(accepted)) throw new Error(`the transfer was not sent: ${response}`);
    });
    return { ms: performance.now() - started };
  };
  const burst = async (connections: Connections) => {
    const before = cpuSeconds();
    const { ms } = await send(connections, TRANSFERS);
    const after = cpuSeconds();
    const us = (part: keyof typeof after) => ((after[part] - before[part]) / TRANSFERS) * 1e6;
    return { ms, cpuUs: us('gateway') + us('database'), databaseUs: us('database') };
  };
  await Promise.all([send(ours, WARM_UP), send(baseline, WARM_UP)]);
  const bursts = await inTurns(ROUNDS[api], sides(burst), (pair) =>
    log(`${api}, with/without rules: ${pairText(pair)}`),
  );
  const single = (connections: Connections) => send(connections, 1);
  const latency = medians(await inTurns(SINGLES, sides(single), () => undefined), 'ms');
  const cpu = medians(bursts, 'cpuUs');
  const name = namesOf(api);
  return [
    { name: name.cpu, value: cpu.ratio, goal: GOAL },
    { name: name.time, value: medians(bursts, 'ms').ratio, goal: GOAL },
    { name: name.latency, value: latency.ours / latency.baseline, goal: GOAL },
    { name: name.cpuUs, value: cpu.ours },
  ];
}
