import { Readable } from 'node:stream';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { TokenUnits } from '../../adapters/geth/token-units.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { loadDatabase } from '../backup/load.ts';
import { dumpStore } from '../backup/store-dump.ts';
import { setClosed } from '../database/rows.ts';
import { insertFreeze } from '../freezes/rows.ts';
import { reopen } from '../repair/rows.ts';
import { markInDoubt } from '../replacements/rows.ts';
import { insertTransactions, markMined } from '../transactions/rows.ts';
import { checkPayments } from './checks.ts';
import { type FeedQuery, readFeed } from './feed.ts';
import { eventRoutes } from './routes.ts';
import { insertEvents, pruneEvents, publishEvents } from './rows.ts';

const log = pino({ level: 'silent' });
const address = `0x${'ab'.repeat(20)}`;
const chain = undefined as never;

describe.skipIf(!postgresBinaries())('the event feed (Postgres)', { timeout: 120_000 }, () => {
  let postgres: TestPostgres;
  let store: Store;
  const cleanUps: (() => unknown)[] = [];

  async function connect(server: TestPostgres) {
    const opened = new PostgresStore(server.config, log);
    cleanUps.unshift(
      () => opened.close(),
      () => server.stop(),
    );
    await opened.whenReady();
    return opened;
  }
  beforeEach(async () => {
    postgres = await TestPostgres.start();
    store = await connect(postgres);
    await store.query("INSERT INTO accounts VALUES ($1, 'default', '01', 1, 'a', 'b')", [address]);
  }, 60_000);
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0)) await cleanUp();
  });

  const receive = (queries: Queries, ...references: string[]) =>
    insertEvents(
      queries,
      references.map((reference) => ({ type: 'funds.received', address, occurrence: reference, data: { reference } })),
    );
  async function read(after?: string, more: Partial<FeedQuery> = {}) {
    await publishEvents(store);
    const page = await readFeed(
      {
        store,
        chain,
        state: undefined,
        log,
        units: new TokenUnits(chain),
        accounts: undefined as never,
        policies: undefined,
      },
      { after, limit: 100, ...more },
    );
    return { ...page, names: page.events.map(({ type, data }) => data.reference ?? type) };
  }
  const refusal = (after: string) =>
    read(after).then(
      () => 'none',
      ({ data }) => data.reason,
    );

  async function restore() {
    let text = '';
    await dumpStore(store, (lines) => (text += lines));
    const target = new EmbeddedStore('memory://', log, { migrates: false });
    cleanUps.push(() => target.close());
    await target.whenReady();
    const lines = Readable.from(text.trim().split('\n'));
    await target.unguarded((queries, exec) => loadDatabase(queries, lines, { exec }));
    store = target;
  }

  test('delivers an event that was written first and committed last', async () => {
    const early = await store.transaction(async (slow) => {
      await receive(slow, 'slow');
      await receive(store, 'fast');
      return read();
    });
    expect([early.names, (await read(early.next)).names]).toEqual([['fast'], ['slow']]);
  });

  test('gives concurrent readers the same order', async () => {
    async function follow() {
      const names: string[] = [];
      for (let page = await read(); names.push(...page.names) < 200; ) page = await read(page.next);
      return names;
    }
    const write = async (writer: string) => {
      for (let at = 0; at < 100; at += 1) await receive(store, writer + at);
    };
    const [one, other] = await Promise.all([follow(), follow(), write('a'), write('b')]);
    expect(new Set(one).size).toBe(200);
    expect(other).toEqual(one);
  });

  test('pages through a filter without skipping an event', async () => {
    await receive(store, ...Array.from({ length: 1_200 }, (_, at) => String(at)));
    await insertFreeze(store, address, { issuer: 'i', subject: 's' }, undefined);
    const first = await read(undefined, { types: ['funds.received'], limit: 2 });
    expect((await read(first.next, { limit: 1 })).names).toEqual(['2']);
    const types = ['account.frozen'];
    const empty = await read(undefined, { types });
    expect(empty).toMatchObject({ names: [], more: true });
    expect(await read(empty.next, { types })).toMatchObject({ names: types, more: false });
  });

  test('refuses a cursor before deleted events, but not one at the end of an idle feed', async () => {
    const start = await read();
    await receive(store, 'a', 'b', 'c');
    await publishEvents(store);
    await store.query('UPDATE events SET published = published - 29 * 86400e6');
    expect(await pruneEvents(store, 2 ** 30)).toBe(false);
    await store.query('UPDATE events SET published = published - 2 * 86400e6');
    const { events, next } = await read();
    await pruneEvents(store, 2 ** 30);
    await receive(store, 'd');
    expect([await refusal(start.next), await refusal(events[0]!.cursor)]).toEqual(['cursor_expired', 'cursor_expired']);
    expect((await read(next)).names).toEqual(['d']);
  });

  test('deletes the oldest events beyond the size limit, and refuses their cursors', async () => {
    await receive(store, ...'abcdef');
    const { events } = await read();
    await pruneEvents(store, 1_200);
    expect((await read()).names).toEqual(['d', 'e', 'f']);
    expect(await refusal(events[1]!.cursor)).toBe('cursor_expired');
  });

  test('ends a long poll when its client has left', async () => {
    let reads = 0;
    const request = { query: new URLSearchParams('wait=60'), hasLeft: () => ++reads === 2 };
    await eventRoutes({ store } as never)[0]!.handle(request as never);
    expect(reads).toBe(2);
  });

  test('refuses a cursor whose position a failover lost, also once it is given out again', async () => {
    await receive(store, 'a');
    const kept = await read();
    const standby = await postgres.replica();
    await standby.sql('SELECT pg_promote()');
    await receive(store, 'b', 'c');
    const lost = await read(kept.next);
    await postgres.kill();
    store = await connect(standby);
    expect(await refusal(lost.next)).toBe('cursor_lost');
    await receive(store, 'x', 'c');
    expect(await refusal(lost.next)).toBe('cursor_lost');
    expect((await read(kept.next)).events[1]!.id).toBe(lost.events[1]!.id);
  });

  test('keeps cursors across a move, refuses them after a restore, and keeps the ids in both', async () => {
    await insertFreeze(store, address, { issuer: 'i', subject: 's' }, undefined);
    const { next, events } = await read();
    await receive(store, 'unpublished');
    await store.transaction((queries) => setClosed(queries, true, 1));
    await restore();
    await receive(store, 'new');
    expect((await read(next)).names).toEqual(['unpublished', 'new']);
    await restore();
    expect(await refusal(next)).toBe('cursor_lost');
    expect((await read()).events).toMatchObject([{ id: events[0]!.id }, {}, {}]);
  });

  test('reports a payment again under new ids after its block is lost, and never calls one in doubt mined', async () => {
    const id = crypto.randomUUID();
    const row = {
      id,
      address,
      nonce: 0,
      requestHash: '',
      raw: '0x',
      hash: '0x01',
      issuer: 'i',
      subject: 's',
      node: 'n',
    };
    await insertTransactions(store, [{ ...row, purpose: 'request', payment: { amount: '1', recipient: address } }]);
    const check = () => checkPayments({ store, chain, state: undefined, log });
    for (const _ of [1, 2]) {
      await markMined(store, [{ id, blockNumber: 7, receiptStatus: 1 }]);
      await Promise.all([check(), check()]);
      await reopen(store, [id]);
    }
    await store.transaction((queries) => markInDoubt(queries, id, '0x02'));
    await check();
    const { names, events } = await read();
    expect(names.join(' ').replaceAll('payment.', '')).toBe(
      'signed mined paid reopened mined paid reopened replaced unconfirmed',
    );
    expect(new Set(events.map((event) => event.id)).size).toBe(events.length);
  });
});
