import { setTimeout as sleep } from 'node:timers/promises';
import { sha256 } from '@quorum-operator/common/formats/audit/chain.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { KEY, restore, TestLog } from '../../../test/audit/audit-fixture.ts';
import { silent } from '../../../test/ledger/ledger-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { modificationCounters, verifySignatures, verifyStored } from './verify-stored.ts';

/** Two chains, one of which starts with format 1 entries, and six checkpoints. */
const log = new TestLog();
for (let round = 0; round < 6; round += 1) {
  for (let entry = 0; entry < 4; entry += 1) {
    if (round === 0) log.format1Entry('n1');
    else log.entry('n1', `${round}${entry}`);
    log.entry('n2', `${round}${entry}`);
  }
  log.checkpoint();
}

/** Ways for the table owner to tamper, each with the highest position at which verification reports it. */
const changes: [what: string, sql: string, at: { writer?: string; sequence?: number; checkpoint?: number }][] = [
  [
    'a changed old entry',
    `UPDATE audit SET entry = replace(entry, 'alice', 'malice') WHERE writer = 'n1' AND sequence = 6`,
    { writer: 'n1', sequence: 6 },
  ],
  [
    'a changed format 1 entry',
    `UPDATE audit SET entry = replace(entry, 'alice', 'malice') WHERE writer = 'n1' AND sequence = 2`,
    { writer: 'n1', sequence: 2 },
  ],
  [
    'a changed and rehashed entry',
    `UPDATE audit SET entry = replace(entry, 'alice', 'malice'), hash = encode(sha256(convert_to(replace(entry, 'alice', 'malice'), 'UTF8')), 'hex')
     WHERE writer = 'n2' AND sequence = 6`,
    { writer: 'n2', sequence: 6 },
  ],
  [
    'a rehashed entry whose successor has a matching `previous` column',
    `WITH changed AS (SELECT sequence, replace(entry, 'alice', 'malice') AS entry FROM audit WHERE writer = 'n2' AND sequence = 6),
       hashed AS (SELECT *, encode(sha256(convert_to(entry, 'UTF8')), 'hex') AS hash FROM changed)
     UPDATE audit AS a SET entry = CASE a.sequence WHEN 6 THEN h.entry ELSE a.entry END,
       hash = CASE a.sequence WHEN 6 THEN h.hash ELSE a.hash END, previous = CASE a.sequence WHEN 7 THEN h.hash ELSE a.previous END
     FROM hashed AS h WHERE writer = 'n2' AND a.sequence IN (6, 7)`,
    { writer: 'n2', sequence: 7 },
  ],
  [
    'a rehashed entry whose successor has a null `previous` column',
    `ALTER TABLE audit ALTER COLUMN previous DROP NOT NULL; UPDATE audit SET previous = NULL WHERE writer = 'n2' AND sequence = 7; UPDATE audit SET entry = 'x', hash = encode(sha256('x'), 'hex') WHERE writer = 'n2' AND sequence = 6`,
    { writer: 'n2', sequence: 7 },
  ],
  ['a removed entry', `DELETE FROM audit WHERE writer = 'n2' AND sequence = 9`, { writer: 'n2', sequence: 8 }],
  ['a removed first entry', `DELETE FROM audit WHERE writer = 'n2' AND sequence = 1`, { writer: 'n2', sequence: 4 }],
  ['a removed last entry', `DELETE FROM audit WHERE writer = 'n2' AND sequence = 24`, { writer: 'n2', sequence: 23 }],
  ['a removed chain', `DELETE FROM audit WHERE writer = 'n2'`, { writer: 'n2', sequence: 24 }],
  [
    'an entry moved to another chain',
    `UPDATE audit SET writer = 'n3' WHERE writer = 'n2' AND sequence = 9`,
    { writer: 'n2', sequence: 8 },
  ],
  [
    'two swapped entries',
    `UPDATE audit AS a SET entry = b.entry, hash = b.hash, previous = b.previous
     FROM audit AS b WHERE a.writer = 'n1' AND b.writer = 'n1' AND a.sequence + b.sequence = 25 AND a.sequence IN (12, 13)`,
    { writer: 'n1', sequence: 13 },
  ],
  ['a removed checkpoint', 'DELETE FROM audit_checkpoints WHERE number = 3', { checkpoint: 2 }],
  ['a removed last checkpoint', 'DELETE FROM audit_checkpoints WHERE number = 6', { checkpoint: 5 }],
  [
    'a changed checkpoint',
    `UPDATE audit_checkpoints SET checkpoint = replace(checkpoint, '"n2"', '"n4"') WHERE number = 3`,
    { checkpoint: 3 },
  ],
];

