import { expect, test } from 'vitest';
import { tenantUseIn } from './tenant-use.ts';

test('sums the waits for all limits, counts an idle tenant as 0, and leaves out a former tenant', () => {
  const metrics = `# TYPE quorum_door_tenant_calls_total counter
quorum_door_tenant_calls_total{tenant="acme"} 120
quorum_door_tenant_calls_total{tenant="former"} 5
quorum_door_tenant_waits_total{tenant="acme",limit="requestsPerSecond"} 2
quorum_door_tenant_waits_total{limit="pendingTransactions",tenant="acme"} 1
`;
  expect(tenantUseIn(metrics, ['acme', 'idle'])).toEqual([
    { organization: 'acme', calls: 120, waits: 3 },
    { organization: 'idle', calls: 0, waits: 0 },
  ]);
});
