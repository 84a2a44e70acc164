import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { PODDISRUPTIONBUDGETS } from '@quorum-operator/common/kube/resources.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shortenRequeues } from '../../../../test/kube/requeues.ts';
import { DrainedNetwork, MEMBER, TESSERA, VALIDATORS, WORKLOADS } from '../../../../test/rollout/drained-network.ts';
import { ALLOW_HALT_ANNOTATION } from '../../../domain/rollout/rules.ts';

const network = new DrainedNetwork();
const [ALPHA, BRAVO] = VALIDATORS as [string, string];
const WAIT = { timeout: 60_000 };

const budget = async (name: string) => (await network.client.get(PODDISRUPTIONBUDGETS, network.key(name)))!;
const limit = (name: string) => budget(name).then(({ spec }) => spec.maxUnavailable ?? spec.minAvailable);
const limitsAre = (value: number | undefined) =>
  expect.poll(() => Promise.all(WORKLOADS.map(limit)), WAIT).toEqual(WORKLOADS.map(() => value));
const patchNode = (name: string, patch: object) => network.client.patch(QUORUMNODES, network.key(name), patch);
const evictable = (names: readonly string[]) => network.evict(names, { dryRun: 'All' });
const rolloutOf = async (name: string) => (await network.client.get(QUORUMNODES, network.key(name)))?.status?.rollout;
const waitsFor = (name: string, cause: string) =>
  expect.poll(() => rolloutOf(name), WAIT).toMatchObject({ phase: 'Waiting', message: expect.stringContaining(cause) });

/** Retries the evictions, as a drain does, and returns those of the first round that had a success. */
const drain = (names: readonly string[]): Promise<string[]> =>
  until(
    async () => {
      const evicted = await network.evict(names);
      return evicted.length > 0 ? evicted : undefined;
    },
    `one of ${names} is evicted`,
    WAIT.timeout,
  );

/** Asserts that each budget gets from one closed form to the other in a single change of its spec. */
async function switchBudgets(omitZero: boolean): Promise<void> {
  await limitsAre(omitZero ? 0 : undefined);
  expect(await network.evict(WORKLOADS)).toEqual([]);
  const before = await Promise.all(WORKLOADS.map(budget));
  await network.restartOperator({ omitZero });
  await limitsAre(omitZero ? undefined : 0);
  expect(await network.evict(WORKLOADS)).toEqual([]);
  for (const {
    metadata: { name, uid, generation },
  } of before)
    expect((await budget(name)).metadata).toMatchObject({ uid, generation: generation! + 1 });
}

shortenRequeues(20);
beforeAll(() => network.start(), 900_000);
afterAll(() => network.stop());

describe('budgets that omit a zero limit', { timeout: 180_000 }, () => {
  it('replace budgets with maxUnavailable 0 in place, and refuse every eviction', () => switchBudgets(true));

  it('close again each time that a user sets a limit', async () => {
    // The Applier alone would wait two minutes in total.
    for (const spec of [...Array(6).fill({ maxUnavailable: 1 }), { minAvailable: 0 }]) {
      await network.client.patch(PODDISRUPTIONBUDGETS, network.key(ALPHA), { spec }, { fieldManager: 'kubectl-edit' });
      await expect.poll(() => limit(ALPHA), { timeout: 30_000 }).toBeUndefined();
    }
    expect(await network.evict([ALPHA])).toEqual([]);
  });

  it('refuse every eviction when all Kubernetes nodes are drained while the operator is down', async () => {
    await network.stopOperator();
    for (const name of WORKLOADS) await network.cordon(name);
    expect(await network.evict(WORKLOADS)).toEqual([]);
  });

  it('then let one node go at a time, also when the operator moves, until every pod has moved', async () => {
    await network.restartOperator({ omitZero: true });
    let left = [...VALIDATORS, MEMBER];
    while (left.length > 0) {
      const [evicted, ...others] = await drain(left);
      expect(others).toEqual([]);
      left = left.filter((name) => name !== evicted);
      if (left.length === 3) await network.restartOperator({ omitZero: true });
      for (const name of left) await waitsFor(name, evicted!);
      expect(await network.evict(left)).toEqual([]);
      await network.replacePod(evicted!);
    }
    await drain([TESSERA]);
    await network.replacePod(TESSERA);
    await limitsAre(undefined);
    expect(await evictable(WORKLOADS)).toEqual([]);
  });

  it('protect a pod that is not Ready until its Kubernetes node is drained', async () => {
    await network.setReady(MEMBER, false);
    await expect.poll(async () => (await budget(MEMBER)).status?.currentHealthy, WAIT).toBe(0);
    expect(await network.evict([MEMBER])).toEqual([]);
    await network.cordon(MEMBER);
    await drain([MEMBER]);
  });

  it('open again if the replacement pod is not Ready and its Kubernetes node is drained too', async () => {
    await limitsAre(undefined);
    await network.replacePod(MEMBER, false);
    await network.cordon(MEMBER);
    await drain([MEMBER]);
    await network.replacePod(MEMBER);
    await expect.poll(async () => Object.keys((await budget(MEMBER)).spec), WAIT).toEqual(['selector']);
  });

  it('close for a validator that is suspended during its turn, before the next budget opens', async () => {
    await network.cordon(ALPHA);
    await expect.poll(() => evictable([ALPHA]), WAIT).toEqual([ALPHA]);
    await network.cordon(MEMBER);
    await patchNode(ALPHA, { spec: { suspend: true } });
    await drain([MEMBER]);
    expect(await evictable([ALPHA])).toEqual([]);
    expect(Object.keys((await budget(ALPHA)).spec)).toEqual(['selector']);
    await network.cordon(ALPHA, false);
    await patchNode(ALPHA, { spec: { suspend: false } });
    await network.replacePod(MEMBER);
  });

  it('stay closed while a validator in another cluster proposes no blocks', async () => {
    network.gateways.others.push('0xe0e');
    network.gateways.silent = '0xe0e';
    await network.cordon(BRAVO);
    await waitsFor(BRAVO, '0xe0e');
    expect(await network.evict([BRAVO])).toEqual([]);
  });

  it('open in a network that tolerates no failure only with allow-halt', async () => {
    network.gateways.others.length = 2;
    await waitsFor(BRAVO, ALLOW_HALT_ANNOTATION);
    expect(await network.evict([BRAVO])).toEqual([]);
    await patchNode(BRAVO, { metadata: { annotations: { [ALLOW_HALT_ANNOTATION]: 'true' } } });
    await drain([BRAVO]);
    await network.replacePod(BRAVO);
  });

  it('return to maxUnavailable 0 in place', () => switchBudgets(false));
});
