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
  /** Hex with 0x. */
  raw: string;
  hash: string;
  /** The signed digest: 32 bytes, hex with 0x. */
  digest: string;
}

const hex = (bytes: Uint8Array) => `0x${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex')}`;

export interface UnsignedTransaction {
  body: TransactionBody;
  nonce: number;
  /** 32 bytes. */
  digest: Uint8Array;
}

export function unsignedTransaction(body: TransactionBody, nonce: number): UnsignedTransaction {
  return { body, nonce, digest: keccak256(bytes(encodeUnsigned(body, nonce))) };
}

export async function signUnsigned(
  hsm: HsmClient,
  account: Account,
  unsigned: UnsignedTransaction,
): Promise<SignedTransaction> {
  const raw = await signRaw(hsm, account, unsigned);
  return { raw, hash: hex(keccak256(bytes(raw))), digest: hex(unsigned.digest) };
}

/** Returns the raw transaction, hex with 0x. */
export async function signRaw(
  hsm: HsmClient,
  account: Account,
  { body, nonce, digest }: UnsignedTransaction,
): Promise<string> {
  return encodeSigned(body, nonce, await signDigest(hsm, account, digest));
}

/** Any signature that leaves the gateway needs an audit entry first: see NonceAllocator and Signer. */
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

/** Addresses by key id, cached per login. `keys()` returns a new array after each login. */
const addresses = new WeakMap<readonly HsmKey[], Map<string, string>>();

/**
 * Returns the lower-case address of an HSM key. The HSM process has already checked the signature against that key, so
 * it is not recovered again here.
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

/** Encodes r, s and v (27 or 28) as 65 bytes, hex with 0x. */
export function signatureHex({ r, s, yParity }: HsmSignature): string {
  return `${r}${s.slice(2)}${(27 + yParity).toString(16)}`;
}
