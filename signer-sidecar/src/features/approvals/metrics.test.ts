import { Registry } from 'prom-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ApprovalMetrics } from './metrics.ts';

test("reports only the signer's accounts, and no values while the database is unavailable", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const counts = ['0xaa', '0xcc'].map((address) => ({ address, pending: 2 }));
  const query = vi.fn().mockResolvedValueOnce(counts).mockRejectedValue(new Error('down'));
  const registry = new Registry();
  const metrics = new ApprovalMetrics({ query }, () => [{ address: '0xaa' }, { address: '0xbb' }], registry);
  const nextValues = async () => {
    await vi.advanceTimersToNextTimerAsync();
    const { values } = await registry.getSingleMetric('quorum_signer_approvals_pending')!.get();
    return Object.fromEntries(values.map(({ labels, value }) => [labels.account, value]));
  };
  expect(await nextValues()).toEqual({ '0xaa': 2, '0xbb': 0 });
  expect(await nextValues()).toEqual({});
  metrics.stop();
});
