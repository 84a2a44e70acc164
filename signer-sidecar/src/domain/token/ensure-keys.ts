import { randomBytes } from 'node:crypto';
import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { isProtected, neverLeftToken, type SealingKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { SealingRecord, TokenKey, WantedKey } from '@quorum-operator/common/contracts/token-file.ts';
import type { Session } from 'graphene-pk11';
import { HsmError } from '../../adapters/hsm/errors.ts';
import { generateKey, listKeys } from '../../adapters/hsm/keys.ts';
import { findSealingKey, generateSealingKey } from '../../adapters/hsm/sealing-key.ts';
import { findImportedKey, hasImportedPrivateKey, optInMissing } from './imported-key.ts';

export interface TokenRequest {
  readonly label: string;
  /** Of a device's token; absent: the only one with this label. */
  readonly serial?: string | undefined;
  /** Read only when the token has to be logged in to. */
  readonly pin: () => string;
  readonly keys: readonly WantedKey[];
  /** The key pair that seals keys of transaction managers is wanted, too. */
  readonly sealing?: boolean;
}

/**
 * Makes the keys that are missing, and reads all back. A key that is there under its label is taken; one that was known
 * and is gone is an error, never made anew: it would be another account.
 * @param session logged in
 * @param known keys of a run before; those that are no longer wanted stay in the list
 * @param strict every attribute must be as asked for; else those must that keep the key inside
 * @throws HsmError KEY_NOT_FOUND, KEY_AMBIGUOUS, HSM_FAILURE when a key is not guarded; ImportedKeyError
 */
export function ensureKeys(
  session: Session,
  wanted: readonly WantedKey[],
  known: readonly TokenKey[],
  strict: boolean,
): { keys: TokenKey[]; made: number } {
  const missing = wanted.filter(({ name }) => !known.some((key) => key.name === name));
  const before = listKeys(session);
  // Every refusal of an existing key comes before the first key is generated.
  const existing = missing.map((key) => existingKey(session, before, key, strict));
  const absent = missing.filter((_, index) => existing[index] === undefined);
  for (const { label } of absent) generateKey(session, label, randomBytes(16));
  const there = absent.length === 0 ? before : listKeys(session);
  const kept = known.map(({ name, address }) => ({ name, ...knownBefore(there, name, address) }));
  const added = missing.map(({ name, label }, index) => ({
    name,
    ...(existing[index] ?? guarded(only(there, label), strict)),
  }));
  return { keys: [...kept, ...added], made: absent.length };
}

/** @returns undefined when the key is to be generated */
function existingKey(
  session: Session,
  there: readonly HsmKey[],
  wanted: WantedKey,
  strict: boolean,
): HsmKey | undefined {
  const { name, label, address, imported, field } = wanted;
  if (imported !== undefined) return findImportedKey(session, there, imported.address, field ?? name);
  if (address === undefined && !there.some((key) => key.label === label)) {
    if (field !== undefined && hasImportedPrivateKey(session, label)) throw optInMissing(field, label);
    return undefined;
  }
  const key = address === undefined ? only(there, label) : knownBefore(there, name, address);
  if (field !== undefined && !neverLeftToken(key.attributes)) throw optInMissing(field, key.label, key.address);
  return guarded(key, strict);
}

function knownBefore(there: readonly HsmKey[], name: string, address: string): HsmKey {
  const found = there.find((key) => key.address.toLowerCase() === address.toLowerCase());
  if (found !== undefined) return found;
  throw new HsmError('KEY_NOT_FOUND', `Key ${name}, the one of ${address}, is gone from the token; restore it there.`);
}

function only(there: readonly HsmKey[], label: string): HsmKey {
  const found = there.filter((key) => key.label === label);
  if (found.length === 1) return found[0]!;
  throw new HsmError('KEY_AMBIGUOUS', `${found.length} keys have label ${label}; give each key a label of its own.`);
}

function guarded(key: HsmKey, strict: boolean): HsmKey {
  const { sign, derive, modifiable } = key.attributes;
  const inside = isProtected(key.attributes) && neverLeftToken(key.attributes) && sign;
  if (inside && !(strict && (derive || modifiable))) return key;
  throw new HsmError('HSM_FAILURE', `Key ${key.label} is not as asked for: ${JSON.stringify(key.attributes)}.`);
}

/**
 * Makes the key pair that seals keys of transaction managers, or takes the one that is there.
 * @param strict a token that cannot is an error; else that is recorded: accounts must not wait for what they do not need
 * @throws HsmError KEY_AMBIGUOUS, HSM_FAILURE when the key is not guarded
 */
export function ensureSealingKey(session: Session, strict: boolean): { sealing: SealingRecord; made: number } {
  let made = 0;
  try {
    if (findSealingKey(session) === undefined) {
      generateSealingKey(session, randomBytes(16));
      made = 1;
    }
    const key = findSealingKey(session);
    if (key === undefined) throw new HsmError('KEY_NOT_FOUND', 'The sealing key is not there after it was made.');
    assertSealing(key, strict);
    return { sealing: { kind: 'made', ...key }, made };
  } catch (error) {
    if (strict || !(error instanceof HsmError)) throw error;
    return { sealing: { kind: 'refused', message: error.message.slice(0, 500) }, made };
  }
}

function assertSealing({ label, attributes }: SealingKey, strict: boolean): void {
  const { sensitive, extractable, alwaysSensitive, neverExtractable, local, decrypt, sign, unwrap, modifiable } =
    attributes;
  const inside = sensitive && !extractable && alwaysSensitive && neverExtractable && local && decrypt;
  if (inside && !(strict && (sign || unwrap || modifiable))) return;
  throw new HsmError('HSM_FAILURE', `Key ${label} is not as asked for: ${JSON.stringify(attributes)}.`);
}
