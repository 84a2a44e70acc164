import { expect, test } from 'vitest';
import { quorumStatusOf } from './status.ts';

const record = (required: number, revision: number, id = 'own') => ({
  id,
  required,
  revision,
  version: '',
  administrators: [],
});
const loaded = { database: 'earlier' };

test.each([
  ['no record', undefined, undefined, {}, 'off 0'],
  ['a quorum that the operator has yet to record', record(2, 1), undefined, {}, 'on 2'],
  ['a quorum that was just turned off', record(0, 5), record(2, 4), {}, 'off 0'],
  ['a new database', undefined, record(2, 4), {}, 'unaccepted 2'],
  ['a new database after the quorum was turned off', undefined, record(0, 5), {}, 'off 0'],
  ['an older copy with the same identity', record(2, 3), record(3, 4), {}, 'unaccepted 3'],
  ['a copy from a time when it was off', record(0, 3), record(2, 4), {}, 'unaccepted 2'],
  ['the latest backup', record(2, 4), record(2, 4), loaded, 'unaccepted 2'],
  ["a backup without the operator's record", record(2, 4), undefined, loaded, 'unaccepted 2'],
  ['a backup from a time when it was on', record(2, 4), record(0, 5), loaded, 'unaccepted 2'],
  ['the database of an unrelated quorum', record(0, 9, 'other'), record(2, 4), {}, 'unaccepted 2'],
  ["another signer's database", record(2, 4), undefined, { signers: ['first'] }, 'unaccepted 2'],
])('decides for %s', (_, inside, outside, place, expected) => {
  const stored = inside && { record: inside, database: 'one', signers: ['signer'], ...place };
  const status = quorumStatusOf(stored, { database: 'one', signer: 'signer' }, outside);
  expect(`${status.kind} ${status.record.required}`).toBe(expected);
});
