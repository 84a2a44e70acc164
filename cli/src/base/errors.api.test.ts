import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { clusterCommands } from '@quorum-operator/common/test/programs/cluster-commands.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { report } from '../../test/checklist/testing.ts';
import { type Output, runPlugin } from '../../test/plugin.ts';

const unique = `cli-${Date.now().toString(36)}`;
const folder = mkdtempSync(join(tmpdir(), 'kubectl-quorum-'));
const kubeconfig = join(folder, 'kubeconfig');
const user = `system:serviceaccount:default:${unique}`;
const { kubectl } = clusterCommands(apiServer(), console.error);
let api: ApiClient;

/** Runs the CLI as a ServiceAccount that starts with no permissions. */
const run = (...args: string[]): Promise<Output> => runPlugin([...args, '--kubeconfig', kubeconfig]);

/** Runs the `kubectl create` commands from an error message, as an administrator would. */
async function grant(message: string) {
  const commands = [...message.matchAll(/^ {2}kubectl (create .*)$/gm)];
  expect(commands, message).not.toEqual([]);
  for (const [, command] of commands) await kubectl(command!.split(' '));
}

beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  await installCrds(api);
  const metadata = { name: unique, namespace: 'default' };
  await api.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata });
  const reply = await api.request('POST', `/api/v1/namespaces/default/serviceaccounts/${unique}/token`, {
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} },
  });
  expect(reply.status, reply.text).toBe(201);
  const token = JSON.stringify(JSON.parse(reply.text).status.token);
  const administrator = readFileSync(apiServer().kubeconfig, 'utf8');
  const withToken = administrator
    .replace(/"?client-certificate-data"?: *[^\s,}]+/, `"token": ${token}`)
    .replace(/,?\s*"?client-key-data"?: *[^\s,}]+/, '');
  expect(withToken).not.toContain('client-key-data');
  writeFileSync(kubeconfig, withToken);
  const { metadata: _, ...content } = report();
  const created = await api.create({ ...content, metadata: { name: unique } });
  expect(created.status, created.text).toBe(201);
});

afterAll(async () => {
  await api.request('DELETE', `/apis/quorum-operator.io/v1alpha1/checklistreports/${unique}`);
  api.close();
  rmSync(folder, { recursive: true, force: true });
});

test('lists each missing permission and the commands that grant it', async () => {
  const { code, stdout } = await run('status');
  expect(code).toBe(0);
  for (const plural of ['consortiums', 'quorumnodes', 'tesseranodes', 'hsmsigners']) {
    expect(stdout).toContain(`--verb=list --resource=${plural}.quorum-operator.io\n`);
    expect(stdout).toContain(`--clusterrole=quorum-list-${plural} --user=${user}\n`);
  }
  const inNamespace = await run('status', '-n', 'default');
  expect(inNamespace.stdout).toContain('--verb=list --resource=quorumnodes.quorum-operator.io -n default');
  const checklist = await run('checklist', unique);
  expect(checklist).toMatchObject({ code: 1, stdout: '' });
  expect(checklist.stderr).toContain(`--verb=list --resource=checklistreports.quorum-operator.io`);
});

test.each([
  ['validators', '--verb=list --resource=consortiums+', '--verb=list --resource=quorumnodes+'],
  ['validators -o json', '--verb=list --resource=consortiums+'],
  ['rollout status', '--verb=list --resource=consortiums+', '--verb=list --resource=quorumnodes+'],
  ['rollout pause demo', '--verb=patch --resource=consortiums+'],
  ['rollout pause default/alpha-member', '--verb=patch --resource=quorumnodes+ -n default'],
  ['backup list', '--verb=list --resource=quorumbackups+'],
  ['backup nightly -n default', '--verb=patch --resource=quorumbackups+ -n default'],
  ['rotate account old --to new --signer alpha-signer -n default', '--verb=get --resource=hsmsigners+ -n default'],
  ['rotate tessera-key alpha-tessera -n default', '--verb=get --resource=tesseranodes+ -n default'],
  ['logs alpha-member', '--verb=list --resource=pods'],
])('%s names its missing permissions', async (command, ...permissions) => {
  const { stdout, stderr } = await run(...command.split(' '));
  for (const permission of permissions) {
    expect(stdout + stderr).toContain(`${permission.replace('+', '.quorum-operator.io')}\n`);
    expect(stdout + stderr).toContain(`--user=${user}`);
  }
});

test('names pods/log when the user can list pods but not read their logs', async () => {
  const metadata = { name: unique, namespace: 'default', labels: { 'quorum-operator.io/consortium': unique } };
  const containers = [{ name: 'geth', image: 'none' }];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: { serviceAccountName: unique, containers } };
  const created = await api.create(pod);
  expect(created.status, created.text).toBe(201);
  const containerStatuses = [{ name: 'geth', image: 'none', imageID: '', ready: true, restartCount: 0, state: {} }];
  const path = `/api/v1/namespaces/default/pods/${unique}`;
  const contentType = 'application/merge-patch+json';
  await api.request('PATCH', `${path}/status`, { body: { status: { containerStatuses } }, contentType });
  const logs = () => run('logs', '--consortium', unique, '-n', 'default');
  await grant((await logs()).stderr);
  await expect
    .poll(async () => (await logs()).stderr, { timeout: 30_000 })
    .toContain('--verb=get --resource=pods/log -n default');
  await api.request('DELETE', path, { query: { gracePeriodSeconds: '0' } });
});

test('shows the checklist once the suggested permission is granted, and honours --exit-code', async () => {
  await grant((await run('checklist', unique)).stderr);
  await expect.poll(async () => (await run('checklist', unique)).code, { timeout: 30_000 }).toBe(0);
  const text = await run('checklist', unique, '--failing', '--exit-code');
  expect(text.code).toBe(1);
  expect(text.stdout).toContain('TesseraNode demo-alpha/alpha-tessera');
  const json = JSON.parse((await run('checklist', unique, '-o', 'json', '--control', 'host.hardened')).stdout);
  expect(json.controls).toMatchObject([{ id: 'host.hardened' }]);
  const page = join(folder, 'page.html');
  expect((await run('checklist', unique, '-o', 'html', '--to', page)).code).toBe(0);
  expect(readFileSync(page, 'utf8')).toContain('<section class="control" id="tessera.keys">');
  expect((await run('checklist', 'nobody')).stderr).toContain('ChecklistReport nobody');
});
