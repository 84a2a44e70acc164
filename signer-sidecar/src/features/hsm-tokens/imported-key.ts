/** Account keys that the HSM administrator imported. They need the opt-in `spec.keys[].imported` and are never generated. */
import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { isProtected } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { IMPORTED_KEY_REFUSED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import { KeyType, ObjectClass, type Session } from 'graphene-pk11';
import { HsmError } from '../../adapters/hsm/errors.ts';
import { findPrivateKey, keysWithAddress, listKeyIds, readAttribute, readKey } from '../../adapters/hsm/keys.ts';
import { canSign } from './separation.ts';

/** The message names a field of the HsmSigner and holds no secret; the operator copies it to the status. */
export class ImportedKeyError extends HsmError {
  constructor(message: string) {
    super('HSM_FAILURE', `${IMPORTED_KEY_REFUSED}${message}`);
  }
}

/** The longest CKA_ID that fits into `status.accounts[].keyId`. */
export const MAX_ID_BYTES = 64;
const KEY_PAIR =
  'The token needs a private and a public key object on the named curve secp256k1, with a CKA_ID that only these two share.';

/**
 * Finds the imported key of an address and checks that it may be used.
 * @param field the entry in the HsmSigner, such as `spec.keys[1]`
 * @param exportable see `spec.token.exportable`
 * @throws ImportedKeyError
 */
export function findImportedKey(session: Session, address: string, field: string, exportable = false): HsmKey {
  const [key, ...copies] = keysWithAddress(session, address);
  if (key === undefined) {
    throw new ImportedKeyError(
      `${field}.imported.address is ${address}, but the token has no key with this address. Import the key, or correct the address. ${describeAvailableKeys(session)}`,
    );
  }
  const problem =
    copies.length > 0
      ? `is in the token ${copies.length + 1} times. Delete all but one. Deleting the last copy loses the account`
      : problemOf(session, key, exportable);
  if (problem === undefined) return key;
  throw new ImportedKeyError(`${field}.imported: the key of ${key.address} ${problem}.`);
}

export function describeAvailableKeys(session: Session): string {
  const found = listKeyIds(session)
    .slice(0, 8)
    .flatMap((id) => {
      try {
        return readKey(session, { id }) ?? [];
      } catch {
        return []; // another program's key must not replace the message with its own error
      }
    });
  return `${KEY_PAIR} Found: ${found.map(({ address, label }) => `${address} (label ${label})`).join(', ') || 'none'}.`;
}

export function problemOf(session: Session, key: HsmKey, exportable: boolean): string | undefined {
  const again =
    'Check that you have a copy outside the token, or the account is lost. Then delete it from the token and import it again';
  if (!isProtected(key.attributes, exportable))
    return `can be exported. ${again} with CKA_SENSITIVE true${exportable ? '' : ' and CKA_EXTRACTABLE false'}`;
  if (!key.attributes.sign) return `is not allowed to sign. ${again} with CKA_SIGN true`;
  if (key.id.length > MAX_ID_BYTES * 2) return `has a CKA_ID over ${MAX_ID_BYTES} bytes. ${again} with a shorter one`;
  const privateKey = findPrivateKey(session, key.id, key.label);
  if (readAttribute(privateKey, { private: null }).private === false)
    return `can be used without a PIN. ${again} with CKA_PRIVATE true`;
  // The address comes from the public key object, which is imported separately. Only a signature ties the private key to it.
  return canSign(session, key) ? undefined : `has a private key object that belongs to another address. ${again}`;
}

/** `address` is absent if the token has no usable public key for the key. */
export function optInMissing(field: string, label: string, address?: string): ImportedKeyError {
  const which = address === undefined ? '' : ` (${address})`;
  return new ImportedKeyError(
    `${field}: the key with label ${label}${which} was imported, or was exportable in the past. To use it, set ${field}.imported.address to its address. To generate a new key, change ${field}.label.${address === undefined ? ` ${KEY_PAIR}` : ''}`,
  );
}

/** Whether an imported private key has this label. Also finds keys that `keysWithLabel` omits, such as one without a public key object. */
export function hasImportedPrivateKey(session: Session, label: string): boolean {
  const found = session.find({ class: ObjectClass.PRIVATE_KEY, keyType: KeyType.EC, label });
  return [...found].some((key) => readAttribute(key, { local: null }).local === false);
}
