import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { access, constants, readdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { findProgram } from './process.ts';
import { certManagerCrds, ensurePrograms, type Log, programPath } from './tools.ts';

export interface CertManager {
  /** cert-manager's CRDs as YAML. */
  readonly crds: readonly string[];
  /** Starts the controller. The CRDs must already be served. */
  start(kubeconfig: string): Promise<{ stop(): Promise<void>; log(): string }>;
}

/**
 * Finds cert-manager's controller in the cache, building it from its Go module the first time.
 * @returns `missing` with the reason if it is not cached and Go is unavailable
 */
export async function findCertManager(log: Log = () => {}): Promise<CertManager | { readonly missing: string }> {
  const where = dirname(programPath('cert-manager'));
  const cached = (await isAccessible(programPath('cert-manager'))) && (await isAccessible(join(where, 'crds')));
  if (!cached && (await findProgram('go')) === undefined)
    return { missing: `cert-manager is not in ${where}, and there is no Go in PATH to build it with` };
  const program = (await ensurePrograms(['cert-manager'], log))['cert-manager'];
  const folder = await certManagerCrds();
  const files = (await readdir(folder)).filter((name) => name.endsWith('.yaml'));
  const crds = await Promise.all(files.map((name) => readFile(join(folder, name), 'utf8')));
  return { crds, start: (kubeconfig) => start(program, kubeconfig) };
}

async function isAccessible(path: string): Promise<boolean> {
  return access(path, constants.X_OK).then(
    () => true,
    () => false,
  );
}

async function start(program: string, kubeconfig: string): Promise<{ stop(): Promise<void>; log(): string }> {
  const child: ChildProcess = spawn(program, ['--kubeconfig', kubeconfig], { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (chunk) => (output += chunk));
  await once(child, 'spawn');
  return {
    log: () => output,
    async stop() {
      if (child.exitCode !== null) return;
      const exited = once(child, 'exit');
      child.kill('SIGTERM');
      await exited;
    },
  };
}
