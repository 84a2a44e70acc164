/** Which PINs a check may try. A token locks after a few wrong PINs, so all checks together try each wrong PIN once. */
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

/** Stored in a Secret, which users of the check can neither read nor reset. */
export interface PinMemory {
  readonly salt: string;
  /** Fingerprints of PINs that were refused, or whose attempt has no known result. */
  readonly spent: readonly string[];
  /** Stored before the Job is created, so that no restart of the operator creates it twice. */
  readonly run?: CheckRun | undefined;
}

export interface CheckRun {
  readonly request: string;
  /** Fingerprints of the PINs that the Job may try. */
  readonly granted: Partial<Record<TokenRole, string>>;
  /** What the operator found without the Job. */
  readonly findings: readonly CheckFinding[];
}

/** @param pin from the PIN Secret, trimmed; empty if it has none */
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

/** The memory after its run has ended. */
export function afterRun({ salt, spent, run }: PinMemory, pins: CheckProgress['pins']): PinMemory {
  const failed = TOKEN_ROLES.filter((role) => pins[role] === 'refused' || pins[role] === 'unknown');
  return { salt, spent: [...new Set([...spent, ...failed.flatMap((role) => run?.granted[role] ?? [])])] };
}
