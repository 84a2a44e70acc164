import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { buildImages } from '@quorum-operator/tools/images/build.ts';
import { quorum } from './kubectl-quorum.ts';

const RELAY = join(REPOSITORY, 'examples', 'door-relay.yaml');
const POD = ['pod/door-relay', '-n', CLIENT_NAMESPACE];

/** Runs `kubectl quorum export` as in docs/export.md: from a workstation with a kubeconfig and a user's token. */
export class ExportClient {
  readonly folder: string;
  readonly #directory: string;
  readonly #cluster: Cluster;
  readonly #node: string;
  /** CLI options with the organization's namespace and the token file. */
  readonly organization: readonly string[];

  private constructor(cluster: Cluster, directory: string, node: string, organization: readonly string[]) {
    this.#cluster = cluster;
    this.#directory = directory;
    this.folder = join(directory, 'out');
    this.#node = node;
    this.organization = organization;
  }

  static async open(cluster: Cluster, { organization, token }: Issuer, node: string): Promise<ExportClient> {
    const namespace = organizationNamespace(organization);
    const directory = await mkdtemp(join(tmpdir(), 'quorum-desk-'));
    const tokenFile = join(directory, 'token');
    await writeFile(tokenFile, `${await token('archivist', 'rpc://eth_* rpc://istanbul_*')}\n`, { mode: 0o600 });
    return new ExportClient(cluster, directory, node, ['-n', namespace, '--token-file', tokenFile]);
  }

  export(...more: readonly string[]): Promise<void> {
    return this.#quorum('export', this.folder, '--node', this.#node, ...this.organization, ...more);
  }

  verify(): Promise<void> {
    return this.#quorum('export', 'verify', this.folder);
  }

  async #quorum(...args: readonly string[]): Promise<void> {
    const { code, stdout, stderr } = await quorum(this.#cluster, ...args);
    if (code !== 0) throw new Error(`kubectl quorum ${args.join(' ')}: ${stdout}${stderr}`);
  }

  async read<T>(name: string): Promise<T> {
    return JSON.parse(await readFile(join(this.folder, name), 'utf8')) as T;
  }

  async lines<T>(name: string): Promise<T[]> {
    const text = (await readFile(join(this.folder, name), 'utf8')).trim();
    return text === '' ? [] : text.split('\n').map((line) => JSON.parse(line) as T);
  }

  async close(): Promise<void> {
    await rm(this.#directory, { recursive: true, force: true });
  }
}

/** Returns the image's name. */
export async function loadCliImage(cluster: Cluster): Promise<string> {
  const built = await buildImages({ targets: ['cli'], log: consoleOutput().line });
  await cluster.loadImages(built.map(({ image, file }) => ({ name: image, file })));
  return built[0]!.image;
}

/** Starts the permanent relay pod of examples/door-relay.yaml. */
export async function startRelay(cluster: Cluster, gateway: string): Promise<void> {
  const input = (await readFile(RELAY, 'utf8'))
    .replace('alpha-signer.demo-alpha.svc', gateway)
    .replace(/quorum-operator\/cli:\S+/, await loadCliImage(cluster));
  await cluster.kubectl(['delete', ...POD, '--ignore-not-found']);
  await cluster.kubectl(['apply', '-f', '-'], { input });
  await kubectlWithin(cluster, 120, ['wait', '--for=condition=Ready', ...POD]);
}

/** The relay as a target of `portForward`. */
export const RELAY_PORT = [...POD, ':8443'];
