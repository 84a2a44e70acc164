/** Strictly validates a client's transaction fields. No field that affects its meaning or privacy is ignored. */

import { acceptField, type DoubtReason } from '@quorum-operator/common/contracts/doubts.ts';
import { z } from 'zod';
import { dataAndInputDiffer, gasAndGasLimitDiffer, otherChain, quantityOf } from '../../adapters/geth/call-params.ts';
import { isMistypedAddress, WRONG_CHECKSUM } from '../../base/checksum.ts';
import { invalidParams } from '../../base/errors.ts';
import { clientPrivateFields, MAX_PRIVATE_DATA_BYTES, type PrivateArgs, privateArgs } from '../../base/private-args.ts';
import { describeIssue, shortened } from '../../base/schema-issues.ts';

/** GoQuorum's highest transaction size limit. */
export const MAX_PUBLIC_DATA_BYTES = 128 * 1024;
/** More would not fit into a transaction. */
const MAX_STORAGE_KEYS = MAX_PUBLIC_DATA_BYTES / 32;
const DATA_TOO_LONG = `must be at most ${MAX_PUBLIC_DATA_BYTES} bytes, or ${MAX_PRIVATE_DATA_BYTES} in a private transaction`;

/** An execution API quantity: hex without leading zeros. */
const quantity = (bits: number) =>
  z
    .string()
    .regex(/^0x(0|[1-9a-fA-F][0-9a-fA-F]*)$/, {
      message: 'must be a quantity: 0x and hex digits without leading zeros',
      abort: true, // the next check parses the text as a number
    })
    .refine(
      (text) => text.length - 2 <= Math.ceil(bits / 4) && BigInt(text) < 1n << BigInt(bits),
      `must be below 2^${bits}`,
    )
    .transform((text) => BigInt(text));

/** For fields that web3.js 1 and web3js-quorum send as the user wrote them: also a number, decimal text or padded hex. */
const unformatted = <T extends z.ZodType>(schema: T) => z.preprocess(quantityOf, schema);

const address = z
  .string()
  .regex(/^0x[0-9a-fA-F]{40}$/, 'must be an address: 0x and 40 hex digits')
  .refine((text) => !isMistypedAddress(text), WRONG_CHECKSUM)
  .transform((text) => text.toLowerCase());

const data = z
  .string()
  .max(2 + 2 * MAX_PRIVATE_DATA_BYTES, { message: DATA_TOO_LONG, abort: true })
  .refine(
    (text) => text.length % 2 === 0 && /^(0x[0-9a-fA-F]*)?$/.test(text),
    'must be bytes: 0x and an even number of hex digits',
  )
  .transform((text) => text.toLowerCase() || '0x');

const word = z.string().regex(/^0x[0-9a-fA-F]{64}$/, 'must be 32 bytes: 0x and 64 hex digits');

/** A field that is null counts as absent, as it does for geth. */
const optional = <T extends z.ZodType>(schema: T) =>
  schema.nullish().transform((value) => (value === null ? undefined : value));

/** Compiled, because it runs for every transaction. That halves its time and garbage. */
const schema = z.compile(
  z.strictObject({
    from: address,
    to: optional(address),
    gas: optional(quantity(53)),
    gasLimit: optional(unformatted(quantity(53))),
    gasPrice: optional(quantity(256)),
    maxFeePerGas: optional(quantity(256)),
    maxPriorityFeePerGas: optional(quantity(256)),
    value: optional(quantity(256)),
    nonce: optional(quantity(53)),
    data: optional(data),
    input: optional(data),
    type: optional(z.enum(['0x0', '0x00', '0x1', '0x01', '0x2', '0x02'], 'must be 0x0, 0x1 or 0x2')),
    chainId: optional(unformatted(quantity(53))),
    accessList: optional(z.array(z.strictObject({ address, storageKeys: z.array(word).max(1024) })).max(1024)),
    /** Truffle's deployment option, which it also sends to the node. */
    overwrite: optional(z.boolean()),
    accept: acceptField,
    ...clientPrivateFields,
  }),
);

export interface TransactionRequest {
  from: string;
  to?: string | undefined;
  gas?: bigint | undefined;
  gasPrice?: bigint | undefined;
  maxFeePerGas?: bigint | undefined;
  maxPriorityFeePerGas?: bigint | undefined;
  value: bigint;
  nonce?: number | undefined;
  data: string;
  type?: 0 | 1 | 2 | undefined;
  accessList?: { address: string; storageKeys: string[] }[] | undefined;
  /** Set for a private transaction. `data` is then the plaintext payload, which goes to Tessera and never to a node. */
  private?: PrivateArgs | undefined;
  accept?: DoubtReason[] | undefined;
}

