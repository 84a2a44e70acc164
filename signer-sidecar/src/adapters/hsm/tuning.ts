import { ITERATIONS } from '../sealing/kdf.ts';

/** Timing in milliseconds, and limits. Tests override them, but users cannot configure them. */
export interface HsmTuning {
  /** Deadline for a new HSM process to find its token. */
  readonly startTimeoutMs: number;
  /** Deadline of each step of a login, logout or PIN change. The other deadlines are suspended meanwhile. */
  readonly loginTimeoutMs: number;
  /** Renewal interval of the claim on a PIN during a login. See PinMemory. */
  readonly loginRenewMs: number;
  readonly pingIntervalMs: number;
  /** The HSM process is killed if a ping gets no response for this long. */
  readonly pingTimeoutMs: number;
  readonly restartFirstMs: number;
  readonly restartMaxMs: number;
  /** The failure count is reset after the process has been ready for this long. */
  readonly stableAfterMs: number;
  readonly pinPollMs: number;
  /** Retry interval for a token whose PIN is locked. */
  readonly lockedMs: number;
  readonly healthIntervalMs: number;
  /** Limit of pending signatures. Further requests are refused immediately. */
  readonly maxPending: number;
  /** PBKDF2 iterations for newly wrapped keys. */
  readonly passwordIterations: number;
}

export const defaultTuning: HsmTuning = {
  startTimeoutMs: 30_000,
  loginTimeoutMs: 60_000,
  loginRenewMs: 5_000,
  pingIntervalMs: 3_000,
  pingTimeoutMs: 5_000,
  restartFirstMs: 250,
  restartMaxMs: 30_000,
  stableAfterMs: 30_000,
  pinPollMs: 2_000,
  lockedMs: 60_000,
  healthIntervalMs: 30_000,
  maxPending: 16_384,
  passwordIterations: ITERATIONS,
};

/** Caps the start timeout at four minutes. */
const MAX_DOUBLINGS = 3;

/** Doubles with each failure: on an overloaded host, killing slow starts would only add load. */
export function startTimeoutAfter({ startTimeoutMs }: HsmTuning, failures: number): number {
  return startTimeoutMs * 2 ** Math.min(failures, MAX_DOUBLINGS);
}
