import { InFlightMap } from '../../base/in-flight-map.ts';
import { HsmError } from './errors.ts';
import type { HsmSignature } from './types.ts';

interface Resolvers {
  resolve(signature: HsmSignature): void;
  reject(error: HsmError): void;
}

interface Pending {
  readonly deadline: number;
  readonly sentAt: number;
  readonly resolvers: Resolvers;
}

/** Pending signing requests. All have the same timeout, so they expire in arrival order and share one timer. */
export class PendingSignatures {
  readonly #pending = new InFlightMap<number, Pending>();
  readonly #timeoutMs: number;
  readonly #onTimeout: (sentAt: number) => void;
  #timer: NodeJS.Timeout | undefined;
  #nextId = 1;

  /** @param onTimeout called with the time (performance.now) at which the expired request was sent */
  constructor(timeoutMs: number, onTimeout: (sentAt: number) => void) {
    this.#timeoutMs = timeoutMs;
    this.#onTimeout = onTimeout;
  }

  get size(): number {
    return this.#pending.size;
  }

  /** Registers a request and calls `send` with its id. Ids are not reused until the 32-bit counter wraps. */
  add(send: (id: number) => void): Promise<HsmSignature> {
    const id = this.#nextId;
    this.#nextId = id === 0xffff_ffff ? 1 : id + 1;
    const now = performance.now();
    return new Promise((resolve, reject) => {
      this.#pending.set(id, { deadline: now + this.#timeoutMs, sentAt: now, resolvers: { resolve, reject } });
      if (this.#timer === undefined) this.#arm(this.#timeoutMs);
      send(id);
    });
  }

  resolve(id: number, signature: HsmSignature): void {
    this.#take(id)?.resolve(signature);
  }

  reject(id: number, error: HsmError): void {
    this.#take(id)?.reject(error);
  }

  rejectAll(error: HsmError): void {
    const pending = [...this.#pending.keys()].map((id) => this.#take(id));
    for (const resolvers of pending) resolvers?.reject(error);
  }

  /** Resolves when no request is pending, at the latest when the last one expires. */
  async settled(): Promise<void> {
    while (this.#pending.size > 0) await new Promise((resolve) => setTimeout(resolve, 5));
  }

  #take(id: number): Resolvers | undefined {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    return pending?.resolvers;
  }

  #arm(delayMs: number): void {
    // Read responses that have already arrived first, so that a pause of this process does not cause timeouts.
    this.#timer = setTimeout(() => setImmediate(() => this.#expire()), Math.max(1, Math.ceil(delayMs)));
  }

  #expire(): void {
    this.#timer = undefined;
    const now = performance.now();
    const expired: (Resolvers | undefined)[] = [];
    let firstSentAt: number | undefined;
    for (const [id, { deadline, sentAt }] of this.#pending) {
      if (deadline > now) break;
      firstSentAt ??= sentAt;
      expired.push(this.#take(id));
    }
    for (const resolvers of expired) {
      resolvers?.reject(new HsmError('HSM_TIMEOUT', `The HSM did not sign within ${this.#timeoutMs} ms.`));
    }
    if (firstSentAt !== undefined) this.#onTimeout(firstSentAt);
    const [first] = this.#pending;
    if (first !== undefined) this.#arm(first[1].deadline - performance.now());
  }
}
