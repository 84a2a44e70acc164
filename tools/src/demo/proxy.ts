import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

export interface RunningProxy {
  /** The proxy's URL, which includes its access secret. */
  readonly url: string;
  /** Interrupts the proxy as Ctrl-C does. Returns its exit code after it has removed its relay. */
  stop(): Promise<number | null>;
}

/** Waits for the URL of a `kubectl quorum proxy` command. Throws its standard error if it exits first. */
export async function startProxy(
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<RunningProxy> {
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  // A demo that fails in a concurrent step exits without calling `stop`.
  const interrupt = (): void => void child.kill('SIGINT');
  process.once('exit', interrupt);
  child.once('close', () => process.off('exit', interrupt));
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => {
    stderr += chunk;
  });
  const closed = new Promise<number | null>((resolve) => child.once('close', resolve));
  const url = await new Promise<string>((resolve, reject) => {
    createInterface({ input: child.stdout }).on('line', (line) => line.startsWith('http://') && resolve(line));
    child.once('error', reject);
    void closed.then((code) => reject(new Error(`kubectl quorum proxy exited with ${code}:\n${stderr}`)));
  });
  return {
    url,
    stop() {
      interrupt();
      return closed;
    },
  };
}
