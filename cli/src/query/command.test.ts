import { expect, test } from 'vitest';
import { renderResult } from './command.ts';

test('renders results as a table with the time range and the last observed block', () => {
  const rows = [
    { account: '0xa', public: 3, last_seen: null },
    { account: '0xbb', public: 12, last_seen: '2026-01-31T11:59:00.000Z' },
  ];
  const result = {
    question: 'accounts',
    organization: 'alpha',
    since: '2026-01-31T00:00:00Z',
    block: 7,
    missing: [] as [],
    rows,
    more: true,
  } as const;
  expect(renderResult({ ...result, rows }).split('\n')).toEqual([
    'accounts of alpha, 2026-01-31T00:00:00Z to now, observed up to block 7',
    'ACCOUNT  PUBLIC  LAST SEEN',
    '0xa      3       -',
    '0xbb     12      2026-01-31T11:59:00.000Z',
    'More rows are available. Raise --limit, or narrow the time range.',
    '',
  ]);
  expect(renderResult({ ...result, rows: [], more: false })).toContain('No results.');
});

test('lists the blocks that a result leaves out, also when it has no rows', () => {
  const missing = [
    { from: 0, to: 99, after: null, before: '2025-01-01T00:00:00.000Z', pending: false },
    { from: 500, to: 600, after: '2025-02-01T00:00:00.000Z', before: null, pending: true },
  ];
  const text = renderResult({ question: 'rates', organization: 'alpha', block: 600, missing, rows: [], more: false });
  expect(text.split('\n').slice(1, 3)).toEqual([
    expect.stringMatching(/blocks 0 to 99 \(before 2025-01-01T.*retention/),
    expect.stringMatching(/blocks 500 to 600 \(after 2025-02-01T.*not stored yet/),
  ]);
});
