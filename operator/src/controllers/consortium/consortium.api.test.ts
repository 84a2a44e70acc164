import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { GROUP, labels } from '@quorum-operator/common/base/names.ts';
import { extraData } from '@quorum-operator/common/ethereum/genesis.ts';
import { sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { generateNodeKey, parseEnode } from '@quorum-operator/common/ethereum/node-key.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  CONFIGMAPS,
  EVENTS,
  LIMITRANGES,
  NAMESPACES,
  NETWORKPOLICIES,
  RESOURCEQUOTAS,
  ROLEBINDINGS,
  SECRETS,
  SERVICES,
} from '@quorum-operator/common/kube/resources.ts';
import type { Condition, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { readAuditLog, writes } from '@quorum-operator/common/test/api-server/audit.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { settledWrites } from '../../../test/kube/writes.ts';
import {
  prepareCluster,
  startControllers,
  type TestOperator,
  testConsortium,
} from '../../../test/workload/operator-testing.ts';
import { allNodes, parseDirectory } from '../../domain/directory/directory.ts';
import { nodeKeySecret } from '../../domain/directory/node-key-secret.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { consortiumController, reconcileConsortium } from './controller.ts';

const unique = Date.now().toString(36);
const operatorNamespace = `op-${unique}`;
const organizations = ['alpha', 'bravo', 'charlie', 'delta'];

let client: KubeClient;
const running: TestOperator[] = [];

async function startOperator(): Promise<TestOperator> {
  const environment = { OPERATOR_NAMESPACE: operatorNamespace, SIDECAR_IMAGE: 'sidecar' };
  const operator = await startControllers(apiServer().kubeconfig, environment, (deps) => [consortiumController(deps)]);
  running.push(operator);
  return operator;
}

function consortium(name: string, change: object = {}): UntypedObject {
  const plain = testConsortium(name, organizations);
  return { ...plain, spec: { ...plain.spec, ...change } };
}

async function create(object: KubeObject): Promise<KubeObject> {
  return client.create(CONSORTIUMS, object);
}

async function get(name: string): Promise<Consortium> {
  return (await client.get(CONSORTIUMS, { name }))!;
}

async function condition(name: string, type: string): Promise<Condition | undefined> {
  return (await get(name)).status?.conditions?.find((candidate) => candidate.type === type);
}

async function reason(name: string, type: string): Promise<string | undefined> {
  return (await condition(name, type))?.reason;
}

/** Waits until only the nodes keep the Consortium from being Ready. */
async function prepared(name: string): Promise<void> {
  await vi.waitFor(async () => expect(await reason(name, 'Ready')).toBe('ValidatorsNotReady'), {
    timeout: 30_000,
    interval: 100,
  });
}

function child<T extends KubeObject>(
  type: ResourceType<T>,
  name: string,
  organization: string,
  object: string,
): Promise<T | undefined> {
  return client.get(type, { namespace: `${name}-${organization}`, name: object });
}

/** Lists audit-log writes to a Consortium or its namespaces. Events are excluded because they are not state. */
async function writesOf(name: string): Promise<string[]> {
  const entries = await readAuditLog(apiServer().auditLog);
  return writes(entries)
    .filter(
      (entry) =>
        entry.namespace?.startsWith(`${name}-`) ||
        entry.name?.startsWith(name) ||
        entry.namespace === operatorNamespace,
    )
    .map(({ verb, resource, namespace, name: object }) => `${verb} ${resource} ${namespace}/${object}`);
}

const waitForNoWrites = (name: string) => settledWrites(() => writesOf(name));

async function nodesReady(name: string): Promise<void> {
  for (const organization of organizations) {
    const [namespace, node] = [`${name}-${organization}`, `${organization}-validator`];
    await client.create<UntypedObject>(QUORUMNODES, {
      apiVersion: `${GROUP}/v1alpha1`,
      kind: 'QuorumNode',
      metadata: { namespace, name: node },
      spec: { consortiumRef: { name }, organization, environment: 'Development', role: 'Validator' },
    });
    const ready = {
      type: 'Ready',
      status: 'True',
      reason: 'Serving',
      message: '',
      observedGeneration: 1,
      lastTransitionTime: '2026-01-01T00:00:00Z',
    };
    await client.patch(
      QUORUMNODES,
      { namespace, name: node },
      { status: { observedGeneration: 1, conditions: [ready] } },
      { subresource: 'status' },
    );
  }
}

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  await startOperator();
});

