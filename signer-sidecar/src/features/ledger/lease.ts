import type { Logger } from 'pino';
import { StoreUnavailableError } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import { defaultObserver, type ObserverParts } from './observer-parts.ts';
import { NOT_INDEXING } from './store.ts';

/** Holds the observer's lease while the ledger is off, because statements and events run at the lease's holder. */
export function holdLease(
  {
    store,
    chainKey,
    earlierChainKeys,
    ...parts
  }: Pick<ObserverParts, 'store' | 'holder' | 'chainKey' | 'earlierChainKeys'>,
  log: Logger,
): { readonly isLeader: boolean; stop(): Promise<void> } {
  const { leaseSeconds, pollMs } = defaultObserver;
  const holder = parts.holder + NOT_INDEXING;
  const repeater = new Repeater();
  let renewAt: number | undefined;
  let lastFailure: string | undefined;
  repeater.start(async () => {
    const now = performance.now();
    if (now < (renewAt ?? 0)) return;
    const term = await store.lease(holder, chainKey, leaseSeconds, earlierChainKeys).catch((err: Error) => {
      if (err.message !== lastFailure && !(err instanceof StoreUnavailableError))
        log.error({ err }, 'failed to get the lease for statements and events; retrying');
      lastFailure = err.message;
    });
    renewAt = term === undefined ? undefined : now + leaseSeconds * 333;
  }, pollMs);
  return {
    get isLeader() {
      return renewAt !== undefined;
    },
    async stop() {
      await repeater.stop();
      if (renewAt !== undefined) await store.release(holder).catch(() => undefined);
    },
  };
}
