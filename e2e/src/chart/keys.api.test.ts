import { CONFIRM_DELETION } from '@quorum-operator/common/api/marks.ts';
import {
  ApiClient,
  type Call,
  collectionPath,
  type Manifest,
  objectPath,
} from '@quorum-operator/common/test/api-server/api-client.ts';
import { type ApiServer, startApiServer } from '@quorum-operator/common/test/api-server/api-server.ts';
import { waitForCrds } from '@quorum-operator/common/test/established-crds.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { testConsortium, testMember } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { findHelm, render } from '@quorum-operator/tools/chart/helm.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';

const NAMESPACE = 'net-alpha';
const object = (kind: string, name: string, namespace: string, rest: object): Manifest => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace },
  ...rest,
});
const secret = (name: string, namespace = NAMESPACE): Manifest => object('Secret', name, namespace, {});
const claim = (name: string, source: object = { volumeName: name }): Manifest =>
  object('PersistentVolumeClaim', name, NAMESPACE, {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...source },
  });
const namespace = (name: string, consortium = 'net'): Manifest => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: {
    name,
    labels: { 'quorum-operator.io/consortium': consortium, 'quorum-operator.io/organization': 'alpha' },
  },
});
const node = (consortium: string, name: string): Manifest =>
  testMember(consortium, 'QuorumNode', name, { role: 'Member' });
const signer = (name: string, token: object): Manifest =>
  testMember('net', 'HsmSigner', name, {
    module: { path: '/usr/lib/softhsm/libsofthsm2.so' },
    token: { label: name, ...token },
    database: { provision: {} },
  });

const consortium: Manifest = testConsortium('net');
consortium.spec.organizations = [
  { name: 'alpha', transactionManagers: 'Namespace' },
  { name: 'bravo', namespace: 'chosen' },
  { name: 'charlie', namespace: 'taken' },
];
const tessera = testMember('net', 'TesseraNode', 'box', {
  keys: [
    { name: 'plain', secretRef: { name: 'my.key' } },
    { name: 'main', hsmSealed: { signerRef: { name: 'hsm' } } },
    { name: 'other', hsmSealed: { signerRef: { name: 'hsm' }, secretRef: { name: 'my-sealed' } } },
  ],
  database: { embedded: {} },
});
const users = [
  consortium,
  node('net', 'reader'),
  ...['new', 'cloned', 'selecting', 'restored'].map((name) => node('net', name)),
  signer('hsm', {}),
  signer('own', { pinSecretRef: { name: 'my-pins' } }),
  tessera,
];

const restoredClaim = claim('restored-signer-database', {});
restoredClaim.metadata.labels = { 'velero.io/restore-name': 'restore' };