afterAll(async () => {
  await Promise.all(running.map((operator) => operator.stop()));
  await client.close();
});

describe('a Consortium', () => {
  const name = `net-${unique}`;

  it('creates namespaces, RBAC, policies, keys, one genesis and the member directory', async () => {
    await create(consortium(name));
    await prepared(name);
    const digests = new Set<string>();
    for (const organization of organizations) {
      const namespace = await client.get(NAMESPACES, { name: `${name}-${organization}` });
      expect(namespace?.metadata.labels).toMatchObject({
        [labels.consortium]: name,
        [labels.organization]: organization,
        'pod-security.kubernetes.io/enforce': 'restricted',
      });
      const expected: [ResourceType, string[]][] = [
        [ROLEBINDINGS, ['quorum-operator']],
        [NETWORKPOLICIES, ['default-deny', 'allow-dns']],
        [RESOURCEQUOTAS, ['organization']],
        [LIMITRANGES, ['organization']],
        [SECRETS, ['organization-ca', `${organization}-validator-nodekey`]],
        [SERVICES, [`${organization}-validator-p2p`]],
        [CONFIGMAPS, ['organization-ca', 'members-ca', 'operator-ca', `${name}-genesis`, `${name}-members`]],
      ];
      for (const [type, objects] of expected) {
        for (const object of objects) {
          const found = await child(type, name, organization, object);
          expect(found, `${type.plural} ${object}`).toBeDefined();
          expect(found!.metadata.ownerReferences, `${type.plural} ${object}`).toBeUndefined();
        }
      }
      const [genesis, members] = [
        await child(CONFIGMAPS, name, organization, `${name}-genesis`),
        await child(CONFIGMAPS, name, organization, `${name}-members`),
      ];
      expect(genesis!.immutable).toBe(true);
      digests.add(sha256Hex(genesis!.data!['genesis.json']!)).add(sha256Hex(members!.data!['members.json']!));
      expect(
        (await child(CONFIGMAPS, name, organization, 'members-ca'))!.data!['ca.crt']!.match(/BEGIN CERTIFICATE/g),
      ).toHaveLength(4);
    }
    expect(digests.size, 'one genesis and one directory for all').toBe(2);
    const { status } = await get(name);
    expect([...digests]).toContain(status?.genesis?.sha256);
    expect(status?.organizations).toHaveLength(4);
    expect(status?.organizations?.every(({ caNotAfter }) => Date.parse(caNotAfter!) > Date.now())).toBe(true);
  });

  it('lists every validator in the directory by the address of its Service', async () => {
    const directory = parseDirectory(
      (await child(CONFIGMAPS, name, 'alpha', `${name}-members`))!.data!['members.json']!,
    );
    const nodes = allNodes(directory);
    expect(nodes.map((node) => node.name).sort()).toEqual(
      organizations.map((organization) => `${organization}-validator`),
    );
    for (const node of nodes) {
      const service = await child(SERVICES, name, node.organization, `${node.name}-p2p`);
      const secret = await child(SECRETS, name, node.organization, `${node.name}-nodekey`);
      expect(parseEnode(node.enode)).toMatchObject({
        host: service!.spec.clusterIP,
        publicKey: secretText(secret, 'publicKey'),
      });
      expect(node.address).toBe(secretText(secret, 'address'));
    }
    const genesis = JSON.parse((await child(CONFIGMAPS, name, 'alpha', `${name}-genesis`))!.data!['genesis.json']!);
    for (const node of nodes) expect(genesis.extraData).toContain(node.address.slice(2));
  });

  it('names the missing node, and becomes Ready when all validators are ready', async () => {
    expect((await condition(name, 'Ready'))?.message).toContain(`QuorumNode ${name}-alpha/alpha-validator: not found`);
    await nodesReady(name);
    await vi.waitFor(async () => expect((await condition(name, 'Ready'))?.status).toBe('True'), {
      timeout: 30_000,
      interval: 100,
    });
    const { status, metadata } = await get(name);
    expect(status?.observedGeneration).toBe(metadata.generation);
    expect(status?.summary).toBe('4 organizations, 4/4 validators ready');
    expect(status?.validators?.map(({ ready }) => ready)).toEqual([true, true, true, true]);
    const types = status?.conditions?.map(({ type, status: value }) => `${type}=${value}`).sort();
    expect(types).toEqual(['CertificatesValid=True', 'GenesisReady=True', 'NamespacesReady=True', 'Ready=True']);
  });

  it('writes nothing on a repeated reconcile', async () => {
    const before = await waitForNoWrites(name);
    const { deps } = running[0]!;
    for (let i = 0; i < 3; i += 1) await reconcileConsortium(deps, await get(name));
    await deps.events.flush();
    expect((await writesOf(name)).slice(before.length)).toEqual([]);
  });

  it('a second operator does not modify the Consortium when it starts', async () => {
    const before = await waitForNoWrites(name);
    const second = await startOperator();
    await vi.waitFor(() => expect(second.deps.informers.isFollowing(`${name}-delta`)).toBe(true), {
      timeout: 30_000,
      interval: 100,
    });
    await reconcileConsortium(second.deps, await get(name));
    await second.stop();
    running.pop();
    expect((await waitForNoWrites(name)).slice(before.length)).toEqual([]);
  });

  it('restores NetworkPolicies that were edited or deleted', async () => {
    const key = { namespace: `${name}-alpha`, name: 'default-deny' };
    await client.patch(NETWORKPOLICIES, key, { spec: { policyTypes: ['Ingress'] } });
    await vi.waitFor(
      async () => expect((await client.get(NETWORKPOLICIES, key))?.spec.policyTypes).toEqual(['Ingress', 'Egress']),
      { timeout: 30_000 },
    );
    const { uid } = (await client.get(NETWORKPOLICIES, key))!.metadata;
    await client.delete(NETWORKPOLICIES, key);
    await vi.waitFor(
      async () => {
        const again = await client.get(NETWORKPOLICIES, key);
        expect(again?.metadata.uid).toBeDefined();
        expect(again?.metadata.uid).not.toBe(uid);
      },
      { timeout: 30_000 },
    );
  });

  it('restores the Pod Security label of a namespace', async () => {
    const key = { name: `${name}-bravo` };
    await client.patch(NAMESPACES, key, {
      metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'privileged' } },
    });
    await vi.waitFor(
      async () =>
        expect((await client.get(NAMESPACES, key))?.metadata.labels?.['pod-security.kubernetes.io/enforce']).toBe(
          'restricted',
        ),
      { timeout: 30_000 },
    );
  });

  it('replaces an old Pod Security version, and leaves a recent one', async () => {
    const key = { name: `${name}-bravo` };
    const versions = (enforce: string, audit: string) => ({
      'pod-security.kubernetes.io/enforce-version': enforce,
      'pod-security.kubernetes.io/audit-version': audit,
    });
    await client.patch(NAMESPACES, key, { metadata: { labels: versions('v1.0', 'v1.30') } });
    const live = async () => (await client.get(NAMESPACES, key))?.metadata.labels;
    await expect.poll(live, { timeout: 30_000 }).toMatchObject(versions('latest', 'v1.30'));
  });

  it('labels a copy of the genesis that has no labels, so that nodes find it', async () => {
    const key = { namespace: `${name}-charlie`, name: `${name}-genesis` };
    const { uid, labels: before } = (await client.get(CONFIGMAPS, key))!.metadata;
    await client.patch(CONFIGMAPS, key, { metadata: { labels: null } });
    await expect.poll(() => client.get(CONFIGMAPS, key)).toMatchObject({ metadata: { uid, labels: before } });
  });

  it('restores a genesis ConfigMap that was deleted, byte for byte', async () => {
    const key = { namespace: `${name}-charlie`, name: `${name}-genesis` };
    const { data } = (await client.get(CONFIGMAPS, key))!;
    await client.delete(CONFIGMAPS, key);
    await vi.waitFor(async () => expect((await client.get(CONFIGMAPS, key))?.data).toEqual(data), { timeout: 30_000 });
    for (const organization of organizations)
      await client.delete(CONFIGMAPS, { ...key, namespace: `${name}-${organization}` });
    for (const organization of organizations) {
      await vi.waitFor(
        async () =>
          expect((await client.get(CONFIGMAPS, { ...key, namespace: `${name}-${organization}` }))?.data).toEqual(data),
        {
          timeout: 30_000,
        },
      );
    }
  });

  it('stalls with KeyLost when a node key is deleted, creates no new key, and recovers once it is restored', async () => {
    const key = { namespace: `${name}-delta`, name: 'delta-validator-nodekey' };
    const { metadata, ...secret } = (await client.get(SECRETS, key))!;
    const members = (await child(CONFIGMAPS, name, 'alpha', `${name}-members`))!.data;
    await client.delete(SECRETS, key);
    await vi.waitFor(async () => expect((await condition(name, 'Stalled'))?.status).toBe('True'), {
      timeout: 30_000,
      interval: 100,
    });
    const stalled = (await condition(name, 'Stalled'))!;
    expect(stalled.reason).toBe('KeyLost');
    expect(stalled.message).toMatch(new RegExp(`Secret ${name}-delta/delta-validator-nodekey.*missing`));
    expect(stalled.message).toContain('docs/runbooks/KeyLost.md');
    expect((await condition(name, 'Ready'))?.status).toBe('False');
    await waitForNoWrites(name);
    expect(await client.get(SECRETS, key)).toBeUndefined();
    expect(
      (await child(CONFIGMAPS, name, 'alpha', `${name}-members`))!.data,
      'the directory keeps every validator',
    ).toEqual(members);

    const { name: object, namespace, labels: secretLabels } = metadata;
    await client.create(SECRETS, {
      ...secret,
      metadata: { name: object, namespace, labels: secretLabels! },
    });
    await vi.waitFor(async () => expect((await condition(name, 'Ready'))?.status).toBe('True'), {
      timeout: 30_000,
      interval: 100,
    });
    expect(await condition(name, 'Stalled')).toBeUndefined();
  });

  it('stalls with KeyLost when a CA Secret is deleted', async () => {
    const key = { namespace: `${name}-alpha`, name: 'organization-ca' };
    const { metadata, ...secret } = (await client.get(SECRETS, key))!;
    await client.delete(SECRETS, key);
    await vi.waitFor(async () => expect(await reason(name, 'Stalled')).toBe('KeyLost'), {
      timeout: 30_000,
      interval: 100,
    });
    expect(await client.get(SECRETS, key)).toBeUndefined();
    await client.create(SECRETS, {
      ...secret,
      metadata: { name: key.name, namespace: key.namespace, labels: metadata.labels! },
    });
    await vi.waitFor(async () => expect((await condition(name, 'Ready'))?.status).toBe('True'), {
      timeout: 30_000,
      interval: 100,
    });
  });

  it('emits events for the objects it creates, without key material', async () => {
    await running[0]!.deps.events.flush();
    const { items } = await client.list(EVENTS, { namespace: 'default' });
    const ownEvents = items.filter((event) => event.regarding?.name === name);
    const emitted = new Set(ownEvents.map((event) => event.reason));
    for (const expectedReason of [
      'NamespaceCreated',
      'AuthorityCreated',
      'NodeKeyCreated',
      'GenesisCreated',
      'KeyLost',
    ])
      expect(emitted).toContain(expectedReason);
    const secret = await child(SECRETS, name, 'alpha', 'alpha-validator-nodekey');
    expect(JSON.stringify(ownEvents)).not.toContain(secretText(secret, 'nodekey'));
  });

  it('keeps keys, genesis and policies when deleted, and resumes the same network when reapplied', async () => {
    const keys = await Promise.all(
      organizations.map((organization) => child(SECRETS, name, organization, `${organization}-validator-nodekey`)),
    );
    const sha256 = (await get(name)).status?.genesis?.sha256;
    await client.delete(CONSORTIUMS, { name });
    await waitForNoWrites(name);
    for (const organization of organizations)
      expect(await child(NETWORKPOLICIES, name, organization, 'default-deny')).toBeDefined();
    await create(consortium(name));
    await vi.waitFor(async () => expect((await condition(name, 'Ready'))?.status).toBe('True'), {
      timeout: 30_000,
      interval: 100,
    });
    expect((await get(name)).status?.genesis?.sha256).toBe(sha256);
    const again = await Promise.all(
      organizations.map((organization) => child(SECRETS, name, organization, `${organization}-validator-nodekey`)),
    );
    expect(again.map((secret) => secret?.metadata.uid)).toEqual(keys.map((secret) => secret?.metadata.uid));
  });

  it('keeps its genesis and validators when reapplied in Production', async () => {
    const before = (await get(name)).status!;
    await client.delete(CONSORTIUMS, { name });
    await create(consortium(name, { environment: 'Production' }));
    await expect.poll(() => condition(name, 'GenesisReady'), { timeout: 30_000 }).toMatchObject({ status: 'True' });
    const { genesis, validators } = (await get(name)).status!;
    expect(genesis?.sha256).toBe(before.genesis?.sha256);
    expect(validators?.map(({ address }) => address)).toEqual(before.validators?.map(({ address }) => address));
    const namespace = await client.get(NAMESPACES, { name: `${name}-alpha` });
    expect(namespace?.metadata.labels?.[`${GROUP}/environment`]).toBe('Production');
  });

  it('stalls when reapplied with another alloc, and keeps the stored genesis', async () => {
    const sha256 = (await get(name)).status?.genesis?.sha256;
    await client.delete(CONSORTIUMS, { name });
    await create(consortium(name, { genesis: { create: { alloc: { [`0x${'ab'.repeat(20)}`]: { balance: '1' } } } } }));
    await expect.poll(() => reason(name, 'Stalled'), { timeout: 30_000 }).toBe('GenesisConflict');
    expect((await condition(name, 'Stalled'))?.message).toContain('spec.genesis.create.alloc');
    expect((await get(name)).status?.genesis?.sha256).toBe(sha256);
  });

  it('stalls when reapplied with a different chain ID, and names both IDs', async () => {
    await client.delete(CONSORTIUMS, { name });
    await create(consortium(name, { chainId: 83211 }));
    await vi.waitFor(async () => expect(await reason(name, 'Stalled')).toBe('ChainIdMismatch'), {
      timeout: 30_000,
      interval: 100,
    });
    expect((await condition(name, 'Stalled'))?.message).toMatch(/83211.*83210/);
  });
});

