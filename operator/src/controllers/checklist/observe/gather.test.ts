import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { ConfigMap, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { expect, it } from 'vitest';
import { NOW } from '../../../../test/checklist/testing.ts';
import { demoConsortium, hsmSigner, quorumNode } from '../../../../test/quorum-node/testing.ts';
import { tesseraNode } from '../../../../test/tessera-node/testing.ts';
import type { GatewayTarget } from '../../../domain/gateway-client/client.ts';
import { observe } from './gather.ts';
import { ProbeResults } from './probe-results.ts';
import { Readings } from './readings.ts';

const pod = (ordinal: number, phase = 'Running'): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: `alpha-tessera-${ordinal}`,
    namespace: 'demo-alpha',
    uid: `uid-${ordinal}`,
    labels: { [labels.component]: 'tessera', [labels.instance]: 'alpha-tessera' },
  },
  spec: { containers: [] },
  status: { phase, podIP: `10.0.0.${ordinal}` },
});

function cluster(replicas: number, database: object = {}) {
  const state = { pods: [] as Pod[], nodes: [] as QuorumNode[], now: NOW };
  const queried: string[] = [];
  const tessera: TesseraNode = tesseraNode();
  Object.assign(tessera.spec, { replicas, database });
  const signer = hsmSigner();
  Object.assign(signer.spec, { placement: 'Deployment', database });
  const objects = (type: ResourceType): readonly KubeObject[] => {
    if (type === CONSORTIUMS) return [demoConsortium()];
    if (type === HSMSIGNERS) return [signer];
    if (type === TESSERANODES) return [tessera];
    if (type === PODS) return state.pods;
    if (type === QUORUMNODES) return state.nodes;
    if (type !== CONFIGMAPS) return [];
    return [partial<ConfigMap>({ metadata: { name: 'organization-ca' }, data: { 'ca.crt': 'CA' } })];
  };
  const informers = {
    isFollowing: () => false,
    of: (type: ResourceType) => ({
      list: () => objects(type),
      get: ({ name }: Key) => objects(type).find(({ metadata }) => metadata.name === name),
    }),
  };
  const evidenceOf = async ({ address }: GatewayTarget) => {
    queried.push(address);
    return { processes: [] };
  };
  const gateways = {
    evidence: evidenceOf,
    status: async () => ({}),
    metrics: async () => '',
    reach: async () => [],
  };
  const client = { list: async () => ({ items: [] }), get: async () => undefined };
  const now = () => state.now;
  const deps = { client, informers, gateways, now, config: { namespace: 'system', checklist: {} } };
  const readings = new Readings(now);
  const probeResults = new ProbeResults(readings);
  const observeAll = () => observe(deps as never, readings, probeResults, demoConsortium());
  const observeTesseraPods = async () => {
    queried.length = 0;
    return (await observeAll()).tesseras[0]!.pods;
  };
  const observeGateways = async () => (await observeAll()).signers[0]!.gateways.map(({ name }) => name);
  return { state, asked: queried, observeTesseraPods, observeGateways, observeAll };
}

it('queries every running Tessera pod, including a surge pod, and skips terminated pods', async () => {
  const { state, asked: queried, observeTesseraPods } = cluster(1);
  state.pods = [pod(0), pod(1), pod(7, 'Failed')];
  const pods = await observeTesseraPods();
  expect(pods.map(({ name }) => name)).toEqual(['alpha-tessera-0', 'alpha-tessera-1']);
  expect(pods.every(({ evidence }) => evidence && 'value' in evidence)).toBe(true);
  expect(queried.sort()).toEqual(['10.0.0.0', '10.0.0.1']);
});

it('uses the last observation of a deleted pod for a minute, then reports it missing', async () => {
  const { state, observeTesseraPods } = cluster(2);
  state.pods = [pod(0), pod(1)];
  await observeTesseraPods();
  state.pods = [pod(0)];
  state.now = new Date(NOW.getTime() + 30_000);
  expect((await observeTesseraPods())[1]).toMatchObject({ pod: { at: NOW, value: { uid: 'uid-1' } } });
  state.now = new Date(NOW.getTime() + 70_000);
  expect((await observeTesseraPods())[1]).toMatchObject({
    name: 'alpha-tessera-1',
    pod: { error: expect.stringMatching(/alpha-tessera-1.*exist/) },
  });
});

it('queries at most four pods of a Tessera', async () => {
  const { state, asked: queried, observeTesseraPods } = cluster(2);
  state.pods = [0, 1, 2, 3, 4, 5].map((ordinal) => pod(ordinal));
  const pods = await observeTesseraPods();
  expect(queried).toHaveLength(4);
  expect(pods.map(({ evidence }) => evidence !== undefined)).toEqual([true, true, true, true, false, false]);
});

it('does not count an evicted signer pod as a gateway', async () => {
  const { state, observeGateways } = cluster(1);
  state.pods = [pod(0), pod(1, 'Failed')].map((one) => {
    const own = { [labels.component]: 'signer', [labels.signer]: 'alpha-signer' };
    return { ...one, metadata: { ...one.metadata, labels: own } };
  });
  expect(await observeGateways()).toEqual(['alpha-tessera-0']);
});

it('observes database pods by their declared labels, for a Tessera and for a signer', async () => {
  const postgres = { host: 'db.demo-alpha.svc', podLabels: { app: 'postgres' } };
  const { tesseras, signers } = await cluster(1, { postgres }).observeAll();
  const none = { at: NOW, value: [] };
  expect([tesseras[0]?.database, signers[0]?.database]).toEqual([none, none]);
});

it('lists the pod of a deleted node as leaving until it is gone', async () => {
  const { state, observeAll } = cluster(1);
  const nodeOf = (name: string, rest: object = {}) => quorumNode({}, { name, namespace: 'demo-alpha', ...rest });
  const podOf = (name: string, consortium = 'demo') => ({
    ...pod(0),
    metadata: {
      name,
      namespace: 'demo-alpha',
      labels: { [labels.component]: 'node', [labels.consortium]: consortium },
    },
  });
  state.nodes = [nodeOf('stays'), nodeOf('goes', { deletionTimestamp: NOW.toISOString() })];
  state.pods = [podOf('stays-0'), podOf('goes-0'), podOf('gone-0'), podOf('other-0', 'other')];
  expect((await observeAll()).leaving).toEqual(['goes-0', 'gone-0']);
});
