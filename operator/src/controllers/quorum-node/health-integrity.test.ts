import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { identities, NOW, observeServing, pod } from '../../../test/quorum-node/testing.ts';
import type { DoorClient } from '../../domain/gateway-client/client.ts';
import { IntegrityWatch, integrityConditions, integrityNews } from './health-integrity.ts';

const config = { chainId: 83210, qbft: { blockperiodseconds: 2 } };
let now = NOW;
let reported: object = config;
let reorganizations = 0;
let asked = 0;

const doors: Pick<DoorClient, 'consensus' | 'metrics'> = {
  consensus: async () => {
    asked += 1;
    return { protocols: { eth: { config: reported } } };
  },
  metrics: async () => `# TYPE chain_reorg_executes gauge\nchain_reorg_executes ${reorganizations}\n`,
};
const deps = {
  doors,
  now: () => now,
  log: pino({ level: 'silent' }),
  informers: {
    of: (type: ResourceType) => ({
      get: ({ name }: Key) => {
        if (type === PODS) return { status: { podIP: '192.0.2.1' } };
        if (type !== CONFIGMAPS) return undefined;
        return {
          data: name.endsWith('-genesis') ? { 'genesis.json': JSON.stringify({ config }) } : { 'ca.crt': 'PEM' },
        };
      },
    }),
  },
} as never;

const running = (startedAt: string) => pod({ geth: { state: { running: { startedAt } } } });
const reasonsOf = (told: ReturnType<typeof integrityConditions>) => told.map(({ reason }) => reason);

describe('the integrity checks', () => {
  it('pass for a node whose configuration matches the genesis', async () => {
    const told = integrityConditions(await new IntegrityWatch(deps).look(observeServing()));
    expect(reasonsOf(told)).toEqual(['ConfigurationMatches', 'BlocksFinal', 'PeersKnown']);
    expect(integrityNews([], told)).toEqual([]);
  });

  it('name differing settings, and query them once per geth process', async () => {
    reported = { ...config, qbft: { blockperiodseconds: 3 } };
    asked = 0;
    const watch = new IntegrityWatch(deps);
    const observation = observeServing({ pod: running('2026-03-01T10:00:00Z') });
    const told = integrityConditions(await watch.look(observation));
    expect(told[0]).toMatchObject({ status: 'False', reason: 'ConfigurationDiffers' });
    expect(told[0]?.message).toContain('qbft.blockperiodseconds');
    await watch.look(observation);
    expect(asked).toBe(1);
    reported = config;
    const restarted = await watch.look(observeServing({ pod: running('2026-03-01T11:00:00Z') }));
    expect(reasonsOf(integrityConditions(restarted))[0]).toBe('ConfigurationMatches');
  });

  it('report a chain reorganization with a single event', async () => {
    const watch = new IntegrityWatch(deps);
    reorganizations = 2;
    const told = integrityConditions(await watch.look(observeServing()));
    expect(told[1]).toMatchObject({ type: 'BlocksFinal', status: 'False', reason: 'ChainReorganized' });
    expect(integrityNews(undefined, told)).toHaveLength(1);
    const conditions = told.map((one) => ({ ...one, lastTransitionTime: '', observedGeneration: 1 }));
    expect(integrityNews(conditions, told)).toEqual([]);
    reorganizations = 0;
  });

  it('report a peer that is not in the directory only if it stays connected', async () => {
    const stranger = 'f'.repeat(128);
    const observation = observeServing({}, { peerIds: [identities.bravo.publicKey, stranger] });
    const watch = new IntegrityWatch(deps);
    expect((await watch.look(observation)).strangers).toEqual([]);
    now = new Date(NOW.getTime() + 60_000);
    expect((await watch.look(observation)).strangers).toEqual([stranger]);
    now = NOW;
  });

  it('report nothing for a node that does not respond', async () => {
    expect(await new IntegrityWatch(deps).look(observeServing({ door: undefined }))).toEqual({});
    expect(integrityConditions({})).toEqual([]);
  });
});
