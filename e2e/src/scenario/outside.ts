import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { localStatus } from '@quorum-operator/tools/cluster/local/cluster.ts';

/** Documentation addresses (RFC 5737). Only the route created here leads to them. */
const GATEWAY = '192.0.2.1';
export const OUTSIDE = {
  member: '192.0.2.10',
  memberRange: '192.0.2.8/29',
  unrelated: '192.0.2.100',
} as const;

export interface Reached {
  readonly connected: boolean;
  readonly error?: string;
}

/** A client's TLS settings, in PEM. Without `cert` and `key` it presents no certificate. */
export interface ClientTls {
  /** Expected server name. */
  readonly name: string;
  readonly ca: string;
  readonly cert?: string;
  readonly key?: string;
}

/** The response's status code, or an error: `timeout`, or a system or OpenSSL error code. */
export type UpcheckResult = { readonly status: number } | { readonly error: string };

/** A network outside a local cluster, whose hosts are neither pods nor Kubernetes nodes. */
export interface Outside {
  /** A process in the network's namespace, for `nsenter`. */
  readonly pid: number;
  reach(from: string, host: string, port: number, timeoutMs?: number): Promise<Reached>;
  upcheck(from: string, host: string, port: number, tls: ClientTls): Promise<UpcheckResult>;
  close(): Promise<void>;
}

/**
 * Connects a new network namespace to the cluster's with a veth pair. Traffic is routed, so NetworkPolicies apply. Its
 * hosts listen on `ports`. The namespace disappears when its process exits.
 * @throws if the cluster is not a running local one
 */
export async function openOutside(cluster: Cluster, ports: readonly number[]): Promise<Outside> {
  const status = await localStatus(cluster.name);
  if (cluster.kind !== 'local' || status.kind !== 'running') throw new Error(`${cluster.name} is no local cluster`);
  const program = join(import.meta.dirname, 'outside-host.ts');
  const child = spawn('unshare', ['--net', '--', process.execPath, program, ...ports.map(String)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const lines = createInterface({ input: child.stdout });
  try {
    await once(lines, 'line', { signal: AbortSignal.timeout(20_000) }); // The first line shows that the program runs in its new namespace.
    await connectNetworks(status.state.anchor.pid, child.pid!);
  } catch (error) {
    child.kill('SIGKILL');
    throw error;
  }
  return outside(child, lines);
}

async function connectNetworks(cluster: number, host: number): Promise<void> {
  const ip = async (pid: number, commands: string[]) => {
    await run('nsenter', ['--target', `${pid}`, '--net', '--', 'ip', '-batch', '-'], {
      input: `${commands.join('\n')}\n`,
      timeoutMs: 20_000,
    });
  };
  await ip(cluster, [
    `link add outside0 type veth peer name world0 netns ${host}`,
    `addr add ${GATEWAY}/24 dev outside0`,
    'link set outside0 up',
  ]);
  await ip(host, [
    'link set lo up',
    `addr add ${OUTSIDE.member}/24 dev world0`,
    `addr add ${OUTSIDE.unrelated}/24 dev world0`,
    'link set world0 up',
    `route add default via ${GATEWAY}`,
  ]);
}

function outside(child: ChildProcess, lines: ReturnType<typeof createInterface>): Outside {
  const waiting = new Map<number, (result: unknown) => void>();
  let last = 0;
  lines.on('line', (line) => {
    const { id, ...result } = JSON.parse(line) as { id: number };
    waiting.get(id)?.(result);
    waiting.delete(id);
  });
  const send = (request: object) =>
    new Promise<unknown>((resolve) => {
      const id = ++last;
      waiting.set(id, resolve);
      child.stdin!.write(`${JSON.stringify({ id, ...request })}\n`);
    });
  return {
    pid: child.pid!,
    reach: (from, host, port, timeoutMs = 4_000) => send({ from, host, port, timeoutMs }) as Promise<Reached>,
    upcheck: (from, host, port, tls) => send({ from, host, port, timeoutMs: 4_000, tls }) as Promise<UpcheckResult>,
    async close() {
      const ended = once(child, 'exit');
      child.stdin!.end();
      await ended;
    },
  };
}
