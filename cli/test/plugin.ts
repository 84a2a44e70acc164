import { type ExecFileOptions, execFile, spawn } from 'node:child_process';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

export const PLUGIN = join(import.meta.dirname, '../bin/kubectl-quorum.mjs');

export interface Output {
  code: number;
  stdout: string;
  stderr: string;
}

/** Runs the plugin as a process. Rejects only if there is no exit code, as after a signal. */
export function runPlugin(
  args: readonly string[],
  options: Pick<ExecFileOptions, 'cwd' | 'env'> = {},
  input = '',
): Promise<Output> {
  return new Promise((resolve, reject) => {
    execFile(process.execPath, [PLUGIN, ...args], options, (error, stdout, stderr) => {
      const code = error ? error.code : 0;
      if (typeof code === 'number') resolve({ code, stdout, stderr });
      else reject(error);
    }).stdin!.end(input);
  });
}

/** Starts the plugin for one test. `output` grows while it runs. */
export function startPlugin(args: readonly string[]) {
  const child = spawn(process.execPath, [PLUGIN, ...args]);
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) child[name].on('data', (chunk) => (output[name] += chunk));
  const code = new Promise<number | null>((resolve) => child.on('close', resolve));
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await code;
  });
  return { child, output, code };
}
