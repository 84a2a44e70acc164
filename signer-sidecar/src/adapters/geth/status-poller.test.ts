import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ChainClient, UpstreamResponse } from './chain.ts';
import { StatusPoller } from './status-poller.ts';

/** Polls a node that returns the given responses, and null for other methods. */
function statusWith(responses: Readonly<Record<string, UpstreamResponse>>) {
  const chain: ChainClient = {
    call: async () => null,
    batch: async (calls) => calls.map(({ method }) => responses[method] ?? { result: null }),
  };
  return new StatusPoller(chain, 'hash', () => undefined).get();
}

const error = (code: number, message: string) => ({ eth_getProof: { error: { code, message } } });

describe('headState', () => {
  it('returns true when geth returns a proof, and false when a trie node is missing', async () => {
    expect(await statusWith({ eth_getProof: { result: { accountProof: [] } } })).toMatchObject({ headState: true });
    expect(await statusWith(error(-32000, 'missing trie node 56e8…'))).toMatchObject({ headState: false });
  });

  it('returns undefined when the node lacks eth_getProof', async () => {
    expect(await statusWith(error(-32601, 'the method eth_getProof does not exist'))).not.toHaveProperty('headState');
  });
});

it('a sync is stalled after 30 seconds at the same block', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  let responses: Record<string, unknown> = {};
  const chain: ChainClient = {
    call: async () => null,
    batch: async (calls) => calls.map(({ method }) => ({ result: responses[method] ?? null })),
  };
  const poller = new StatusPoller(chain, 'hash', () => undefined);
  const stalledAfter = async (seconds: number, number: string, syncing: unknown = { highestBlock: '0x9' }) => {
    vi.advanceTimersByTime(seconds * 1000);
    responses = { eth_getBlockByNumber: { number }, eth_syncing: syncing };
    return (await poller.get()).syncStalled ?? false;
  };
  expect(await stalledAfter(0, '0x1', false)).toBe(false);
  expect(await stalledAfter(60, '0x1')).toBe(false);
  expect(await stalledAfter(20, '0x1')).toBe(false);
  expect(await stalledAfter(10, '0x1')).toBe(true);
  expect(await stalledAfter(10, '0x2')).toBe(false);
  expect(await stalledAfter(60, '0x2', false)).toBe(false);
});
