/** Runs the commands that the demo prints, and those of docs/quick-start.md, as a user does: in a new shell. */
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { proxyCommand, quote, type Workstation } from '@quorum-operator/tools/demo/commands.ts';
import { waitForReceipt } from '@quorum-operator/tools/demo/contracts.ts';
import type { Images } from '@quorum-operator/tools/demo/install.ts';
import { startProxy } from '@quorum-operator/tools/demo/proxy.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { launcher, prepareWorkstation } from '@quorum-operator/tools/demo/workstation.ts';
import { expect } from 'vitest';
import { commandsUnder } from './page.ts';

/** The host's PATH, without the pinned Node.js and the workspace's plugin. */
export const USER_PATH = (process.env.PATH ?? '')
  .split(delimiter)
  .filter((folder) => !folder.includes('node_modules'))
  .join(delimiter);

export const NEW_SHELL = { HOME: homedir(), PATH: USER_PATH };

/** Installs kubectl, Helm and the plugin in the directory `home`, and returns the environment of a user of `cluster`. */
export async function userEnvironment(cluster: Cluster, home: string): Promise<NodeJS.ProcessEnv> {
  const env = { HOME: home, PATH: [home, USER_PATH].join(delimiter), KUBECONFIG: cluster.kubeconfig };
  for (const [name, path] of Object.entries(await ensurePrograms(['kubectl', 'helm'], () => undefined))) {
    await rm(join(home, name), { force: true });
    await symlink(path, join(home, name));
  }
  await writeFile(join(home, 'kubectl-quorum'), launcher('cli/src/main.ts'), { mode: 0o700 });
  if (cluster.context === undefined) return env;
  // The page's commands use the current context, which may be another cluster's.
  await writeFile(join(home, 'context'), `current-context: ${JSON.stringify(cluster.context)}`);
  return { ...env, KUBECONFIG: [join(home, 'context'), cluster.kubeconfig].join(delimiter) };
}

/** The `sh` blocks under a heading, with the paths of `workstation` instead of the default demo's. */
export function pageCommands(heading: string, workstation?: Workstation): string {
  const script = commandsUnder('quick-start.md', heading);
  if (workstation === undefined) return script;
  return script
    .replaceAll('~/.cache/quorum-operator/demos/demo', quote(workstation.directory))
    .replaceAll('~/.cache/quorum-operator/clusters/demo/kubeconfig', quote(workstation.kubeconfig));
}

/** Returns the script's stdout. Throws if any command fails. */
export async function shell(script: string, env: NodeJS.ProcessEnv = NEW_SHELL): Promise<string> {
  return (await run('bash', ['-eo', 'pipefail', '-c', script], { cwd: repository, env })).stdout;
}

export async function withProxy(
  script: string,
  use: (url: string) => Promise<void>,
  env: NodeJS.ProcessEnv = NEW_SHELL,
): Promise<void> {
  // With exec, the signal reaches the proxy as it does at a terminal.
  const command = script.replace('kubectl quorum proxy ', 'exec kubectl quorum proxy ');
  const proxy = await startProxy('bash', ['-ec', `cd /; ${command}`], env);
  let code: number | null;
  try {
    await use(proxy.url);
  } finally {
    code = await proxy.stop();
  }
  expect(code).toBe(0);
}

export interface Demo {
  readonly workstation: Workstation;
  /** The URL of alice's proxy. */
  readonly url: string;
  /** The address of alpha's account. */
  readonly account: string;
}

/** Gives a scenario that runs the example a temporary demo directory, and runs the demo's proxy command during `use`. */
export async function withDemo(
  cluster: Cluster,
  images: Images,
  alpha: Issuer,
  use: (demo: Demo) => Promise<void>,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'demo-'));
  try {
    const workstation = await prepareWorkstation(cluster, images, alpha, directory);
    const signer = ['hsmsigner/alpha-signer', '-n', 'demo-alpha'];
    const account = await getField(cluster, signer, '{.status.accounts[0].address}');
    await withProxy(proxyCommand(workstation), (url) => use({ workstation, url, account }));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

export async function expectMined(curl: string, url: string, env?: NodeJS.ProcessEnv): Promise<void> {
  const response = JSON.parse(await shell(`cd /; ${curl}`, env));
  expect(response).toEqual({ jsonrpc: '2.0', id: 1, result: expect.stringMatching(/^0x[0-9a-f]{64}$/) });
  expect(await waitForReceipt(url, response.result)).toMatchObject({ status: '0x1' });
}

/** Runs the page's two examples (curl and ethers) and expects each to be mined. */
export async function expectPageSends(url: string, workstation: Workstation): Promise<void> {
  const printed = await shell(pageCommands('Send a transaction', workstation));
  const hashes = new Set(printed.match(/0x[0-9a-f]{64}/g));
  expect(hashes.size, printed).toBe(2);
  for (const hash of hashes) expect(await waitForReceipt(url, hash)).toMatchObject({ status: '0x1' });
}
