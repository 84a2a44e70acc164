import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { withTimeout } from '@quorum-operator/common/base/timeout.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { targetFlags } from '@quorum-operator/common/test/programs/cluster-commands.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';

/** Forwards a free local port to `target`, such as `['pod/name', '-n', 'namespace', ':80']`. */
export async function portForward(
  cluster: Cluster,
  target: readonly string[],
): Promise<{ port: number; stop: () => void }> {
  const { kubectl } = await ensurePrograms(['kubectl'], console.error);
  const child = spawn(kubectl, [...targetFlags(cluster, '--context'), 'port-forward', ...target], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const forwarded = new Promise<number>((resolve, reject) => {
    // Keep reading, because a full pipe would block kubectl.
    createInterface({ input: child.stdout }).on('line', (line) => {
      const [, port] = /^Forwarding from 127\.0\.0\.1:(\d+)/.exec(line) ?? [];
      if (port !== undefined) resolve(Number(port));
    });
    child.once('error', reject);
    child.once('exit', (code) => reject(new Error(`kubectl port-forward ended with code ${code}`)));
  });
  const late = (): Error => new Error('kubectl port-forward printed no port in 30 s');
  try {
    return { port: await withTimeout(forwarded, 30_000, late), stop: () => void child.kill() };
  } catch (error) {
    child.kill();
    throw error;
  }
}
