/**
 * Keeps plaintext private payloads from reaching a node. GoQuorum replaces only `data` with Tessera's hash, so a
 * payload in `input` would be published on the chain. The gateway forwards a private transaction only if it is signed
 * and its data is a digest that Tessera has stored.
 */
import { Transaction } from 'ethers';
import { invalidParams, privateRefused } from '../../base/errors.ts';

const DIGEST_BYTES = 64;
/** Hex digits of 128 KiB, the largest transaction that a genesis can allow. */
export const MAX_RAW_LENGTH: number = 2 + 2 * 128 * 1024;

/** Lower case, because geth's JSON decoder matches field names case-insensitively. */
const privateFields = new Set([
  'privatefor',
  'privatefrom',
  'mandatoryfor',
  'privacyflag',
  'privatetxargs',
  'isprivate',
  'privacygroupid',
]);

export const isPrivateField = (name: string): boolean => privateFields.has(name.toLowerCase());

export function hasPrivateFields(value: unknown, depth = 0): boolean {
  if (typeof value !== 'object' || value === null || depth > 64) return false;
  if (Array.isArray(value)) return value.some((item) => hasPrivateFields(item, depth + 1));
  return Object.entries(value).some(([key, item]) => isPrivateField(key) || hasPrivateFields(item, depth + 1));
}

/** @throws RpcError when a call that is passed to a node carries fields of private transactions */
export function refusePrivate(params: unknown): void {
  if (!hasPrivateFields(params)) return;
  throw privateRefused(
    'private transaction fields are supported only by eth_sendTransaction, eth_signTransaction, eth_call and, with privateFor, eth_estimateGas',
    "Check the fields' spelling and values, or omit them. GoQuorum has no privacy groups, so use privateFor instead of privacyGroupId.",
  );
}

/**
 * Refuses a raw legacy transaction with v 37 or 38. GoQuorum treats it as private even if EIP-155 with chain ID 1 was
 * meant, and its data would be plaintext on the chain.
 * @throws RpcError
 */
export function refusePrivateRaw(params: unknown): void {
  const v = legacyV(rawOf(params));
  if (v === 37 || v === 38) {
    throw privateRefused(
      'GoQuorum treats a transaction with v 37 or 38 as private',
      "Use eth_sendTransaction with privateFor, or sign with this network's chain ID.",
    );
  }
}

/** Receiver and calldata of a raw transaction; undefined when it is too large or cannot be parsed, which the node will report. */
export function publicCallOf(params: unknown): { to: string | null; data: string } | undefined {
  try {
    const [raw] = params as [string];
    if (raw.length > MAX_RAW_LENGTH) return undefined;
    const { to, data } = Transaction.from(raw);
    return { to, data };
  } catch {
    return undefined;
  }
}

function rawOf(params: unknown): Uint8Array {
  const raw = Array.isArray(params) ? params[0] : undefined;
  if (typeof raw === 'string' && /^0x([0-9a-fA-F]{2})+$/.test(raw)) return Buffer.from(raw.slice(2), 'hex');
  throw invalidParams('params[0] must be a signed transaction: 0x and hex digits', {
    action: 'Send one raw transaction as the first parameter.',
  });
}

/**
 * Validates a signed private transaction and extracts its payload digest.
 * @returns the digest as hex with 0x. The caller must still check that Tessera has the payload.
 * @throws RpcError
 */
export function privateDigest(params: unknown): string {
  const fields = legacyFields(rawOf(params));
  const v = fields === undefined ? undefined : number(fields[6]!);
  if (fields === undefined || (v !== 37 && v !== 38)) {
    throw privateRefused(
      'not a private transaction: expected a legacy transaction with v 37 or 38',
      'Sign it without a chain ID and with v 37 or 38. To send a public transaction, use eth_sendRawTransaction.',
    );
  }
  const data = fields[5]!;
  if (number(fields[4]!) !== 0 || data.length !== DIGEST_BYTES) {
    throw privateRefused(
      'a private transaction must have no value, and its data must be the 64-byte digest of its payload',
      'Create the transaction with eth_sendTransaction or eth_signTransaction, which store the payload in Tessera first.',
    );
  }
  return `0x${Buffer.from(data).toString('hex')}`;
}

/** Returns `v` of a legacy transaction. Undefined for typed transactions and invalid RLP, which geth refuses itself. */
export function legacyV(raw: Uint8Array): number | undefined {
  const v = legacyFields(raw)?.[6];
  return v === undefined ? undefined : number(v);
}

const number = (bytes: Uint8Array) => bytes.reduce((sum, byte) => sum * 256 + byte, 0);

function legacyFields(raw: Uint8Array): Uint8Array[] | undefined {
  if (raw.length === 0 || raw[0]! < 0xc0) return undefined;
  let at = raw[0]! < 0xf8 ? 1 : 1 + (raw[0]! - 0xf7);
  const fields: Uint8Array[] = [];
  while (fields.length < 9) {
    if (at >= raw.length) return undefined;
    const first = raw[at]!;
    if (first >= 0xc0) return undefined;
    const { start, length } = stringItem(raw, at, first);
    if (start + length > raw.length) return undefined;
    fields.push(raw.subarray(start, start + length));
    at = start + length;
  }
  return fields;
}

function stringItem(raw: Uint8Array, at: number, first: number): { start: number; length: number } {
  if (first < 0x80) return { start: at, length: 1 };
  if (first < 0xb8) return { start: at + 1, length: first - 0x80 };
  const size = first - 0xb7;
  return { start: at + 1 + size, length: number(raw.subarray(at + 1, at + 1 + size)) };
}
