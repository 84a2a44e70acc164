import type { ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { describe, expect, it } from 'vitest';
import { demoConsortium, observeServing, quorumNode } from '../../../test/quorum-node/testing.ts';
import type { OtherNode } from '../../domain/rollout/rules.ts';
import { onlyHeightRose } from './build/seal-guard.ts';
import type { NodeObservation } from './observation.ts';
import { sealingFiles, sealingHeld, withoutLostBlocks } from './sealing-hold.ts';

const having = (highestBlock: ConsortiumStatus['highestBlock']) => ({ ...demoConsortium(), status: { highestBlock } });
const consortium = having({ number: 500, time: '2026-03-01T11:00:00Z' });
const member = quorumNode({ role: 'Member' }, { name: 'alpha-member' });
const empty = { blockNumber: 0, blockTime: 0 };

describe('a node of a Consortium that has seen block 500', () => {
  it.each<[string, Partial<NodeObservation>, Partial<NodeStatus>, string | undefined]>([
    ['has an empty volume', {}, empty, 'failing'],
    ['has an older copy', {}, { ...empty, blockNumber: 499 }, 'failing'],
    ['is fetching the chain', {}, { ...empty, syncing: true }, 'progressing'],
    ['lost the peer that it fetched from', {}, { ...empty, syncing: true, peers: 0 }, 'failing'],
    ['has the block', {}, { ...empty, blockNumber: 500 }, undefined],
    ['was read just before that block', {}, { blockNumber: 499 }, undefined],
    ['is behind a running network', { others: [{ serving: true } as OtherNode] }, empty, undefined],
    ['is a member', { node: member }, empty, undefined],
  ])('that %s', (_, change, status, kind) => {
    expect(sealingHeld(observeServing({ consortium, others: [], ...change }, status))?.kind).toBe(kind);
  });

  it('names the confirmation for that height', () => {
    expect(sealingHeld(observeServing({ consortium, others: [] }, empty))).toMatchObject({
      reason: 'SealingHeld',
      message: expect.stringMatching(/consortium demo quorum-operator.io\/confirm-lost-blocks=500$/),
    });
  });

  it('gets the height in its pod only if it may seal', () => {
    expect(sealingFiles({ consortium, node: quorumNode() })).toEqual({ 'seal-from-500': '' });
    expect(sealingFiles({ consortium, node: member })).toEqual({});
  });
});

it('a confirmed loss clears the height of an earlier stop only', () => {
  const confirmed = having({ number: 0, lossConfirmedAt: '2026-03-01T12:00:00Z' });
  const stop = (time: string) => ({ time, block: 500, message: '' });
  expect(withoutLostBlocks(stop('2026-03-01T11:59:00Z'), confirmed)).toMatchObject({ block: 0, headVerified: false });
  expect(withoutLostBlocks(stop('2026-03-01T12:01:00Z'), confirmed)?.block).toBe(500);
  expect(withoutLostBlocks(stop('2026-03-01T11:59:00Z'), consortium)?.block).toBe(500);
});

it.each<[string, Record<string, string>, boolean]>([
  ['a higher height', { 'seal-from-1000': '', peers: 'a' }, false],
  ['a lower height', { 'seal-from-60': '', peers: 'a' }, true],
  ['a higher height and a changed file', { 'seal-from-501': '', peers: 'b' }, true],
  ['a higher height and a removed file', { 'seal-from-501': '' }, true],
])('whether a running pod reloads its files after %s', (_, files, reloads) => {
  expect(!onlyHeightRose({ 'seal-from-500': '', peers: 'a' }, files)).toBe(reloads);
});
