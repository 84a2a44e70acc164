import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { NETWORK } from '@quorum-operator/tools/cluster/local/layout.ts';
import { processesIn } from './evidence.ts';

/**
 * Script that queries the cluster's DNS every 2 ms, each time from a new port, until its input ends. Prints the number
 * of queries, and how many were unanswered 2 s later.
 */
const PROGRAM = `
  import { createSocket } from 'node:dgram';
  import { setTimeout as delay } from 'node:timers/promises';
  const [server, name] = process.argv.slice(1);
  const labels = name.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]);
  const question = Buffer.from([1, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...labels, 0, 0, 1, 0, 1]);
  let [asked, unanswered, going] = [0, 0, true];
  process.stdin.resume().on('end', () => { going = false; });
  while (going) {
    const socket = createSocket('udp4');
    asked++;
    unanswered++;
    socket.once('message', () => { unanswered--; socket.close(); });
    socket.send(question, 53, server);
    await delay(2);
  }
  await delay(2_000);
  process.stdout.write(JSON.stringify({ asked, unanswered }), () => process.exit());
`;

/** Counts DNS queries and lost responses in a pod's network namespace while `work` runs. Local clusters only. */
export async function lookupsDuring(
  cluster: Cluster,
  { namespace, pod, container }: { namespace: string; pod: string; container: string },
  work: () => Promise<void>,
): Promise<{ asked: number; unanswered: number }> {
  const [pid] = await processesIn(cluster, namespace, pod, container);
  const program = [
    process.execPath,
    '--input-type=module',
    '-e',
    PROGRAM,
    NETWORK.dns,
    'kubernetes.default.svc.cluster.local',
  ];
  const child = spawn('nsenter', ['--net', '--target', `${pid}`, ...program], { stdio: ['pipe', 'pipe', 'inherit'] });
  const printed = text(child.stdout);
  const ended = once(child, 'exit');
  try {
    await work();
  } finally {
    child.stdin.end();
  }
  await ended;
  return JSON.parse(await printed);
}