const used: [string, Manifest, string][] = [
  ['a namespace', namespace('net-alpha-tessera'), 'Consortium net'],
  ['a namespace with a chosen name', namespace('chosen'), 'Consortium net'],
  ['the key of a declared validator', secret('alpha-validator-nodekey'), 'Consortium net'],
  ['the CA', secret('organization-ca'), 'Consortium net'],
  ['a node key', secret('reader-nodekey'), 'QuorumNode reader'],
  ['an embedded signer database', claim('reader-signer-database'), 'QuorumNode reader'],
  [
    'an unbound clone',
    claim('cloned-signer-database', { dataSource: { kind: 'PersistentVolumeClaim', name: 'old' } }),
    'QuorumNode cloned',
  ],
  [
    'an unbound claim with a selector',
    claim('selecting-signer-database', { selector: { matchLabels: { a: 'b' } } }),
    'QuorumNode selecting',
  ],
  ['an unbound claim from Velero', restoredClaim, 'QuorumNode restored'],
  ['a token', secret('hsm-token'), 'HsmSigner hsm'],
  ['generated PINs', secret('hsm-pin'), 'HsmSigner hsm'],
  ["the user's PINs", secret('my-pins'), 'HsmSigner own'],
  ['a signer database', claim('data-hsm-postgres-0'), 'HsmSigner hsm'],
  ['a plain Tessera key', secret('my.key'), 'TesseraNode box'],
  ['a sealed key', secret('box-main-sealed'), 'TesseraNode box'],
  ['a rotated key', secret('box-main-sealed-g12'), 'TesseraNode box'],
  ['an imported sealed key', secret('my-sealed'), 'TesseraNode box'],
  ['a key that only the status lists', secret('dropped'), 'TesseraNode box'],
  ['the payload password', secret('box-database'), 'TesseraNode box'],
  ['the payloads', claim('data-box-0'), 'TesseraNode box'],
];
const unused: [string, Manifest][] = [
  ['a certificate', secret('reader-tls')],
  ['chain data', claim('data-reader-0')],
  ['a database claim that was never bound', claim('new-signer-database', {})],
  ['the key of a deleted node', secret('retired-nodekey')],
  ['a Secret with a similar name', secret('box-main-sealed-good')],
  ["a Secret with a key's name in another namespace", secret('reader-nodekey', 'chosen')],
  ["a Secret with a validator key's name in another organization", secret('alpha-validator-nodekey', 'chosen')],
  ['a namespace that the Consortium names and does not own', namespace('taken', 'gone')],
];

let server: ApiServer;
let api: ApiClient;
let kubectl: string;

async function create(...manifests: Manifest[]): Promise<void> {
  for (const manifest of manifests) {
    const reply = await api.create(manifest);
    expect(reply.status, reply.text).toBe(201);
  }
}

async function patch(manifest: Manifest, body: object, subresource = ''): Promise<void> {
  const contentType = 'application/merge-patch+json';
  const reply = await api.request('PATCH', objectPath(manifest) + subresource, { body, contentType });
  expect(reply.status, reply.text).toBe(200);
}

/** Dry run. Returns the refusal message, or `admitted`. */
async function tryDelete(manifest: Manifest, call: Call = {}): Promise<string> {
  const reply = await api.request('DELETE', objectPath(manifest), { ...call, query: { dryRun: 'All' } });
  return reply.status < 300 ? 'admitted' : JSON.parse(reply.text).message;
}

const REFUSED = /'quorum-operator-\w+-keys'/;

