import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { NETWORKPOLICIES, SERVICES, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { claimNamespace } from '../../../test/workload/namespace-setup.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { quorumNodeController } from './controller.ts';

const unique = Date.now().toString(36);
const consortium = `ex${unique}`;
const namespace = `${consortium}-alpha`;
const name = 'alpha-validator';
const service = `${name}-p2p-external`;
const remote = {
  cidrs: ['198.51.100.0/24'],
  enodes: [`enode://${'5'.repeat(128)}@198.51.100.4:31303?discport=0`],
};

let client: KubeClient;
let operator: TestOperator;

const get = <T extends KubeObject>(type: ResourceType<T>, object: string) =>
  client.get(type, { namespace, name: object });
const expose = (exposure: object | null) => client.patch(QUORUMNODES, { namespace, name }, { spec: { exposure } });
const flags = async () => (await get(STATEFULSETS, name))?.spec.template.spec.containers[0]?.args?.join(' ');
const enode = (endpoint: RegExp) =>
  until(
    async () => endpoint.test((await get(QUORUMNODES, name))?.status?.externalEnode ?? ''),
    `status.externalEnode matches ${endpoint}`,
  );

beforeAll(async () => {
  const operatorNamespace = `ex-operator-${unique}`;
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await startOperator(apiServer().kubeconfig, operatorNamespace, [quorumNodeController]);
  await claimNamespace(client, namespace, consortium);
  const { spec, ...rest } = testConsortium(consortium);
  const echo = { name: 'echo', hosted: false, remote };
  await client.create<UntypedObject>(CONSORTIUMS, {
    ...rest,
    spec: { ...spec, organizations: [...spec.organizations, echo] },
  });
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('a node exposed outside the cluster', () => {
  it('reports ExposurePending until its load balancer has an address', async () => {
    const annotations = { 'example.com/scheme': 'internal', 'example.com/old': 'yes' };
    const exposure = { type: 'LoadBalancer', loadBalancerClass: 'example.com/a', annotations };
    await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', name, { role: 'Validator', exposure }));
    const condition = await until(async () => {
      const found = getCondition((await get(QUORUMNODES, name))?.status?.conditions, 'Ready');
      return found?.reason === 'ExposurePending' ? found : undefined;
    }, 'the node waits');
    expect(condition.message).toMatch(new RegExp(`Service ${service} .*load balancer`));
    expect(await get(STATEFULSETS, name)).toBeUndefined();
    expect((await get(SERVICES, service))!.spec).toMatchObject({
      type: 'LoadBalancer',
      loadBalancerClass: 'example.com/a',
      externalTrafficPolicy: 'Local',
      loadBalancerSourceRanges: remote.cidrs,
    });
  });

  it('starts once the load balancer has an address', async () => {
    const loadBalancer = { ingress: [{ ip: '203.0.113.9' }] };
    await client.patch(SERVICES, { namespace, name: service }, { status: { loadBalancer } }, { subresource: 'status' });
    await enode(/@203\.0\.113\.9:30303\?discport=0$/);
    await until(async () => (await flags())?.includes('--nat extip:203.0.113.9'), 'geth has the address');
  });

  it('allows ingress from remote ranges and egress to the ports of remote enodes', async () => {
    const { ingress, egress } = (await get(NETWORKPOLICIES, name))!.spec;
    const ipBlock = { cidr: '198.51.100.0/24' };
    const rule = ingress?.find(({ ports }) => ports?.[0]?.port === 30303);
    expect(rule?.from).toContainEqual({ ipBlock });
    expect(egress?.find(({ ports }) => ports?.[0]?.port === 31303)?.to).toEqual([
      { ipBlock },
      { ipBlock: { cidr: '198.51.100.4/32' } },
    ]);
  });

  it('updates its Service annotations and keeps those of a cloud controller', async () => {
    const metadata = { annotations: { 'cloud.example/id': '7' } };
    await client.patch(SERVICES, { namespace, name: service }, { metadata }, { fieldManager: 'cloud' });
    await expose({ annotations: { 'example.com/old': null } });
    const annotations = async () => (await get(SERVICES, service))!.metadata.annotations!;
    await until(async () => !('example.com/old' in (await annotations())), 'the annotation is removed');
    expect(await annotations()).toMatchObject({ 'example.com/scheme': 'internal', 'cloud.example/id': '7' });
  });

  it('keeps its Service and address when the class changes, until the Service is deleted', async () => {
    const condition = async () =>
      getCondition((await get(QUORUMNODES, name))?.status?.conditions, 'LoadBalancerClassApplied');
    const { uid } = (await get(SERVICES, service))!.metadata;
    await expose({ loadBalancerClass: 'example.com/b', annotations: { 'example.com/new': 'yes' } });
    expect((await until(condition, 'the change is reported')).message).toContain(`delete service ${service}`);
    expect(await get(SERVICES, service)).toMatchObject({
      metadata: { uid, annotations: { 'example.com/new': 'yes' } },
      spec: { loadBalancerClass: 'example.com/a' },
    });
    await enode(/@203\.0\.113\.9:30303/);

    await client.delete(SERVICES, { namespace, name: service });
    await until(
      async () => (await get(SERVICES, service))?.spec.loadBalancerClass === 'example.com/b',
      'the Service has the new load balancer class',
    );
    await until(async () => (await condition()) === undefined, 'the condition is removed');
  });

  it('publishes the host name of a load balancer that has no IP address', async () => {
    const loadBalancer = { ingress: [{ hostname: 'a-1.elb.example.com' }] };
    await client.patch(SERVICES, { namespace, name: service }, { status: { loadBalancer } }, { subresource: 'status' });
    await enode(/@a-1\.elb\.example\.com:30303/);
    await until(async () => (await flags())?.includes('--nat none'), 'geth has no address');
  });

  it('publishes the node port in its enode with type NodePort', async () => {
    await expose({ type: 'NodePort', address: '203.0.113.7', loadBalancerClass: null, annotations: null });
    await enode(/@203\.0\.113\.7:3[0-9]{4}\?discport=0$/);
    const { spec } = (await get(SERVICES, service))!;
    expect(spec.type).toBe('NodePort');
    expect(spec.loadBalancerSourceRanges).toBeUndefined();
    await until(async () => (await flags())?.includes('--nat extip:203.0.113.7'), 'geth has the address');
  });

  it('loses its external Service, enode and ingress rule when exposure is removed', async () => {
    await expose(null);
    await until(async () => !(await get(SERVICES, service)), 'the Service is gone');
    await until(async () => !(await get(QUORUMNODES, name))?.status?.externalEnode, 'the enode is gone');
    await until(async () => {
      const policy = JSON.stringify((await get(NETWORKPOLICIES, name))!.spec.ingress);
      return !policy.includes('198.51.100.0/24');
    }, 'the policy allows no external ingress');
    expect(await flags()).toContain('--nat none');
  });
});
