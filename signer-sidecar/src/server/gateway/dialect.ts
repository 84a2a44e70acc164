/** The shapes of JSON-RPC responses: the gateway's own at `/`, geth's at `/geth` (ADR 0038). */
import { messageWithAdvice } from '@quorum-operator/common/contracts/gateway-paths.ts';
import { keccak256, Transaction, toQuantity } from 'ethers';
import type { ErrorData, RpcError } from '../../base/errors.ts';
import type { RpcResponse } from '../../base/jsonrpc.ts';

export type Dialect = 'gateway' | 'geth';

type ErrorMember = Extract<RpcResponse, { error: unknown }>['error'];

/** Reasons whose error message is geth's own. Clients compare these messages, sometimes for equality. */
const WORDED_BY_NODE = new Set(['node', 'rejected', 'filter_not_found', 'trace_timeout']);

export function inDialect(dialect: Dialect | undefined, response: RpcResponse, method?: string): RpcResponse {
  if (dialect !== 'geth') return response;
  if ('error' in response) return { ...response, error: gethError(response.error) };
  return method === 'eth_signTransaction' ? { ...response, result: signed(response.result as string) } : response;
}

/** geth returns 200 for any readable request, and some clients discard the body of a 400. */
export function refusalStatus(dialect: Dialect | undefined, { httpStatus, data }: RpcError): number {
  return dialect === 'geth' && httpStatus === 400 && data.reason !== 'http' ? 200 : httpStatus;
}

/** geth uses `data` only for a contract's revert bytes, and web3.py interprets any `data` that way. */
function gethError({ code, message, data }: ErrorMember): ErrorMember {
  if (typeof data === 'string') return { code, message, data };
  const advice = data as Partial<ErrorData> | null | undefined;
  const { reason, action } = advice ?? {};
  if (typeof reason !== 'string' || typeof action !== 'string') return { code, message };
  if (WORDED_BY_NODE.has(reason) && advice?.essential !== true) return { code, message };
  // ethers and others recognize a missing method by geth's wording.
  const text = message.replace(
    /^(the method \S+) is not available at this gateway/,
    '$1 does not exist/is not available',
  );
  return { code, message: messageWithAdvice(text, { reason, action }) };
}

/** Builds geth's SignTransactionResult. Fields and their order follow core/types/transaction_marshalling.go. */
function signed(raw: string): { raw: string; tx: Record<string, unknown> } {
  const tx = Transaction.from(raw);
  const signature = tx.signature!;
  const legacy = tx.type === 0;
  const fees =
    tx.maxFeePerGas === null
      ? {}
      : { maxPriorityFeePerGas: toQuantity(tx.maxPriorityFeePerGas!), maxFeePerGas: toQuantity(tx.maxFeePerGas) };
  return {
    raw,
    tx: {
      type: toQuantity(tx.type!),
      nonce: toQuantity(tx.nonce),
      gasPrice: tx.gasPrice === null ? null : toQuantity(tx.gasPrice),
      ...fees,
      gas: toQuantity(tx.gasLimit),
      value: toQuantity(tx.value),
      input: tx.data,
      v: toQuantity(legacy ? (signature.networkV ?? signature.v) : signature.yParity),
      r: toQuantity(signature.r),
      s: toQuantity(signature.s),
      to: tx.to?.toLowerCase() ?? null,
      ...(legacy
        ? {}
        : {
            chainId: toQuantity(tx.chainId),
            accessList: tx.accessList!.map((entry) => ({ ...entry, address: entry.address.toLowerCase() })),
          }),
      hash: keccak256(raw),
    },
  };
}
