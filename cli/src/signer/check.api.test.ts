/** Tests the command and its controller on an API server. Without a kubelet, the test simulates the Job's pod. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CONSORTIUMS, HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import type { CheckProgress, PinOutcome } from '@quorum-operator/common/contracts/signer-check.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, JOBS, NETWORKPOLICIES, PODS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { controllerReference, keyOf } from '@quorum-operator/common/kube/types.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { signerCheckController } from '@quorum-operator/operator/controllers/signer-check/controller.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { runPlugin } from '../../test/plugin.ts';

const consortium = `check-${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const folder = mkdtempSync(join(tmpdir(), 'signer-check-'));
const kubeconfig = join(folder, 'kubeconfig');
const waitOptions = { timeout: 60_000, interval: 50 };
let client: KubeClient;
let api: ApiClient;
let operator: TestOperator;

const start = (): Promise<TestOperator> => startOperator(apiServer().kubeconfig, consortium, [signerCheckController]);
const setPins = (stringData: object, annotations = {}) =>
  api.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'pins', namespace, annotations }, stringData });

/** Writes a kubeconfig whose user has only the Role from docs/hsm-modules.md. */
async function createUser(): Promise<void> {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/hsm-modules.md'), 'utf8');
  const role = parseAllDocuments(/```yaml\n(apiVersion: rbac[^`]+)```/.exec(page)![1]!)[0]!.toJS();
  const metadata = { name: 'checker', namespace };
  await api.apply({ ...role, metadata });
  await api.apply({
    apiVersion: role.apiVersion,
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'checker' },
    subjects: [{ kind: 'ServiceAccount', ...metadata }],
  });
  for (const name of ['checker', 'default']) {
    await api.apply({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } });
  }
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} };
  const reply = await api.request('POST', `/api/v1/namespaces/${namespace}/serviceaccounts/checker/token`, { body });
  const config = parse(readFileSync(apiServer().kubeconfig, 'utf8'));
  for (const entry of config.users) entry.user = { token: JSON.parse(reply.text).status.token };
  writeFileSync(kubeconfig, JSON.stringify(config));
}

beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  client = await prepareCluster(apiServer().kubeconfig, consortium);
  operator = await start();
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await vi.waitUntil(() => client.get(CONFIGMAPS, { namespace, name: 'organization-ca' }), waitOptions);
  const module = {
    image: 'vendor:1',
    path: '/opt/vendor/module.so',
    daemon: { command: ['/opt/vendor/daemon'] },
    egress: [{ cidr: '192.0.2.0/28', ports: [2223] }],
  };
  const spec = { module, token: { pinSecretRef: { name: 'pins' } } };
  await client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', 'alpha-signer', spec));
  await createUser();
});

afterAll(async () => {
  await operator.stop();
  api.close();
  await client.close();
  rmSync(folder, { recursive: true });
});

function command(...flags: string[]): Promise<{ code: number; stdout: string }> {
  const args = ['signer', 'check', '--signer', 'alpha-signer', '-n', namespace, '--kubeconfig', kubeconfig, ...flags];
  return runPlugin(args).then(({ code, stdout, stderr }) => ({ code, stdout: stdout || stderr }));
}

const jobUids = new Set<string>();

async function nextJob(): Promise<Job> {
  const job = await vi.waitUntil(async () => {
    const found = await client.get(JOBS, { namespace, name: 'alpha-signer-check' });
    return found && !jobUids.has(found.metadata.uid!) && found;
  }, waitOptions);
  jobUids.add(job.metadata.uid!);
  return job;
}

const mountedPins = (job: Job): string[] =>
  job.spec.template.spec
    .volumes!.filter(({ secret }) => secret?.secretName === 'pins')
    .flatMap(({ secret }) => secret!.items!.map(({ key }) => key));

/** Creates the Job's pod, which Pod Security `restricted` must admit, and marks it terminated. */
async function terminatePod(job: Job, service: PinOutcome): Promise<void> {
  const { metadata, spec } = job.spec.template;
  const own = { ...metadata, name: `check-${jobUids.size}`, namespace, ownerReferences: [controllerReference(job)] };
  const pod = await client.create(PODS, { apiVersion: 'v1', kind: 'Pod', metadata: own, spec });
  const refusal = { step: 'login', token: 'service', result: 'fail', message: 'Refused.', advice: 'Fix it.' } as const;
  const findings = service === 'refused' ? [refusal] : [];
  const progress: CheckProgress = { complete: true, pins: { account: 'accepted', service }, findings };
  const state = { terminated: { exitCode: 0, message: JSON.stringify(progress) } };
  const containerStatuses = [{ name: 'check', ready: false, restartCount: 0, image: '', imageID: '', state }];
  await client.patch(PODS, keyOf(pod), { status: { containerStatuses } }, { subresource: 'status' });
}

it('lets a user without Secret access run checks, and tries a wrong PIN only once across checks', async () => {
  await setPins({ 'account-pin': 'right', 'service-pin': 'wrong', 'so-pin': 'officer' });
  const first = command();
  const job = await nextJob();
  expect(mountedPins(job)).toEqual(['account-pin', 'service-pin']);
  expect(job.spec).toMatchObject({
    backoffLimit: 0,
    template: { spec: { restartPolicy: 'Never', automountServiceAccountToken: false } },
  });
  const policy = await client.get(NETWORKPOLICIES, { namespace, name: 'alpha-signer.check' });
  expect(policy?.spec.egress).toMatchObject([{ to: [{ ipBlock: { cidr: '192.0.2.0/28' } }], ports: [{ port: 2223 }] }]);
  expect(job.spec.template.metadata!.labels).toMatchObject(policy!.spec.podSelector!.matchLabels!);
  await operator.stop();
  await terminatePod(job, 'refused');
  operator = await start();
  expect(await first).toEqual({
    code: 1,
    stdout: expect.stringMatching(/FAIL +login +service +Refused.\n +To do: Fix it.\n.*failed the check/s),
  });

  // The same PIN, saved differently, in a newer version of the Secret.
  await setPins({ 'account-pin': 'right', 'service-pin': '\uFEFFwrong\r\n' }, { edited: 'yes' });
  const second = command();
  const again = await nextJob();
  expect(mountedPins(again)).toEqual(['account-pin']);
  await terminatePod(again, 'untried');
  await second;

  await setPins({ 'account-pin': 'right', 'service-pin': 'corrected' });
  const third = command('-o', 'json');
  const corrected = await nextJob();
  expect(mountedPins(corrected)).toEqual(['account-pin', 'service-pin']);
  await terminatePod(corrected, 'accepted');
  const { code, stdout } = await third;
  expect([code, JSON.parse(stdout)]).toMatchObject([0, { signer: 'alpha-signer', passed: true }]);
  await vi.waitUntil(async () => !(await client.get(NETWORKPOLICIES, keyOf(policy!))), waitOptions);
});

const nightly = it.skipIf(process.env.QUORUM_NIGHTLY !== '1');

nightly('a deleted Job is not created again, and its PINs count as tried (QUORUM_NIGHTLY=1)', async () => {
  await setPins({ 'account-pin': 'same', 'service-pin': 'same' });
  const run = async (end: (job: Job) => Promise<unknown>) => {
    const running = command();
    const job = await nextJob();
    await end(job);
    return { pins: mountedPins(job), ...(await running) };
  };
  const remove = (job: Job) => client.delete(JOBS, keyOf(job), { propagationPolicy: 'Background' });
  expect((await run(remove)).stdout).toMatch(/FAIL +pod +.*?Job .*?deleted.*FAIL +separation +service-pin equals/s);
  expect((await run(remove)).pins).toEqual([]);
  await client.delete(SECRETS, { namespace, name: 'alpha-signer.check-pin' }, {});
  expect((await run(remove)).pins).toHaveLength(2);
});
