import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LEDGER_QUERIES } from '@quorum-operator/common/contracts/ledger-queries.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { silent } from '../../../test/ledger/ledger-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';

let store: EmbeddedStore;
beforeAll(async () => {
  store = new EmbeddedStore('memory://', silent);
  await store.whenReady();
});
afterAll(() => store.close());

test.each(LEDGER_QUERIES)(
  'documents each column of ledger_%s in the database and in docs/logging.md',
  async (queryName) => {
    const rows = await store.query<{ name: string; comment: string | null }>(
      `SELECT a.attname AS name, col_description(a.attrelid, a.attnum) AS comment FROM pg_attribute a
     WHERE a.attrelid = $1::regclass AND a.attnum > 0 AND NOT a.attisdropped`,
      [`ledger_${queryName}`],
    );
    expect(rows.length).toBeGreaterThan(4);
    const page = readFileSync(join(import.meta.dirname, '../../../../docs/logging.md'), 'utf8');
    const line = page.split('\n').find((one) => one.startsWith(`| \`${queryName}\` |`))!;
    for (const { name, comment } of rows) {
      expect(comment, name).toMatch(/\w/);
      expect(line, name).toContain(`\`${name}\``);
    }
  },
);
