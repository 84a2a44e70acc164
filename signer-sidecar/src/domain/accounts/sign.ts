/** One signature over one transaction, checked before anybody sees it. */

import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { keccak256 } from '@quorum-operator/common/ethereum/keccak.ts';
import { bytes } from '@quorum-operator/common/ethereum/rlp.ts';
import type { HsmClient, HsmSignature } from '../../adapters/hsm/types.ts';
import { hsmUnavailable } from '../../base/errors.ts';
import type { TransactionBody } from '../../base/intent.ts';
import type { Account } from './accounts.ts';
import { encodeSigned, encodeUnsigned } from './encode.ts';
import { assertImportedKeyProtected } from './imported.ts';

export interface SignedTransaction {
  /** 0x and hex. */
  raw: string;
  hash: string;
  /** What was signed, 32 bytes, 0x and hex. */
  digest: string;
}

const hex = (bytes: Uint8Array) => `0x${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex')}`;

/** A transaction with its nonce, and what is to be signed: known before anything is signed. */
export interface UnsignedTransaction {
  body: TransactionBody;
  nonce: number;
  /** 32 bytes. */
  digest: Uint8Array;
}

export function unsignedTransaction(body: TransactionBody, nonce: number): UnsignedTransaction {
  return { body, nonce, digest: keccak256(bytes(encodeUnsigned(body, nonce))) };
}

/** Signs in the HSM, with the account's own key or not at all. */
export async function signUnsigned(
  hsm: HsmClient,
  account: Account,
  unsigned: UnsignedTransaction,
): Promise<SignedTransaction> {
  const raw = await signRaw(hsm, account, unsigned);
  return { raw, hash: hex(keccak256(bytes(raw))), digest: hex(unsigned.digest) };
}

/** The same for who needs no hash. @returns the raw transaction, 0x and hex */
export async function signRaw(
  hsm: HsmClient,
  account: Account,
  { body, nonce, digest }: UnsignedTransaction,
): Promise<string> {
  return encodeSigned(body, nonce, await signDigest(hsm, account, digest));
}

/** Both in one. What leaves the door has an audit entry first: see NonceAllocator and Signer. */
export function signTransaction(
  hsm: HsmClient,
  account: Account,
  body: TransactionBody,
  nonce: number,
): Promise<SignedTransaction> {
  return signUnsigned(hsm, account, unsignedTransaction(body, nonce));
}

/** @throws RpcError when the HSM does not sign, or signs with another key */
export async function signDigest(hsm: HsmClient, account: Account, digest: Uint8Array): Promise<HsmSignature> {
  assertImportedKeyProtected(hsm, account);
  let signature: HsmSignature;
  try {
    signature = await hsm.sign(account.keyId, digest);
  } catch (error) {
    const { code, retryable } = error as { code?: unknown; retryable?: unknown };
    throw hsmUnavailable(typeof code === 'string' ? code : 'HSM_FAILURE', retryable !== false, error);
  }
  if (addressOf(hsm, account.keyId) !== account.address) {
    throw hsmUnavailable(
      'KEY_MISMATCH',
      false,
      new Error(`key ${account.keyId} does not belong to account ${account.address}`),
    );
  }
  return signature;
}

/** The keys of each login by their ids; `keys()` is another list after another login. */
const addresses = new WeakMap<readonly HsmKey[], Map<string, string>>();

/**
 * Address (lower case) of a key of the HSM. That a signature is by that key was seen in the HSM process, which recovered
 * it from the signature, so that it need not be recovered here once more.
 */
function addressOf(hsm: HsmClient, keyId: string): string | undefined {
  const keys = hsm.keys();
  let known = addresses.get(keys);
  if (known === undefined) {
    known = new Map(keys.map(({ id, address }) => [id, address.toLowerCase()]));
    addresses.set(keys, known);
  }
  return known.get(keyId);
}

/** r, s and v (27 or 28), 65 bytes, 0x and hex. */
export function signatureHex({ r, s, yParity }: HsmSignature): string {
  return `${r}${s.slice(2)}${(27 + yParity).toString(16)}`;
}
