/** Demo steps that use the kubectl plugin as a user would. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { getField } from '../cluster/kubectl.ts';
import { clusterFlags, type Workstation, workstationFiles } from './commands.ts';
import { deployToken, readPrivate } from './contracts.ts';
import { CONSORTIUM, organizationNamespace } from './network.ts';
import { type RunningProxy, startProxy } from './proxy.ts';
import { type Issuer, USER_SCOPE } from './users.ts';
import { environmentOf } from './workstation.ts';

export const kubectlOf = ({ directory }: Workstation): string => join(workstationFiles(directory).bin, 'kubectl');

/** Alpha deploys a token for bravo through `proxy`. Bravo and charlie read through their own. Returns the lines to print. */
export async function privateTransaction(
  cluster: Cluster,
  workstation: Workstation,
  issuers: ReadonlyMap<string, Issuer>,
  proxy: string,
  from: string,
): Promise<string[]> {
  const reader = async (organization: string): Promise<RunningProxy> => {
    const token = await (issuers.get(organization) as Issuer).token('reader', USER_SCOPE);
    const flags = ['-n', organizationNamespace(organization), '--read-only', '--token-command', 'printenv DEMO_TOKEN'];
    const args = ['quorum', 'proxy', ...flags, '--port', '0', ...clusterFlags(workstation)];
    return startProxy(kubectlOf(workstation), args, { ...environmentOf(workstation), DEMO_TOKEN: token });
  };
  const recipient = await tesseraKey(cluster, 'bravo');
  const readers = [reader('bravo'), reader('charlie')] as const;
  try {
    const [receipt, bravo, charlie] = await Promise.all([deployToken(proxy, from, [recipient]), ...readers]);
    return await readPrivate({ bravo: bravo.url, charlie: charlie.url }, from, receipt);
  } finally {
    await Promise.allSettled(readers.map(async (started) => (await started).stop()));
  }
}

async function tesseraKey(cluster: Cluster, organization: string): Promise<string> {
  const tessera = [`tesseranode/${organization}-tessera`, '-n', organizationNamespace(organization)];
  return getField(cluster, tessera, '{.status.publicKeys[0]}');
}

/** The operator checks every 20 s, and a check can take as long again. */
const REPORT_DELAY_MS = 45_000;

/**
 * Returns the first line of `kubectl quorum checklist`. If a control fails or is unknown, waits for a later check,
 * because the report may predate the first blocks.
 */
export async function checklistSummary(workstation: Workstation): Promise<string> {
  const args = ['quorum', 'checklist', CONSORTIUM, ...clusterFlags(workstation)];
  const deadline = performance.now() + REPORT_DELAY_MS;
  for (;;) {
    const { stdout } = await run(kubectlOf(workstation), args, { env: environmentOf(workstation) });
    const [summary = ''] = stdout.split('\n');
    const isSettled = /\b0 fail\b/.test(summary) && !summary.includes('unknown');
    if (isSettled || performance.now() > deadline) return summary;
    await sleep(2_000);
  }
}
