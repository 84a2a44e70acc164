/** Converts the transaction of a simulated call from the forms that clients send to the form that GoQuorum reads. */
import { hex } from '@quorum-operator/common/base/hex.ts';
import { refuseMistypedAddress } from '../../base/checksum.ts';
import { invalidParams } from '../../base/errors.ts';
import type { RpcCall } from '../../base/jsonrpc.ts';
import { isDefaultPrivateField, isValidPrivateField } from '../../base/private-args.ts';
import { knownFields } from './known-fields.ts';
import { isPrivateField } from './private-guard.ts';

const SIMULATIONS = new Set(['eth_call', 'eth_estimateGas', 'eth_createAccessList']);

export function simulatedTransaction({
  method,
  params,
}: Pick<RpcCall, 'method' | 'params'>): Record<string, unknown> | undefined {
  const first: unknown = SIMULATIONS.has(method) && Array.isArray(params) ? params[0] : undefined;
  const isObject = typeof first === 'object' && first !== null && !Array.isArray(first);
  return isObject ? (first as Record<string, unknown>) : undefined;
}

/** The fields of GoQuorum's CallArgs, other names for them, and those of a send that do not change a call's result. */
const FIELDS = [
  ...['from', 'to', 'gas', 'gasPrice', 'value', 'data', 'accessList', 'input', 'gasLimit'],
  ...['chainId', 'nonce', 'type', 'maxFeePerGas', 'maxPriorityFeePerGas'],
] as const;
/** Options of a send that clients also pass to its simulation: the gateway's own, Truffle's, and those of web3.js 4. */
const SEND_OPTIONS = new Set(['accept', 'overwrite', 'networkId', 'chain', 'hardfork', 'common']);
/** Further fields of a result of eth_getTransactionByHash, which clients replay to learn a revert reason. */
const MINED_FIELDS = new Set(['hash', 'blockHash', 'blockNumber', 'transactionIndex', 'v', 'r', 's']);

/**
 * GoQuorum's CallArgs has no `input` or `gasLimit`, so they become `data` and `gas`. Private fields with their default
 * value are removed, and so are the valid ones of eth_call, which Truffle sends and GoQuorum ignores. Other private
 * fields stay for `refusePrivate` or a private estimate.
 * @throws RpcError -32602 for an unknown field, contradicting fields, a mistyped address or another chain's ID
 */
export function normalizedTransaction(
  transaction: object,
  { method, chainId }: { method: string; chainId: number },
): Record<string, unknown> {
  const publicFields: [string, unknown][] = [];
  const privateFields: [string, unknown][] = [];
  for (const [key, value] of Object.entries(transaction)) {
    if (SEND_OPTIONS.has(key) || (MINED_FIELDS.has(key) && 'hash' in transaction)) continue;
    if (isDefaultPrivateField(key, value) || (method === 'eth_call' && isValidPrivateField(key, value))) continue;
    (isPrivateField(key) || key === 'restriction' ? privateFields : publicFields).push([key, value]);
  }
  const { input, gasLimit, ...fields } = knownFields(Object.fromEntries(publicFields), FIELDS, 'transaction');
  const [data, other] = [fields.data, input]
    .filter((bytes) => bytes !== undefined)
    .map((bytes) => (bytes === '' ? '0x' : bytes));
  if (other !== undefined && !sameBytes(data, other)) throw dataAndInputDiffer();
  if (data !== undefined) fields.data = data;
  if (gasLimit !== undefined) {
    const gas = quantityOf(gasLimit);
    if (fields.gas !== undefined && quantityOf(fields.gas) !== gas) throw gasAndGasLimitDiffer();
    fields.gas = gas;
  }
  if (fields.chainId !== undefined && quantityOf(fields.chainId) !== hex(chainId))
    throw otherChain(Number(fields.chainId), chainId);
  refuseMistypedAddress(fields.from, 'from');
  refuseMistypedAddress(fields.to, 'to');
  if (Array.isArray(fields.accessList))
    for (const entry of fields.accessList) refuseMistypedAddress(entry?.address, 'accessList');
  return { ...fields, ...Object.fromEntries(privateFields) };
}

/** Converts a number, decimal text or padded hex, as web3.js 1 and web3js-quorum send them. Keeps any other value. */
export function quantityOf(value: unknown): unknown {
  const isScalar = typeof value === 'number' || typeof value === 'string';
  return isScalar && /^([0-9]{1,20}|0x[0-9a-fA-F]{1,64})$/.test(String(value)) ? hex(BigInt(value)) : value;
}

function sameBytes(one: unknown, other: unknown): boolean {
  return typeof one === 'string' && typeof other === 'string' && one.toLowerCase() === other.toLowerCase();
}

export const dataAndInputDiffer = () =>
  invalidParams('data and input are both set, with different values', {
    field: 'input',
    action: 'Send only one of data and input.',
  });

export const gasAndGasLimitDiffer = () =>
  invalidParams('gas and gasLimit are both set and differ', { field: 'gasLimit', action: 'Send only one of them.' });

export const otherChain = (requested: bigint | number, chainId: number) =>
  invalidParams(`chainId is ${requested}, but this chain is ${chainId}`, {
    field: 'chainId',
    action: `Omit chainId, or send ${hex(chainId)}.`,
  });
