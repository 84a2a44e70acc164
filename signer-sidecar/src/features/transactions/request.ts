import { hash as digestOf } from 'node:crypto';
import type { TransactionIntent } from '../../base/intent.ts';
import type { TransactionRequest } from './fields.ts';

export function intentOf(method: string, { to, value, data, private: args }: TransactionRequest): TransactionIntent {
  return { kind: 'transaction', method, to, value, data, private: args !== undefined, parties: args };
}

/**
 * Returns the hex SHA-256 of a request, independent of field order. It covers only the length of a private payload,
 * because the hash is stored and a short payload could be guessed from it. Tessera compares the payload of a repeated
 * request.
 */
export function hashOf(request: TransactionRequest, reference?: string): string {
  const hashed = request.private === undefined ? request : { ...request, data: request.data.length };
  const entries = Object.entries({ ...hashed, reference, accept: undefined }).filter(
    ([, value]) => value !== undefined,
  );
  const sorted = entries.sort(([a], [b]) => (a < b ? -1 : 1));
  const text = JSON.stringify(sorted, (_, value) => (typeof value === 'bigint' ? value.toString() : value));
  return digestOf('sha256', text, 'hex');
}

export const payloadOf = ({ data }: TransactionRequest): Buffer => Buffer.from(data.slice(2), 'hex');
