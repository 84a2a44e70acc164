import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test, vi } from 'vitest';
import { upstreamUnavailable } from '../../../base/errors.ts';
import { Upstream } from '../upstream.ts';
import { KnownNode } from './nodes.ts';

const node = () => new KnownNode('own', true, new Upstream('http://127.0.0.1:1'), 'ws://127.0.0.1:1');
const gone = () => upstreamUnavailable(new Error('gone'));

test('does not retain responses after returning them', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const known = node();
  const responses: WeakRef<object>[] = [];
  const one = async () => {
    responses.push(new WeakRef(await known.request(async () => ({ result: '0x1' }))));
  };
  for (let time = 0; time < 20; time += 1) await one();
  await new Promise((resolve) => setTimeout(resolve, 10));
  collect();
  expect(responses.filter((response) => response.deref() !== undefined)).toHaveLength(0);
  await known.upstream.close();
});

test('rejects all pending requests when the node goes down, but not later requests', async () => {
  const known = node();
  const forever = () => new Promise<never>(() => undefined);
  const waiting = [known.request(forever), known.request(forever)];
  vi.spyOn(known.upstream, 'head').mockRejectedValue(gone());
  const down = known.request(() => Promise.reject(gone()));
  await Promise.all([...waiting, down].map((request) => expect(request).rejects.toThrow('node')));
  expect(known.up).toBe(false);
  expect(await known.request(async () => 1)).toBe(1);
  await known.upstream.close();
});

test('keeps the node up, and its other requests, when one request fails and the health check passes', async () => {
  const known = node();
  const head = vi.spyOn(known.upstream, 'head').mockResolvedValue({ number: '0x1', timestamp: '0x1' } as never);
  const other = Promise.withResolvers<number>();
  const pending = known.request(() => other.promise);
  await expect(known.request(() => Promise.reject(gone()))).rejects.toThrow('node');
  await vi.waitUntil(() => known.head);
  other.resolve(1);
  expect([known.up, await pending, head.mock.calls.length]).toEqual([true, 1, 1]);
  await known.upstream.close();
});

test('stays down until the node responds again, although an earlier head is cached', async () => {
  const known = node();
  const call = vi.spyOn(known.upstream, 'head').mockResolvedValue({ number: '0x1', timestamp: '0x1' } as never);
  await known.pollHead(known.recentHead);
  call.mockRejectedValue(gone());
  await known.request(() => Promise.reject(gone())).catch(() => undefined);
  await vi.waitUntil(() => !known.up);
  await known.pollHead(known.recentHead);
  expect(known.up).toBe(false);
  call.mockResolvedValue({ number: '0x2', timestamp: '0x2' } as never);
  await known.pollHead(known.recentHead);
  expect([known.up, known.head]).toEqual([true, { number: 2, time: 2 }]);
  await known.upstream.close();
});
