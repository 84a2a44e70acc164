import { HsmError } from './errors.ts';
import type { SigningPool } from './pool.ts';

const DRAIN_MS = 5_000;

/** A signature that hangs must not keep the token logged in for ever: then the process is replaced. */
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
