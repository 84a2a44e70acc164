import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { RpcError } from '../../base/errors.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import type { ChainClient, UpstreamResponse } from './chain.ts';
import { type Outcome, outcomeOf, privateOutcomeOf } from './outcome.ts';

/** In hex characters. GoQuorum accepts requests of 5 MiB, as do gateways by default. */
const MAX_LENGTH = 2_000_000;

/** Keeps the order. An oversized transaction gets its own batch. */
export function inBatches(rawTransactions: readonly string[]): string[][] {
  const batches: string[][] = [];
  let length = 0;
  for (const raw of rawTransactions) {
    length += raw.length;
    const last = batches.at(-1);
    if (last !== undefined && length <= MAX_LENGTH) {
      last.push(raw);
    } else {
      batches.push([raw]);
      length = raw.length;
    }
  }
  return batches;
}

/**
 * Sends raw transactions in order, in as many batches as needed. Never rejects. If a batch gets no response, the rest
 * is not sent, because it would wait for the earlier nonces.
 */
export async function sendRaw(chain: ChainClient, raws: string[]): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  const batches = inBatches(raws);
  for (let batch = batches.shift(); batch !== undefined; batch = batches.shift()) {
    try {
      const responses = await chain.batch(batch.map((raw) => ({ method: 'eth_sendRawTransaction', params: [raw] })));
      outcomes.push(...responses.map(outcomeOf));
    } catch (error) {
      const { message, data } = error as RpcError;
      if (data?.reason !== 'too_large') {
        return raws.map((_, index) => outcomes[index] ?? { kind: 'later', message });
      }
      const half = batch.length >> 1;
      if (half > 0) batches.unshift(batch.slice(0, half), batch.slice(half));
      else outcomes.push({ kind: 'refused', message });
    }
  }
  return outcomes;
}

/** Sends private transactions to a node that uses their Tessera. */
export interface PrivateSender {
  /** @throws RpcError if no such node is available */
  send(raw: string, send: PrivateSend): Promise<UpstreamResponse>;
}

/**
 * GoQuorum's error when it cannot reach Tessera, in which case no pool has the transaction. A restarting Tessera drops
 * kept-alive connections, and another of its pods responds a moment later.
 */
const TESSERA_UNREACHABLE = /unable to submit request/i;

const TESSERA_TRIES = 3;

/** Never rejects. `pauseMs` is the delay before a retry if the node could not reach Tessera. */
export async function sendPrivate(
  privates: PrivateSender | undefined,
  raw: string,
  send: PrivateSend,
  pauseMs = 1_000,
): Promise<Outcome> {
  try {
    if (privates === undefined) throw new Error('this gateway has no route to Tessera');
    for (let attempt = 1; ; attempt += 1) {
      const outcome = privateOutcomeOf(await privates.send(raw, send));
      if (outcome.kind !== 'refused' || attempt === TESSERA_TRIES || !TESSERA_UNREACHABLE.test(outcome.message))
        return outcome;
      await sleep(pauseMs);
    }
  } catch (error) {
    return { kind: 'later', message: messageOf(error) };
  }
}
