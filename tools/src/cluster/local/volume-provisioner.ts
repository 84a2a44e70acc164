import { readFile, rm } from 'node:fs/promises';
import type { PersistentVolume, PersistentVolumeClaim } from '@quorum-operator/common/kube/manifests.ts';
import type { KubeList, KubeObject } from '@quorum-operator/common/kube/types.ts';
import { type Rest, restOf } from '@quorum-operator/common/test/api-server/rest.ts';
import { provision } from './provision.ts';
import { reclaimable } from './volumes.ts';

/**
 * Creates a volume for each claim of the local storage classes, and deletes it with the claim if the reclaim policy is
 * Delete. Arguments: kubeconfig, volumes folder, node name.
 */
class Provisioner {
  readonly #rest: Rest;
  readonly #volumes: string;
  readonly #node: string;

  constructor(rest: Rest, volumes: string, node: string) {
    this.#rest = rest;
    this.#volumes = volumes;
    this.#node = node;
  }

  run(): void {
    void this.#follow('/api/v1/persistentvolumeclaims', (claim: PersistentVolumeClaim) => this.#provision(claim));
    void this.#follow('/api/v1/persistentvolumes', (volume: PersistentVolume) => this.#reclaim(volume));
  }

  /**
   * Lists, then watches from the list's resourceVersion. Without a version, the API server waits for its cache to reach
   * the latest global revision, which an older etcd never reports, and ends the watch after three seconds. Any failure
   * restarts the list, because no further event would trigger a retry.
   */
  async #follow<T extends KubeObject>(path: string, handle: (object: T) => Promise<void>): Promise<never> {
    for (;;) {
      const restart = new AbortController();
      try {
        const list = await this.#rest.request('GET', path);
        if (list.status !== 200) throw new Error(`list: status ${list.status}`);
        const { items, metadata } = list.json() as KubeList<T>;
        for (const object of items) await handle(object);
        let queue = Promise.resolve();
        const failed = (error: Error) => {
          log(`${path}: ${error.message}`);
          restart.abort();
        };
        const onEvent = ({ type, object }: { type: string; object: T }) => {
          if (type !== 'ADDED' && type !== 'MODIFIED') return;
          queue = queue.then(() => (restart.signal.aborted ? undefined : handle(object))).catch(failed);
        };
        const query = `watch=1&timeoutSeconds=600&resourceVersion=${metadata.resourceVersion}`;
        await this.#rest.watch(`${path}?${query}`, onEvent, restart.signal);
      } catch (error) {
        if (!restart.signal.aborted) log(`${path}: ${(error as Error).message}`);
      }
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
  }

  async #provision(claim: PersistentVolumeClaim): Promise<void> {
    // A claim with a data source must not get an empty volume. snapshots.ts provisions it.
    if (claim.spec.dataSource) return;
    const created = await provision(this.#rest, claim, { volumes: this.#volumes, node: this.#node });
    if (created) log(`created ${created}`);
  }

  async #reclaim(volume: PersistentVolume): Promise<void> {
    const folder = reclaimable(volume, this.#volumes);
    if (!folder) return;
    await rm(folder, { recursive: true, force: true });
    const reply = await this.#rest.request('DELETE', `/api/v1/persistentvolumes/${volume.metadata.name}`);
    if (reply.status >= 300 && reply.status !== 404) throw new Error(`delete ${volume.metadata.name}: ${reply.status}`);
    log(`removed ${volume.metadata.name}`);
  }
}

function log(line: string): void {
  process.stderr.write(`${new Date().toISOString()} ${line}\n`);
}

const [file = '', volumes = '', node = ''] = process.argv.slice(2);
new Provisioner(restOf(await readFile(file, 'utf8')), volumes, node).run();
