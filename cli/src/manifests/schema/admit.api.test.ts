/** A real API server is the oracle: `admit` must refuse the same manifests, for the same reasons. */
import { kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import {
  ApiClient,
  type Manifest,
  objectPath,
  type Reply,
} from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { examples } from '../../../test/manifests/examples.ts';
import type { ManifestFile } from '../files.ts';
import { parseManifests } from '../parse.ts';
import { type FieldPath, fieldText } from '../problem.ts';
import { type Admission, admit } from './admit.ts';

const unique = Date.now().toString(36);
const namespace = `admit-${unique}`;
const dryRun = { query: { dryRun: 'All' } };
let api: ApiClient;
let created = 0;

beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  await installCrds(api);
  await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
});
afterAll(() => api.close());

const definitionOf = (manifest: Manifest) => kindDefinitions.find(({ resource }) => resource.kind === manifest.kind);

/** Other files share this API server, so the resources get this run's namespace or a unique name. */
function resourcesOf(file: ManifestFile): Manifest[] {
  const suffix = `${unique}${created++}`;
  const contents = parseManifests(file).map(({ content }): Manifest => content);
  return contents.filter(definitionOf).map((manifest) => {
    const { name } = manifest.metadata;
    const needsSuffix = name === 'wrong' || (manifest.kind === 'Consortium' && !file.name.startsWith('invalid'));
    const place = manifest.kind === 'Consortium' ? {} : { namespace };
    return { ...manifest, metadata: { ...manifest.metadata, ...place, name: needsSuffix ? `w${suffix}` : name } };
  });
}

function expectSameAnswer(admission: Admission, reply: Reply, context = ''): void {
  const answer = JSON.parse(reply.text);
  const problems = admission.kind === 'refused' ? admission.problems : [];
  const both = `${context}\n${answer.message}\n${JSON.stringify(problems, null, 2)}`;
  expect(admission.kind, both).toBe(reply.status < 300 ? 'admitted' : 'refused');
  if (admission.kind === 'admitted') {
    expect((admission.resource as Manifest).spec, context).toEqual(answer.spec);
    return;
  }
  const unknown = [...answer.message.matchAll(/unknown field "(.+?)"/g)].map(([, field]) => field);
  const ours = problems.filter(({ reason }) => reason === 'UnknownField').map(({ field }) => fieldText(field));
  expect(ours.sort(), both).toEqual(unknown.sort());
  if (unknown.length > 0) return;
  const causes: { reason: string; message: string; field: string }[] = answer.details.causes;
  const isRuleMessage = (message: string): boolean => !/^The (value|field|key|entry) /.test(message);
  for (const { reason, message } of problems.filter(({ message }) => isRuleMessage(message))) {
    const expected = reason === 'RuleNotEvaluated' ? 'evaluating rule' : message;
    expect(answer.message, both).toContain(expected);
  }
  // After an error of the structure, the API server adds a cause for the rules that it skips. `admit` skips duplicates too.
  const skipsRules = answer.message.includes('were not checked');
  const isSkipped = ({ field, reason }: (typeof causes)[number]) =>
    field === '<nil>' || reason === 'FieldValueDuplicate';
  for (const cause of causes.filter((each) => !(skipsRules && isSkipped(each)))) {
    const isOurs = problems.some(({ field, message }) =>
      isRuleMessage(message)
        ? cause.message.includes(message.replace(/ \(not evaluated.*/, ''))
        : fieldText(field) === cause.field,
    );
    expect(isOurs, `${JSON.stringify(cause)}${both}`).toBe(true);
  }
}

test.concurrent.each(examples('invalid/*.yaml'))('refuses $name as the API server does', async (file) => {
  const [manifest, first] = resourcesOf(file).reverse();
  let previous: KubeObject | undefined;
  if (first) {
    const admission = admit(definitionOf(first)!, first);
    expectSameAnswer(admission, await api.apply(first));
    previous = admission.kind === 'admitted' ? admission.resource : undefined;
  }
  const reply = await (first ? api.apply(manifest, dryRun) : api.create(manifest, dryRun));
  if (first) await api.request('DELETE', objectPath(first));
  const admission = admit(definitionOf(manifest)!, manifest, previous);
  expect(admission.kind).toBe('refused');
  expect(JSON.stringify(admission)).not.toContain('RuleNotEvaluated');
  expectSameAnswer(admission, reply);
});

const valid = examples('{*.yaml,cloudhsm/*.yaml}').flatMap(resourcesOf);

test('accepts the examples, and gives them the same defaults as the API server', async () => {
  expect(valid.length).toBeGreaterThan(20);
  for (const manifest of valid) {
    const admission = admit(definitionOf(manifest)!, manifest);
    expect(admission.kind).toBe('admitted');
    expectSameAnswer(admission, await api.create(manifest, dryRun));
  }
});

function fieldsOf(value: unknown, path: FieldPath): { path: FieldPath; value: unknown }[] {
  const children = typeof value === 'object' && value !== null ? Object.entries(value) : [];
  return children.flatMap(([key, child]) => [
    { path: [...path, key], value: child },
    ...fieldsOf(child, [...path, key]),
  ]);
}

test('answers as the API server does after a field is removed, emptied or taken from another example', async () => {
  const bases = [...valid, ...examples('invalid/*.yaml').flatMap(resourcesOf)];
  const edits = fc.constantFrom(...bases).chain((base) => {
    const own = fc.constantFrom(...fieldsOf(base.spec, ['spec']));
    const others = bases.filter(({ kind }) => kind === base.kind).flatMap(({ spec }) => fieldsOf(spec, ['spec']));
    const odd = fc.constantFrom<unknown>(null, '', 0, 0.5, '500m', true, [], {}, 'Production');
    const emptied = fc.record({ path: own.map(({ path }) => path), value: odd });
    return fc.tuple(fc.constant(base), fc.oneof(emptied, fc.constantFrom(...others), fc.constantFrom(...others)));
  });
  const answers = new Set<string>();
  for (const [base, { path, value }] of fc.sample(edits, process.env.QUORUM_NIGHTLY ? 3000 : 300)) {
    const manifest = structuredClone(base);
    const parent = path.slice(0, -1).reduce((object, step) => object?.[step], manifest);
    if (typeof parent !== 'object' || parent === null || Number(path.at(-1)) > parent.length) continue;
    parent[path.at(-1)!] = value;
    const admission = admit(definitionOf(manifest)!, manifest);
    expectSameAnswer(admission, await api.create(manifest, dryRun), JSON.stringify(manifest));
    answers.add(admission.kind);
  }
  expect(answers.size).toBe(2);
}, 300_000);
