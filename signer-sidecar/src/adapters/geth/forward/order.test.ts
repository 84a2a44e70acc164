import { describe, expect, test } from 'vitest';
import { inOrder, isBehind, type NodeView } from './order.ts';

const node = (name: string, number: number | undefined, more: Partial<NodeView> = {}): NodeView => ({
  name,
  own: name === 'own',
  up: true,
  head: number === undefined ? undefined : { number, time: 1_000_000 + number * 2 },
  ...more,
});

describe('node order', () => {
  test.each([
    [
      'prefers the local node when others are only slightly ahead',
      [node('a', 103), node('own', 100), node('b', 105)],
      ['own', 'b', 'a'],
    ],
    [
      'prefers the highest other node when the local node is behind',
      [node('own', 90), node('a', 99), node('b', 100)],
      ['b', 'a', 'own'],
    ],
    ['puts the local node last when it is down', [node('own', 100, { up: false }), node('a', 100)], ['a', 'own']],
    ['prefers the local node while no head is known', [node('a', undefined), node('own', undefined)], ['own', 'a']],
    ['prefers a node with a known head to one without', [node('a', undefined), node('b', 3)], ['b', 'a']],
    [
      'prefers a lagging node to one that is down',
      [node('a', 100, { up: false }), node('own', 1), node('b', 100)],
      ['b', 'own', 'a'],
    ],
    ['treats a new local node without blocks as behind', [node('own', 0), node('a', 1000)], ['a', 'own']],
    [
      'prefers a node with Tessera to a validator that is slightly ahead, unless it lags',
      [node('validator', 105), node('member', 103, { tessera: 't' }), node('old', 80, { tessera: 't' })],
      ['member', 'validator', 'old'],
    ],
    ['prefers the local node when all heads are equal', [node('own', 7), node('a', 7)], ['own', 'a']],
  ])('%s', (_, nodes, order) => {
    expect(inOrder(nodes).map(({ name }) => name)).toEqual(order);
  });

  test('excludes nodes that use another Tessera', () => {
    const members = ['ours', 'theirs'].map((tessera) => node(tessera, 100, { tessera }));
    const nodes = [node('own', 1), ...members, node('validator', 100)];
    expect(inOrder(nodes, 'ours').map(({ name }) => name)).toEqual(['ours', 'validator', 'own']);
    expect(inOrder(nodes)).toHaveLength(4);
  });

  test('counts a node one block back as behind if that block is much older', () => {
    expect(isBehind({ number: 9, time: 1_000 }, { number: 10, time: 1_600 })).toBe(true);
    expect(isBehind({ number: 9, time: 1_000 }, { number: 10, time: 1_002 })).toBe(false);
    expect(isBehind({ number: 10, time: 1_000 }, { number: 10, time: 1_600 })).toBe(false);
  });
});
