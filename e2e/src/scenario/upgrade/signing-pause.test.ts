import { expect, test } from 'vitest';
import type { Attempt } from '../../../fixtures/client/pay.ts';
import { longestPause } from './signing-pause.ts';

const signed = (at: number): Attempt => ({ at, receiver: '0x', outcome: 'signed', hash: '0x' });
const failed = (at: number, cause: string): Attempt => ({ at, receiver: '0x', outcome: 'repeated', cause });

test('finds the longest time between two signatures, with the causes of its failures', () => {
  const short = [signed(0), failed(500, 'ECONNRESET'), signed(1_500)];
  const long = [failed(2_000, 'database_unavailable'), failed(3_000, 'database_unavailable'), signed(4_000)];
  const pause = { seconds: 2.5, from: 1_500, causes: ['database_unavailable'] };
  expect(longestPause([...short, ...long, signed(4_500)])).toEqual(pause);
});

test('counts a slow response without a failure as a pause', () => {
  expect(longestPause([signed(0), signed(500), signed(20_500)])).toEqual({ seconds: 20, from: 500, causes: [] });
});

test('refuses to measure a pause that has not ended', () => {
  expect(() => longestPause([signed(0), signed(500), failed(1_000, 'ECONNRESET')])).toThrow('two signed payments');
});