describe('namespaces', () => {
  it('adopts an existing namespace only after the user adds the labels named in Stalled', async () => {
    const name = `strange-${unique}`;
    await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: `${name}-bravo` } });
    await create(consortium(name));
    await vi.waitFor(async () => expect(await reason(name, 'Stalled')).toBe('NamespaceNotOurs'), {
      timeout: 30_000,
      interval: 100,
    });
    const { message } = (await condition(name, 'Stalled'))!;
    expect(message).toContain(
      `kubectl label namespace ${name}-bravo ${labels.consortium}=${name} ${labels.organization}=bravo`,
    );
    expect(await child(ROLEBINDINGS, name, 'bravo', 'quorum-operator')).toBeUndefined();
    expect(
      await child(SECRETS, name, 'alpha', 'alpha-validator-nodekey'),
      'no key while something is wrong',
    ).toBeUndefined();
    await client.patch(
      NAMESPACES,
      { name: `${name}-bravo` },
      { metadata: { labels: { [labels.consortium]: name, [labels.organization]: 'bravo' } } },
    );
    await prepared(name);
    const { deps } = running[0]!;
    await deps.events.flush();
    const { items } = await client.list(EVENTS, { namespace: 'default' });
    const adopted = items.filter((event) => event.regarding?.name === name && event.reason === 'NamespaceAdopted');
    expect(adopted.map((event) => event.note)).toEqual([expect.stringMatching(`${name}-bravo.* bravo`)]);
  });

  it('claimed by two Consortiums belong to the older one until it is deleted', async () => {
    const [older, younger] = [`older-${unique}`, `younger-${unique}`];
    await create(consortium(older));
    await prepared(older);
    const shared = organizations.map((organization) => ({
      name: organization,
      namespace: `${organization === 'alpha' ? older : younger}-${organization}`,
    }));
    await create(consortium(younger, { organizations: shared }));
    await vi.waitFor(async () => expect(await reason(younger, 'Stalled')).toBe('NamespaceConflict'), {
      timeout: 30_000,
      interval: 100,
    });
    expect((await condition(younger, 'Stalled'))?.message).toMatch(new RegExp(` alpha .*Consortium ${older}`));
    await client.delete(CONSORTIUMS, { name: older });
    await vi.waitFor(async () => expect(await reason(younger, 'Stalled')).toBe('NamespaceNotOurs'), {
      timeout: 30_000,
      interval: 100,
    });
  });
});

