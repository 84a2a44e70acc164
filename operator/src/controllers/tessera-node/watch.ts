import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { DoorClient, DoorTarget } from '../../domain/gateway-client/client.ts';
import { DoorError } from '../../domain/gateway-client/errors.ts';
import { podIsReady } from '../../domain/workload/pod.ts';
import type { CompanionReading, TesseraObservation } from './observation.ts';

/** Maximum age of a cached Tessera sidecar response, in milliseconds. */
const POLL_MS = { ready: 25_000, notReady: 3_000 } as const;
/** Requeue delay for polling the sidecars of a Ready TesseraNode. */
export const ASK_AGAIN_SECONDS = 30;

/** Caches each Tessera sidecar's status, and queries it again when the cached one is too old. */
export class CompanionWatch {
  readonly #doors: Pick<DoorClient, 'managerStatus'>;
  readonly #now: () => Date;
  readonly #readings = new Map<string, CompanionReading>();

  constructor(doors: Pick<DoorClient, 'managerStatus'>, now: () => Date) {
    this.#doors = doors;
    this.#now = now;
  }

  /** Returns each pod's sidecar status. Undefined for a pod that has no IP address yet or is terminating. */
  async read({ tessera, pods, authorities }: TesseraObservation): Promise<(CompanionReading | undefined)[]> {
    const { name, namespace } = tessera.metadata;
    return Promise.all(
      pods.map((pod) => {
        const address = pod.status?.podIP;
        if (typeof address !== 'string' || pod.metadata.deletionTimestamp || !authorities.organization)
          return undefined;
        return this.#reading(pod, {
          address,
          servername: `${name}.${namespace}.svc`,
          caBundle: authorities.organization,
        });
      }),
    );
  }

  /** Drops the cached responses of a TesseraNode's deleted pods. */
  keepOnly(pods: readonly Pod[], of: string): void {
    const uids = new Set(pods.map(({ metadata }) => `${of} ${metadata.uid}`));
    for (const key of this.#readings.keys()) if (key.startsWith(`${of} `) && !uids.has(key)) this.#readings.delete(key);
  }

  async #reading(pod: Pod, target: DoorTarget): Promise<CompanionReading> {
    const { namespace, name, uid } = pod.metadata;
    const key = `${namespace}/${name.replace(/-[0-9]+$/, '')} ${uid}`;
    const known = this.#readings.get(key);
    const maxAge = podIsReady(pod) && known?.status ? POLL_MS.ready : POLL_MS.notReady;
    if (known && this.#now().getTime() - known.at.getTime() < maxAge) return known;
    const reading = await this.#ask(target);
    this.#readings.set(key, reading);
    return reading;
  }

  async #ask(target: DoorTarget): Promise<CompanionReading> {
    try {
      const status: TesseraStatus = await this.#doors.managerStatus(target);
      return { at: this.#now(), status };
    } catch (error) {
      if (!(error instanceof DoorError)) throw error;
      return { at: this.#now(), error: error.message };
    }
  }
}
