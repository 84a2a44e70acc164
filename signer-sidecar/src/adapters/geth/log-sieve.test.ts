import { expect, test } from 'vitest';
import { LogSieve } from './log-sieve.ts';

const logs = [0, 1, 2].map((index) => ({ topics: ['0xaa', '0xbb'], data: '0x01', logIndex: `0x${index}` }));
const error = { id: 2, error: { code: 1, message: 'no {"logIndex": 1}' } };

function sift(response: unknown, size: number) {
  const found: unknown[] = [];
  const sieve = new LogSieve((log) => found.push(log));
  const text = JSON.stringify(response);
  for (let at = 0; at < text.length; at += size) sieve.add(text.slice(at, at + size));
  return { found, rest: JSON.parse(sieve.end()) };
}

test.each<[string, (own: unknown[]) => unknown]>([
  ['a list', (own) => ({ id: 1, result: own })],
  ['a batch of receipts', (own) => [{ result: { logs: [] } }, { result: { logs: own, status: '0x1' } }, error]],
])('takes the logs out of %s, wherever the chunks end', (_, responseOf) => {
  for (let size = 1; size < 400; size += 1)
    expect(sift(responseOf(logs), size)).toEqual({ found: logs, rest: responseOf([]) });
});

test('keeps only the start of long data', () => {
  const { found } = sift([{ data: `0x${'ab'.repeat(1e6)}`, logIndex: '0x0' }], 65_536);
  expect(found).toEqual([{ data: `0x${'ab'.repeat(512)}`, logIndex: '0x0' }]);
});
