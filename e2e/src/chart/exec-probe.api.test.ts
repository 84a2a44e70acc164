import { connect, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import { readConfig } from '@quorum-operator/operator/base/config.ts';
import { observeCluster, PROBE_TARGET_NAME } from '@quorum-operator/operator/controllers/checklist/observe/cluster.ts';
import { Readings } from '@quorum-operator/operator/controllers/checklist/observe/readings.ts';
import { findHelm } from '@quorum-operator/tools/chart/helm.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type ChartServer, namespaceOf, startChartServer } from './chart-server.ts';

const NAMESPACE = 'net-alpha';
const POLL = { timeout: 30_000 };

let server: ChartServer;
let client: KubeClient;

/** The result of the checklist's exec probe, or its error. */
async function probe(): Promise<unknown> {
  const now = () => new Date();
  const config = readConfig({ OPERATOR_NAMESPACE: 'quorum-system', SIDECAR_IMAGE: 'sidecar' });
  const deps = { client, config, now, informers: { of: () => ({ list: () => [] }) } };
  const { remoteManagement } = await observeCluster(deps as never, new Readings(now), [NAMESPACE]);
  return remoteManagement && 'value' in remoteManagement ? remoteManagement.value[0] : remoteManagement;
}

describe.skipIf(findHelm() === undefined)("the exec probe with the operator's permissions, with helm", () => {
  beforeAll(async () => {
    server = await startChartServer('exec-probe');
    await server.create(...namespaceOf(NAMESPACE, true));
    await server.kubectl(
      `create rolebinding quorum-operator -n ${NAMESPACE} --clusterrole=quorum-operator-organization --serviceaccount=quorum-system:quorum-operator`,
    );
    await server.install();
    client = connect({ kubeconfig: await server.kubeconfigOf('quorum-system', 'quorum-operator') });
  }, 300_000);

  afterAll(async () => {
    await client?.close();
    await server?.stop();
  });

  // These tests depend on their order: the first removes the policy.
  test('finds exec refused, and open once the admission policy is removed', async () => {
    await expect.poll(probe, POLL).toMatchObject({ refused: true, answer: 'refused by admission' });
    await server.kubectl('delete validatingadmissionpolicybinding quorum-operator-remote-management');
    await expect.poll(probe, POLL).toMatchObject({ refused: false, answer: 'admitted (404 NotFound)' });
  });

  // Kubernetes 1.35 authorizes an admitted GET a second time, with the verb of a POST.
  test.each([
    ['GET', PROBE_TARGET_NAME, 404],
    ['POST', PROBE_TARGET_NAME, 404],
    ['GET', 'alpha-validator-0', 403],
    ['POST', 'alpha-validator-0', 403],
  ] as const)('without the policy, %s on the exec of pod %s returns %i', async (method, pod, code) => {
    const path = `/api/v1/namespaces/${NAMESPACE}/pods/${pod}/exec`;
    await expect(client.send({ method, path, query: { command: 'true', stdout: true } })).rejects.toMatchObject({
      code,
    });
  });
});
