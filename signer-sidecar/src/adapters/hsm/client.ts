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
 * Starts the HSM process and returns at once; `ready()` turns true when it has logged in and made a first signature (none while there is no
 * audit entry for one): by itself with `pinFile`, else as soon as somebody opens a credential (until then `idle()` is true). The process is
 * started again, with growing pauses, whenever it dies or hangs. While there is none, signatures are refused immediately (an open circuit)
 * instead of waiting for their deadline.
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
