import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { ConsensusMethod, NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  NAMESPACES,
  NETWORKPOLICIES,
  PODDISRUPTIONBUDGETS,
  PODS,
  SECRETS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { readAuditLog, writes } from '@quorum-operator/common/test/api-server/audit.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { objectsIn } from '../../../test/kube/objects.ts';
import { settledWrites } from '../../../test/kube/writes.ts';
import { PERMISSION_CONFIG } from '../../../test/quorum-node/permission-config.ts';
import { jwks, nodeStatus, servingPodStatus } from '../../../test/quorum-node/testing.ts';
import { applyDefaultAccount, claimNamespace } from '../../../test/workload/namespace-setup.ts';
import {
  OTHER_CLUSTER,
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { GatewayClient, type GatewayTarget } from '../../domain/gateway-client/client.ts';
import { inspect, issuedBy } from '../../domain/pki/inspect.ts';
import { secretData, secretText } from '../../domain/pki/secrets.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { GENERATION_ANNOTATION } from './build/stateful-set.ts';
import { quorumNodeController } from './controller.ts';

const unique = Date.now().toString(36);
const consortium = `qn${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `qn-operator-${unique}`;

/** Stand-in for every pod's gateway, because no pods run on a bare API server. */
class TestGateways extends GatewayClient {
  override async status(): Promise<NodeStatus> {
    const time = new Date();
    const blockTime = Math.floor(time.getTime() / 1000);
    const few = fewValidators ? { validators: ['0xa', '0xb'] } : {};
    return nodeStatus({ time: time.toISOString(), blockTime, peerIds: [], ...few });
  }
  override async consensus(
    _: GatewayTarget,
    method: ConsensusMethod,
    [peer]: readonly unknown[] = [],
  ): Promise<unknown> {
    calls.push(`${method} ${peer}`);
    if (method === 'istanbul_getValidators') return fewValidators ? ['0xa', '0xb'] : ['0xa', '0xb', '0xc', '0xd'];
    if (method === 'istanbul_status') return { sealerActivity: { '0xa': 2, '0xb': 2, '0xc': 2, '0xd': 2 } };
    if (method === 'eth_getBlockByNumber')
      return { number: '0x3e8', hash: '0x1', timestamp: hex(Math.floor(Date.now() / 1000)) };
    return true;
  }
}
const calls: string[] = [];
let fewValidators = false;
const gateways = new TestGateways({ credentials: () => undefined });

let client: KubeClient;
let operator: TestOperator;

const node = (name: string, spec: object) => testMember(consortium, 'QuorumNode', name, spec);
const { get, exists, setStatus } = objectsIn(() => client, namespace);
const ready = async (name: string) => getCondition((await get(QUORUMNODES, name))?.status?.conditions, 'Ready');
const waitForReason = (name: string, reason: string) =>
  until(async () => {
    const condition = await ready(name);
    return condition?.reason === reason ? condition : undefined;
  }, `QuorumNode ${name} has reason ${reason}`);

function createTessera(name: string) {
  const keys = [{ name: 'default', secretRef: { name: `${name}-key`, generate: true } }];
  return client.create(TESSERANODES, testMember(consortium, 'TesseraNode', name, { keys, database: { embedded: {} } }));
}

/** Stands in for the TesseraNode controller. Returns the PEM certificate of the client CA that it creates. */
async function markTesseraReady(name: string): Promise<string> {
  const { certificatePem, keyPem } = await createCa({ commonName: `${name} nodes`, now: new Date(), days: 1 });
  await client.create(SECRETS, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name: `${name}-nodes-ca` },
    data: secretData({ 'tls.crt': certificatePem, 'tls.key': keyPem }),
  });
  const condition = {
    type: 'Ready',
    status: 'True',
    reason: 'Serving',
    message: '',
    lastTransitionTime: '2026-01-01T00:00:00Z',
  };
  await setStatus(TESSERANODES, name, { conditions: [condition] });
  return certificatePem;
}

async function recordedWrites(): Promise<string[]> {
  const entries = await readAuditLog(apiServer().auditLog);
  return writes(entries)
    .filter((entry) => entry.namespace?.startsWith(`${consortium}-`) || entry.name?.startsWith(consortium))
    .map(({ verb, resource, name }) => `${verb} ${resource} ${name}`);
}

const waitForNoWrites = async () => (await settledWrites(recordedWrites, 30_000)).length;

const startController = () =>
  startOperator(apiServer().kubeconfig, operatorNamespace, [quorumNodeController], gateways, OTHER_CLUSTER);

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await startController();
  await claimNamespace(client, namespace, consortium);
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('a QuorumNode created before its dependencies', () => {
  it('names the missing Consortium and is not stalled', async () => {
    await client.create(QUORUMNODES, node('alpha-validator', { role: 'Validator' }));
    const condition = await waitForReason('alpha-validator', 'ConsortiumNotFound');
    expect(condition.message).toContain(`Consortium ${consortium}`);
    const conditions = (await get(QUORUMNODES, 'alpha-validator'))!.status!.conditions;
    expect(getCondition(conditions, 'Stalled')).toBeUndefined();
  });

  it('gets its children when the Consortium appears', async () => {
    await client.create(CONSORTIUMS, testConsortium(consortium));
    await exists(STATEFULSETS, 'alpha-validator');
    for (const [type, name] of [
      [SERVICES, 'alpha-validator'],
      [SERVICES, 'alpha-validator-p2p'],
      [SECRETS, 'alpha-validator-tls'],
      [SECRETS, 'alpha-validator-nodekey'],
      [CONFIGMAPS, 'alpha-validator-peers'],
      [NETWORKPOLICIES, 'alpha-validator'],
      [PODDISRUPTIONBUDGETS, 'alpha-validator'],
    ] as const) {
      expect(await get<KubeObject>(type, name), `${type.kind} ${name}`).toBeDefined();
    }
    await waitForReason('alpha-validator', 'PodStarting');
    const { status } = (await get(QUORUMNODES, 'alpha-validator'))!;
    expect(status?.enode).toMatch(/^enode:\/\/[0-9a-f]{128}@\d+\.\d+\.\d+\.\d+:30303\?discport=0$/);
  });

  it('owns its StatefulSet, but not its key or peer Service', async () => {
    const owners = async (type: ResourceType, name: string) =>
      (await get(type, name))!.metadata.ownerReferences?.length ?? 0;
    expect(await owners(STATEFULSETS, 'alpha-validator')).toBe(1);
    expect(await owners(SECRETS, 'alpha-validator-nodekey')).toBe(0);
    expect(await owners(SERVICES, 'alpha-validator-p2p')).toBe(0);
  });
});

describe('a member with a signer, Tessera and a token issuer', () => {
  it('reports each missing dependency in turn, and gets its own key', async () => {
    const spec = {
      role: 'Member',
      tesseraRef: { name: 'box' },
      signerRef: { name: 'pen' },
      rpc: { issuers: [{ issuer: 'https://login.example', jwksConfigMapRef: { name: 'users-jwks' } }] },
    };
    await client.create(QUORUMNODES, node('alpha-member', spec));
    expect((await waitForReason('alpha-member', 'SignerNotFound')).message).toContain('HsmSigner pen');
    await exists(SECRETS, 'alpha-member-nodekey');

    await client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', 'pen', { database: { provision: {} } }));
    await waitForReason('alpha-member', 'SignerNotReady');
    const account = {
      name: 'default',
      address: `0x${'ab'.repeat(20)}`,
      publicKey: `0x04${'1'.repeat(128)}`,
      keyId: 'c0ffee',
    };
    await setStatus(HSMSIGNERS, 'pen', { token: { label: 'pen', serial: '0123456789abcdef' }, accounts: [account] });

    expect((await waitForReason('alpha-member', 'TesseraNotFound')).message).toContain('TesseraNode box');
    await createTessera('box');
    await waitForReason('alpha-member', 'TesseraNotReady');
    const ca = await markTesseraReady('box');

    const users = await waitForReason('alpha-member', 'JwksNotFound');
    expect(users.message).toContain('ConfigMap users-jwks');
    const data = { 'jwks.json': JSON.stringify(jwks) };
    await client.create(CONFIGMAPS, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace, name: 'users-jwks' },
      data,
    });
    await exists(STATEFULSETS, 'alpha-member');
    // The client certificate comes from Tessera's client CA. The node trusts the organization's CA, which issues
    // Tessera's server certificate.
    const clientCertificate = await exists(SECRETS, 'alpha-member-ptm-tls');
    expect(issuedBy(secretText(clientCertificate, 'tls.crt')!, ca)).toBe(true);
    const organization = (await get(CONFIGMAPS, 'organization-ca'))!.data!['ca.crt']!;
    expect(secretText(clientCertificate, 'ca.crt')).toBe(organization);
  });

  it("appears in the validator's list of allowed peers", async () => {
    const publicKey = Buffer.from((await get(SECRETS, 'alpha-member-nodekey'))!.data!.publicKey!, 'base64').toString();
    await until(
      async () =>
        (await get(CONFIGMAPS, 'alpha-validator-peers'))!.data!['permissioned-nodes.json']!.includes(publicKey),
      "the member is in the validator's list of allowed peers",
    );
  });
});

describe('permissions', () => {
  const declare = (spec: object) => client.patch(CONSORTIUMS, { name: consortium }, { spec });
  const lists = async () => (await get(CONFIGMAPS, 'alpha-validator-peers'))!.data!;

  it('takes a banned member out of the peer lists until the ban is lifted', async () => {
    const id = (await get(QUORUMNODES, 'alpha-member'))!.status!.nodeId!;
    const listing = async () =>
      Object.entries(await lists()).flatMap(([file, text]) => (text.includes(id) ? file : []));
    await declare({ disallowedNodes: [`enode://${id.toUpperCase()}@203.0.113.5:30303`] });
    await expect.poll(listing, { timeout: 30_000 }).toEqual(['disallowed-nodes.json']);
    await declare({ disallowedNodes: null });
    await expect
      .poll(listing, { timeout: 30_000 })
      .toEqual(['members.json', 'permissioned-nodes.json', 'static-nodes.json']);
  });

  it('refuses to remove the permission configuration until it is disabled', async () => {
    const template = async () => JSON.stringify((await get(STATEFULSETS, 'alpha-validator'))!.spec.template);
    await declare({ permissionConfig: PERMISSION_CONFIG });
    await expect.poll(template, { timeout: 30_000 }).toContain(PERMISSION_CONFIG.interfaceAddress);
    await expect(declare({ permissionConfig: null })).rejects.toThrow('permissionConfig cannot be removed');
    await declare({ permissionConfig: { permissionModel: 'disabled' } });
    await declare({ permissionConfig: null });
    await expect.poll(template, { timeout: 30_000 }).not.toContain('permission-config.json');
  });
});

