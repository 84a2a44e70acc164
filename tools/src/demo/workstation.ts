import { chmod, mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { basename, delimiter, join, resolve } from 'node:path';
import { cacheDirectory, clusterDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { clusterFlags, quote, TOKEN_PROGRAM, type Workstation, workstationFiles } from './commands.ts';
import { enrolUsers } from './enrolment.ts';
import { type Images, REPOSITORY } from './install.ts';
import { CONSORTIUM, loginKey, organizationCa, organizationNamespace } from './network.ts';
import { type Issuer, type Login, PAYER, SIGNING } from './users.ts';

const USER = 'alice';

/** Outside the cluster's directory, which an existing cluster lacks. Throws for an invalid cluster name. */
export function demoDirectory(name: string): string {
  return resolve(cacheDirectory(), 'demos', basename(clusterDirectory(name)));
}

/**
 * Enrols alice as an administrator and the payer if needed, and writes their credentials and the programs into `directory`.
 * @param others users to enrol in the same Job
 */
export async function prepareWorkstation(
  cluster: Cluster,
  images: Images,
  alpha: Issuer,
  directory: string,
  others: readonly string[] = [],
): Promise<Workstation> {
  const users = [USER, PAYER, ...others];
  const passwords = await enrolUsers(cluster, images, alpha, 'alpha-member', users, undefined, [USER]);
  const keys = { alpha: await loginKey(cluster, 'alpha'), bravo: await loginKey(cluster, 'bravo') };
  const login = { consortium: CONSORTIUM, keys };
  const { kubectl } = await ensurePrograms(['kubectl'], () => undefined);
  await writeWorkstation(directory, { login, password: passwords.get(USER) as string, kubectl });
  await replaceFile(join(directory, `${PAYER}.password`), passwords.get(PAYER) as string, 0o600);
  const workstation = { directory, kubeconfig: resolve(cluster.kubeconfig), context: cluster.context };
  await writeTunnel(cluster, workstation);
  return workstation;
}

/** Writes `demo-tunnel` and the CAs, with which curl reaches the gateways without the proxy. */
async function writeTunnel(cluster: Cluster, workstation: Workstation): Promise<void> {
  const { directory } = workstation;
  const args = [directory, ...SIGNING.map(organizationNamespace), ...clusterFlags(workstation)];
  const program = join(workstationFiles(directory).bin, 'demo-tunnel');
  await replaceFile(program, launcher('cli/test/route/tunnel-main.ts', ...args), 0o700);
  for (const name of SIGNING)
    await replaceFile(join(directory, `${name}-ca.crt`), await organizationCa(cluster, name), 0o600);
}

/** Keeps other files, such as the URL of a proxy that is still running during a second demo. */
export async function writeWorkstation(
  directory: string,
  { login, password, kubectl }: { login: Login; password: string; kubectl: string },
): Promise<void> {
  const files = workstationFiles(directory);
  await mkdir(files.bin, { recursive: true, mode: 0o700 });
  await chmod(directory, 0o700);
  await replaceFile(files.login, JSON.stringify(login), 0o600);
  await replaceFile(files.password, password, 0o600);
  await replaceFile(join(files.bin, 'kubectl-quorum'), launcher('cli/src/main.ts'), 0o700);
  await replaceFile(join(files.bin, TOKEN_PROGRAM), launcher('tools/src/demo/token-main.ts', files.login), 0o700);
  // kubectl came from PATH, which may start with this directory. Do not link it to itself.
  if (kubectl === join(files.bin, 'kubectl')) return;
  await rm(join(files.bin, 'kubectl'), { force: true });
  await symlink(resolve(kubectl), join(files.bin, 'kubectl'));
}

/** Deletes the file first, because `writeFile` applies the mode only to new files. */
async function replaceFile(file: string, text: string, mode: number): Promise<void> {
  await rm(file, { force: true });
  await writeFile(file, `${text}\n`, { mode, flag: 'wx' });
}

/** Returns a script that runs a source file with the pinned Node.js, regardless of PATH. */
export function launcher(source: string, ...args: string[]): string {
  const cache = quote(join(REPOSITORY, 'node_modules', '.cache', 'compile'));
  return `#!/bin/sh\nexport NODE_COMPILE_CACHE=${cache}\nexec ${[process.execPath, join(REPOSITORY, source), ...args].map(quote).join(' ')} "$@"`;
}

/** In this environment, `kubectl quorum` resolves to the workstation's plugin. */
export function environmentOf({ directory }: Workstation): NodeJS.ProcessEnv {
  return { ...process.env, PATH: [workstationFiles(directory).bin, process.env.PATH].join(delimiter) };
}
