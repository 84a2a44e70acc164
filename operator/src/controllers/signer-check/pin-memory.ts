/** A token locks after a few wrong PINs, so each wrong PIN is tried only once across all signer checks. */
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import {
  type CheckedToken,
  type CheckFinding,
  type CheckProgress,
  checkFingerprint,
  checkNames,
  TOKEN_ROLES,
  type TokenRole,
} from '@quorum-operator/common/contracts/signer-check.ts';
import { pinSecretName } from '../../domain/gateway/token-names.ts';
import { reasons } from '../../domain/reasons/hsm-signer.ts';

export const PIN_DIRECTORY = '/etc/quorum/pin';

/** Record of PIN attempts. It is stored in a Secret that users of the check can neither read nor reset. */
export interface PinMemory {
  readonly salt: string;
  /** Fingerprints of PINs that were refused, or whose attempt has no known result. */
  readonly spent: readonly string[];
  /** The running check. Stored before the Job is created, so that an operator restart cannot create the Job twice. */
  readonly run?: CheckRun | undefined;
}

export interface CheckRun {
  readonly request: string;
  /** Fingerprints of the PINs that the Job may try. */
  readonly granted: Partial<Record<TokenRole, string>>;
  /** Findings that the operator produced without the Job. */
  readonly findings: readonly CheckFinding[];
}

/** @param pin trimmed PIN from the Secret, empty if missing */
export function grantPin(
  signer: HsmSigner,
  memory: PinMemory,
  role: TokenRole,
  label: string,
  pin: string,
): CheckedToken['pin'] {
  const withheld = (result: CheckFinding['result'], message: string, advice?: string): CheckedToken['pin'] => ({
    kind: 'withheld',
    finding: { step: 'login', token: role, result, message, ...(advice && { advice }) },
  });
  const secret = pinSecretName(signer);
  // Once keys exist, the account PIN may have been rotated or removed.
  const optional = role === 'account' && signer.status?.token !== undefined;
  if (pin === '') {
    const message = `Secret ${secret} has no ${role}-pin.`;
    return optional ? withheld('skip', message) : withheld('fail', message, 'Create the Secret with this key.');
  }
  if (signer.status?.conditions?.some(({ reason }) => reason === reasons.PinRefused)) {
    const advice = `The log of the token Job names the PIN. Correct it in Secret ${secret}.`;
    return withheld('fail', `${role}-pin was not tried: the token rejected a PIN that the token Job used.`, advice);
  }
  const fingerprint = checkFingerprint(memory.salt, label, pin);
  if (memory.spent.includes(fingerprint)) {
    return withheld(
      optional ? 'warn' : 'fail',
      `${role}-pin was not tried: an earlier check tried this PIN without success.`,
      `Correct it in Secret ${secret}. If it is correct, delete Secret ${checkNames.memory(signer.metadata.name)} to allow one more attempt.`,
    );
  }
  return { kind: 'granted', file: `${PIN_DIRECTORY}/${role}-pin`, fingerprint };
}

export function afterRun({ salt, spent, run }: PinMemory, pins: CheckProgress['pins']): PinMemory {
  const failed = TOKEN_ROLES.filter((role) => pins[role] === 'refused' || pins[role] === 'unknown');
  return { salt, spent: [...new Set([...spent, ...failed.flatMap((role) => run?.granted[role] ?? [])])] };
}