describe('pods', () => {
  it('gives pods the default settings, and a certificate for the cluster domain', async () => {
    expect((await get(STATEFULSETS, 'alpha-validator'))!.spec.template.metadata?.labels?.team).toBe('ledger');
    const { dnsNames } = inspect(secretText(await get(SECRETS, 'alpha-validator-tls'), 'tls.crt')!);
    expect(dnsNames).toContain(`alpha-validator.${namespace}.svc.corp.example`);
  });

  it.each(['alpha-validator', 'alpha-member'])('Pod Security restricted admits the pod of %s', async (name) => {
    const enforced = (await client.get(NAMESPACES, { name: namespace }))!.metadata.labels;
    expect(enforced?.['pod-security.kubernetes.io/enforce']).toBe('restricted');
    // No controller-manager runs here to create the default ServiceAccount.
    await applyDefaultAccount(client, namespace);
    const pod = podOf((await get(STATEFULSETS, name))!);
    const admitted = await client.apply(PODS, pod, { fieldManager: 'test', dryRun: true });
    expect(admitted.spec.shareProcessNamespace).toBe(true);
    const privileged = structuredClone(pod);
    privileged.spec.containers[0]!.securityContext!.allowPrivilegeEscalation = true;
    await expect(client.apply(PODS, privileged, { fieldManager: 'test', dryRun: true })).rejects.toThrow(/restricted/);
  });
});

