import { createPublicKey } from 'node:crypto';
import type { SealingKey, SealingKeyAttributes } from '@quorum-operator/common/contracts/hsm-keys.ts';
import {
  type ITemplate,
  KeyGenMechanism,
  KeyType,
  MechanismEnum,
  ObjectClass,
  type Session,
  type SessionObject,
} from 'graphene-pk11';
import pkcs11, { type RsaOAEP } from 'pkcs11js';
import { fromPkcs11, HsmError } from './errors.ts';
import { findObjects, readAttribute, TEMPLATE_REFUSED } from './keys.ts';

/** Label of the RSA key pair whose public key seals Tessera keys. */
export const SEALING_LABEL = 'tessera-seal';
const MODULUS_BITS = 3072;

/**
 * Generates the sealing key pair on the token. The private key is sensitive and can only decrypt.
 * @param exportable whether the token may export the key under a wrapping key (CKA_EXTRACTABLE)
 * @throws HsmError, also if the token does not support RSA keys of this length
 */
export function generateSealingKey(session: Session, id: Buffer, exportable = false): void {
  const common: ITemplate = { token: true, label: SEALING_LABEL, id, keyType: KeyType.RSA };
  const publicKey: ITemplate = {
    ...common,
    class: ObjectClass.PUBLIC_KEY,
    modulusBits: MODULUS_BITS,
    publicExponent: Buffer.from([1, 0, 1]),
    encrypt: true,
  };
  const privateKey: ITemplate = {
    ...common,
    class: ObjectClass.PRIVATE_KEY,
    private: true,
    sensitive: true,
    extractable: exportable,
    decrypt: true,
    sign: false,
    unwrap: false,
  };
  try {
    try {
      session.generateKeyPair(KeyGenMechanism.RSA, publicKey, { ...privateKey, modifiable: false });
    } catch (error) {
      if (!(error instanceof Error && TEMPLATE_REFUSED.test(error.message))) throw error;
      session.generateKeyPair(KeyGenMechanism.RSA, publicKey, privateKey);
    }
  } catch (error) {
    throw fromPkcs11(error, 'C_GenerateKeyPair (RSA)');
  }
}

/** @throws HsmError KEY_AMBIGUOUS */
export function findSealingKey(session: Session): SealingKey | undefined {
  const privateKey = findPrivateHalf(session);
  if (privateKey === undefined) return undefined;
  const { id } = readAttribute(privateKey, { id: null });
  if (!id || id.length === 0) throw new HsmError('HSM_FAILURE', `Key ${SEALING_LABEL} has no CKA_ID.`);
  const [publicKey] = findObjects(session, { class: ObjectClass.PUBLIC_KEY, keyType: KeyType.RSA, id });
  if (publicKey === undefined) throw new HsmError('KEY_NOT_FOUND', `The token has no public key for ${SEALING_LABEL}.`);
  return {
    id: id.toString('hex'),
    label: SEALING_LABEL,
    publicKey: spki(publicKey),
    attributes: readAttributes(privateKey),
  };
}

function findPrivateHalf(session: Session): SessionObject | undefined {
  const found = findObjects(session, { class: ObjectClass.PRIVATE_KEY, keyType: KeyType.RSA, label: SEALING_LABEL });
  if (found.length <= 1) return found[0];
  throw new HsmError('KEY_AMBIGUOUS', `${found.length} keys have label ${SEALING_LABEL}, but only one is allowed.`);
}

function spki(key: SessionObject): string {
  const { modulus } = readAttribute(key, { modulus: null });
  const { publicExponent } = readAttribute(key, { publicExponent: null });
  if (!modulus || !publicExponent)
    throw new HsmError('HSM_FAILURE', `The token returned no public key for ${SEALING_LABEL}.`);
  const jwk = { kty: 'RSA', n: modulus.toString('base64url'), e: publicExponent.toString('base64url') };
  return createPublicKey({ key: jwk, format: 'jwk' }).export({ type: 'spki', format: 'pem' }).toString();
}

function readAttributes(key: SessionObject): SealingKeyAttributes {
  return {
    sensitive: readAttribute(key, { sensitive: null }).sensitive ?? false,
    extractable: readAttribute(key, { extractable: null }).extractable ?? true,
    alwaysSensitive: readAttribute(key, { alwaysSensitive: null }).alwaysSensitive ?? false,
    neverExtractable: readAttribute(key, { neverExtractable: null }).neverExtractable ?? false,
    local: readAttribute(key, { local: null }).local ?? false,
    decrypt: readAttribute(key, { decrypt: null }).decrypt ?? false,
    sign: readAttribute(key, { sign: null }).sign ?? true,
    unwrap: readAttribute(key, { unwrap: null }).unwrap ?? true,
    modifiable: readAttribute(key, { modifiable: null }).modifiable ?? true,
  };
}

/** OAEP with SHA-1, the most widely supported; SoftHSM 2.6 refuses others with CKR_ARGUMENTS_BAD. */
const parameter: RsaOAEP = {
  type: pkcs11.CK_PARAMS_RSA_OAEP,
  hashAlg: MechanismEnum.SHA1,
  mgf: pkcs11.CKG_MGF1_SHA1,
  source: 1,
};
const OAEP = { mechanism: MechanismEnum.RSA_PKCS_OAEP, parameter };

/**
 * Decrypts with the sealing key.
 * @param session a dedicated session. Close it afterwards, because an error can leave an operation active.
 * @returns the plaintext key, which the caller must wipe
 * @throws HsmError KEY_NOT_FOUND. The error for another key's ciphertext differs between modules.
 */
export async function unwrap(session: Session, wrapped: Buffer): Promise<Buffer> {
  const key = findPrivateHalf(session);
  if (key === undefined) throw new HsmError('KEY_NOT_FOUND', `The token has no key ${SEALING_LABEL}.`);
  const { lib } = session;
  // The binding keeps only raw pointers to both buffers, so this frame keeps them alive until the call completes.
  const input = Buffer.allocUnsafeSlow(wrapped.length);
  wrapped.copy(input);
  const output = Buffer.allocUnsafeSlow(512);
  try {
    lib.C_DecryptInit(session.handle, OAEP, key.handle);
    const opened = await new Promise<Buffer>((resolve, reject) => {
      lib.C_Decrypt(session.handle, input, output, (error, data) => (error ? reject(error) : resolve(data)));
    });
    return Buffer.from(opened);
  } catch (error) {
    throw fromPkcs11(error, 'C_Decrypt');
  } finally {
    output.fill(0);
    input.fill(0);
  }
}
