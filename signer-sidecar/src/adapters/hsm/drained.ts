import { HsmError } from './errors.ts';
import type { SigningPool } from './pool.ts';

const DRAIN_MS = 5_000;

/** Waits for pending signatures. A timeout replaces the process, so a hung one cannot keep the token logged in. */
export async function drained(pool: SigningPool): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    const error = new HsmError(
      'HSM_TIMEOUT',
      `Pending signatures did not finish within ${DRAIN_MS} ms after the last session closed.`,
    );
    timer = setTimeout(() => reject(error), DRAIN_MS);
  });
  try {
    await Promise.race([pool.drain(), late]);
  } finally {
    clearTimeout(timer);
  }
}
