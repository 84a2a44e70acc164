import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { GatewayClient, GatewayTarget } from './client.ts';
import { GatewayError } from './errors.ts';

/** Polling intervals for a gateway. A more recent response is reused. */
export const POLL_MS = { ready: 25_000, notReady: 1_500 } as const;

export class GatewayWatch {
  readonly #gateways: Pick<GatewayClient, 'status'>;
  readonly #now: () => Date;
  readonly #readings = new Map<string, { readonly pod: string; readonly reading: GatewayReading }>();

  constructor(gateways: Pick<GatewayClient, 'status'>, now: () => Date) {
    this.#gateways = gateways;
    this.#now = now;
  }

  /** Reuses a status younger than `maxAgeMs` (see POLL_MS), but never one from another pod. */
  async read(node: string, podUid: string, target: GatewayTarget, maxAgeMs: number): Promise<GatewayReading> {
    const known = this.#readings.get(node);
    if (known?.pod === podUid && this.#now().getTime() - known.reading.at.getTime() < maxAgeMs) return known.reading;
    const reading = await this.#request(target);
    this.#readings.set(node, { pod: podUid, reading });
    return reading;
  }

  /** Returns the pod's latest response, however old. */
  last(node: string, podUid: string | undefined): GatewayReading | undefined {
    const known = this.#readings.get(node);
    return known && known.pod === podUid ? known.reading : undefined;
  }

  forget(node: string): void {
    this.#readings.delete(node);
  }

  async #request(target: GatewayTarget): Promise<GatewayReading> {
    try {
      const status = await this.#gateways.status(target);
      return { at: this.#now(), status };
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
      return { at: this.#now(), error: error.message, unreadable: error.kind === 'answer' };
    }
  }
}

export interface GatewayReading {
  readonly at: Date;
  readonly status?: NodeStatus | undefined;
  readonly error?: string | undefined;
  /** Whether the gateway responded, but not with a status that the operator can parse. */
  readonly unreadable?: boolean | undefined;
}
