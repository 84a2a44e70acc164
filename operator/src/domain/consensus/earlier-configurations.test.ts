import { sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { expect, it } from 'vitest';
import { hsmSigner, observe, quorumNode } from '../../../test/quorum-node/testing.ts';
import { gatewayPlanOf } from '../../controllers/quorum-node/plan.ts';
import { earlierConfigurations } from './earlier-configurations.ts';
import { withForks } from './forks.ts';

const configMaps = ['demo-genesis', 'demo-members', 'demo-genesis-b', 'demo-genesis-a'].map(
  (name, day): ConfigMap => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, creationTimestamp: `2026-03-0${day + 1}T00:00:00Z` },
    data: { 'genesis.json': name, configHash: 'hash' },
  }),
);

it.each([
  ['demo-genesis', []],
  ['demo-genesis-b', ['demo-genesis']],
  ['demo-genesis-a', ['demo-genesis', 'demo-genesis-b']],
])('the configurations before %s are %j', (current, names) => {
  expect(earlierConfigurations('demo', current, configMaps)).toEqual(
    names.map((name) => `${sha256Hex(name)}/hash`).sort(),
  );
});

it('lists a configuration with a dropped transition after the return to the genesis, and no unrecorded one', () => {
  const fork = (block: number) => ({
    block,
    blockPeriodSeconds: 5,
    requestTimeoutSeconds: 10,
    maxRequestTimeoutSeconds: 50,
  });
  const [genesis, missed, unrecorded] = [[], [fork(10)], [fork(20)]].map((forks) => withForks('{"config":{}}', forks));
  const stored = [genesis, missed, unrecorded].map(
    (one, index): ConfigMap => ({
      ...configMaps[index === 0 ? 0 : index + 1]!,
      data: { 'genesis.json': one!.text, configHash: 'hash' },
    }),
  );
  expect(earlierConfigurations('demo', 'demo-genesis', stored, [fork(10)])).toEqual([`${missed!.sha256}/hash`]);
});

it('ignores the children of a node whose name starts like a configuration', () => {
  const peers: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'demo-genesis-peers' }, data: {} };
  expect(earlierConfigurations('demo', 'demo-genesis-b', [...configMaps, peers])).toHaveLength(1);
});

it('only a signing gateway gets the earlier configurations', () => {
  const earlier = { earlierConfigurations: ['sha/hash'] };
  const node = quorumNode({ signerRef: { name: 'alpha-signer' } });
  expect(gatewayPlanOf(observe({ ...earlier, node, signer: hsmSigner() })).chain.earlier).toEqual(['sha/hash']);
  expect(gatewayPlanOf(observe(earlier)).chain).not.toHaveProperty('earlier');
});
