import { randomBytes } from 'node:crypto';
import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import {
  generatedInToken,
  isProtected,
  neverLeftToken,
  type SealingKey,
} from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { RequestedKey, SealingRecord, TokenKey } from '@quorum-operator/common/contracts/token-file.ts';
import type { Session } from 'graphene-pk11';
import { HsmError } from '../../adapters/hsm/errors.ts';
import { generateKey, keysWithAddress, keysWithLabel, readKey } from '../../adapters/hsm/keys.ts';
import { findSealingKey, generateSealingKey } from '../../adapters/hsm/sealing-key.ts';
import { findImportedKey, hasImportedPrivateKey, MAX_ID_BYTES, optInMissing } from './imported-key.ts';
import type { TokenLogin } from './logins.ts';

export interface TokenRequest extends TokenLogin {
  readonly keys: readonly RequestedKey[];
  /** Whether the token also needs the key pair that seals Tessera keys. */
  readonly sealing?: boolean;
  /** Makes new keys exportable under a wrapping key, and accepts keys restored from such a backup. */
  readonly exportable?: boolean | undefined;
}

/** The longest PEM that fits into `status.service.sealingKey`. */
const MAX_SEALING_PEM = 2048;

/**
 * Generates the missing keys and reads all keys back. An existing key with the requested label is adopted. A recorded
 * key that is gone is an error, because regenerating it would create a different account.
 * @param session a logged-in session
 * @param known keys recorded by an earlier run. Those no longer requested stay in the list.
 * @param strict requires all requested attributes, and not only those that protect the key
 * @param exportable see TokenRequest
 * @returns all keys, and the newly generated ones
 * @throws HsmError KEY_NOT_FOUND, KEY_AMBIGUOUS, or HSM_FAILURE for an unprotected key; ImportedKeyError
 */
export function ensureKeys(
  session: Session,
  requested: readonly RequestedKey[],
  known: readonly TokenKey[],
  strict: boolean,
  exportable = false,
): { keys: TokenKey[]; made: number; generated: TokenKey[] } {
  const rules = { strict, exportable };
  const missing = requested.filter(({ name }) => !known.some((key) => key.name === name));
  // Validate all existing keys before generating any.
  const kept = known.map((key) => (key.absent ? key : { ...key, ...requireKnownKey(session, key) }));
  const existing = missing.map((key) => existingKey(session, key, rules));
  const absent = missing.filter((_, index) => existing[index] === undefined);
  for (const { label } of absent) generateKey(session, label, randomBytes(16), exportable);
  const added = missing.map(({ name, label }, index) => ({
    name,
    ...(existing[index] ?? requireProtected(only(keysWithLabel(session, label), label), rules)),
  }));
  const generated = added.filter((_, index) => existing[index] === undefined);
  return { keys: [...kept, ...added], made: generated.length, generated };
}

interface Rules {
  readonly strict: boolean;
  readonly exportable: boolean;
}

/** @returns undefined if the key must be generated */
function existingKey(session: Session, requested: RequestedKey, rules: Rules): Omit<TokenKey, 'name'> | undefined {
  const { name, label, address, imported, field } = requested;
  if (imported !== undefined) return findImportedKey(session, imported.address, field ?? name, rules.exportable);
  const labelled = address === undefined ? keysWithLabel(session, label) : [];
  if (address === undefined && labelled.length === 0) {
    if (field !== undefined && hasImportedPrivateKey(session, label)) throw optInMissing(field, label);
    return undefined;
  }
  const key = address === undefined ? only(labelled, label) : requireKnownKey(session, { name, label, address });
  if (field !== undefined && !originAllowed(key, rules)) throw optInMissing(field, key.label, key.address);
  return { ...requireProtected(key, rules), ...(generatedInToken(key.attributes) ? {} : { restored: true }) };
}

/** A key that was restored under wrap is not CKA_LOCAL, and no attribute distinguishes it from an imported one. */
function originAllowed({ attributes }: HsmKey | SealingKey, { exportable }: Rules): boolean {
  return neverLeftToken(attributes) || (exportable && attributes.extractable);
}

