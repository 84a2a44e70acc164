import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { testConsortium, testMember } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runPlugin } from '../../test/plugin.ts';

const consortium = `rollout-${Date.now().toString(36)}`;
const node = testMember(consortium, 'QuorumNode', `${consortium}-node`, { role: 'Member' });
const { namespace, name } = node.metadata as { namespace: string; name: string };
const kinds = '/apis/quorum-operator.io/v1alpha1';
const paths = {
  consortium: `${kinds}/consortiums/${consortium}`,
  node: `${kinds}/namespaces/${namespace}/quorumnodes/${name}`,
};
let api: ApiClient;

async function rollout(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runPlugin(['rollout', ...args, '--kubeconfig', apiServer().kubeconfig]);
  if (code !== 0) throw Object.assign(new Error(stderr), { code, stdout, stderr });
  return stdout;
}
const paused = async (path: string) => JSON.parse((await api.request('GET', path)).text).spec.rollout?.paused === true;

beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  await installCrds(api);
  await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  for (const object of [testConsortium(consortium), node]) {
    const created = await api.create(object);
    expect(created.status, created.text).toBe(201);
  }
});

afterAll(async () => {
  for (const path of Object.values(paths)) await api.request('DELETE', path);
  api.close();
});

test.each([
  ['a whole Consortium', consortium, paths.consortium, paths.node],
  ['one node', `${namespace}/${name}`, paths.node, paths.consortium],
])('pauses and resumes the rollout of %s', async (_, target, path, other) => {
  expect(await rollout('pause', target)).toContain(`${target} paused`);
  expect([await paused(path), await paused(other)]).toEqual([true, false]);
  expect(await rollout('resume', target)).toContain(`${target} resumed`);
  expect(await paused(path)).toBe(false);
});

test.each([
  ['status --watch --timeout 0.001', /not completed after 0.001 s/],
  ['status --timeout 1m', /--timeout needs --watch/],
  ['pause --watch', /--watch applies only/],
])('rollout %s fails for nodes that no operator has reported on', async (command, error) => {
  await expect(rollout(...command.split(' '), consortium)).rejects.toThrow(error);
});
