/** A proxy that outlives the demo, so that the page's URL works when the demo prints it. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PAGE_PATH } from '@quorum-operator/common/contracts/gateway-paths.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { clusterFlags, userFlags, type Workstation } from './commands.ts';
import { kubectlOf } from './tour.ts';
import { environmentOf } from './workstation.ts';

const fileOf = (directory: string, kind: 'url' | 'pid' | 'log'): string => join(directory, `page-proxy.${kind}`);
const read = async (file: string): Promise<string> => (await readFile(file, 'utf8').catch(() => '')).trim();

/** Returns the page's URL, which includes the proxy's secret. */
export async function startPage(workstation: Workstation): Promise<string> {
  const { directory } = workstation;
  await stopPage(directory);
  const urlFile = fileOf(directory, 'url');
  const flags = [...userFlags(workstation), '--port', '0', '--url-file', urlFile, ...clusterFlags(workstation)];
  await using log = await open(fileOf(directory, 'log'), 'w', 0o600);
  const child = spawn(kubectlOf(workstation), ['quorum', 'proxy', ...flags], {
    env: environmentOf(workstation),
    stdio: ['ignore', 'ignore', log.fd],
    detached: true,
  });
  await once(child, 'spawn');
  child.unref();
  await writeFile(fileOf(directory, 'pid'), `${child.pid}\n`);
  const started = async (): Promise<string> => {
    if ((child.exitCode ?? child.signalCode) === null) return read(urlFile);
    throw new Error(`the page's proxy exited:\n${await read(fileOf(directory, 'log'))}`);
  };
  return `${await until(started, `the page's proxy, which logs to ${fileOf(directory, 'log')}`, 180_000)}${PAGE_PATH}`;
}

/** Stops the proxy of an earlier run, and waits until it has removed its relay. */
export async function stopPage(directory: string): Promise<void> {
  const pid = Number(await read(fileOf(directory, 'pid')));
  // After a reboot, the ID can belong to another process.
  const isRunning = async (): Promise<boolean> => pid > 0 && (await commandOf(pid)).includes(fileOf(directory, 'url'));
  if (await isRunning()) {
    process.kill(pid, 'SIGTERM');
    await until(async () => !(await isRunning()), "the page's proxy to stop", 30_000).catch(() =>
      process.kill(pid, 'SIGKILL'),
    );
  }
  for (const kind of ['pid', 'url'] as const) await rm(fileOf(directory, kind), { force: true });
}

/** A minimal Linux has no ps, and macOS has no /proc. */
async function commandOf(pid: number): Promise<string> {
  if (process.platform === 'linux') return read(`/proc/${pid}/cmdline`);
  return (await run('ps', ['-ww', '-o', 'command=', '-p', `${pid}`], { allowFailure: true })).stdout;
}
