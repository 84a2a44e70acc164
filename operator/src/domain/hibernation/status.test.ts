import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { MemberResource } from '@quorum-operator/common/api/standing.ts';
import { expect, test } from 'vitest';
import { hibernatedStatus, memberVerdict } from './status.ts';

const consortium = { metadata: { name: 'demo' }, status: { hibernation: { phase: 'Stopped' } } } as Consortium;

function resource(generation: number, ...types: string[]): MemberResource {
  const conditions = types.map((type) => ({ type, status: 'True', reason: type, message: '', observedGeneration: 1 }));
  return { metadata: { generation }, status: { address: '0xa', peers: 4, conditions } } as MemberResource;
}

test('drops what only pods can show, and keeps records across an edit', () => {
  const edited = resource(2, 'Ready', 'Sealing', 'TokenPresent', 'Secure');
  expect(hibernatedStatus(edited, memberVerdict(edited, consortium), new Date())).toEqual({
    address: '0xa',
    observedGeneration: 2,
    conditions: [
      expect.objectContaining({ type: 'Ready', status: 'True', reason: 'Hibernated' }),
      expect.objectContaining({ type: 'TokenPresent', observedGeneration: 2 }),
    ],
  });
});

test('keeps a stall until the spec changes', () => {
  expect(memberVerdict(resource(1, 'Stalled'), consortium).kind).toBe('stalled');
  expect(memberVerdict(resource(2, 'Stalled'), consortium).reason).toBe('Hibernated');
});
