/**
 * Tests whether a login can sign for an address. A visible public key proves nothing: CloudHSM and SoftHSM show public
 * keys to other users.
 */
import { computeAddress } from 'ethers/transaction';
import { KeyType, ObjectClass, type PrivateKey, type Session, type SessionObject } from 'graphene-pk11';
import secp256k1 from 'secp256k1/bindings.js';
import { fromPkcs11 } from './errors.ts';

export interface KeyName {
  /** CKA_ID, hex without 0x. */
  readonly id: string;
  /** Hex with 0x, in any case. */
  readonly address: string;
}

/**
 * - `absent`: the login sees no private key with this id.
 * - `visible`: the login sees the key, and no signature was requested.
 * - `refused`: the token refused to sign, or the signature is by another key.
 * - `signs`: the signature recovers to the address.
 */
export type KeyAccess = 'absent' | 'visible' | 'refused' | 'signs';

/** Results that mean "not permitted". A YubiHSM answers a missing capability with CKR_FUNCTION_REJECTED. */
const NOT_PERMITTED =
  /CKR_(KEY_FUNCTION_NOT_PERMITTED|FUNCTION_REJECTED|ACTION_PROHIBITED|KEY_TYPE_INCONSISTENT|KEY_HANDLE_INVALID|OBJECT_HANDLE_INVALID)/;

/**
 * Tests what the session's login can do with a key. It changes nothing on the token.
 * @param digest 32 bytes that are valid for no transaction or message; absent: only look for the key
 * @throws HsmError when the token fails, which is never taken for a refusal
 */
export function keyAccess(session: Session, { id, address }: KeyName, digest?: Buffer): KeyAccess {
  try {
    const found = [
      ...session.find({ class: ObjectClass.PRIVATE_KEY, keyType: KeyType.EC, id: Buffer.from(id, 'hex') }),
    ];
    if (found.length === 0) return 'absent';
    if (digest === undefined) return 'visible';
    return found.some((key) => signsFor(session, key, address, digest)) ? 'signs' : 'refused';
  } catch (error) {
    throw fromPkcs11(error, `testing the key of ${address}`);
  }
}

function signsFor(session: Session, key: SessionObject, address: string, digest: Buffer): boolean {
  let signature: Buffer;
  try {
    signature = session.createSign('ECDSA', key.toType<PrivateKey>()).once(digest);
  } catch (error) {
    if (error instanceof Error && NOT_PERMITTED.test(error.message)) return false;
    throw error;
  }
  return [0, 1].some((parity) => signerOf(signature, parity, digest) === address.toLowerCase());
}

/** @returns undefined when the bytes are not a secp256k1 signature */
function signerOf(signature: Buffer, parity: number, digest: Buffer): string | undefined {
  try {
    const point = secp256k1.ecdsaRecover(signature, parity, digest, false);
    return computeAddress(`0x${Buffer.from(point).toString('hex')}`).toLowerCase();
  } catch {
    return undefined;
  }
}
