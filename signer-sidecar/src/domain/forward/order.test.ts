import { describe, expect, test } from 'vitest';
import { inOrder, isBehind, type NodeView } from './order.ts';

const node = (name: string, number: number | undefined, more: Partial<NodeView> = {}): NodeView => ({
  name,
  own: name === 'own',
  up: true,
  head: number === undefined ? undefined : { number, time: 1_000_000 + number * 2 },
  ...more,
});

describe('which node is asked first', () => {
  test.each([
    [
      'the own one, though others are a little ahead',
      [node('a', 103), node('own', 100), node('b', 105)],
      ['own', 'b', 'a'],
    ],
    [
      'the highest other, when the own one is behind',
      [node('own', 90), node('a', 99), node('b', 100)],
      ['b', 'a', 'own'],
    ],
    ['another, when the own one is down; it last', [node('own', 100, { up: false }), node('a', 100)], ['a', 'own']],
    ['the own one while nothing is known of any', [node('a', undefined), node('own', undefined)], ['own', 'a']],
    ['one that is known before one that is not', [node('a', undefined), node('b', 3)], ['b', 'a']],
    [
      'one that is up and behind before one that is down',
      [node('a', 100, { up: false }), node('own', 1), node('b', 100)],
      ['b', 'own', 'a'],
    ],
    ['a fresh own node without blocks is behind', [node('own', 0), node('a', 1000)], ['a', 'own']],
    [
      'one that knows private contracts, though validators are a little ahead; not when it is behind',
      [node('validator', 105), node('member', 103, { tessera: 't' }), node('old', 80, { tessera: 't' })],
      ['member', 'validator', 'old'],
    ],
    ['when all stand still, the own one', [node('own', 7), node('a', 7)], ['own', 'a']],
  ])('%s', (_, nodes, order) => {
    expect(inOrder(nodes).map(({ name }) => name)).toEqual(order);
  });

  test('none that would show the private contracts of another manager', () => {
    const members = ['ours', 'theirs'].map((tessera) => node(tessera, 100, { tessera }));
    const nodes = [node('own', 1), ...members, node('validator', 100)];
    expect(inOrder(nodes, 'ours').map(({ name }) => name)).toEqual(['ours', 'validator', 'own']);
    expect(inOrder(nodes)).toHaveLength(4);
  });

  test('few blocks are much time where the chain pauses', () => {
    expect(isBehind({ number: 9, time: 1_000 }, { number: 10, time: 1_600 })).toBe(true);
    expect(isBehind({ number: 9, time: 1_000 }, { number: 10, time: 1_002 })).toBe(false);
    expect(isBehind({ number: 10, time: 1_000 }, { number: 10, time: 1_600 })).toBe(false);
  });
});
