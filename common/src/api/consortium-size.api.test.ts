import { afterAll, beforeAll, expect, it } from 'vitest';
import { installCrds } from '../../test/api-fixture.ts';
import { ApiClient, type Manifest } from '../../test/api-server/api-client.ts';
import { apiServer } from '../../test/api-server/worker-api-server.ts';
import { MAX_ORGANIZATIONS } from './common.ts';
import { consortiumSpec } from './consortium.ts';

const LAST = MAX_ORGANIZATIONS - 1;
const names = Array.from({ length: MAX_ORGANIZATIONS }, (_, index) => String(index).padStart(30, 'o'));
const evidence = {
  by: 'a',
  url: 'https://a.example',
  sha256: 'a'.repeat(64),
  date: '2026-01-01',
  expires: '2027-01-01',
};
const timing = { blockPeriodSeconds: 2, requestTimeoutSeconds: 3, maxRequestTimeoutSeconds: 30 };

/** Full lists of the longest names, which cost the rules most. */
function largest(): Manifest {
  return {
    chainId: 83210,
    genesis: { create: {} },
    organizations: names.map((name) => ({ name, namespace: name.padStart(63, 'n') })),
    validators: names.slice(-64).map((organization) => ({ organization, node: 'validator' })),
    attestations: ['consortium.privacy', 'consortium.geography', 'logs.centralized', 'hsm.redundancy'].flatMap(
      (control) => names.map((subject) => ({ control, subject, ...evidence })),
    ),
  };
}

let api: ApiClient;

beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  await installCrds(api);
});
afterAll(() => api.close());

/** Returns the API server's refusals, which must be those of the TypeScript checks. */
async function refusals(spec: Manifest): Promise<string[]> {
  const manifest = { apiVersion: 'quorum-operator.io/v1alpha1', kind: 'Consortium', metadata: { name: 'large' }, spec };
  const { status, text } = await api.create(manifest, { query: { dryRun: 'All' } });
  const causes: { message: string }[] = status === 201 ? [] : JSON.parse(text).details.causes;
  const found = [...new Set(causes.map(({ message }) => message))];
  const issues = consortiumSpec.safeParse(spec).error?.issues ?? [];
  expect(found).toEqual(issues.map(({ message }) => expect.stringContaining(message)));
  return found;
}

it('accepts the largest Consortium', async () => {
  expect(await refusals(largest())).toEqual([]);
});

it.each([
  [0, 1],
  [0, 23],
  [LAST - 1, LAST],
  [LAST - 23, LAST],
])('refuses a namespace that organizations %i and %i share', async (first, second) => {
  const spec = { ...largest(), attestations: [] };
  spec.validators.length = 4;
  spec.organizations[second].namespace = spec.organizations[first].namespace;
  expect(await refusals(spec)).toEqual([expect.stringContaining('must not share a namespace')]);
});

it.each([0, -1])('refuses an unknown subject in attestation %i, and other wrong references', async (index) => {
  const spec = { ...largest(), transitions: [{ block: 100, ...timing, confirmedBy: [names[LAST]] }] };
  spec.validators.length = 4;
  spec.attestations.at(index).subject = 'nobody';
  spec.validators.at(index).organization = 'nobody';
  expect(await refusals(spec)).toEqual(
    ['confirmedBy', 'validators[].organization', 'attestations[].subject'].map((field) =>
      expect.stringContaining(field),
    ),
  );
});

it('refuses an update that gives a new organization the namespace of another', async () => {
  const manifest = (name: string, namespace: string): Manifest => ({
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'Consortium',
    metadata: { name: 'growing' },
    spec: {
      chainId: 83210,
      genesis: { import: { genesis: '{}' } },
      suspend: true,
      organizations: [
        { name: 'alpha', namespace: 'one' },
        { name, namespace },
      ],
    },
  });
  expect((await api.apply(manifest('bravo', 'two'))).status).toBe(201);
  expect((await api.apply(manifest('charlie', 'one'))).text).toContain('must not share a namespace');
});