function isConfinedToToken(key: HsmKey | SealingKey, rules: Rules): boolean {
  return isProtected(key.attributes, rules.exportable) && originAllowed(key, rules);
}

/** Finds a key with a known address. Other programs' keys are read only if its id and label match nothing. */
export function findKnownKey(session: Session, { id, label, address }: KnownKey): HsmKey | undefined {
  const matches = (key: HsmKey | undefined) => key?.address.toLowerCase() === address.toLowerCase();
  const byId = id === undefined ? undefined : readKey(session, { id, address }, label);
  return matches(byId) ? byId : (keysWithLabel(session, label).find(matches) ?? keysWithAddress(session, address)[0]);
}

export interface KnownKey {
  readonly name: string;
  readonly label: string;
  readonly address: string;
  readonly id?: string;
}

function requireKnownKey(session: Session, known: KnownKey): HsmKey {
  const { name, address } = known;
  const found = findKnownKey(session, known);
  if (found !== undefined) return found;
  throw new HsmError('KEY_NOT_FOUND', `Key ${name} (${address}) is missing from the token. Restore it on the HSM.`);
}

function only(found: readonly HsmKey[], label: string): HsmKey {
  if (found.length === 1) return found[0]!;
  throw new HsmError('KEY_AMBIGUOUS', `${found.length} keys have label ${label}. Give each key a unique label.`);
}

function assertIdFits({ id, label }: HsmKey | SealingKey): void {
  if (id.length <= MAX_ID_BYTES * 2) return;
  throw new HsmError('HSM_FAILURE', `Key ${label} has a CKA_ID over ${MAX_ID_BYTES} bytes. Give it a shorter one.`);
}

function requireProtected(key: HsmKey, rules: Rules): HsmKey {
  assertIdFits(key);
  const { sign, derive, modifiable } = key.attributes;
  if (isConfinedToToken(key, rules) && sign && !(rules.strict && (derive || modifiable))) return key;
  throw new HsmError(
    'HSM_FAILURE',
    `Key ${key.label} does not have the required attributes. It has ${JSON.stringify(key.attributes)}.`,
  );
}

/**
 * Generates the key pair that seals Tessera keys, or adopts the existing one.
 * @param strict throws if the token cannot provide the key. Otherwise the failure is recorded, because accounts do not
 * need it.
 * @throws HsmError KEY_AMBIGUOUS, or HSM_FAILURE for an unprotected key
 */
export function ensureSealingKey(
  session: Session,
  strict: boolean,
  exportable = false,
): { sealing: SealingRecord; made: number } {
  let made = 0;
  try {
    if (findSealingKey(session) === undefined) {
      generateSealingKey(session, randomBytes(16), exportable);
      made = 1;
    }
    const key = findSealingKey(session);
    if (key === undefined) throw new HsmError('KEY_NOT_FOUND', 'The sealing key was not found after it was generated.');
    assertSealing(key, { strict, exportable });
    return { sealing: { kind: 'made', ...key }, made };
  } catch (error) {
    if (strict || !(error instanceof HsmError)) throw error;
    return { sealing: { kind: 'refused', message: error.message.slice(0, 500) }, made };
  }
}

function assertSealing(key: SealingKey, rules: Rules): void {
  const { label, attributes, publicKey } = key;
  assertIdFits(key);
  if (publicKey.length > MAX_SEALING_PEM) {
    throw new HsmError('HSM_FAILURE', `Key ${label} is too long. Use an RSA key of at most 8192 bits.`);
  }
  const { decrypt, sign, unwrap, modifiable } = attributes;
  if (isConfinedToToken(key, rules) && decrypt && !(rules.strict && (sign || unwrap || modifiable))) return;
  throw new HsmError(
    'HSM_FAILURE',
    `Key ${label} does not have the required attributes. It has ${JSON.stringify(attributes)}.`,
  );
}
