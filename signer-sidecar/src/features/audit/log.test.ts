import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import { expect, test } from 'vitest';
import type { Store } from '../../adapters/store/store.ts';
import { AuditLog } from './log.ts';

test('commits consecutive entries together under load', async () => {
  const groups: number[] = [];
  const store = {
    query: async (_: string, parameters: unknown[]) => {
      const sequences = parameters[5] as number[];
      groups.push(sequences.length);
      return sequences.map((sequence) => ({ sequence }));
    },
  } as unknown as Store;
  const log = new AuditLog({ store, node: 'node', organization: 'alpha' });
  const entry = { kind: 'test' } as unknown as AuditEntry;
  await log.write(entry);
  expect(groups).toEqual([1]);
  // Repeat, because a pause of this process makes the log look idle.
  for (let time = 0; time < 100 && !groups.includes(2); time++) {
    await log.write(entry);
    const first = log.write(entry);
    await new Promise((resolve) => setImmediate(resolve));
    await Promise.all([first, log.write(entry)]);
  }
  expect(groups).toContain(2);
});
