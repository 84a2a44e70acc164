import { type ExecFileOptions, execFile } from 'node:child_process';
import { join } from 'node:path';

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
