import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { processesIn } from './evidence.ts';

const run = promisify(execFile);

/** Script that sends a JSON-RPC batch to loopback in its network namespace and prints the results. */
const PROGRAM = `
  const [port, calls] = process.argv.slice(1);
  const body = JSON.parse(calls).map(({ method, params }, id) => ({ jsonrpc: '2.0', id, method, params }));
  const headers = { 'content-type': 'application/json' };
  const reply = await fetch('http://127.0.0.1:' + port, { method: 'POST', headers, body: JSON.stringify(body) });
  const answers = await reply.json();
  const refused = answers.find(({ error }) => error);
  if (refused) throw new Error(refused.error.message);
  console.log(JSON.stringify(answers.sort((one, other) => one.id - other.id).map(({ result }) => result)));
`;

export interface Call {
  readonly method: string;
  readonly params?: readonly unknown[];
}

/** Returns the results in the order of the calls. */
export async function callGethInNetwork<T>(pid: number | string, port: number, calls: readonly Call[]): Promise<T[]> {
  if (calls.length === 0) return [];
  const batch = JSON.stringify(calls.map(({ method, params = [] }) => ({ method, params })));
  const program = [process.execPath, '--input-type=module', '-e', PROGRAM, String(port), batch];
  const options = { maxBuffer: 64 * 1024 * 1024 };
  const { stdout } = await run('nsenter', ['--net', '--target', String(pid), ...program], options);
  return JSON.parse(stdout) as T[];
}

/**
 * Calls geth directly inside its pod's network namespace, independently of the gateway and the operator. Needs root on
 * the host, so local clusters only.
 */
export async function callGeth<T>(
  cluster: Cluster,
  namespace: string,
  pod: string,
  method: string,
  params: readonly unknown[] = [],
): Promise<T> {
  return (await callGethBatch<T>(cluster, namespace, pod, [{ method, params }]))[0]!;
}

export async function callGethBatch<T>(
  cluster: Cluster,
  namespace: string,
  pod: string,
  calls: readonly Call[],
): Promise<T[]> {
  const [pid] = await processesIn(cluster, namespace, pod, 'geth');
  if (pid === undefined) throw new Error(`geth of pod ${namespace}/${pod} does not run`);
  return callGethInNetwork<T>(pid, 8545, calls);
}
