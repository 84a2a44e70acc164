import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CONSORTIUMS, QUORUMBACKUPS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { LEASE_NAME } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { LEASES } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import { clusterCommands } from '@quorum-operator/common/test/programs/cluster-commands.ts';
import { readyFrom } from '@quorum-operator/operator/runtime/conditions.ts';
import { LeaderElector } from '@quorum-operator/operator/runtime/lease.ts';
import { StatusWriter } from '@quorum-operator/operator/runtime/status.ts';
import {
  prepareCluster,
  testConsortium,
  testMember,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Output, runPlugin } from '../../test/plugin.ts';

const consortium = `fresh${Date.now().toString(36)}`;
const operatorNamespace = `${consortium}-ops`;
const folder = mkdtempSync(join(tmpdir(), 'kubectl-quorum-'));
const member = join(folder, 'kubeconfig');
const { kubectl } = clusterCommands(apiServer(), console.error);
let client: KubeClient;
let elector: LeaderElector;
let namespace: string;

function run(command: string, kubeconfig = apiServer().kubeconfig): Promise<Output> {
  return runPlugin([...command.split(' '), '--kubeconfig', kubeconfig]);
}

async function grant(where: string, name: string, rule: string): Promise<void> {
  await kubectl(`-n ${where} create role ${name} ${rule}`.split(' '));
  await kubectl(
    `-n ${where} create rolebinding ${name} --role=${name} --serviceaccount=${namespace}:member`.split(' '),
  );
}

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  namespace = await testNamespace(client);
  const writer = new StatusWriter(client, { fieldManager: 'test', constant: { operatorNamespace } });
  const ready = readyFrom(undefined, { kind: 'ready', message: '' }, 1, new Date());
  const node = {
    ...testMember(consortium, 'QuorumNode', 'one', { role: 'Member' }),
    metadata: { namespace, name: 'one' },
  };
  const rollout = { phase: 'Complete', message: '', since: '2026-01-01T00:00:00Z' };
  await writer.write(CONSORTIUMS, await client.create(CONSORTIUMS, testConsortium(consortium)), ready);
  await writer.write(QUORUMNODES, await client.create(QUORUMNODES, node), { ...ready, rollout });
  elector = new LeaderElector(client, { namespace: operatorNamespace, name: LEASE_NAME, onLost: () => {} });
  await elector.acquire(new AbortController().signal);

  await kubectl(['-n', namespace, 'create', 'serviceaccount', 'member']);
  await grant(namespace, 'member', '--verb=list --resource=quorumnodes.quorum-operator.io');
  const { status } = await client.send<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/member/token`,
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} },
  });
  const withToken = readFileSync(apiServer().kubeconfig, 'utf8')
    .replace(/"?client-certificate-data"?: *[^\s,}]+/, `"token": ${JSON.stringify(status.token)}`)
    .replace(/,?\s*"?client-key-data"?: *[^\s,}]+/, '');
  writeFileSync(member, withToken);
});

afterAll(async () => {
  await elector.release();
  await client.delete(LEASES, { namespace: operatorNamespace, name: LEASE_NAME });
  await client.delete(QUORUMNODES, { namespace, name: 'one' });
  await client.delete(CONSORTIUMS, { name: consortium });
  await client.close();
  rmSync(folder, { recursive: true, force: true });
});

test('shows the status as current while the operator holds its Lease', async () => {
  const { code, stdout } = await run(`status ${consortium} --exit-code`);
  expect(stdout).not.toContain('stale');
  expect(code).toBe(0);
});

test('names a QuorumBackup whose claim does not exist, and exits with 1', async () => {
  const recipients = ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'];
  const spec = { recipients, destination: { volume: { claimName: 'bakcups' } } };
  const key = { namespace, name: 'nightly' };
  const backup = await client.create(QUORUMBACKUPS, {
    ...testMember(consortium, 'QuorumBackup', key.name, spec),
    metadata: key,
  });
  const verdict = { kind: 'progressing', reason: 'DestinationNotFound', message: 'bakcups' } as const;
  await new StatusWriter(client, { fieldManager: 'test' }).write(
    QUORUMBACKUPS,
    backup,
    readyFrom(undefined, verdict, 1, new Date()),
  );
  const { code, stdout } = await run(`status ${consortium} --exit-code`);
  await client.delete(QUORUMBACKUPS, key);
  expect([code, stdout]).toEqual([
    1,
    expect.stringContaining(`QuorumBackup ${namespace}/nightly: DestinationNotFound`),
  ]);
});

test('-n and -A select namespaces as in kubectl', async () => {
  const other = `${consortium}-other`;
  const [all, one, none, rollout] = await Promise.all([
    run(`status ${consortium} -n ${other} -A`),
    run(`-n=${namespace} status`),
    run(`status ${consortium} -n ${other} --exit-code`),
    run(`rollout status -n ${other}`),
  ]);
  expect(all.stdout).toContain(`${namespace}/one`);
  expect(one.stdout).toContain(`${namespace}/one`);
  expect(none).toMatchObject({ code: 1, stdout: expect.stringMatching(`^No resources .* ${other}\\.\n$`) });
  expect(rollout.stdout).toMatch(new RegExp(`^No QuorumNode .* ${other}\\.\n$`));
});

test('prints the status with a warning for a user who cannot read the Lease', async () => {
  const { code, stdout } = await run(`status -n ${namespace}`, member);
  expect(stdout).toMatch(/^Status may be stale: .*get Lease .*statusReaders\.groups.*\/one +Member +yes/s);
  expect(code).toBe(0);
});

test("reports stale status in every command after the operator stops, also to an organization's user", async () => {
  await grant(operatorNamespace, 'lease', `--verb=get --resource=leases --resource-name=${LEASE_NAME}`);
  await elector.release();
  const [status, rollout, validators, organization, json] = await Promise.all([
    run(`status ${consortium} --exit-code`),
    run(`rollout status ${consortium}`),
    run(`validators ${consortium}`),
    run(`status -n ${namespace}`, member),
    run(`status ${consortium} -o json`),
  ]);
  for (const { stdout } of [status, rollout, validators, organization]) {
    expect(stdout).toMatch(new RegExp(`^Status is stale: .*Lease ${operatorNamespace}/${LEASE_NAME} .*released`));
    expect(stdout).not.toMatch(/No problems found|nodes are up to date/);
  }
  expect([status.code, rollout.code]).toEqual([1, 1]);
  expect(JSON.parse(json.stdout).freshness).toMatchObject({ stale: true, operator: { state: 'stopped' } });
});
