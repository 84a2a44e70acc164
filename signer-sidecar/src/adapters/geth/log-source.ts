import { upstreamUnavailable } from '../../base/errors.ts';
import { type Meter, ownMeter } from '../../base/response-budget.ts';
import type { LogSource } from './log-scan.ts';
import type { PostOptions } from './post.ts';

/** Posts a request to geth and returns the response text. Throws RpcError. */
type Post = (request: object, meter: Meter, options?: PostOptions) => Promise<string>;

const request = (method: string, ...params: unknown[]): object => ({ jsonrpc: '2.0', id: 1, method, params });

export function gethLogSource(post: Post): LogSource {
  return {
    async head() {
      const head = Number(/"result":\s*"(\w+)"/.exec(await post(request('eth_blockNumber'), ownMeter()))?.[1]);
      if (Number.isNaN(head)) throw upstreamUnavailable(new Error('geth returned an invalid block number'));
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
