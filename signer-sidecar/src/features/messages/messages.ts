/** Signatures over messages: EIP-191 (eth_sign, personal_sign) and EIP-712 (eth_signTypedData_v4). Never a bare digest. */

import { keccak256 } from '@quorum-operator/common/ethereum/keccak.ts';
import { z } from 'zod';
import { refuseMistypedAddress } from '../../base/checksum.ts';
import { invalidParams, RpcError } from '../../base/errors.ts';
import { checkJson } from '../../base/json-text.ts';
import { describeIssue } from '../../base/schema-issues.ts';
import { signedDomainFields, type TypedData, wholeNumber, wrongTypedData } from './eip712.ts';

const MAX_MESSAGE_BYTES = 128 * 1024;
/** Includes the fields of unused types. */
const MAX_FIELDS = 10_000;

/** The EIP-191 prefix ensures that the message cannot be a transaction. */
export function personalDigest(message: Uint8Array): Uint8Array {
  return keccak256(Buffer.concat([Buffer.from(`\x19Ethereum Signed Message:\n${message.length}`), message]));
}

export function parseMessage(
  method: 'eth_sign' | 'personal_sign',
  params: unknown,
): { address: string; message: Uint8Array } {
  if (!Array.isArray(params) || params.length < 2) throw badMessage(method);
  const [address, message] = method === 'eth_sign' ? params : [params[1], params[0]];
  const isShort = typeof message === 'string' && message.length <= 2 + 2 * MAX_MESSAGE_BYTES;
  if (!isAddress(address) || !isShort || !/^0x([0-9a-fA-F]{2})*$/.test(message)) throw badMessage(method);
  refuseMistypedAddress(address, 'address');
  return { address, message: Buffer.from(message.slice(2), 'hex') };
}

function badMessage(method: 'eth_sign' | 'personal_sign') {
  const form = method === 'eth_sign' ? '[address, message]' : '[message, address]';
  return invalidParams(
    `params of ${method} must be ${form}, both as 0x-prefixed hex, with a message of at most 128 KiB`,
    {
      action: 'Encode text as UTF-8, then as hex.',
    },
  );
}

/** The minimum shape that `typedDataDigest` assumes. */
const typedDataShape = z.looseObject({
  types: z.record(z.string(), z.array(z.object({ name: z.string(), type: z.string() }))),
  primaryType: z.string(),
  domain: z.record(z.string(), z.unknown()),
  message: z.record(z.string(), z.unknown()).optional(),
});

function isAddress(value: unknown): value is string {
  return typeof value === 'string' && /^0x[0-9a-fA-F]{40}$/.test(value);
}

/**
 * Parses `params` of eth_signTypedData_v4: an address, and typed data as an object or JSON text. The domain's chain
 * must be this one. The returned domain has only the signed fields. `typedDataDigest` checks the message against the
 * types.
 */
export function parseTypedData(params: unknown, chainId: number): { address: string; typed: TypedData } {
  if (!Array.isArray(params) || params.length < 2 || !isAddress(params[0])) {
    throw wrongTypedData('params are incomplete');
  }
  refuseMistypedAddress(params[0], 'address');
  const given = fromJson(params[1]);
  if (countFields(given) > MAX_FIELDS) throw wrongTypedData(`the types have more than ${MAX_FIELDS} fields`);
  const shape = typedDataShape.safeParse(given);
  if (!shape.success) {
    const issue = shape.error.issues[0]!;
    throw wrongTypedData(`${issue.path.join('.').slice(0, 80) || 'the typed data'}: ${describeIssue(issue)}`);
  }
  const { types, primaryType, domain, message } = shape.data;
  checkChain(domain.chainId, chainId);
  const signed = signedDomainFields({ types, domain }).map(({ name }) => [name, domain[name]]);
  return { address: params[0], typed: { types, primaryType, domain: Object.fromEntries(signed), message } };
}

/** Counts before the schema checks each field. */
function countFields(typed: unknown): number {
  const types = (typed as { types?: unknown } | null)?.types;
  const lists = typeof types === 'object' && types !== null ? Object.values(types) : [];
  return lists.reduce((sum, fields) => sum + (Array.isArray(fields) ? fields.length : 0), 0);
}

function fromJson(typed: unknown): unknown {
  if (typeof typed !== 'string') return typed;
  try {
    checkJson(typed);
    return JSON.parse(typed);
  } catch (error) {
    throw wrongTypedData(error instanceof RpcError ? `the typed data: ${error.message}` : 'the typed data is not JSON');
  }
}

function checkChain(requested: unknown, chainId: number): void {
  if (requested === undefined) return;
  if (typeof requested !== 'string' && typeof requested !== 'number') {
    throw wrongTypedData('domain.chainId must be a number or a string');
  }
  if (wholeNumber(requested) !== BigInt(chainId)) {
    throw wrongTypedData(`domain.chainId is ${String(requested).slice(0, 80)}, but this chain is ${chainId}`);
  }
}
