import { expect, test } from 'vitest';
import { type Decision, decide, switchesClosed } from './decide.ts';
import type { Expected } from './expectation.ts';
import type { Found, IdentityRow } from './rows.ts';

const row = (changes: Partial<IdentityRow>): IdentityRow => ({
  id: 'a',
  replaces: null,
  loaded: false,
  loadedFrom: null,
  compared: true,
  closed: false,
  switchedAt: 0,
  minWriter: 0,
  accounts: ['0x1'],
  ...changes,
});

function inFile(id: string | undefined, create = false): Expected {
  return { id, create, file: { id, create, closed: false, modifiedAt: 1 } };
}

test.each<[string, Found, Expected, Decision]>([
  ['an empty database of a new signer', 'empty', inFile(undefined, true), { kind: 'own' }],
  ['an empty database at an upgrade', 'empty', inFile(undefined), { kind: 'empty' }],
  ['an empty database after one was adopted', 'empty', { id: 'a', create: true }, { kind: 'empty' }],
  ['the schema of an earlier release at an upgrade', 'unnamed', inFile(undefined), { kind: 'own' }],
  ['the schema of an earlier release later', 'unnamed', inFile('a'), { kind: 'foreign' }],
  ['a database with data after an abandon', row({}), inFile(undefined, true), { kind: 'own', compare: true }],
  ['the expected database', row({}), inFile('a'), { kind: 'own' }],
  ['another database with the same accounts', row({ id: 'b' }), inFile('a'), { kind: 'foreign' }],
  ['a loaded database', row({ id: 'b', loaded: true }), inFile('a'), { kind: 'own', accept: { replaces: 'a' } }],
  [
    'a loaded database of another signer',
    row({ id: 'b', loaded: true, accounts: ['0x2'] }),
    inFile('a'),
    { kind: 'foreign' },
  ],
  [
    'a loaded copy from before every key was replaced',
    row({ id: 'b', loaded: true, loadedFrom: 'a', accounts: ['0x2'] }),
    inFile('a'),
    { kind: 'own', accept: { replaces: 'a' } },
  ],
  ['a loaded database that the operator has named', row({ loaded: true }), inFile('a'), { kind: 'own', accept: {} }],
  [
    'a replacement that the operator has not recorded yet',
    row({ id: 'b', replaces: 'a' }),
    inFile('a'),
    { kind: 'own' },
  ],
  ['a replacement after another one was recorded', row({ id: 'b', replaces: 'a' }), inFile('c'), { kind: 'foreign' }],
])('decides on %s', (_name, found, expected, decision) => {
  expect(decide(found, expected, ['0x1'])).toEqual(decision);
});

test.each([
  ['closes the database that the file names', {}, { id: 'a', closed: true, modifiedAt: 1 }, true],
  ['does not close its replacement', { id: 'b', replaces: 'a' }, { id: 'a', closed: true, modifiedAt: 1 }, false],
  ['reopens for a newer file', { closed: true, switchedAt: 2 }, { id: 'a', closed: false, modifiedAt: 3 }, true],
  [
    'does not reopen for an older file',
    { closed: true, switchedAt: 2 },
    { id: 'a', closed: false, modifiedAt: 1 },
    false,
  ],
])('%s', (_name, changes, file, switches) => {
  expect(switchesClosed(row(changes), { ...file, create: false })).toBe(switches);
});
