import { statfsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { sizeLimit } from './size-limit.ts';

const { blocks, bsize } = statfsSync(import.meta.dirname);

test.each([
  [
    'half of the volume of an embedded database',
    { kind: 'embedded', directory: import.meta.dirname },
    {},
    (blocks * bsize) / 2,
  ],
  ["nothing on the user's Postgres", { host: 'db.example.com' }, {}, Number.POSITIVE_INFINITY],
  ['the configured size', { host: 'db.example.com' }, { maxBytes: 7 }, 7],
])('limits the ledger to %s', (_, database, ledger, bytes) => {
  expect(sizeLimit({ ledger, signer: { database } } as never)).toBe(bytes);
});
