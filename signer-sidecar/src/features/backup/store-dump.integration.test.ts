import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { dumpStore } from './store-dump.ts';

const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));

beforeAll(async () => {
  await store.whenReady();
  await store.query('CREATE TABLE history AS SELECT md5(n::text) FROM generate_series(1, 2000) n');
});
afterAll(() => store.close());

/** Also reports whether the database was free at the first write, and whether the event loop had turned by then. */
async function dump(maxPackedBytes?: number): Promise<{ text: string; first: object | undefined }> {
  const state = { isFree: false, hasYielded: false };
  let text = '';
  let first: object | undefined;
  setImmediate(() => (state.hasYielded = true));
  const watched = Object.assign(Object.create(store), {
    transaction: (work: () => Promise<void>) => store.transaction(work).then(() => (state.isFree = true)),
  });
  await dumpStore(
    watched,
    (lines) => {
      first ??= { ...state };
      text += lines;
    },
    maxPackedBytes,
  );
  return { text, first };
}

test('a small dump frees the database before it is read, and a large one streams the same lines', async () => {
  const [small, large] = [await dump(), await dump(40_000)];
  expect(small.first).toEqual({ isFree: true, hasYielded: true });
  expect(large.first).toMatchObject({ isFree: false });
  expect(large.text).toBe(small.text);
});

test('a reader that fails during a large dump frees the database', async () => {
  await expect(dumpStore(store, () => Promise.reject(new Error('gone')), 40_000)).rejects.toThrow('gone');
  expect((await dump()).text).toContain('"history":2000');
});
