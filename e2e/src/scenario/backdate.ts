import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { getJson } from '@quorum-operator/tools/cluster/kubectl.ts';
import { localStatus } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { NETWORK } from '@quorum-operator/tools/cluster/local/layout.ts';

/** Script that writes its standard input to etcd. Runs in the cluster's network namespace. */
const PROGRAM = `
  const body = await new Response(process.stdin).text();
  const reply = await fetch('http://127.0.0.1:' + process.argv[1] + '/v3/kv/put', { method: 'POST', body });
  if (!reply.ok) throw new Error(reply.status + ' ' + (await reply.text()));
`;

/** Writes to etcd, because the API server does not allow setting creationTimestamp. Local clusters only. */
export async function backdateSecret(cluster: Cluster, namespace: string, name: string, days: number): Promise<void> {
  const status = await localStatus(cluster.name);
  if (status.kind !== 'running') throw new Error(`${cluster.name} does not run`);
  const secret = await getJson<{ metadata: Record<string, unknown> }>(cluster, [
    'secret',
    name,
    '-n',
    namespace,
    '--show-managed-fields',
  ]);
  delete secret.metadata.resourceVersion;
  secret.metadata.creationTimestamp = `${new Date(Date.now() - days * 86_400_000).toISOString().slice(0, 19)}Z`;
  const encode = (text: string) => Buffer.from(text).toString('base64');
  const body = { key: encode(`/registry/secrets/${namespace}/${name}`), value: encode(JSON.stringify(secret)) };
  const target = ['--target', `${status.state.anchor.pid}`, '--net', '--', process.execPath];
  const program = ['--input-type=module', '-e', PROGRAM, `${NETWORK.etcdPort}`];
  await run('nsenter', [...target, ...program], { input: JSON.stringify(body) });
}