describe('a manually edited or deleted child', () => {
  it('restores an edited or deleted child', async () => {
    // A forged generation annotation must not prevent the restore.
    const metadata = { annotations: { [GENERATION_ANNOTATION]: '99' } };
    await client.patch(STATEFULSETS, { namespace, name: 'alpha-validator' }, { metadata, spec: { replicas: 0 } });
    await until(async () => (await get(STATEFULSETS, 'alpha-validator'))!.spec.replicas === 1, 'replicas are 1 again');
    const policy = (await get(NETWORKPOLICIES, 'alpha-validator'))!;
    await client.delete(NETWORKPOLICIES, { namespace, name: 'alpha-validator' });
    await until(async () => {
      const now = await get(NETWORKPOLICIES, 'alpha-validator');
      return now !== undefined && now.metadata.uid !== policy.metadata.uid;
    }, 'the policy exists again');
  });

  it('does not regenerate a deleted node key', async () => {
    const key = (await get(SECRETS, 'alpha-member-nodekey'))!;
    await client.delete(SECRETS, { namespace, name: 'alpha-member-nodekey' });
    const condition = await waitForReason('alpha-member', 'KeyLost');
    expect(condition.message).toMatch(/Secret alpha-member-nodekey.*backup/);
    expect(await get(SECRETS, 'alpha-member-nodekey')).toBeUndefined();
    const { name, labels: objectLabels } = key.metadata;
    await client.create(SECRETS, { ...key, metadata: { name, namespace, labels: objectLabels! } });
    await waitForReason('alpha-member', 'PodStarting');
  });
});

