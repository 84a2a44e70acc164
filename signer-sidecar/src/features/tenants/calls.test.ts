import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { HEALTH_CHECK } from '../../adapters/geth/chain.ts';
import { TenantCalls } from './calls.ts';

const limits = () => ({ requestsPerSecond: 100, pendingTransactions: 16 });
const read = { id: 1, method: 'eth_blockNumber', params: [] };
const healthCheck = { id: 1, ...HEALTH_CHECK };

test('refuses only the tenant that is far ahead of its rate, and not its health check', async () => {
  const calls = new TenantCalls({} as never, {} as never, limits, new Registry());
  await calls.pace('a', Array(10_000).fill(read));
  for (const request of [[read], [healthCheck, healthCheck]])
    await expect(calls.pace('a', request)).rejects.toMatchObject({ data: { reason: 'node_busy' } });
  await expect(calls.pace('a', [healthCheck])).resolves.toBeUndefined();
  await expect(calls.pace('b', [read])).resolves.toBeUndefined();
});
