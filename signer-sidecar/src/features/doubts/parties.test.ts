import { expect, test } from 'vitest';
import { compareParties } from './parties.ts';

/** A key is its Tessera's letter and a generation. The Tesseras of x and y are outside the cluster, and a sends. */
const tesseras = [
  { organization: 'alpha', name: 'main', keys: ['a2', 'a1'] },
  { organization: 'alpha', name: 'second', keys: ['s1'] },
  { organization: 'bravo', name: 'main', keys: ['b2', 'b1'] },
  { organization: 'charlie', name: 'main', keys: ['c1'] },
  { organization: 'remote', name: 'tm.example' },
].map((state) => ({ ...state, url: '' }));

const created = (...others: string[]) => ({ sent: true, own: ['a1'], others });
const received = (creator: string) => ({ sent: false, own: ['a1'], others: [creator] });

test.each([
  ['the parties of the creation', created('b1', 'x1'), [], ['x1', 'b1'], [], []],
  ['no party, and names its current key', created('b1'), [], [], ['b2'], []],
  ['another party instead', created('b1'), [], ['c1'], ['b2'], ['c1']],
  ['a party too many', created(), [], ['x1'], [], ['x1']],
  ["the organization's other Tessera, which is no party", created('b1'), [], ['b1', 's1'], [], ['s1']],
  ['own keys', created('b1'), [], ['a1', 'a2', 'b1'], [], []],
  ['a rotated key', created('b1'), [], ['b2'], [], []],
  ['both keys of a party', created('b1'), [], ['b1', 'b2'], [], []],
  ['a remote key that may be a rotated one', created('x1'), [], ['x2'], [], []],
  ['a remote key that has sent since its rotation', created('x1'), ['x2'], ['x2'], [], []],
  ['one remote key for two parties', created('x1', 'y1'), [], ['x2'], ['x1', 'y1'], []],
  ['a remote key instead of a local party', created('b1'), [], ['x1'], ['b2'], ['x1']],
  ['a sender that the creation lacks', created('b1'), ['c1'], ['b1', 'c1'], [], []],
  ['only the parties of the creation, although another has sent', created('b1'), ['c1'], ['b1'], [], []],
  ['not the creator', received('b1'), [], [], ['b2'], []],
  ['parties that a recipient cannot know', received('b1'), [], ['b1', 'c1', 'x1'], [], []],
  ['the creator, but not another sender', received('b1'), ['b2', 'c1'], ['b1'], ['c1'], []],
  ['the later key of a remote creator', received('x1'), ['x1', 'x2'], ['x2'], [], []],
  ['no sender of a contract whose creation is unknown', undefined, ['c1'], ['b1'], ['c1'], []],
  ['anyone without evidence', undefined, [], ['c1'], [], []],
])('compares a transaction that names %s', (_, creation, senders, privateFor, omitted, added) => {
  const found = compareParties(
    { privateFor },
    { tessera: 'main', creation, senders },
    { organization: 'alpha', tesseras },
  );
  expect([found.omitted, found.added].map((parties) => parties.map(({ key }) => key))).toEqual([omitted, added]);
});
