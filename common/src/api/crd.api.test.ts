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
