/** How many sessions the HSM process may have; read by the sidecar, which gives it its threads, and by the pool. */

/** Sessions that may stand in for those whose signature hangs: at 5,000 a second 1 in 100 hanging for 5 s takes 250. */
export function spareSessions(sessions: number): number {
  return Math.max(4, sessions * 4);
}

/** A signature that takes so long, milliseconds, is not waited for by the next ones: another session takes its place. */
export const SLOW_MS = 50;
/** The same for slow HSMs: so many times what a signature takes on average. */
export const SLOW_TIMES = 8;
