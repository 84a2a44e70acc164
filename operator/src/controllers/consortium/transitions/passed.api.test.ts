import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient, type Manifest, objectPath } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';

let api: ApiClient;
const name = `passed${Date.now().toString(36)}`;
const passed = { block: 100, blockPeriodSeconds: 5, requestTimeoutSeconds: 10, maxRequestTimeoutSeconds: 50 };
const coming = { ...passed, block: 5000, emptyBlockPeriodSeconds: 8 };

const declared = (transitions: object[]): Manifest =>
  ({
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'Consortium',
    metadata: { name },
    spec: {
      environment: 'Development',
      chainId: 83210,
      genesis: { create: {} },
      transitions,
      validators: [{ organization: 'alpha', node: 'alpha-validator' }],
      organizations: [{ name: 'alpha', namespace: `${name}-alpha` }],
    },
  }) as unknown as Manifest;

async function writeStatus(transitions: object[]): Promise<number> {
  const path = `${objectPath(declared([]))}/status`;
  const body = { status: { observedGeneration: 1, transitions } };
  const reply = await api.request('PATCH', path, { body, contentType: 'application/merge-patch+json' });
  return reply.status;
}

beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  await installCrds(api);
  expect((await api.apply(declared([passed, coming]))).status).toBe(201);
  expect(
    await writeStatus([
      { ...passed, passed: true },
      { ...coming, passed: false },
    ]),
  ).toBe(200);
});
afterAll(async () => {
  await api.request('DELETE', objectPath(declared([])));
  await api.close();
});

it.each([
  ['removed', [coming]],
  ['changed', [{ ...passed, blockPeriodSeconds: 6 }, coming]],
  ['extended by a setting', [{ ...passed, epochLength: 100 }, coming]],
  ['moved', [{ ...passed, block: 101 }, coming]],
])('a transition that has passed cannot be %s', async (_, transitions) => {
  const reply = await api.apply(declared(transitions));
  expect(reply.status).toBe(422);
  expect(JSON.parse(reply.text).message).toMatch(/passed.*status\.transitions/);
});

it('a future transition can be removed, moved or changed', async () => {
  for (const transitions of [
    [passed],
    [passed, { ...coming, block: 6000 }],
    [passed, { ...coming, epochLength: 50 }],
  ]) {
    const reply = await api.apply(declared(transitions));
    expect(reply.status, reply.text).toBe(200);
  }
});

it('a missed transition can be moved, and removed even if it is the only one', async () => {
  expect(await writeStatus([{ ...passed, passed: false, state: 'Missed' }])).toBe(200);
  for (const transitions of [[{ ...passed, block: 7000 }], []]) {
    const reply = await api.apply(declared(transitions));
    expect(reply.status, reply.text).toBe(200);
  }
});

it('a status that disagrees with the spec can still be written', async () => {
  expect(await writeStatus([{ ...passed, blockPeriodSeconds: 9, passed: true }])).toBe(200);
  expect(await writeStatus([{ ...passed, passed: true }])).toBe(200);
});
