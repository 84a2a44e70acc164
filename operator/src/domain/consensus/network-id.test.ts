import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { expect, it } from 'vitest';
import { networkIdInUse } from './network-id.ts';

const SEALING = {
  fresh: { status: 'True', reason: 'RecentBlocks' },
  stale: { status: 'False', reason: 'BlocksStale' },
  unknown: { status: 'Unknown', reason: 'NotObserved' },
};

function node(networkId: number, state: keyof typeof SEALING, peers?: number, validator = true): QuorumNode {
  const conditions = [{ type: 'Sealing', ...SEALING[state] }];
  return { spec: {}, status: { networkId, peers, validator, conditions } } as QuorumNode;
}
const member = (id: number, state: keyof typeof SEALING, peers?: number) => node(id, state, peers, false);
const times = (count: number, one: QuorumNode): QuorumNode[] => Array(count).fill(one);

it.each<[string, QuorumNode[], number, number | undefined, number | undefined]>([
  ['four validators that seal', times(4, node(10, 'fresh', 3)), 4, undefined, 10],
  ['three validators, of which two go on without the first', times(3, node(10, 'fresh', 2)), 3, undefined, 10],
  ['a member that follows a remote network', [member(10, 'fresh', 1)], 4, undefined, 10],
  [
    'a member that was cut off before the upgrade',
    [member(7, 'stale', 0), ...times(4, node(10, 'fresh', 3))],
    4,
    undefined,
    10,
  ],
  ['one validator whose member was cut off', [member(7, 'fresh', 0), node(10, 'fresh', 0)], 1, undefined, 10],
  [
    'two members that have just restarted with another ID',
    [...times(2, member(7, 'fresh', 1)), node(10, 'fresh', 0)],
    1,
    10,
    10,
  ],
  ['gateways that time out', [member(7, 'stale', 0), ...times(4, node(10, 'unknown'))], 4, 10, 10],
  ['one validator with a remote peer', [node(10, 'fresh', 1)], 1, undefined, 10],
  ['validators that were all replaced', times(4, node(7, 'fresh', 3)), 4, 10, 7],
  ['a network of one node', [node(10, 'fresh', 0)], 1, 10, undefined],
  ['two validators, which halt at the first restart', times(2, node(10, 'fresh', 1)), 2, undefined, undefined],
  ['members that reach only each other', times(2, member(7, 'stale', 1)), 4, undefined, undefined],
  ['a member whose remote network has changed its ID', [member(10, 'stale', 0)], 4, 10, undefined],
  ['no node', [], 4, 10, undefined],
])('finds the network ID that a restarted node needs with %s', (_, nodes, validators, recorded, expected) => {
  expect(networkIdInUse(nodes, validators, recorded)).toBe(expected);
});
