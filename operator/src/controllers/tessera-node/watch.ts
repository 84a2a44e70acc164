import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { GatewayClient, GatewayTarget } from '../../domain/gateway-client/client.ts';
import { GatewayError } from '../../domain/gateway-client/errors.ts';
import { podIsReady } from '../../domain/workload/pod-status/pod.ts';
import type { TesseraObservation, TesseraSidecarReading } from './observation.ts';

/** Maximum age of a cached Tessera sidecar response, in milliseconds. */
const POLL_MS = { ready: 25_000, notReady: 3_000 } as const;
/** Requeue delay for polling the sidecars of a Ready TesseraNode. */
export const SIDECAR_POLL_SECONDS = 30;

export class TesseraSidecarWatch {
  readonly #gateways: Pick<GatewayClient, 'tesseraStatus'>;
  readonly #now: () => Date;
  readonly #readings = new Map<string, TesseraSidecarReading>();

  constructor(gateways: Pick<GatewayClient, 'tesseraStatus'>, now: () => Date) {
    this.#gateways = gateways;
    this.#now = now;
  }

  /** Returns each pod's sidecar status. Undefined for a pod that has no IP address yet or is terminating. */
  async read({ tessera, pods, caBundles }: TesseraObservation): Promise<(TesseraSidecarReading | undefined)[]> {
    const { name, namespace } = tessera.metadata;
    return Promise.all(
      pods.map((pod) => {
        const address = pod.status?.podIP;
        if (typeof address !== 'string' || pod.metadata.deletionTimestamp || !caBundles.organization) return undefined;
        return this.#reading(pod, {
          address,
          servername: `${name}.${namespace}.svc`,
          caBundle: caBundles.organization,
        });
      }),
    );
  }

  keepOnly(pods: readonly Pod[], of: string): void {
    const uids = new Set(pods.map(({ metadata }) => `${of} ${metadata.uid}`));
    for (const key of this.#readings.keys()) if (key.startsWith(`${of} `) && !uids.has(key)) this.#readings.delete(key);
  }

  async #reading(pod: Pod, target: GatewayTarget): Promise<TesseraSidecarReading> {
    const { namespace, name, uid } = pod.metadata;
    const key = `${namespace}/${name.replace(/-[0-9]+$/, '')} ${uid}`;
    const known = this.#readings.get(key);
    const maxAge = podIsReady(pod) && known?.status ? POLL_MS.ready : POLL_MS.notReady;
    if (known && this.#now().getTime() - known.at.getTime() < maxAge) return known;
    const reading = await this.#query(target);
    this.#readings.set(key, reading);
    return reading;
  }

  async #query(target: GatewayTarget): Promise<TesseraSidecarReading> {
    try {
      const status: TesseraStatus = await this.#gateways.tesseraStatus(target);
      return { at: this.#now(), status };
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
      return { at: this.#now(), error: error.message };
    }
  }
}