/** Sets the revision in a StatefulSet's status, as the StatefulSet controller would. */
async function revision(updateRevision: string, name = 'alpha-validator'): Promise<void> {
  const observedGeneration = (await get(STATEFULSETS, name))!.metadata.generation;
  await setStatus(STATEFULSETS, name, { observedGeneration, updateRevision, replicas: 1 });
}

async function runPod(name: string, updateRevision: string): Promise<Pod> {
  const pod = podOf((await get(STATEFULSETS, name))!);
  pod.metadata.labels = { ...pod.metadata.labels, 'controller-revision-hash': updateRevision };
  const created = await client.create(PODS, pod);
  await revision(updateRevision, name);
  await setStatus(PODS, `${name}-0`, servingPodStatus);
  return created;
}

describe('a validator with a running pod', () => {
  let pod: Pod;

  it("reports Ready from the gateway's status, and connects missing peers", async () => {
    pod = await runPod('alpha-validator', 'one');
    expect((await waitForReason('alpha-validator', 'Serving')).status).toBe('True');
    const { status } = (await get(QUORUMNODES, 'alpha-validator'))!;
    expect(status).toMatchObject({ peers: 3, validator: true, lastBlock: { number: 1000 } });
    await until(() => calls.some((call) => /^admin_addPeer enode:/.test(call)), 'a missing peer is added');
  });

  it('gets a new template, but restarts only with allow-halt when that would halt the chain', async () => {
    const template = async () => JSON.stringify((await get(STATEFULSETS, 'alpha-validator'))!.spec.template);
    const before = await template();
    const cors = ['https://app.example.com'];
    await client.patch(QUORUMNODES, { namespace, name: 'alpha-validator' }, { spec: { rpc: { cors } } });
    await until(async () => (await template()) !== before, 'the template names another configuration');
    fewValidators = true;
    await revision('two');
    const condition = await waitForReason('alpha-validator', 'RolloutWaiting');
    expect(condition.message).toContain('quorum-operator.io/allow-halt');
    expect((await get(PODS, 'alpha-validator-0'))?.metadata.uid).toBe(pod.metadata.uid);

    const annotations = { 'quorum-operator.io/allow-halt': 'true' };
    await client.patch(QUORUMNODES, { namespace, name: 'alpha-validator' }, { metadata: { annotations } });
    await until(async () => (await get(PODS, 'alpha-validator-0')) === undefined, 'the pod is deleted', 30_000);
  });
});

