import { setImmediate as nextTurn } from 'node:timers/promises';
import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import type { RpcCall } from '../../base/jsonrpc.ts';
import { TenantCalls } from './calls.ts';

const limits = () => ({ requestsPerSecond: 100, pendingTransactions: 16 });

test("starts a tenant's read while another tenant's slow reads wait, also in batches with a scan", async () => {
  const started: unknown[] = [];
  const slow = Promise.withResolvers<void>();
  const passBatch = async (calls: RpcCall[]) => {
    started.push(calls[0]!.id);
    await slow.promise;
    return calls;
  };
  const calls = new TenantCalls({} as never, { passBatch } as never, limits, new Registry());
  const read = (id: string) =>
    calls.forwarderFor(id).passBatch(['eth_call', 'eth_getLogs'].map((method) => ({ id, method, params: [] })));
  const all = [...`${'a'.repeat(40)}b`].map(read);
  await nextTurn();
  expect(started.join('')).toBe('aaaaaab');
  slow.resolve();
  expect((await Promise.all(all)).at(-1)).toMatchObject([{ method: 'eth_call' }, { method: 'eth_getLogs' }]);
});

test('refuses only the tenant that is far ahead of its rate', async () => {
  const calls = new TenantCalls({} as never, {} as never, limits, new Registry());
  await calls.pace('a', 10_000);
  await expect(calls.pace('a', 1)).rejects.toMatchObject({ data: { reason: 'node_busy' } });
  await expect(calls.pace('b', 1)).resolves.toBeUndefined();
});
