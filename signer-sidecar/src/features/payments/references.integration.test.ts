import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { areNewReferences } from '../nonces/new-references.ts';
import { hasReference } from './history-sources.ts';
import { unsavedWithReference } from './references.ts';

const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));
beforeAll(() => store.whenReady());
afterAll(() => store.close());

/** Returns those of the stored references that `wanted` does not find. */
async function missed(stored: string[], wanted: string): Promise<unknown[]> {
  await store.query('DELETE FROM payments');
  await store.query('INSERT INTO payments (transaction_id, reference) SELECT gen_random_uuid(), unnest($1::text[])', [
    stored,
  ]);
  return store.query(`SELECT reference FROM payments WHERE NOT ${hasReference('$1')}`, [wanted]);
}

test.each([
  [
    [
      'INV-1',
      'INV\u20111',
      'INV\u20131',
      'INV\u22121',
      'INV-\uff11',
      '\uff29NV\uff0d1',
      'INV-\u{1d7e3}',
      'INV-1\u2800',
    ],
  ],
  [['A 1', 'A\u00a01', 'A  1', 'A \ufe0f 1', '\u3164 A 1', '\u0410 1', '\u0391 1']],
  [['\u00c4', 'A\u0308', 'A\u034f\u0308', '\u04d2']],
  [["fi'1/2", '\ufb01\u20191\u22152']],
  [['請求\u30ac-1', '請求\uff76\uff9e\u30fc1']],
])('finds each of %j by any other', async (references) => {
  for (const wanted of references) expect(await missed(references, wanted)).toEqual([]);
});

test('ignores every invisible character and equates every space of Unicode', async () => {
  const all = Array.from({ length: 0xe1000 }, (_, point) => String.fromCodePoint(point));
  const around = (pattern: RegExp) => all.filter((each) => pattern.test(each)).map((each) => `A${each}1`);
  expect(await missed(around(/\p{Default_Ignorable_Code_Point}/u), 'A1')).toEqual([]);
  expect(await missed(around(/\p{Zs}/u), 'A 1')).toEqual([]);
});

test('keeps references apart that differ visibly or in case', async () => {
  const references = [
    'INV-1',
    'inv-1',
    'INV1',
    'INV 1',
    'INV_1',
    'INV--1',
    'INV-01',
    'INV-l',
    '\u00cdNV-1',
    '請求-1',
    '請書-1',
  ];
  for (const wanted of references) expect(await missed(references, wanted)).toHaveLength(references.length - 1);
});

test('finds a look-alike among the payments of the current batch', async () => {
  const unsaved = [undefined, 'inv-1', 'INV\u20111'].map((reference, at) => ({ id: String(at), reference }));
  expect(await unsavedWithReference(store, unsaved, 'INV-\uff11')).toBe('2');
});

test('calls a reference new only if no stored one and no other of the batch looks the same', async () => {
  await missed(['A-1', 'B\u20111'], 'A-1');
  const batch = ['A\u20131', 'B-1', 'C-1', 'C\u20111', 'D', 'D', 'a-1'];
  expect(await areNewReferences(store, batch)).toEqual([false, false, false, false, false, false, true]);
});