describe('a member that switches to another Tessera', () => {
  const name = 'alpha-mover';
  const mounted = async () => {
    const volumes = (await get(STATEFULSETS, name))?.spec.template.spec.volumes;
    return volumes?.find((volume) => volume.name === 'ptm-tls')?.secret?.secretName;
  };
  const isIssuedBy = async (ca: string, secretName: string) =>
    issuedBy(secretText(await get(SECRETS, secretName), 'tls.crt') ?? '', ca);

  it('keeps its certificate for the previous Tessera only until its pod is replaced', async () => {
    await createTessera('crate');
    const before = await markTesseraReady('crate');
    await client.create(QUORUMNODES, node(name, { role: 'Member', tesseraRef: { name: 'crate' } }));
    await exists(STATEFULSETS, name);
    const old = (await mounted())!;
    await runPod(name, 'one');
    await waitForReason(name, 'Serving');

    await createTessera('trunk');
    await client.patch(QUORUMNODES, { namespace, name }, { spec: { tesseraRef: { name: 'trunk' } } });
    await waitForReason(name, 'TesseraNotReady');
    const after = await markTesseraReady('trunk');
    const next = await until(async () => {
      const now = await mounted();
      return now === old ? undefined : now;
    }, 'the next pod has a certificate of its own');
    expect([await isIssuedBy(before, old), await isIssuedBy(after, next!)]).toEqual([true, true]);

    await client.delete(PODS, { namespace, name: `${name}-0` });
    await runPod(name, 'two');
    await until(async () => (await get(SECRETS, old)) === undefined, `the unused Secret ${old} is deleted`);
    expect(await isIssuedBy(after, next!)).toBe(true);
  });
});

describe('a signer with an embedded database', () => {
  it('refuses the signer on a second node, which would assign nonces independently', async () => {
    await client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', 'ink', { database: { embedded: {} } }));
    for (const name of ['ink-one', 'ink-two']) {
      await client.create(QUORUMNODES, node(name, { role: 'Member', signerRef: { name: 'ink' } }));
      await waitForReason(name, name === 'ink-one' ? 'SignerNotReady' : 'SignerMismatch');
    }
    expect((await ready('ink-two'))?.message).toContain('QuorumNode ink-one');
  });

  it("gets the state of the network's Tesseras in its node's mounted files", async () => {
    await createTessera('ink-tessera');
    await markTesseraReady('ink-tessera');
    await expect
      .poll(async () => JSON.parse((await get(CONFIGMAPS, 'ink-one-peers'))?.data?.['tessera-states.json'] ?? '[]'), {
        timeout: 30_000,
      })
      .toContainEqual(expect.objectContaining({ name: 'ink-tessera', organization: 'alpha', up: false }));
  });
});

describe('a restarted operator', () => {
  it('writes nothing', async () => {
    await waitForNoWrites();
    await operator.stop();
    const before = await recordedWrites();
    operator = await startController();
    await until(() => operator.deps.informers.isFollowing(namespace), 'the namespace is watched');
    await waitForNoWrites();
    expect((await recordedWrites()).slice(before.length)).toEqual([]);
  });
});
