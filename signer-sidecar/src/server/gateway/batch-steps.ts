import type { ParsedBody, RpcCall } from '../../base/jsonrpc.ts';

/** A batch call that passed authorization. */
export interface Admitted {
  index: number;
  call: RpcCall;
  where: 'passed' | 'here';
}

const SENDS = new Set(['eth_sendTransaction', 'eth_sendRawTransaction', 'eth_sendRawPrivateTransaction']);

export function hasSend({ calls }: ParsedBody): boolean {
  return calls.some((call) => 'method' in call && SENDS.has(call.method));
}

/**
 * Splits a batch into sequential steps. geth runs a batch in array order, so a call sees the transactions before it.
 * Adjacent calls that are handled in the same place run together. Sends go to the node apart from reads, because an
 * oversized response is lost as a whole. A batch without sends is one step.
 */
export function stepsOf(calls: Admitted[]): Admitted[][] {
  if (!calls.some(({ call }) => SENDS.has(call.method))) return [calls];
  const kindOf = ({ call, where }: Admitted) => (where === 'passed' && SENDS.has(call.method) ? 'sent' : where);
  const steps: Admitted[][] = [];
  for (const [at, one] of calls.entries()) {
    if (at > 0 && kindOf(calls[at - 1]!) === kindOf(one)) steps.at(-1)!.push(one);
    else steps.push([one]);
  }
  return steps;
}
