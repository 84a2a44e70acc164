import { expect, test } from 'vitest';
import { countPendingTransactions } from './holdings.ts';

test("counts a pending transaction that follows a full page of other accounts' transactions", async () => {
  const requested: string[] = [];
  const pages: Record<string, object> = {
    '/v1/transactions?all=true&limit=200&state=sent': { transactions: Array(200).fill({ from: '0x02' }), next: 'last' },
    '/v1/transactions?all=true&limit=200&state=sent&before=last': { transactions: [{ from: '0xAA' }] },
  };
  const call = async <T>(_: string, path: string) => {
    requested.push(path);
    return (pages[path] ?? { transactions: [] }) as T;
  };
  expect(await countPendingTransactions({ call }, '0xaa')).toBe(1);
  expect(requested).toHaveLength(4);
});
