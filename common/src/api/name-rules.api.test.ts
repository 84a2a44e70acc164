import { afterAll, beforeAll, expect, test } from 'vitest';
import { installCrds } from '../../test/api-fixture.ts';
import { ApiClient, type Manifest, objectPath } from '../../test/api-server/api-client.ts';
import { apiServer } from '../../test/api-server/worker-api-server.ts';
import { until } from '../../test/until.ts';
import { customResourceDefinition, kindDefinitions } from './crd.ts';

const namespace = `names-${Date.now().toString(36)}`;
const dryRun = { query: { dryRun: 'All' } };

function resource(kind: string, name: string, spec: object): Manifest {
  const metadata = { name, finalizers: ['example.com/hold'], ...(kind !== 'Consortium' && { namespace }) };
  return { apiVersion: 'quorum-operator.io/v1alpha1', kind, metadata, spec: { environment: 'Development', ...spec } };
}
const membership = { consortiumRef: { name: 'demo' }, organization: 'alpha' };
const validator = (node: string) => ({ organization: 'alpha', node });
const consortium = (name: string, node = 'v', organization = {}) =>
  resource('Consortium', name, {
    chainId: 7,
    genesis: { create: {} },
    validators: [validator(node)],
    organizations: [{ name: 'alpha', ...organization }],
  });
const node = (name: string) => resource('QuorumNode', name, { ...membership, role: 'Member' });
const signer = (name: string, spec = {}) => resource('HsmSigner', name, { ...membership, ...spec });
const key = (name: string, secret = name) => ({ name, secretRef: { name: secret, generate: true } });
const sealed = (secret: string) => ({
  name: 'a',
  hsmSealed: { signerRef: { name: 's' }, secretRef: { name: secret } },
});
const tessera = (name: string, first: object = key('a')) =>
  resource('TesseraNode', name, { ...membership, keys: [first], database: { embedded: {} } });

const SAME_LABELS = `${'s'.repeat(24)}-service`;
const refused = Object.entries({
  'metadata.name': [
    ...[node, tessera, signer].flatMap((make) => [make('1st'), make('default-deny')]),
    signer(SAME_LABELS),
    consortium('kube'),
    consortium('kube-net'),
  ],
  'spec.validators[].node': [consortium('names-digit', '1st'), consortium('names-policy', 'allow-dns')],
  'spec.keys[].name': [tessera('volume', key('files'))],
  'spec.keys[].secretRef.name': [
    tessera('ca', key('a', 'organization-ca')),
    tessera('own', key('a', 'own-tls')),
    tessera('dots', key('a', 'a..b')),
  ],
  'spec.keys[].hsmSealed.secretRef.name': [tessera('long', sealed('a'.repeat(248)))],
}).flatMap(([field, list]) =>
  list.map((manifest) => [manifest.kind, manifest.metadata.name, field, manifest] as const),
);

let api: ApiClient;
const patch = (path: string, body: object) =>
  api.request('PATCH', path, { body, contentType: 'application/merge-patch+json' });

/** Stores the refused resources, as a release without the rules did. */
beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const statusBecomes = async (status: number): Promise<void> => {
    for (const [kind, name, , manifest] of refused) {
      await until(async () => (await api.create(manifest)).status === status, `${kind} ${name} gets ${status}`);
    }
  };
  try {
    for (const definition of kindDefinitions) await api.apply(customResourceDefinition({ ...definition, rules: [] }));
    await statusBecomes(201);
  } finally {
    await installCrds(api);
  }
  await statusBecomes(422);
});
afterAll(() => api?.close());

test.each([
  ['validators', consortium('names-digit', '1st'), validator('second'), validator('2nd')],
  ['organizations', consortium('kube'), { name: 'bravo', namespace: 'bravo' }, { name: 'bravo' }],
  ['keys', tessera('volume', key('files')), key('b'), key('b', 'volume-nodes-ca')],
  ['keys', tessera('own', key('a', 'own-tls')), key('b'), key('files')],
])('only the new entries of spec.%s are checked on an update', async (list, manifest, good, bad) => {
  const add = (entry: object) => patch(objectPath(manifest), { spec: { [list]: [...manifest.spec[list], entry] } });
  expect(await add(bad)).toMatchObject({ status: 422, text: expect.stringContaining(`spec.${list}[]`) });
  expect(await add(good)).toMatchObject({ status: 200 });
});

test.each(refused)(
  'a stored %s %s can be updated and deleted, and a new one is refused for %s',
  async (kind, _, field, manifest) => {
    const path = objectPath(manifest);
    const spec = kind === 'Consortium' ? { suspend: true } : { pod: { labels: { team: 'ledger' } } };
    expect(await patch(path, { spec })).toMatchObject({ status: 200 });
    expect(await patch(`${path}/status`, { status: { observedGeneration: 2 } })).toMatchObject({ status: 200 });
    await api.request('DELETE', path);
    await patch(path, { metadata: { finalizers: null } });
    expect(await api.request('GET', path)).toMatchObject({ status: 404 });
    expect(await api.create(manifest, dryRun)).toMatchObject({ status: 422, text: expect.stringContaining(field) });
  },
);

test.each([
  consortium('kube', 'v', { namespace: 'alpha' }),
  consortium('kubernetes'),
  node('organization-ca'),
  tessera('t', key('1st', 'other-tls')),
  signer(SAME_LABELS, { token: { service: { label: 'service' } } }),
])('admits $kind $metadata.name, whose children have usable names', async (manifest) => {
  expect(await api.create(manifest, dryRun)).toMatchObject({ status: 201 });
});
