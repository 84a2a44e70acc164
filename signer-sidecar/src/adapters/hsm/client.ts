import type { Logger } from 'pino';
import { type HsmRecords, Supervisor } from './supervisor.ts';
import { defaultTuning, type HsmTuning } from './tuning.ts';
import type { AccountHsm, HsmOptions, ServiceHsm } from './types.ts';

export type { HsmKey, HsmKeyAttributes } from '@quorum-operator/common/contracts/hsm-keys.ts';
export { HsmError, type HsmErrorCode } from './errors.ts';
export type { HsmRecords } from './supervisor.ts';
export type { HsmTuning } from './tuning.ts';
export type { AccountHsm, HsmClient, HsmOptions, HsmSignature } from './types.ts';

/**
 * Starts the HSM process and returns immediately. `ready()` becomes true after the login and a test signature, which is
 * skipped while no audit entry can be written for it. With `pinFile`, the login is automatic. Otherwise it happens when
 * a user opens a credential, and `idle()` is true until then.
 *
 * The process is restarted with backoff when it dies or hangs. Meanwhile, signing fails immediately (an open circuit)
 * instead of waiting for the deadline.
 */
export async function startHsm(
  options: HsmOptions,
  log: Logger,
  tuning: Partial<HsmTuning> = {},
  records: HsmRecords = {},
): Promise<AccountHsm & ServiceHsm> {
  const supervisor = new Supervisor(options, log, { ...defaultTuning, ...tuning }, records);
  supervisor.start();
  return supervisor;
}
