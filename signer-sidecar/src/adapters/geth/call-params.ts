/** Converts the transaction of a simulated call from the forms that clients send to the form that GoQuorum reads. */
import { invalidParams } from '../../base/errors.ts';
import type { RpcCall } from '../../base/jsonrpc.ts';
import { isDefaultPrivateField, isValidPrivateField } from '../../base/private-args.ts';

const SIMULATIONS = new Set(['eth_call', 'eth_estimateGas', 'eth_createAccessList']);

export function simulatedTransaction({
  method,
  params,
}: Pick<RpcCall, 'method' | 'params'>): Record<string, unknown> | undefined {
  const first: unknown = SIMULATIONS.has(method) && Array.isArray(params) ? params[0] : undefined;
  const isObject = typeof first === 'object' && first !== null && !Array.isArray(first);
  return isObject ? (first as Record<string, unknown>) : undefined;
}

/**
 * GoQuorum's CallArgs has no `input`, so it would run the call without calldata: `input` becomes `data`. Private fields with their default
 * value are removed, and so are the valid ones of eth_call, which Truffle sends and GoQuorum ignores. Field names match without regard to case, as they do in geth.
 * @throws RpcError -32602 when `data` and `input` differ
 */
export function normalizedParams(call: Pick<RpcCall, 'method' | 'params'>): RpcCall['params'] {
  const transaction = simulatedTransaction(call);
  if (transaction === undefined) return call.params;
  const kept: [string, unknown][] = [];
  let data: unknown;
  for (const [key, value] of Object.entries(transaction)) {
    if (!/^(data|input)$/i.test(key)) {
      const isIgnored =
        isDefaultPrivateField(key, value) || (call.method === 'eth_call' && isValidPrivateField(key, value));
      if (!isIgnored) kept.push([key, value]);
    } else if (value !== null) {
      const bytes = value === '' ? '0x' : value;
      if (data !== undefined && !sameBytes(data, bytes)) throw dataAndInputDiffer();
      data = bytes;
    }
  }
  if (data !== undefined) kept.push(['data', data]);
  return [Object.fromEntries(kept), ...(call.params as unknown[]).slice(1)];
}

function sameBytes(one: unknown, other: unknown): boolean {
  return typeof one === 'string' && typeof other === 'string' && one.toLowerCase() === other.toLowerCase();
}

export const dataAndInputDiffer = () =>
  invalidParams('data and input are both set, with different values', {
    field: 'input',
    action: 'Send only one of data and input.',
  });