/** Needs its own API server, without an operator: the policies are cluster-wide, and the last test deletes the CRDs. */
describe.skipIf(findHelm() === undefined)('deletion of keys, with helm', () => {
  beforeAll(async () => {
    kubectl = (await ensurePrograms(['kubectl'], () => {})).kubectl;
    server = await startApiServer({ name: 'keys', auditReads: false });
    api = new ApiClient(server.kubeconfig);
    const chart = await render();
    await create(...chart.filter(({ kind }) => kind === 'CustomResourceDefinition'));
    await waitForCrds((args) => run(kubectl, ['--kubeconfig', server.kubeconfig, ...args]));
    const objects = [...used, ...unused].map(([, manifest]) => manifest);
    const isNamespace = ({ kind }: Manifest): boolean => kind === 'Namespace';
    await create(
      namespace(NAMESPACE),
      ...objects.filter(isNamespace),
      ...objects.filter((one) => !isNamespace(one)),
      ...users,
    );
    const dropped = { name: 'dropped', publicKey: 'x', source: 'secretRef', secretName: 'dropped', current: false };
    await patch(tessera, { status: { keys: [dropped] } }, '/status');
    // As in an upgrade, the policies come last, and the objects carry no label or annotation.
    await create(...chart.filter(({ metadata }) => metadata.name.endsWith('-keys')));
    for (const name of ['organization-ca', 'reader-nodekey', 'hsm-token', 'dropped']) {
      await vi.waitFor(async () => expect(await tryDelete(secret(name))).toMatch(REFUSED), { timeout: 60_000 });
    }
  }, 300_000);

  afterAll(async () => {
    api?.close();
    await server?.stop();
  });

  test.each(used)('refuses to delete %s until the command in the message is run', async (_, manifest, user) => {
    const message = await tryDelete(manifest);
    expect(message).toMatch(new RegExp(`${REFUSED.source}.* ${manifest.kind} ${manifest.metadata.name} .*${user} `));
    await run(kubectl, ['--kubeconfig', server.kubeconfig, ...message.split('run: kubectl ')[1]!.split(' ')]);
    expect(await tryDelete(manifest)).toBe('admitted');
    await patch(manifest, { metadata: { annotations: { [CONFIRM_DELETION]: 'true' } } });
    expect(await tryDelete(manifest)).toMatch(REFUSED);
  });

  test.each(unused)('deletes %s without confirmation', async (_, manifest) => {
    expect(await tryDelete(manifest)).toBe('admitted');
  });

  test('deleting all Secrets or PVCs keeps those in use', async () => {
    for (const sample of [secret('any'), claim('any')]) {
      expect((await api.request('DELETE', collectionPath(sample))).status).toBe(403);
    }
    const all = ['--kubeconfig', server.kubeconfig, 'delete', 'secret,pvc', '--all', '-n', NAMESPACE, '--wait=false'];
    expect((await run(kubectl, all, { allowFailure: true })).code).toBe(1);
    for (const [label, manifest] of used) expect(await tryDelete(manifest), label).toMatch(REFUSED);
  });

  test.each([
    ['system:serviceaccount:quorum-system:quorum-operator', 'admitted', /^admitted$/],
    ['system:serviceaccount:kube-system:generic-garbage-collector', 'admitted', /^admitted$/],
    ['system:serviceaccount:kube-system:namespace-controller', 'admitted', /^admitted$/],
    ['system:kube-controller-manager', 'admitted', /^admitted$/],
    ['system:serviceaccount:kube-system:argocd', 'is in use', /'quorum-operator-signer-keys'/],
  ])('%s deleting a token Secret: %s', async (user, _, outcome) => {
    expect(await tryDelete(secret('hsm-token'), { as: { user, groups: ['system:masters'] } })).toMatch(outcome);
  });

  test('protects a namespace and a key until the last resource that uses them is gone', async () => {
    const [ownNamespace, key] = [namespace('old-alpha', 'old'), secret('alpha-validator-nodekey', 'old-alpha')];
    const [network, validator] = [testConsortium('old'), node('old', 'alpha-validator')];
    await create(ownNamespace, key, network, validator);
    await patch(validator, { metadata: { finalizers: ['quorum-operator.io/vote-out'] } });
    for (const user of [network, validator]) await api.request('DELETE', objectPath(user));
    for (const one of [ownNamespace, key])
      await expect.poll(() => tryDelete(one)).toContain("'quorum-operator-node-keys'");
    await patch(validator, { metadata: { finalizers: null } });
    for (const one of [ownNamespace, key]) await expect.poll(() => tryDelete(one)).toBe('admitted');
  });

  test("confirming a namespace's deletion covers its contents once it is terminating", async () => {
    const [ownNamespace, key] = [namespace('lost-alpha', 'lost'), secret('reader-nodekey', 'lost-alpha')];
    await create(ownNamespace, key, testConsortium('lost'), node('lost', 'reader'));
    await patch(ownNamespace, { metadata: { annotations: { [CONFIRM_DELETION]: 'lost-alpha' } } });
    await expect.poll(() => tryDelete(key)).toMatch(REFUSED);
    expect((await api.request('DELETE', objectPath(ownNamespace))).status).toBe(200);
    await expect.poll(async () => (await api.request('DELETE', collectionPath(key))).status).toBe(200);
  });

  test('the policies block nothing after the CRDs are deleted', async () => {
    await run(kubectl, ['--kubeconfig', server.kubeconfig, 'delete', 'crd', '--all']);
    for (const [, manifest] of used) await expect.poll(() => tryDelete(manifest)).toBe('admitted');
  });
});
