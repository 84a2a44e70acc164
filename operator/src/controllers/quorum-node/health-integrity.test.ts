import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { identities, NOW, observeServing, pod } from '../../../test/quorum-node/testing.ts';
import type { GatewayClient } from '../../domain/gateway-client/client.ts';
import { IntegrityWatch, integrityConditions, newIntegrityFailures } from './health-integrity.ts';

const config = { chainId: 83210, qbft: { blockperiodseconds: 2 } };
let now = NOW;
let reported: object = config;
let reorganizations = 0;
let queries = 0;

const gateways: Pick<GatewayClient, 'consensus' | 'metrics'> = {
  consensus: async () => {
    queries += 1;
    return { protocols: { eth: { config: reported } } };
  },
  metrics: async () => `# TYPE chain_reorg_executes gauge\nchain_reorg_executes ${reorganizations}\n`,
};
const deps = {
  gateways,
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
const reasonsOf = (results: ReturnType<typeof integrityConditions>) => results.map(({ reason }) => reason);

describe('the integrity checks', () => {
  it('pass for a node whose configuration matches the genesis', async () => {
    const results = integrityConditions(await new IntegrityWatch(deps).observe(observeServing()));
    expect(reasonsOf(results)).toEqual(['ConfigurationMatches', 'BlocksFinal', 'PeersKnown']);
    expect(newIntegrityFailures([], results)).toEqual([]);
  });

  it('name differing settings, and query them once per geth process', async () => {
    reported = { ...config, qbft: { blockperiodseconds: 3 } };
    queries = 0;
    const watch = new IntegrityWatch(deps);
    const observation = observeServing({ pod: running('2026-03-01T10:00:00Z') });
    const results = integrityConditions(await watch.observe(observation));
    expect(results[0]).toMatchObject({ status: 'False', reason: 'ConfigurationDiffers' });
    expect(results[0]?.message).toContain('qbft.blockperiodseconds');
    await watch.observe(observation);
    expect(queries).toBe(1);
    reported = config;
    const restarted = await watch.observe(observeServing({ pod: running('2026-03-01T11:00:00Z') }));
    expect(reasonsOf(integrityConditions(restarted))[0]).toBe('ConfigurationMatches');
  });

  it('report a chain reorganization with a single event', async () => {
    const watch = new IntegrityWatch(deps);
    reorganizations = 2;
    const results = integrityConditions(await watch.observe(observeServing()));
    expect(results[1]).toMatchObject({ type: 'BlocksFinal', status: 'False', reason: 'ChainReorganized' });
    expect(newIntegrityFailures(undefined, results)).toHaveLength(1);
    const conditions = results.map((one) => ({ ...one, lastTransitionTime: '', observedGeneration: 1 }));
    expect(newIntegrityFailures(conditions, results)).toEqual([]);
    reorganizations = 0;
  });

  it('report a peer that is not in the directory only if it stays connected', async () => {
    const unlisted = 'f'.repeat(128);
    const observation = observeServing({}, { peerIds: [identities.bravo.publicKey, unlisted] });
    const watch = new IntegrityWatch(deps);
    expect((await watch.observe(observation)).unknownPeers).toEqual([]);
    now = new Date(NOW.getTime() + 60_000);
    expect((await watch.observe(observation)).unknownPeers).toEqual([unlisted]);
    now = NOW;
  });

  it('report nothing for a node that does not respond', async () => {
    expect(await new IntegrityWatch(deps).observe(observeServing({ gateway: undefined }))).toEqual({});
    expect(integrityConditions({})).toEqual([]);
  });
});
