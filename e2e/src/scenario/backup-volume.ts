import { cp, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { getJson } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { shell, userEnvironment } from '../docs/quick-start.ts';
import { quorum } from './kubectl-quorum.ts';
import { createHostVolume } from './old-node.ts';

const CLAIM = 'backups';
/** The user of backup Jobs. */
const BACKUP_UID = 10003;

interface Condition {
  type: string;
  status: string;
  reason: string;
  message: string;
}

interface Backup {
  status?: {
    conditions?: Condition[];
    lastBackup?: { name: string; contents: string[] };
    lastFailure?: { message: string };
  };
}

/**
 * An organization's backup volume, the age identity that decrypts its backups, and a host directory that outlives the
 * organization. Local clusters only, because the volume is read directly on the host.
 */
export class BackupVolume {
  readonly folder: string;
  readonly identity: string;
  readonly #cluster: Cluster;
  readonly #organization: string;
  readonly #recipient: string;

  private constructor(cluster: Cluster, organization: string, folder: string, recipient: string) {
    this.#cluster = cluster;
    this.#organization = organization;
    this.#recipient = recipient;
    this.folder = folder;
    this.identity = join(folder, 'identity.txt');
  }

  static async open(cluster: Cluster, organization: string): Promise<BackupVolume> {
    const folder = await mkdtemp(join(tmpdir(), 'quorum-custody-'));
    const key = await generateX25519Identity();
    const backupVolume = new BackupVolume(cluster, organization, folder, await identityToRecipient(key));
    await writeFile(backupVolume.identity, `${key}\n`, { mode: 0o600 });
    await symlink(join(REPOSITORY, 'examples'), join(folder, 'examples'));
    await applyManifests(cluster, [claim(organizationNamespace(organization))]);
    return backupVolume;
  }

  async declare(name: string, spec: object = {}): Promise<void> {
    const namespace = organizationNamespace(this.#organization);
    await applyManifests(this.#cluster, [
      {
        apiVersion: 'quorum-operator.io/v1alpha1',
        kind: 'QuorumBackup',
        metadata: { name, namespace },
        spec: {
          consortiumRef: { name: CONSORTIUM },
          organization: this.#organization,
          environment: 'Development',
          recipients: [this.#recipient],
          destination: { volume: { claimName: CLAIM } },
          ...spec,
        },
      },
    ]);
  }

  /** Creates a QuorumBackup, which starts its first backup at once, and waits for the restore test to pass. */
  async create(name: string, timeoutSeconds: number, spec: object = {}): Promise<{ name: string; contents: string[] }> {
    const namespace = organizationNamespace(this.#organization);
    await this.declare(name, spec);
    let last: Backup['status'];
    const isSettled = async () => {
      last = (await getJson<Backup>(this.#cluster, ['quorumbackup', name, '-n', namespace])).status;
      const ready = last?.conditions?.find(({ type }) => type === 'Ready');
      return last?.lastFailure !== undefined || /passed the restore test/.test(ready?.message ?? '');
    };
    await poll(isSettled, { timeoutMs: timeoutSeconds * 1000, everyMs: 1_000, what: `a verified backup of ${name}` });
    if (last?.lastFailure) throw new Error(`backup ${name} failed: ${last.lastFailure.message}`);
    return last!.lastBackup!;
  }

  /** Copies a QuorumBackup's files out of the cluster. Returns the directory for `restore --from`. */
  async copyOut(name: string): Promise<string> {
    const path = 'jsonpath={.spec.volumeName}';
    const namespace = organizationNamespace(this.#organization);
    const volume = (await this.#cluster.kubectl(['get', 'pvc', CLAIM, '-n', namespace, '-o', path])).stdout;
    const { spec } = await getJson<{ spec: { hostPath?: { path: string }; local?: { path: string } } }>(this.#cluster, [
      'pv',
      volume,
    ]);
    const stored = join((spec.hostPath ?? spec.local)!.path, CONSORTIUM, this.#organization, name);
    const outside = join(this.folder, name);
    await cp(stored, outside, { recursive: true });
    return outside;
  }

  /** Recreates the lost claim on storage that has the backups of `copyOut(name)`, as a retained volume has. */
  async reattach(cluster: Cluster, name: string): Promise<void> {
    const storage = join(this.folder, 'storage');
    await cp(join(this.folder, name), join(storage, CONSORTIUM, this.#organization, name), { recursive: true });
    const network = { name: CONSORTIUM, organization: this.#organization };
    await createHostVolume(
      cluster,
      network,
      { volume: this.#retainedVolume, claimName: CLAIM, uid: BACKUP_UID },
      storage,
    );
  }

  /** Runs commands of the manual in `folder`, with this organization's name in place of alpha. */
  async follow(cluster: Cluster, script: string): Promise<string> {
    return shell(
      `cd ~\n${script.replaceAll('alpha', this.#organization)}`,
      await userEnvironment(cluster, this.folder),
    );
  }

  /** Throws with the command's output if it fails. */
  restore(from: string, ...args: string[]): Promise<string> {
    return this.restoreIn(this.#cluster, from, ...args);
  }

  async restoreIn(cluster: Cluster, from: string, ...args: string[]): Promise<string> {
    const command = ['restore', 'last', '--from', from, '--identity', this.identity, ...args];
    const { code, stdout, stderr } = await quorum(cluster, ...command);
    if (code !== 0) throw new Error(`kubectl quorum ${command.join(' ')}: ${stdout}${stderr}`);
    return stdout;
  }

  get #retainedVolume(): string {
    return basename(this.folder).toLowerCase();
  }

  async close(): Promise<void> {
    await this.#cluster.kubectl(['delete', 'pv', this.#retainedVolume, '--ignore-not-found', '--wait=false']);
    await rm(this.folder, { recursive: true, force: true });
  }
}

const claim = (namespace: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: CLAIM, namespace },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
});
