import { expect, test } from 'vitest';
import { fileProgress } from './file-outcome.ts';

test.each([
  [{ paid: 2 }, false, 'paid'],
  [{ paid: 1, unpaid: 1 }, true, 'paying'],
  [{ paid: 1, sent: 1 }, false, 'paying'],
  [{ paid: 1, sent: 1, unpaid: 1 }, false, 'partly_paid'],
  [{ paid: 1, unknown: 1 }, false, 'unknown'],
  [{ sent: 1, unpaid: 1 }, false, 'unknown'],
  [{ unpaid: 2 }, false, 'unpaid'],
])('reports the rows %j, with a live run: %s, as %s', (rows, isPaying, progress) => {
  expect(fileProgress({ paid: 0, sent: 0, unknown: 0, unpaid: 0, ...rows }, isPaying)).toBe(progress);
});
