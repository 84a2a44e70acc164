import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { installCrds } from '../../test/api-fixture.ts';
import { ApiClient, type Manifest, objectPath } from '../../test/api-server/api-client.ts';
import { apiServer } from '../../test/api-server/worker-api-server.ts';
import { repository } from '../../test/programs/repository.ts';
import { customResourceDefinition, kindDefinitions } from './crd.ts';

const examples = join(repository, 'examples');
const unique = Date.now().toString(36);
const namespace = `schemas-${unique}`;

let api: ApiClient;

beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  await installCrds(api);
  await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
});
afterAll(() => api.close());

function documents(file: string): Manifest[] {
  return parseAllDocuments(readFileSync(file, 'utf8')).map((document) => document.toJS());
}

test.each(kindDefinitions.map((definition) => [definition.resource.kind, definition] as const))(
  'the API server stores the CRD of %s unchanged and accepts its schema as structural',
  async (_, definition) => {
    const crd = customResourceDefinition(definition);
    const reply = await api.request('GET', objectPath(crd));
    // Argo CD reports a CRD as permanently OutOfSync if the API server drops a value, such as an empty map.
    expect(JSON.parse(reply.text).spec.versions).toEqual(crd.spec.versions);
    const conditions: { type: string; status: string }[] = JSON.parse(reply.text).status.conditions;
    expect(conditions.find((condition) => condition.type === 'Established')?.status).toBe('True');
    expect(conditions.find((condition) => condition.type === 'NonStructuralSchema')).toBeUndefined();
  },
);

test('accepts the examples, and defaults observedGeneration to -1 for kstatus', async () => {
  const files = ['consortium', 'backup', 'tessera-production', 'tessera-segment', 'tessera-cloudnativepg'];
  const manifests = [...files, 'managed-postgres', 'lone-member', 'cloudhsm/signer'].flatMap((file) => {
    const found = documents(join(examples, `${file}.yaml`));
    expect(
      found.filter(({ apiVersion }) => apiVersion.startsWith('quorum-operator.io/')),
      file,
    ).not.toEqual([]);
    return found;
  });
  for (const manifest of manifests) {
    if (manifest.apiVersion.startsWith('postgresql.cnpg.io/')) continue;
    // Other files share this API server, and may have created a Namespace or Consortium with an example's name.
    if (manifest.metadata.namespace === undefined) manifest.metadata.name += `-${unique}`;
    else manifest.metadata.namespace = namespace;
    const reply = await api.create(manifest, { query: { dryRun: 'All' } });
    expect(reply.status, reply.text).toBe(201);
    if (!manifest.apiVersion.startsWith('quorum-operator.io/')) continue;
    expect(JSON.parse(reply.text).status).toEqual({ observedGeneration: -1 });
  }
});

describe('examples/invalid', () => {
  const files = readdirSync(join(examples, 'invalid')).filter((file) => file.endsWith('.yaml'));

  test('contains at least 25 examples', () => expect(files.length).toBeGreaterThanOrEqual(25));

  test.concurrent.each(files)('refuses %s with the expected message', async (file) => {
    const path = join(examples, 'invalid', file);
    const expected = /^# expect: (.*)$/m.exec(readFileSync(path, 'utf8'))?.[1];
    expect(expected).toBeTruthy();
    const steps = documents(path).map((manifest) => isolated(manifest, file));
    const wrong = steps.at(-1)!;
    if (steps.length === 1) {
      const reply = await api.create(wrong, { query: { dryRun: 'All' } });
      expect(reply.status).toBeGreaterThanOrEqual(400);
      expect(JSON.parse(reply.text).message).toContain(expected);
      return;
    }
    expect((await api.apply(steps[0]!)).status).toBe(201);
    const reply = await api.apply(wrong);
    await api.request('DELETE', objectPath(wrong));
    expect(reply.status).toBe(422);
    expect(JSON.parse(reply.text).message).toContain(expected);
  });
});

describe('a change of networkId', () => {
  const paused = { rollout: { paused: true } };

  test.concurrent.each<[string, object, number | undefined, object, number]>([
    ['is refused while the nodes receive blocks', {}, 83210, { networkId: 7 }, 422],
    ['is refused if it removes the ID in use', { networkId: 7 }, 7, {}, 422],
    ['is refused from one wrong value to another', { networkId: 7 }, 83210, { networkId: 8 }, 422],
    ['is accepted while no node receives blocks', {}, undefined, { networkId: 7 }, 200],
    ['is accepted if it states the default', {}, 83210, { networkId: 83210 }, 200],
    ['is accepted if it restores the default', { networkId: 7 }, 83210, {}, 200],
    ['is accepted if it restores the ID in use', { networkId: 7 }, 0, { networkId: 0 }, 200],
    [
      'that is already stored does not block other edits',
      { networkId: 7 },
      83210,
      { networkId: 7, suspend: true },
      200,
    ],
    ['is accepted during a pause', {}, 83210, { networkId: 7, ...paused }, 200],
    ['keeps the rollout from being resumed', { networkId: 7, ...paused }, 83210, { networkId: 7 }, 422],
    ['lets the rollout resume once the nodes use it', { networkId: 7, ...paused }, 7, { networkId: 7 }, 200],
  ])('%s', async (title, before, networkId, after, expected) => {
    const example = documents(join(examples, 'consortium.yaml')).find(({ kind }) => kind === 'Consortium')!;
    const manifest = (spec: object): Manifest =>
      isolated({ ...example, metadata: { name: 'wrong' }, spec: { ...(example.spec as object), ...spec } }, title);
    const path = objectPath(manifest({}));
    const stored = JSON.parse((await api.apply(manifest(before))).text);
    const recorded = await api.request('PUT', `${path}/status`, { body: { ...stored, status: { networkId } } });
    const reply = await api.apply(manifest(after));
    await api.request('DELETE', path);
    expect([recorded.status, reply.status], reply.text).toEqual([200, expected]);
    if (expected === 422) expect(JSON.parse(reply.text).details.causes).toMatchObject([{ field: 'spec.networkId' }]);
  });
});

test('accepts selectors with structs', async () => {
  const file = 'hsm-signer-policy-selector-unbalanced.yaml';
  const signer = isolated(documents(join(examples, 'invalid', file))[0]!, file);
  const selectors = ['settle((address,uint256)[])', 'f(bool,(uint8,(bytes,string[2])[])[],address)', 'f()', '0x'];
  const spec = { ...(signer.spec as object), policies: [{ name: 'calls', everyone: true, selectors }] };
  const reply = await api.create({ ...signer, spec }, { query: { dryRun: 'All' } });
  expect(reply.status, reply.text).toBe(201);
});

/** Gives each example a unique name and this run's namespace, to avoid conflicts on a shared API server. */
function isolated(manifest: Manifest, file: string): Manifest {
  const name = manifest.metadata.name === 'wrong' ? `w${unique}${hash(file)}` : manifest.metadata.name;
  const metadata = { ...manifest.metadata, name };
  if (metadata.namespace !== undefined) metadata.namespace = namespace;
  return { ...manifest, metadata };
}

function hash(text: string): string {
  let value = 7;
  for (const character of text) value = (value * 31 + character.charCodeAt(0)) >>> 0;
  return value.toString(36);
}
