/** Rate-limits reads of each key source, regardless of how many gateways use it. */
import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';
import type { IssuerOrigin } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { Jwks } from '../../domain/gateway/jwks.ts';

export type Keys = { readonly jwks: Jwks } & Pick<IssuerOrigin, 'keySource'>;

export type KeysResult = ({ readonly kind: 'ok' } & Keys) | { readonly kind: 'failed'; readonly error: Error };

/** Milliseconds from the end of one read of a source to the start of the next. */
export const READ_EVERY_MS = { fetched: 60_000, failed: 15_000, supplied: 1_500, wanted: 5_000 } as const;

/** A source unused for this long is evicted, so that its old keys cannot come back. */
const FORGET_MS = 30_000;

interface Source {
  requestedAt: number;
  last?: { readonly result: KeysResult; readonly at: number };
  reading?: Promise<void> | undefined;
}

export class KeySources {
  readonly #sources = new Map<string, Source>();
  readonly #now: () => number;
  readonly #maxWaitMs: number;

  /** @param maxWaitMs how long a caller waits for a read, which then continues in the background */
  constructor(now: () => number = () => performance.now(), maxWaitMs = 1_000) {
    this.#now = now;
    this.#maxWaitMs = maxWaitMs;
  }

  /** @returns the latest result, after a new read if one is due. Undefined until the first read finishes. */
  async get(id: string, everyMs: number, read: () => Promise<Keys>): Promise<KeysResult | undefined> {
    const now = this.#now();
    for (const [other, { requestedAt }] of this.#sources)
      if (now - requestedAt > FORGET_MS) this.#sources.delete(other);
    const source = this.#sources.get(id) ?? { requestedAt: now };
    source.requestedAt = now;
    this.#sources.set(id, source);
    const { last } = source;
    const dueMs = last?.result.kind === 'failed' ? Math.min(everyMs, READ_EVERY_MS.failed) : everyMs;
    if (!source.reading && (!last || now - last.at >= dueMs)) {
      source.reading = this.#read(source, read);
    }
    if (source.reading) await waitAtMost(source.reading, this.#maxWaitMs);
    return source.last?.result;
  }

  async #read(source: Source, read: () => Promise<Keys>): Promise<void> {
    const result = await read().then(
      (keys): KeysResult => ({ kind: 'ok', ...keys }),
      (error: Error): KeysResult => ({ kind: 'failed', error }),
    );
    source.last = { result, at: this.#now() };
    source.reading = undefined;
  }
}
