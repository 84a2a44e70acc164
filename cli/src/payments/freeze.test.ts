import { expect, test } from 'vitest';
import { renderMissing } from './freeze.ts';

test('accounts for each missing transaction as listed, pending or recovered', () => {
  const transactions = [{ hash: '0xaa', nonce: 4 }];
  expect(renderMissing({ count: 6, pending: 2, transactions })).toMatch(/lacks: 6\..*: 2\..*recovered.*: 3\./);
  expect(renderMissing({ count: 1, pending: 0, transactions })).not.toContain('Not listed');
});
