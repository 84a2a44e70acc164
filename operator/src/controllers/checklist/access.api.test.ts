import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { type IssuersStatus, issuersVersion } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import {
  DEPLOYMENTS,
  JOBS,
  NETWORKPOLICIES,
  PODS,
  SECRETS,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import { type KubeObject, keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { createdToken } from '../../../test/hsm-signer/fixtures.ts';
import { jwks } from '../../../test/quorum-node/testing.ts';
import { applyDefaultAccount } from '../../../test/workload/namespace-setup.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { ISSUERS_KEY } from '../../domain/gateway/issuers-secret.ts';
import { serviceTokenLabel, tokenLabel } from '../../domain/gateway/token-names.ts';
import type { GatewayTarget } from '../../domain/gateway-client/client.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { podsIn } from '../../domain/workload/networking/network-policy.ts';
import { hsmSignerController } from '../hsm-signer/controller.ts';
import { issuersControllers } from '../issuers/controller.ts';
import { quorumNodeController } from '../quorum-node/controller.ts';
import { tesseraNodeController } from '../tessera-node/controller.ts';
import { clientAuthorization } from './controls/client-authorization.ts';
import { hostRpcFirewall } from './controls/host-rpc-firewall.ts';
import { tesseraFirewall } from './controls/tessera-firewall.ts';
import { evaluate } from './evaluate.ts';
import { observe } from './observe/gather.ts';
import { Readings } from './observe/readings.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const consortium = `acc${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const NODE = 'alpha-validator';
const ENVIRONMENT = {
  MONITORING_NAMESPACE: 'monitoring',
  DNS_RULES: '[{"to":[{"ipBlock":{"cidr":"192.0.2.0/24"}}],"ports":[{"port":1053}]}]',
};
const issuers = [{ issuer: 'https://login.example', jwks: JSON.stringify(jwks) }];
const clients = [{ namespace: 'payments' }];

let client: KubeClient;
let operator: TestOperator;
/** Overrides the version of the issuers file that the gateways report. */
let loadedVersion: string | undefined;

const child = <T extends KubeObject>(type: ResourceType<T>, name: string): Promise<T> =>
  until(() => client.get(type, { namespace, name }), `${type.kind} ${name}`);
const create = (type: ResourceType, name: string, spec: object): Promise<UntypedObject> =>
  client.create(type, testMember(consortium, type.kind, name, spec));
const edit = (type: ResourceType, name: string, spec: object): Promise<unknown> =>
  client.patch(type, { namespace, name }, { spec });

async function startPod(pod: Pod): Promise<void> {
  await client.create(PODS, pod);
  const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: '2020-01-01T00:00:00Z' }];
  await client.patch(
    PODS,
    keyOf(pod),
    { status: { phase: 'Running', podIP: '127.0.0.1', conditions } },
    { subresource: 'status' },
  );
}

/** Evaluates the real objects. Sidecars and probes are stand-ins that find nothing wrong. */
async function failures(): Promise<Record<string, string>> {
  const [node] = passingObservations().nodes;
  const { egress, ingressProbe, evidence } = node as unknown as UntypedObject;
  ingressProbe.value.tries.push({ ...ingressProbe.value.tries[0], port: 9000 });
  const gateways = {
    evidence: async () => evidence.value,
    issuers: async ({ servername }: GatewayTarget): Promise<IssuersStatus> => {
      const secret = await child(SECRETS, `${servername.split('.')[0]}-issuers`);
      return { version: loadedVersion ?? issuersVersion(secretText(secret, ISSUERS_KEY)!), wanted: [] };
    },
  };
  const deps = { ...operator.deps, gateways: gateways as never, now: () => NOW };
  const declared = (await client.get(CONSORTIUMS, { name: consortium }))!;
  const observed = await observe(deps, new Readings(deps.now), { of: () => ({ egress, ingressProbe }) }, declared);
  const rows = evaluate(observed, [hostRpcFirewall, tesseraFirewall, clientAuthorization]);
  return Object.fromEntries(
    rows
      .filter(({ verdict }) => verdict.verdict !== 'Pass')
      .map(({ control, name, verdict }) => [`${control.id} ${name}`, verdict.reason]),
  );
}