const stores: [string, () => Promise<{ store: Store; stop(): Promise<void> }>][] = [
  [
    'the embedded database',
    async () => {
      const store = new EmbeddedStore('memory://', silent);
      return { store, stop: () => store.close() };
    },
  ],
  [
    'Postgres',
    async () => {
      const server = await TestPostgres.start();
      const store = new PostgresStore(server.config, silent);
      const stop = async () => {
        await store.close();
        await server.stop();
      };
      return { store, stop };
    },
  ],
];

describe.each(stores.slice(0, postgresBinaries() === undefined ? 1 : 2))('verification in %s', (_, open) => {
  let store: Store;
  let stop = async () => {};

  beforeAll(async () => {
    ({ store, stop } = await open());
    await store.whenReady();
    await restore(store, log.end());
  });
  afterAll(() => stop());

  const verify = async (queries: Queries, rowsAtOnce: number) => {
    let faults = 0;
    const locations = [];
    for await (const part of verifyStored(queries, log.checkpoints.at(-1)!, rowsAtOnce)) {
      faults += part.faults;
      if (part.fault !== undefined) locations.push(part.fault);
    }
    return { faults, places: locations };
  };

  test('finds no fault in an intact log at any batch size', async () => {
    for (const rows of [1, 3, 4, 100]) expect(await verify(store, rows)).toEqual({ faults: 0, places: [] });
  });

  // Must run before the tampering tests, whose changes reach the statistics late.
  test('counts deleted rows as modifications, but not inserted rows', async () => {
    const before = await modificationCounters(store);
    const more = new TestLog();
    more.entry('n9');
    await restore(store, more.end());
    // Postgres updates its statistics after at least one second, or ten on an idle connection.
    await sleep(1_500);
    expect(await modificationCounters(store)).toBe(before);
    await store.query(`DELETE FROM audit WHERE writer = 'n9'`);
    await vi.waitFor(async () => expect(await modificationCounters(store)).not.toBe(before), { timeout: 20_000 });
  });

  test.each(changes)('detects and locates %s', async (_, sql, at) => {
    const undone = new Error('put back');
    const work = store.transaction(async (queries) => {
      for (const statement of sql.split('; ')) await queries.query(statement);
      const { places: locations } = await verify(queries, 5);
      expect(locations[0]).toMatchObject(at);
      for (const rows of [1, 3, 100]) expect((await verify(queries, rows)).faults).toBeGreaterThan(0);
      throw undone;
    });
    await expect(work).rejects.toBe(undone);
    expect((await verify(store, 5)).faults).toBe(0);
  });

  test('detects a rewritten chain whose head differs from the signed head', async () => {
    const undone = new Error('put back');
    const forged = new TestLog();
    for (let entry = 0; entry < 24; entry += 1) forged.entry('n2', entry === 5 ? '1000' : '0');
    forged.checkpoint();
    const work = store.transaction(async (queries) => {
      await queries.query(`DELETE FROM audit WHERE writer = 'n2'`);
      await restore(queries, forged.lines.slice(0, 24));
      expect((await verify(queries, 5)).places[0]).toMatchObject({ writer: 'n2', sequence: 24 });
      throw undone;
    });
    await expect(work).rejects.toBe(undone);
  });

  test('fetches no audit entry from the database', async () => {
    const results: object[][] = [];
    const query: Queries['query'] = async <Row extends object>(sql: string, parameters?: unknown[]) => {
      const rows = await store.query<Row>(sql, parameters);
      results.push(rows);
      return rows;
    };
    await verify({ query }, 10);
    expect(results).toHaveLength(1 + 3 + 3);
    expect(JSON.stringify(results.flat())).not.toContain('alice');
    expect(results.every((rows) => rows.length === 1)).toBe(true);
  });

  test('detects a wrong signature only when its checkpoint is in the checked range', async () => {
    const faults = async (queries: Queries, to: number, count: number) => {
      const found = [];
      for await (const fault of verifySignatures(queries, to, count))
        if (fault !== undefined) found.push(fault.checkpoint);
      return found;
    };
    expect(await faults(store, 6, 10)).toEqual([]);
    const other = KEY.sign(`0x${sha256('something else')}`).serialized;
    const good = log.checkpoints[2]!.signature;
    await store.query('UPDATE audit_checkpoints SET signature = $1 WHERE number = 3', [other]);
    expect(await faults(store, 6, 3)).toEqual([]);
    expect(await faults(store, 3, 3)).toEqual([3]);
    await store.query('UPDATE audit_checkpoints SET signature = $1 WHERE number = 3', [good]);
    expect(await faults(store, 3, 3)).toEqual([]);
  });
});
