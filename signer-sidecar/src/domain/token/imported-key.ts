/** Account keys that the HSM administrator imported. They need the opt-in `spec.keys[].imported` and are never generated. */
import { hash } from 'node:crypto';
import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { isProtected } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { IMPORTED_KEY_REFUSED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import { KeyType, ObjectClass, type PrivateKey, type Session } from 'graphene-pk11';
import { fromPkcs11, HsmError } from '../../adapters/hsm/errors.ts';
import { findPrivateKey, readAttribute } from '../../adapters/hsm/keys.ts';
import { finishSignature } from '../../adapters/hsm/signature.ts';

/** The message names a field of the HsmSigner and holds no secret; the operator copies it to the status. */
export class ImportedKeyError extends HsmError {
  constructor(message: string) {
    super('HSM_FAILURE', `${IMPORTED_KEY_REFUSED}${message}`);
  }
}

/** Fixed text, so the signature over it is valid for no transaction and no message. */
const PROOF_DIGEST: Buffer = hash('sha256', 'quorum-operator: imported key check', 'buffer');
/** The longest CKA_ID that fits into `status.accounts[].keyId`. */
const MAX_ID_BYTES = 64;
const KEY_PAIR =
  'The token needs a private and a public key object on the named curve secp256k1, with a CKA_ID that only these two share.';

/**
 * Finds the imported key of an address and checks that it may be used.
 * @param keys all key pairs of the token
 * @param field the entry in the HsmSigner, such as `spec.keys[1]`
 * @throws ImportedKeyError
 */
export function findImportedKey(session: Session, keys: readonly HsmKey[], address: string, field: string): HsmKey {
  const [key, ...copies] = keys.filter((each) => each.address.toLowerCase() === address.toLowerCase());
  if (key === undefined) {
    const found = keys.map((each) => `${each.address} (label ${each.label})`).slice(0, 8);
    throw new ImportedKeyError(
      `${field}.imported.address is ${address}, but the token has no key with this address. Import the key, or correct the address. ${KEY_PAIR} Found: ${found.join(', ') || 'none'}.`,
    );
  }
  const problem =
    copies.length > 0 ? `is in the token ${copies.length + 1} times; delete the copies` : problemOf(session, key);
  if (problem === undefined) return key;
  throw new ImportedKeyError(`${field}.imported: the key of ${key.address} ${problem}.`);
}

function problemOf(session: Session, key: HsmKey): string | undefined {
  const again = 'delete it from the token and import it again';
  if (!isProtected(key.attributes))
    return `can be exported; ${again} with CKA_SENSITIVE true and CKA_EXTRACTABLE false`;
  if (!key.attributes.sign) return `may not sign; ${again} with CKA_SIGN true`;
  if (key.id.length > MAX_ID_BYTES * 2) return `has a CKA_ID over ${MAX_ID_BYTES} bytes; ${again} with a shorter one`;
  const privateKey = findPrivateKey(session, key.id).toType<PrivateKey>();
  if (readAttribute(privateKey, { private: null }).private === false)
    return `can be used without a PIN; ${again} with CKA_PRIVATE true`;
  return signsFor(session, privateKey, key) ? undefined : `has the private key object of another address; ${again}`;
}

/** The address comes from the public key object, which is imported separately. Only a signature ties the private key to it. */
function signsFor(session: Session, privateKey: PrivateKey, { publicKey }: HsmKey): boolean {
  try {
    const signature = session.createSign('ECDSA', privateKey).once(PROOF_DIGEST);
    finishSignature(signature, PROOF_DIGEST, Buffer.from(publicKey.slice(2), 'hex'));
    return true;
  } catch (error) {
    if (error instanceof HsmError && error.code === 'SIGNATURE_WRONG') return false;
    throw fromPkcs11(error, 'test signature with an imported key');
  }
}

/** The refusal of a key that has no opt-in. @param address absent when the token has no usable public key for it */
export function optInMissing(field: string, label: string, address?: string): ImportedKeyError {
  const which = address === undefined ? '' : ` (${address})`;
  return new ImportedKeyError(
    `${field}: the key with label ${label}${which} was imported, or could once be exported. To use it, set ${field}.imported.address to its address. To generate a new key, set another ${field}.label.${address === undefined ? ` ${KEY_PAIR}` : ''}`,
  );
}

/** Whether an imported private key has this label. Also finds keys that `listKeys` omits, such as one without a public key object. */
export function hasImportedPrivateKey(session: Session, label: string): boolean {
  const found = session.find({ class: ObjectClass.PRIVATE_KEY, keyType: KeyType.EC, label });
  return [...found].some((key) => readAttribute(key, { local: null }).local === false);
}
