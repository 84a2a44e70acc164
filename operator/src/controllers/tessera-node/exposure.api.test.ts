import { CONSORTIUMS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  NAMESPACES,
  NETWORKPOLICIES,
  SECRETS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
} from '../../../test/workload/operator-testing.ts';
import { inspect } from '../../domain/pki/inspect.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { tesseraNodeController } from './controller.ts';

const unique = Date.now().toString(36);
const consortium = `tx${unique}`;
const alpha = `${consortium}-alpha`;
const bravo = `${consortium}-bravo`;
const name = 'tessera';
const service = `${name}-p2p-external`;
const remote = { cidrs: ['198.51.100.0/24'], tesseraUrls: ['https://198.51.100.4:9000/'] };

let client: KubeClient;
let operator: TestOperator;

const get = <T extends KubeObject>(type: ResourceType<T>, object: string, namespace = alpha) =>
  client.get(type, { namespace, name: object });
const expose = (exposure: object | null) =>
  client.patch(TESSERANODES, { namespace: alpha, name }, { spec: { exposure } });
const url = (expected: RegExp) =>
  until(async () => {
    const found = (await get(TESSERANODES, name))?.status?.url;
    return found !== undefined && expected.test(found) ? found : undefined;
  }, `status.url matches ${expected}`);
const templateOf = async (namespace: string) => (await get(STATEFULSETS, name, namespace))?.spec.template.spec;

async function configOf(namespace: string): Promise<{ own: string; peers: string[] } | undefined> {
  const volumes = (await templateOf(namespace))?.volumes ?? [];
  const secret = volumes.find((volume) => volume.name === 'config')?.secret?.secretName;
  const text = secret && secretText(await get(SECRETS, secret, namespace), 'config.json');
  if (!text) return undefined;
  const { serverConfigs, peer } = JSON.parse(text);
  return { own: `${serverConfigs[0].serverAddress}/`, peers: peer.map((one: { url: string }) => one.url) };
}

async function expectUrlInUse(expected: string): Promise<void> {
  await until(async () => (await configOf(alpha))?.own === expected, `its own URL is ${expected}`);
  await until(
    async () => (await configOf(bravo))?.peers.includes(expected),
    `the other Tessera has the peer ${expected}`,
  );
  const { dnsNames, ipAddresses } = inspect(secretText(await get(SECRETS, `${name}-tls`), 'tls.crt')!);
  expect([...dnsNames, ...ipAddresses]).toContain(new URL(expected).hostname);
}

const tesseraNode = (organization: string, exposure?: object) => ({
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'TesseraNode',
  metadata: { name, namespace: `${consortium}-${organization}` },
  spec: {
    consortiumRef: { name: consortium },
    organization,
    environment: 'Development',
    keys: [{ name: 'default', secretRef: { name: 'key', generate: true } }],
    database: { embedded: {} },
    ...(exposure ? { exposure } : {}),
  },
});

beforeAll(async () => {
  const operatorNamespace = `tx-operator-${unique}`;
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await startOperator(apiServer().kubeconfig, operatorNamespace, [tesseraNodeController]);
  for (const organization of ['alpha', 'bravo']) {
    const held = { [labels.consortium]: consortium, [labels.organization]: organization };
    const metadata = { name: `${consortium}-${organization}`, labels: held };
    await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata });
  }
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

describe('a Tessera exposed outside the cluster', () => {
  it("waits for its load balancer's address without blocking other Tesseras", async () => {
    await client.create(TESSERANODES, tesseraNode('alpha', { type: 'LoadBalancer' }));
    const condition = await until(async () => {
      const found = getCondition((await get(TESSERANODES, name))?.status?.conditions, 'Ready');
      return found?.reason === 'ExposurePending' ? found : undefined;
    }, 'the TesseraNode reports ExposurePending');
    expect(condition.message).toMatch(new RegExp(`Service ${service} .*load balancer`));
    await client.create(TESSERANODES, tesseraNode('bravo'));
    await until(() => get(STATEFULSETS, name, bravo), 'the other Tessera starts');
    expect(await get(STATEFULSETS, name)).toBeUndefined();
    expect((await get(SERVICES, service))!.spec).toMatchObject({
      type: 'LoadBalancer',
      externalTrafficPolicy: 'Local',
    });
  });

  it("starts with the load balancer's address as its URL, which peers also use", async () => {
    const loadBalancer = { ingress: [{ ip: '203.0.113.9' }] };
    const key = { namespace: alpha, name: service };
    await client.patch(SERVICES, key, { status: { loadBalancer } }, { subresource: 'status' });
    await expectUrlInUse(await url(/^https:\/\/203\.0\.113\.9:9000\/$/));
    expect((await templateOf(bravo))!.hostAliases).toBeUndefined();
  });

  it("admits only the remote members' address ranges", async () => {
    const { ingress } = (await get(NETWORKPOLICIES, name))!.spec;
    const rule = ingress!.find(({ ports }) => ports![0]!.port === 9000);
    expect(rule!.from!.slice(1)).toEqual([{ ipBlock: { cidr: '198.51.100.0/24' } }]);
    const closed = JSON.stringify((await get(NETWORKPOLICIES, name, bravo))!.spec.ingress);
    expect(closed).not.toContain('ipBlock');
  });

  it('uses the host name and node port in its URL, and in-cluster peers get a host alias', async () => {
    await expose({ type: 'NodePort', address: 'tm.alpha.example' });
    const found = await url(/^https:\/\/tm\.alpha\.example:3[0-9]{4}\/$/);
    await expectUrlInUse(found);
    const port = Number(new URL(found).port);
    const { clusterIP, ports } = await until(async () => {
      const { spec } = (await get(SERVICES, service))!;
      return spec.ports![0]!.port === port ? spec : undefined;
    }, 'the Service has the port of the URL');
    expect(ports).toMatchObject([{ port, nodePort: port, targetPort: 9000 }]);
    const aliases = [{ ip: clusterIP, hostnames: ['tm.alpha.example'] }];
    expect((await templateOf(bravo))!.hostAliases).toEqual(aliases);
    expect((await templateOf(alpha))!.hostAliases).toBeUndefined();
  });

  it('loses its external Service and ingress rule when exposure is removed', async () => {
    await expose(null);
    await until(async () => !(await get(SERVICES, service)), 'the Service is gone');
    await expectUrlInUse(await url(/^https:\/\/tessera\..+\.svc\.cluster\.local:9000\/$/));
    await until(async () => {
      const policy = JSON.stringify((await get(NETWORKPOLICIES, name))!.spec.ingress);
      return !policy.includes('198.51.100.0/24');
    }, 'the NetworkPolicy admits no remote range');
    expect((await templateOf(bravo))!.hostAliases).toBeUndefined();
  });
});