describe('an imported genesis', () => {
  it('stores the genesis verbatim, requires the keys of its validators, and reports verdicts', async () => {
    const name = `import-${unique}`;
    const keys = organizations.map((organization) => [organization, generateNodeKey()] as const);
    const config = { chainId: 83210, berlinBlock: 0, qbft: { blockperiodseconds: 1 } };
    const validators = keys.map(([, key]) => key.address);
    const genesis = JSON.stringify({ config, extraData: extraData('QBFT', validators) }, null, 2);
    await create(consortium(name, { genesis: { import: { genesis } } }));
    await vi.waitFor(async () => expect(await reason(name, 'Stalled')).toBe('KeyRequired'), {
      timeout: 30_000,
      interval: 100,
    });
    for (const [organization, key] of keys) {
      const node = `${organization}-validator`;
      expect(await child(SECRETS, name, organization, `${node}-nodekey`)).toBeUndefined();
      const scope = { consortium: name, organization, namespace: `${name}-${organization}`, node };
      await client.create(SECRETS, nodeKeySecret(scope, key));
    }
    await prepared(name);
    const stored = await child(CONFIGMAPS, name, 'alpha', `${name}-genesis`);
    expect(stored!.data!['genesis.json']).toBe(genesis);
    const ready = (await condition(name, 'GenesisReady'))!;
    expect(ready).toMatchObject({ status: 'True', reason: 'GenesisRisky' });
    expect(ready.message).toContain('config.berlinBlock');
    const live = await client.get(CONSORTIUMS, { name });
    expect(live!.status?.genesis?.verdicts).toContainEqual(
      expect.objectContaining({ setting: 'config.berlinBlock', verdict: 'Risky' }),
    );
  });
});
