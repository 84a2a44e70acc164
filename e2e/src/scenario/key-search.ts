import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getItems } from '@quorum-operator/tools/cluster/kubectl.ts';
import { processesIn } from './evidence.ts';

/** Memory volume with Tessera's private keys. From outside the pod, only root on the host can read it. */

const KEYS = 'run/tessera-keys';

/** The keys are base64. */
export async function keysInMemory(
  cluster: Cluster,
  namespace: string,
  pod: string,
): Promise<{ keys: string[]; fileSystem: string }> {
  const [pid] = await processesIn(cluster, namespace, pod, 'tessera');
  const folder = `/proc/${pid}/root/${KEYS}`;
  const keys = readdirSync(folder)
    .filter((name) => name.endsWith('.key'))
    .map((name) => (JSON.parse(readFileSync(join(folder, name), 'utf8')) as { data: { bytes: string } }).data.bytes);
  const fileSystem = execFileSync('stat', ['--file-system', '--format=%T', folder], { encoding: 'utf8' }).trim();
  return { keys, fileSystem };
}

function formsOf(keys: readonly string[]): string[] {
  return keys.flatMap((key) => {
    const bytes = Buffer.from(key, 'base64');
    // Nested base64 depends on alignment, so Secret data is decoded before the search instead.
    return [key, bytes.toString('hex'), bytes.toString('base64url')];
  });
}

export async function findKeys(
  cluster: Cluster,
  keys: readonly string[],
  namespaces: readonly string[],
  more: Readonly<Record<string, string>>,
): Promise<string[]> {
  if (keys.length === 0) throw new Error('there is no key to search for');
  const forms = formsOf(keys);
  const raw = keys.map((key) => Buffer.from(key, 'base64'));
  const found: string[] = [];
  const search = (where: string, content: string | Buffer) => {
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(content);
    if ([...raw, ...forms].some((form) => bytes.includes(form))) found.push(where);
  };
  const searchNonEmpty = (where: string, content: string | Buffer) => {
    if (content.length === 0) throw new Error(`nothing to search in: ${where}`);
    search(where, content);
  };
  for (const [where, text] of Object.entries(more)) searchNonEmpty(where, text);
  for (const { kind, metadata, data, ...rest } of await objects(cluster)) {
    const where = `${kind} ${metadata.namespace ?? ''}/${metadata.name}`;
    search(where, JSON.stringify({ metadata, data, ...rest }));
    if (kind !== 'Secret') continue;
    for (const [key, value] of Object.entries(data ?? {})) search(`${where}, ${key}`, Buffer.from(value, 'base64'));
  }
  for (const namespace of namespaces) searchNonEmpty(`logs of ${namespace}`, await logs(cluster, namespace));
  searchNonEmpty('audit log of the API server', readFileSync(cluster.auditLog as string));
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    for (const file of ['cmdline', 'environ']) search(`/proc/${pid}/${file}`, readProcess(pid, file));
  }
  return [...found, ...inVolumes(cluster, forms)];
}

interface Live {
  kind: string;
  metadata: { name: string; namespace?: string };
  data?: Record<string, string>;
}

async function objects(cluster: Cluster): Promise<Live[]> {
  const kinds =
    'secrets,configmaps,pods,statefulsets,deployments,controllerrevisions,jobs,events,tesseranodes,hsmsigners';
  return getItems<Live>(cluster, [kinds, '--all-namespaces']);
}

async function logs(cluster: Cluster, namespace: string): Promise<string> {
  const { stdout: names } = await cluster.kubectl(['get', 'pods', '-n', namespace, '-o', 'name']);
  const texts = await Promise.all(
    names
      .split('\n')
      .filter(Boolean)
      .map(async (pod) => {
        const all = ['logs', pod, '-n', namespace, '--all-containers', '--tail=-1'];
        return (await cluster.kubectl(all, { allowFailure: true })).stdout;
      }),
  );
  return texts.join('\n').trim();
}

function readProcess(pid: string, file: string): Buffer {
  try {
    return readFileSync(`/proc/${pid}/${file}`);
  } catch {
    return Buffer.alloc(0); // The process has exited.
  }
}

/** Searches the persistent volumes, which are host directories in a local cluster. */
function inVolumes(cluster: Cluster, forms: readonly string[]): string[] {
  const folder = join(dirname(cluster.kubeconfig), 'volumes');
  if (!existsSync(folder) || readdirSync(folder).length === 0) throw new Error(`nothing to search in: ${folder}`);
  const patterns = forms.flatMap((form) => ['-e', form]);
  const { status, stdout, stderr } = spawnSync('grep', ['-rlaF', ...patterns, folder], { encoding: 'utf8' });
  const errors = stderr.split('\n').filter((line) => line !== '' && !line.endsWith('No such file or directory')); // Files may be deleted during the search.
  if (status === null || status > 2 || errors.length > 0) throw new Error(`${folder} cannot be searched: ${errors}`);
  return stdout.split('\n').filter(Boolean);
}