/** @param expected text that the reason of each failing row contains */
function expectFailures(expected: Record<string, string>): Promise<void> {
  const matchers = Object.entries(expected).map(([row, text]) => [row, expect.stringContaining(text)]);
  return expect.poll(failures, { timeout: 30_000, interval: 100 }).toEqual(Object.fromEntries(matchers));
}

async function withPolicy(spec: object, failing: readonly string[]): Promise<void> {
  const metadata = { namespace, name: 'leftover' };
  await client.create<UntypedObject>(NETWORKPOLICIES, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata,
    spec: { podSelector: {}, ...spec },
  });
  try {
    await expectFailures(Object.fromEntries(failing.map((row) => [row, `${namespace}/leftover `])));
  } finally {
    await client.delete(NETWORKPOLICIES, metadata);
  }
}

beforeAll(async () => {
  const { kubeconfig } = apiServer();
  client = await prepareCluster(kubeconfig, consortium);
  const forNodes = [quorumNodeController, issuersControllers];
  operator = await startOperator(
    kubeconfig,
    consortium,
    [...forNodes, tesseraNodeController, hsmSignerController],
    undefined,
    ENVIRONMENT,
  );
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await child(SECRETS, 'organization-ca');
  await applyDefaultAccount(client, namespace);
  await create(QUORUMNODES, NODE, { role: 'Validator', rollout: { paused: true }, rpc: { clients, issuers } });
  await create(QUORUMNODES, 'member', {
    role: 'Member',
    rollout: { paused: true },
    rpc: { issuers, tracing: { enabled: true } },
  });
  const keys = [{ name: 'default', secretRef: { name: 'key', generate: true } }];
  await create(TESSERANODES, 'tessera', { keys, database: { embedded: {} } });
  const database = { provision: { image: 'test.local/postgres:1' } };
  await create(HSMSIGNERS, 'signer', { placement: 'Deployment', database, issuers, rpc: { clients } });
  await until(async () => (await client.list(JOBS, { namespace })).items[0], 'the token Job');
  const signer = await child(HSMSIGNERS, 'signer');
  const service = { ...createdToken.file.service, label: serviceTokenLabel(signer) };
  const token = JSON.stringify({ ...createdToken.file, label: tokenLabel(signer), service });
  await client.patch(
    SECRETS,
    { namespace, name: 'signer-token' },
    { stringData: { 'token.json': token, 'token.tar.gz': 'tokens' } },
  );
  await startPod(podOf(await child(STATEFULSETS, 'signer-postgres')));
  const { template } = (await child(DEPLOYMENTS, 'signer')).spec;
  const pods = await Promise.all(
    [NODE, 'member', 'tessera'].map(async (name) => podOf(await child(STATEFULSETS, name))),
  );

  // From here on nothing applies the specs of Tessera and the signer, as if they had stalled.
  await operator.stop();
  operator = await startOperator(kubeconfig, consortium, forNodes, undefined, ENVIRONMENT);
  for (const pod of pods) await startPod(pod);
  await startPod({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...template.metadata, namespace, name: 'signer-a' },
    spec: template.spec!,
  });
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

it('the policies and issuers that the operator applies are within the spec', () => expectFailures({}));

const bravo = [podsIn(`${consortium}-bravo`)];
const component = (name: string): object => ({ matchLabels: { [labels.component]: name } });
const dns = (cidr: string): object => ({
  egress: [{ to: [{ ipBlock: { cidr } }], ports: [{ port: 53, protocol: 'UDP' }] }],
});
const GATEWAYS = [NODE, 'member', 'signer'].map((name) => `host.rpc-firewall ${name}`);
const ALL = [...GATEWAYS, 'tessera.firewall tessera'];

it.each<[string, string[], object]>([
  ['admits another organization', ALL, { ingress: [{ from: bravo, ports: [{ port: 8443 }, { port: 9443 }] }] }],
  ['opens a named port', GATEWAYS, { ingress: [{ from: bravo, ports: [{ port: 'door' }] }] }],
  [
    "opens Tessera's egress",
    ['tessera.firewall tessera'],
    { podSelector: component('tessera'), egress: [{ to: bravo }] },
  ],
  ['opens the database', ['host.rpc-firewall signer'], { podSelector: component('postgres'), ingress: [{}] }],
  ['allows DNS to every address', ALL, dns('0.0.0.0/0')],
  ['allows DNS to one address', [], dns('198.51.100.1/32')],
  ['only denies', [], { policyTypes: ['Ingress', 'Egress'] }],
  [
    'selects only applications',
    [],
    { podSelector: { matchLabels: { 'quorum-operator.io/client': 'true' } }, ingress: [{}] },
  ],
  [
    'repeats a client',
    [],
    {
      podSelector: component('signer'),
      ingress: [{ from: [podsIn('payments', { app: 'a' })], ports: [{ port: 'door' }] }],
    },
  ],
])('a policy that %s fails %j', (_, failing, spec) => withPolicy(spec, failing));

it('fails while a suspended node keeps a removed client and issuer, and passes once it is resumed', async () => {
  await edit(QUORUMNODES, NODE, { suspend: true, rpc: { clients: [], issuers: [] } });
  await expectFailures({
    [`host.rpc-firewall ${NODE}`]: `${namespace}/${NODE} `,
    [`client.authorization ${NODE}`]: 'https://login.example',
  });
  await edit(QUORUMNODES, NODE, { suspend: null });
  await expectFailures({});
});

it('fails while a paused rollout keeps tracing enabled', async () => {
  await edit(QUORUMNODES, 'member', { rpc: { tracing: { enabled: false } } });
  await expectFailures({ 'client.authorization member': 'debug_traceTransaction' });
  await edit(QUORUMNODES, 'member', { rpc: { tracing: { enabled: true } } });
  await expectFailures({});
});

it('fails while a stalled signer keeps a removed client', async () => {
  await edit(HSMSIGNERS, 'signer', { rpc: { clients: [] } });
  await expectFailures({ 'host.rpc-firewall signer': `${namespace}/signer ` });
  await edit(HSMSIGNERS, 'signer', { rpc: { clients } });
  await expectFailures({});
});

it('does not pass a gateway that has not loaded the current issuers', async () => {
  loadedVersion = 'earlier';
  await expectFailures(
    Object.fromEntries(
      [NODE, 'member', 'signer'].map((name) => [`client.authorization ${name}`, 'cannot be observed']),
    ),
  );
  loadedVersion = undefined;
});

it("fails when the policy of a user's database admits another organization", async () => {
  const matchLabels = { 'cnpg.io/cluster': 'payloads' };
  const driver = { image: 'test.local/jdbc:1', path: '/postgresql.jar' };
  const keys = [{ name: 'default', secretRef: { name: 'second-key', generate: true } }];
  await create(TESSERANODES, 'second', { keys, database: { clusterRef: { name: 'payloads' }, driver } });
  const pod = podOf(await child(STATEFULSETS, 'tessera'));
  await startPod({
    ...pod,
    metadata: { namespace, name: 'second-0', labels: { ...pod.metadata.labels, [labels.instance]: 'second' } },
  });
  await startPod({ ...pod, metadata: { namespace, name: 'payloads-1', labels: matchLabels } });
  await withPolicy({ podSelector: { matchLabels }, ingress: [{ from: bravo }] }, ['tessera.firewall second']);
  await withPolicy(
    { podSelector: { matchLabels }, ingress: [{ from: [podsIn(namespace), podsIn('cnpg-system')] }], egress: [{}] },
    [],
  );
});
