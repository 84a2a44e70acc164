/** Runs cleanups before a signal terminates the process. */
export const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

interface Cleanup {
  run(): Promise<void>;
  /** Whether the command has taken over responsibility for this cleanup. */
  handedOver(): boolean;
}

const pending = new Set<Cleanup>();

/**
 * Registers a cleanup. A command with its own signal listener decides when to exit, and may still need its route.
 * @returns a function that unregisters the cleanup
 */
export function cleanUpOnSignal(cleanup: Cleanup): () => void {
  // Prepend, so that listeners added with `once` are still registered when onSignal counts them.
  if (pending.size === 0) for (const signal of SIGNALS) process.prependListener(signal, onSignal);
  pending.add(cleanup);
  return () => {
    pending.delete(cleanup);
    if (pending.size === 0) stopListening();
  };
}

/** Runs all pending cleanups. Call it before `process.exit`. */
export async function cleanUp(): Promise<void> {
  await Promise.allSettled([...pending].map((cleanup) => cleanup.run()));
}

function stopListening(): void {
  for (const signal of SIGNALS) process.off(signal, onSignal);
}

function onSignal(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) > 1) {
    for (const cleanup of pending) if (!cleanup.handedOver()) void cleanup.run();
    return;
  }
  // A second signal terminates the process immediately.
  stopListening();
  void cleanUp().then(() => process.kill(process.pid, signal));
}