/** Parses `params` of eth_sendTransaction or eth_signTransaction. Throws RpcError -32602 naming the field. */
export function parseTransaction(params: unknown, chainId: number): TransactionRequest {
  if (!Array.isArray(params) || params.length !== 1) {
    throw invalidParams('params must be an array with one transaction', { action: 'Send params: [{from, to, …}].' });
  }
  refuseLongAccessList(params[0]?.accessList);
  const parsed = schema.safeParse(params[0]);
  if (!parsed.success) throw invalidField(parsed.error);
  const { input, chainId: requestedChainId, type, nonce, value, data, gasLimit, overwrite, ...fields } = parsed.data;
  const { privateFor, privateFrom, privacyFlag, mandatoryFor, isPrivate, restriction, privacyGroupId, ...rest } =
    fields;
  if (data !== undefined && input !== undefined && data !== input) throw dataAndInputDiffer();
  if (gasLimit !== undefined && rest.gas !== undefined && rest.gas !== gasLimit) throw gasAndGasLimitDiffer();
  if (requestedChainId !== undefined && requestedChainId !== BigInt(chainId))
    throw otherChain(requestedChainId, chainId);
  const request: TransactionRequest = { ...rest, value: value ?? 0n, data: data ?? input ?? '0x' };
  if (gasLimit !== undefined) request.gas = gasLimit;
  if (nonce !== undefined) request.nonce = Number(nonce);
  if (type !== undefined) request.type = Number(type) as 0 | 1 | 2;
  if (request.to === undefined && request.data === '0x') {
    throw invalidParams('neither "to" nor "data" is set', {
      field: 'to',
      action: 'Set "to" to a recipient, or "data" to the code to deploy.',
    });
  }
  const args = privateArgs({ privateFor, privateFrom, privacyFlag, mandatoryFor, isPrivate });
  if (args === undefined) {
    if (request.data.length <= 2 + 2 * MAX_PUBLIC_DATA_BYTES) return request;
    throw invalidParams(`data: ${DATA_TOO_LONG}`, {
      field: 'data',
      action: 'Split the data over several transactions.',
    });
  }
  const legacy = asFreeLegacy(request);
  checkPrivate(legacy);
  return { ...legacy, private: args };
}

/** Counts before the schema checks each key. */
function refuseLongAccessList(list: unknown): void {
  const counts = Array.isArray(list)
    ? list.map((entry) => (Array.isArray(entry?.storageKeys) ? entry.storageKeys.length : 0))
    : [];
  if (counts.reduce((sum, count) => sum + count, 0) <= MAX_STORAGE_KEYS) return;
  throw invalidParams(`accessList: must have at most ${MAX_STORAGE_KEYS} storage keys`, {
    field: 'accessList',
    action: 'Shorten or omit accessList.',
  });
}

/** Converts a request whose EIP-1559 fees are all 0 to a legacy one with gas price 0. Other requests are unchanged. */
export function asFreeLegacy(request: TransactionRequest): TransactionRequest {
  const { maxFeePerGas, maxPriorityFeePerGas, type, accessList, ...rest } = request;
  const isFree =
    (maxFeePerGas ?? maxPriorityFeePerGas) === 0n && !maxPriorityFeePerGas && request.gasPrice === undefined;
  if (!isFree) return request;
  return { ...rest, gasPrice: 0n, ...(accessList?.length ? { accessList } : {}) };
}

/** Requires what GoQuorum does of a private transaction: legacy type, no value, and a payload. */
function checkPrivate({ value, data, type, accessList, maxFeePerGas, maxPriorityFeePerGas }: TransactionRequest): void {
  const wrong = (field: string, message: string, action: string) =>
    invalidParams(`${field}: ${message}`, { field, action });
  if (value !== 0n) throw wrong('value', 'must be 0 in a private transaction', 'Omit value.');
  if (data === '0x') throw wrong('data', 'must not be empty in a private transaction', 'Put the payload in data.');
  if (type !== undefined && type !== 0) {
    throw wrong('type', 'a private transaction must be a legacy transaction', 'Omit type, or send 0x0.');
  }
  if (accessList !== undefined && accessList.length > 0) {
    throw wrong('accessList', 'must be empty in a private transaction', 'Omit accessList.');
  }
  if (maxFeePerGas !== undefined || maxPriorityFeePerGas !== undefined) {
    throw wrong(
      'maxFeePerGas',
      'a private transaction must be a legacy transaction',
      'Omit the fee fields, or send gasPrice: 0 if gas is free.',
    );
  }
}

function invalidField(error: z.ZodError): ReturnType<typeof invalidParams> {
  const issue = error.issues[0]!;
  if (issue.code === 'unrecognized_keys') {
    const names = issue.keys.map((key) => key.slice(0, 40)).join(', ');
    return invalidParams(`unknown transaction field: ${shortened(names, 300)}`, {
      action: 'Remove it. The gateway rejects unknown fields.',
    });
  }
  const field = issue.path.join('.');
  return invalidParams(`${field || 'params[0]'}: ${describeIssue(issue)}`, { field, action: 'Correct this field.' });
}
