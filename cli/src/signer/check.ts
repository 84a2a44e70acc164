import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import { type CheckReport, checkNames } from '@quorum-operator/common/contracts/signer-check.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import { timeoutSeconds } from '../base/durations.ts';
import { withCluster } from '../base/options.ts';
import { printable, printableJson } from '../base/printable.ts';
import { requireAwake } from '../cluster/hibernation.ts';
import type { Values } from './options.ts';

const POLL_MS = 500;

export async function check(values: Values, rest: readonly string[]): Promise<number> {
  const { namespace } = values;
  const [name = values.signer, ...more] = rest;
  if (name === undefined || namespace === undefined || more.length > 0 || (values.signer ?? name) !== name) {
    throw new Error('usage: kubectl quorum signer check --signer NAME -n NAMESPACE');
  }
  const seconds = timeoutSeconds('timeout', values.timeout);
  return withCluster(values, async (client) => {
    const signer = await client.get(HSMSIGNERS, { namespace, name });
    if (signer === undefined) throw new Error(`HsmSigner ${namespace}/${name} does not exist`);
    requireAwake(signer);
    await client.apply(CONFIGMAPS, checkRequest(signer), { fieldManager: 'kubectl-quorum' });
    if (values.output !== 'json') process.stderr.write(`Waiting for Job ${namespace}/${checkNames.job(name)}.\n`);
    const report = await waitForReport(client, namespace, name, seconds);
    process.stdout.write(values.output === 'json' ? printableJson(report) : renderCheck(report));
    return report.passed ? 0 : 1;
  });
}

/**
 * The request is a ConfigMap, not an annotation: a user who may patch an HsmSigner can replace its module, which
 * receives the PINs.
 */
function checkRequest({ apiVersion, kind, metadata: { name, namespace, uid } }: HsmSigner): ConfigMap {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: checkNames.request(name),
      namespace,
      // The operator watches only objects with this label.
      labels: { [labels.managedBy]: MANAGED_BY },
      ownerReferences: [{ apiVersion, kind, name, uid: uid! }],
    },
    data: { request: randomUUID() },
  };
}

async function waitForReport(
  client: KubeClient,
  namespace: string,
  signer: string,
  seconds: number,
): Promise<CheckReport> {
  const read = async (name: string): Promise<Record<string, string> | undefined> =>
    (await client.get(CONFIGMAPS, { namespace, name }))?.data;
  const end = performance.now() + seconds * 1000;
  while (performance.now() < end) {
    // Another user's request may have replaced ours. That request is newer, so its report is valid too.
    const [request, response] = await Promise.all([read(checkNames.request(signer)), read(checkNames.report(signer))]);
    if (response?.report && response.request === request?.request) return JSON.parse(response.report) as CheckReport;
    await sleep(POLL_MS);
  }
  throw new Error(
    `no report after ${seconds} s. Check that the operator is running. See kubectl describe job ${checkNames.job(signer)} -n ${namespace}`,
  );
}

export function renderCheck({ namespace, signer, passed, findings }: CheckReport): string {
  // Part of this text comes from the PKCS#11 module, so strip terminal control characters.
  const plain = (text: string): string => printable(text.replace(/\p{Cc}+/gu, ' '));
  const lines = findings.flatMap(({ result, step, token = '', message, advice }) => {
    const head = `${result.toUpperCase()}  ${step.padEnd(10)}  ${token.padEnd(7)}  `;
    return [head + plain(message), ...(advice ? [`${' '.repeat(head.length)}To do: ${plain(advice)}`] : [])];
  });
  const count = (outcome: string): number => findings.filter(({ result }) => result === outcome).length;
  const totals = `failed: ${count('fail')}, warnings: ${count('warn')}, skipped: ${count('skip')}`;
  return `${lines.join('\n')}\n\nHsmSigner ${namespace}/${signer} ${passed ? 'passed' : 'failed'} the check (${totals}).\n`;
}
