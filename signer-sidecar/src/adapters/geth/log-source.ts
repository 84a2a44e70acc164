import { setTimeout as sleep } from 'node:timers/promises';
import { upstreamUnavailable } from '../../base/errors.ts';
import { type Meter, ownMeter } from '../../base/response-budget.ts';
import type { LogSource } from './log-scan.ts';
import type { PostOptions } from './post.ts';

/** Posts a request to geth and returns the response text. Throws RpcError. */
type Post = (request: object, meter: Meter, options?: PostOptions) => Promise<string>;

const request = (method: string, ...params: unknown[]): object => ({ jsonrpc: '2.0', id: 1, method, params });

const BLOOM_WAIT = { polls: 40, pollMs: 25 } as const;

/**
 * GoQuorum publishes a head before it writes the block's private bloom, and meanwhile omits private logs from a query
 * with addresses or topics. A member starts its pending block after that write (insertChain in core/blockchain.go).
 * The wait is bounded, because a long pending block can follow much later than the write.
 */
async function awaitPrivateBloom(post: Post, head: number): Promise<void> {
  for (let polls = 0; polls < BLOOM_WAIT.polls; polls += 1) {
    const pending = /"number":\s*"(\w+)"/.exec(await post(request('eth_getHeaderByNumber', 'pending'), ownMeter()));
    if (pending === null || Number(pending[1]) > head) return;
    await sleep(BLOOM_WAIT.pollMs);
  }
}

export function gethLogSource(post: Post, hasPrivateState: boolean): LogSource {
  let withBloom: number | undefined;
  return {
    async head() {
      const head = Number(/"result":\s*"(\w+)"/.exec(await post(request('eth_blockNumber'), ownMeter()))?.[1]);
      if (Number.isNaN(head)) throw upstreamUnavailable(new Error('geth returned an invalid block number'));
      if (hasPrivateState && head !== withBloom) await awaitPrivateBloom(post, head);
      withBloom = head;
      return head;
    },
    async read(query, into) {
      await post(request('eth_getLogs', query), into.meter, { consume: (body) => into.append(body) });
    },
    async dryRun(query, limitMs) {
      const late = new AbortController();
      const timer = limitMs === undefined ? undefined : setTimeout(() => late.abort(), limitMs);
      try {
        await post(request('eth_getLogs', query), ownMeter(), { signal: late.signal });
        return true;
      } catch (error) {
        if (late.signal.aborted) return false;
        throw error;
      } finally {
        clearTimeout(timer);
      }
    },
  };
}
