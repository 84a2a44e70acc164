/** Demo steps that use the kubectl plugin as a user would. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { getField } from '../cluster/kubectl.ts';
import { clusterFlags, userFlags, type Workstation, workstationFiles } from './commands.ts';
import { showPrivate, showTransfers } from './contracts.ts';
import { CONSORTIUM, organizationNamespace } from './network.ts';
import type { Output } from './output.ts';
import { startProxy } from './proxy.ts';
import { type Issuer, USER_SCOPE } from './users.ts';
import { environmentOf } from './workstation.ts';

export const kubectlOf = ({ directory }: Workstation): string => join(workstationFiles(directory).bin, 'kubectl');

export interface ProxyUrls {
  readonly alpha: string;
  readonly bravo: string;
  readonly charlie: string;
}

/** Runs one proxy per organization during `use`, which can do other work while they start. */
export async function withProxies<T>(
  workstation: Workstation,
  issuers: ReadonlyMap<string, Issuer>,
  use: (urls: () => Promise<ProxyUrls>) => Promise<T>,
): Promise<T> {
  const start = (flags: readonly string[], env: NodeJS.ProcessEnv = {}) =>
    startProxy(kubectlOf(workstation), ['quorum', 'proxy', ...flags, '--port', '0', ...clusterFlags(workstation)], {
      ...environmentOf(workstation),
      ...env,
    });
  const reader = async (organization: string) => {
    const token = await (issuers.get(organization) as Issuer).token('reader', USER_SCOPE);
    const flags = ['-n', organizationNamespace(organization), '--read-only', '--token-command', 'printenv DEMO_TOKEN'];
    return start(flags, { DEMO_TOKEN: token });
  };
  const starting = [start(userFlags(workstation)), reader('bravo'), reader('charlie')] as const;
  const settled = Promise.allSettled(starting);
  try {
    return await use(async () => {
      const [alpha, bravo, charlie] = await Promise.all(starting);
      return { alpha: alpha.url, bravo: bravo.url, charlie: charlie.url };
    });
  } finally {
    await Promise.all((await settled).map((proxy) => proxy.status === 'fulfilled' && proxy.value.stop()));
  }
}

/** Returns the address of the public token. */
export async function showContracts(
  cluster: Cluster,
  workstation: Workstation,
  urls: ProxyUrls,
  from: string,
  output: Output,
): Promise<string> {
  const token = await showTransfers(urls.alpha, from, output.line);
  await writeFile(workstationFiles(workstation.directory).erc20, `${token}\n`, { mode: 0o600 });

  output.step('7. A private transaction');
  await showPrivate(urls, from, await tesseraKey(cluster, 'bravo'), output.line);
  return token;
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
