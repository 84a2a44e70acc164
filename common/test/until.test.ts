import { expect, test } from 'vitest';
import { poll, until } from './until.ts';

const refused = () => Promise.reject(new RangeError('refused'));

test('until returns the first truthy value, and fails on an error of the probe or at the timeout', async () => {
  const values = [undefined, 0, 7];
  expect(await until(() => values.shift())).toBe(7);
  await expect(until(refused)).rejects.toThrow(RangeError);
  await expect(until(() => false, 'a block', 1)).rejects.toThrow('waited 0.001 s for a block');
});

test('poll retries errors, and quotes the last at the timeout', async () => {
  const waiting = poll(refused, { timeoutMs: 30, everyMs: 5, what: 'the gateway' });
  await expect(waiting).rejects.toThrow('waited 0.03 s for the gateway (refused)');
});
