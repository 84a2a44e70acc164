import { hash } from 'node:crypto';
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { canonicalPolicies } from '@quorum-operator/common/policies/document.ts';
import fc from 'fast-check';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { policyVersion, storeVersion } from '../../../features/policies/history.ts';
import { EmbeddedStore } from '../embedded.ts';
import { migrateTo, NEWEST_MIGRATION } from '../migrate.ts';
import type { Queries } from '../store.ts';

const payee = (n: number, name = `Payee ${n}`): Payee => ({ name, address: `0x${String(n).padStart(40, 'a')}` });
const many = Array.from({ length: 200 }, (_, n) => payee(n));
const documentOf = (payees: readonly Payee[], selfServicePayees?: true): string =>
  canonicalPolicies([], { payees: payees.length > 0 ? payees : undefined, selfServicePayees });

/** Names that contain the separators of a document. */
const ODD = ['"}],"policies":', ',{"address":', 'x,{', 'Müller \\ 株式会社 😀', 'half \ud83d'].map((name, n) =>
  payee(900 + n, name),
);
const STORED = [
  documentOf([]),
  documentOf(many),
  documentOf([...many.slice(1), payee(500, 'Payee 0')]),
  documentOf([...many.slice(1, 100), ...ODD, ...many.slice(100)], true),
  documentOf([], true),
];

let store: EmbeddedStore;
const run = <T>(work: (queries: Queries) => Promise<T>): Promise<T> => store.unguarded(work);
const countSpans = async (queries: Queries, organization: string): Promise<number> =>
  (await queries.query('SELECT FROM payee_spans WHERE organization = $1', [organization])).length;

beforeAll(async () => {
  store = new EmbeddedStore('memory://', pino({ level: 'silent' }), { migrates: false });
  await store.whenReady();
  await store.unguarded(async (queries, exec) => {
    await migrateTo(queries, exec, 42);
    for (const [n, document] of STORED.entries())
      for (const organization of ['alpha', 'bravo'])
        await queries.query('INSERT INTO policies VALUES ($1, $2, $3, to_timestamp($4::int))', [
          organization,
          hash('sha256', document),
          document,
          n,
        ]);
    await exec('UPDATE database_identity SET closed = true');
    await migrateTo(queries, exec, NEWEST_MIGRATION);
    await exec('UPDATE database_identity SET closed = false');
  });
}, 120_000);
afterAll(() => store.close());

test('keeps the bytes and the time of each version of a closed database, and stores only the changed payees', () =>
  run(async (queries) => {
    for (const [n, document] of STORED.entries()) {
      const version = hash('sha256', document);
      expect(await policyVersion(queries, 'bravo', version)).toEqual({
        version,
        document,
        firstUsedAt: new Date(n * 1_000).toISOString(),
      });
    }
    expect(await countSpans(queries, 'bravo')).toBe(many.length + 1 + ODD.length);
  }));

test("refuses the write of a gateway of 0.7.0 with a read-only server's error", async () => {
  const sql = "INSERT INTO policies (organization, hash, document) VALUES ('alpha', 'h', '[]') ON CONFLICT DO NOTHING";
  await expect(run((queries) => queries.query(sql))).rejects.toThrow('outdated');
});

test('returns each version after any edits of the order, and after a return to an earlier version', () =>
  run(async (queries) => {
    const documents = fc
      .sample(fc.shuffledSubarray([...many.slice(0, 6), ...ODD]), { seed: 1, numRuns: 30 })
      .map((list) => documentOf(list));
    for (const document of [...documents, ...documents.slice(0, 5)]) await storeVersion(queries, 'orders', document);
    const rows = await queries.query<{ document: string }>(
      "SELECT document FROM policies WHERE organization = 'orders'",
    );
    expect(rows.map(({ document }) => document).sort()).toEqual([...new Set(documents)].sort());
  }));

test('stores about one entry for each payee that is inserted at the same place', () =>
  run(async (queries) => {
    const list = many.slice(0, 100);
    for (let n = 0; n < 60; n += 1) {
      list.splice(50 + n, 0, payee(1_000 + n));
      await storeVersion(queries, 'inserts', documentOf(list));
    }
    expect((await policyVersion(queries, 'inserts', hash('sha256', documentOf(list))))?.document).toBe(
      documentOf(list),
    );
    expect(await countSpans(queries, 'inserts')).toBeLessThan(170);
  }));
