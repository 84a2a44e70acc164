import { setTimeout as sleep } from 'node:timers/promises';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { PODS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { delayByDefault } from '@quorum-operator/common/test/delays.ts';
import { FaultProxy, type RecordedRequest } from '@quorum-operator/common/test/fault-proxy.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shortenRequeues } from '../../../../test/kube/requeues.ts';
import { Kubelet } from '../../../../test/rollout/kubelet.ts';
import { SealingGateways } from '../../../../test/rollout/sealing-gateways-fixture.ts';
import { applyDefaultAccount } from '../../../../test/workload/namespace-setup.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../../test/workload/operator-testing.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { quorumNodeController } from '../controller.ts';

const unique = Date.now().toString(36);
const consortium = `rf${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `rf-operator-${unique}`;
const NODES = { 'alpha-validator': 'Validator', 'alpha-member': 'Member' } as const;
const names = Object.keys(NODES);

const gateways = new SealingGateways();

let client: KubeClient;
let proxy: FaultProxy;
let kubelet: Kubelet;

const get = <T extends KubeObject>(type: ResourceType<T>, name: string) => client.get(type, { namespace, name });
const startProxiedOperator = () =>
  startOperator(
    new KubeClient({ current: async () => ({ server: proxy.url, headers: {}, tls: {} }) }),
    operatorNamespace,
    [quorumNodeController],
    gateways,
  );

async function setImages(image: string): Promise<void> {
  for (const name of names) await client.patch(QUORUMNODES, { namespace, name }, { spec: { image } });
}

/** Waits until both nodes serve with the image, then checks that each restarted once and never both at once. */
async function complete(image: string, before: ReadonlyMap<string, number>): Promise<void> {
  await until(() => isComplete(image), `both nodes run ${image}`, 90_000);
  expect(kubelet.maxDown, 'nodes without a pod at once').toBeLessThanOrEqual(1);
  for (const name of names) expect(kubelet.podsOf(name) - before.get(name)!, `restarts of ${name}`).toBe(1);
}

async function isComplete(image: string): Promise<boolean> {
  for (const name of names) {
    const pod = await get(PODS, `${name}-0`);
    const node = await client.get(QUORUMNODES, { namespace, name });
    const ready = getCondition(node?.status?.conditions, 'Ready');
    const runs = pod?.spec?.containers?.find((one) => one.name === 'geth')?.image;
    if (runs !== image || ready?.reason !== 'Serving' || node?.status?.rollout?.phase !== 'Complete') return false;
  }
  return true;
}

const restarts = () => new Map(names.map((name) => [name, kubelet.podsOf(name)]));

delayByDefault();
shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  proxy = await FaultProxy.start(apiServer().kubeconfig);
  const operator = await startProxiedOperator();
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await until(() => client.get(SECRETS, { namespace, name: 'alpha-validator-nodekey' }), 'the namespace is prepared');
  await applyDefaultAccount(client, namespace);
  for (const [name, role] of Object.entries(NODES)) {
    await client.create(
      QUORUMNODES,
      testMember(consortium, 'QuorumNode', name, { role, image: 'test.local/quorum:1' }),
    );
  }
  kubelet = new Kubelet(client, namespace, names);
  const address = await until(
    async () => (await client.get(QUORUMNODES, { namespace, name: 'alpha-validator' }))?.status?.address as string,
    'the validator has an address',
  );
  gateways.own = address.toLowerCase();
  await until(() => isComplete('test.local/quorum:1'), 'both nodes serve', 60_000);
  await operator.stop();
});

afterAll(async () => {
  await kubelet.stop();
  await proxy.stop();
  await client.close();
});

describe('a rollout', () => {
  it('completes when the operator is repeatedly killed after a few writes', async () => {
    const before = restarts();
    await setImages('test.local/quorum:killed');
    const isWrite = ({ method, path }: RecordedRequest) => method !== 'GET' && !path.includes('/events');
    let lives = 0;
    for (; lives < 60 && !(await isComplete('test.local/quorum:killed')); lives += 1) {
      // Each operator instance gets one to five writes. Every later request fails, as if the process had died.
      const allowed = 1 + (lives % 5);
      let written = 0;
      proxy.fault = (request) => {
        if (written >= allowed) return { kind: 'reset' };
        if (isWrite(request)) written += 1;
        return undefined;
      };
      const operator: TestOperator = await startProxiedOperator();
      const deadline = Date.now() + 6_000;
      while (written < allowed && Date.now() < deadline && !(await isComplete('test.local/quorum:killed')))
        await sleep(50);
      await sleep(200);
      written = allowed;
      proxy.cutWatches();
      await operator.stop();
      proxy.fault = () => undefined;
    }
    expect(lives, 'operator instances').toBeGreaterThan(4);
    await complete('test.local/quorum:killed', before);
  }, 300_000);

  it('completes when two operators both act as leader', async () => {
    const before = restarts();
    const operators = await Promise.all([startProxiedOperator(), startProxiedOperator()]);
    await setImages('test.local/quorum:two');
    await complete('test.local/quorum:two', before);
    await Promise.all(operators.map((operator) => operator.stop()));
  }, 120_000);

  it.runIf(process.env.QUORUM_NIGHTLY === '1')(
    'completes after a one-minute outage of the API server (QUORUM_NIGHTLY=1)',
    async () => {
      const before = restarts();
      const operator = await startProxiedOperator();
      await setImages('test.local/quorum:away');
      await until(
        async () => names.some((name) => kubelet.podsOf(name) > before.get(name)!),
        'the first node is being restarted',
        60_000,
      );
      proxy.fault = () => ({ kind: 'reset' });
      proxy.cutWatches();
      await sleep(60_000);
      expect(
        names.every((name) => kubelet.podsOf(name) > before.get(name)!),
        'the other one waits',
      ).toBe(false);
      proxy.fault = () => undefined;
      await complete('test.local/quorum:away', before);
      await operator.stop();
    },
    240_000,
  );
});
