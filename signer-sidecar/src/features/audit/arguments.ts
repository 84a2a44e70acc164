/** The arguments of a call or a typed message, as the audit log records them. */
import type { RecordedArguments, RecordedCall } from '@quorum-operator/common/formats/audit/entry.ts';
import { keccak256 } from 'ethers';
import { codeOf, type DecodedCall, decodeCall, decodeConstructor } from '../../adapters/geth/decode-call.ts';
import type { TransactionIntent } from '../../base/intent.ts';

const MAX_ARGUMENTS = 64;
/** Each value is cut by itself, so that a long one cannot push an address out of the entry. */
const MAX_TEXT = 256;
const MAX_DATA_BYTES = 2_048;
/** The message is not checked yet, and repeated fields can make its paths exponential. A signed one has fewer values. */
const MAX_VISITS = 20_000;

function recorded(values: readonly { name: string; value: string }[]): RecordedArguments {
  // Postgres refuses a NUL and half of a surrogate pair in JSON.
  const cut = (text: string): string => text.slice(0, MAX_TEXT).replace(/[\p{Cc}\p{Cs}]/gu, '\ufffd');
  const isCut =
    values.length > MAX_ARGUMENTS || values.some(({ name, value }) => Math.max(name.length, value.length) > MAX_TEXT);
  const kept = values.slice(0, MAX_ARGUMENTS).map(({ name, value }) => ({ name: cut(name), value: cut(value) }));
  return { arguments: kept, ...(isCut && { cut: true }) };
}

export function callArguments(
  { to, data, creation }: Pick<TransactionIntent, 'to' | 'data' | 'creation'>,
  signatures: ReadonlyMap<string, string>,
): RecordedCall {
  if (to === undefined) {
    const given = creation ?? { codeBytes: data.length / 2 - 1, types: [] };
    return { codeHash: keccak256(codeOf(data, given)), ...recorded(decodeConstructor(data, given, signatures).values) };
  }
  const { signature, values, undecoded }: DecodedCall = decodeCall(data, signatures);
  const call = { function: signature, ...recorded(values) };
  if (undecoded.length === 0 && !call.cut) return call;
  const start = data.slice(0, 2 + 2 * MAX_DATA_BYTES);
  return { ...call, data: start, ...(start !== data && { cut: true }) };
}

type Types = Readonly<Record<string, readonly { name: string; type: string }[]>>;

/** Lists only the fields that the types declare, because no other field is signed. */
export function messageArguments(types: Types, primaryType: string, message: unknown): RecordedArguments {
  const values: { name: string; value: string }[] = [];
  let visits = 0;
  const isFull = (): boolean => values.length > MAX_ARGUMENTS || visits > MAX_VISITS;
  const add = (type: string, value: unknown, name: string): void => {
    visits += 1;
    if (Array.isArray(value) && type.endsWith(']')) {
      const element = type.slice(0, type.lastIndexOf('['));
      for (const [at, item] of value.entries()) {
        if (isFull()) return;
        add(element, item, `${name}[${at}]`);
      }
    } else if (typeof value !== 'object' || value === null) values.push({ name, value: String(value) });
    else if (Object.hasOwn(types, type))
      for (const field of types[type]!) {
        if (isFull()) return;
        add(
          field.type,
          (value as Record<string, unknown>)[field.name],
          `${name && `${name}.`}${field.name.slice(0, MAX_TEXT + 1)}`,
        );
      }
  };
  if (primaryType !== 'EIP712Domain') add(primaryType, message, '');
  return recorded(values);
}
