import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { RESTART_ANNOTATION } from '@quorum-operator/common/api/restart-request.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { expect, test } from 'vitest';
import { restartObstacle, restartProgress } from './state.ts';

interface Shape {
  version?: string;
  phase?: string;
  reason?: string;
  stalled?: boolean;
  suspend?: boolean;
  request?: string;
}

function node({ version = '2', phase = 'Complete', reason = 'Serving', request = 'old', ...rest }: Shape): QuorumNode {
  const conditions = [
    { type: 'Ready', status: reason === 'Serving' ? 'True' : 'False', reason, message: '' },
    ...(rest.stalled ? [{ type: 'Stalled', status: 'True', reason, message: '' }] : []),
  ];
  return {
    metadata: { resourceVersion: version, annotations: { [RESTART_ANNOTATION]: request } },
    spec: { suspend: rest.suspend },
    status: { conditions, rollout: { phase } },
  } as unknown as QuorumNode;
}

function pod(uid: string, ready = true, deletionTimestamp?: string): Pod {
  const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False' }];
  return { metadata: { uid, deletionTimestamp }, status: { conditions } } as unknown as Pod;
}

const rolledBack = { phase: 'RolledBack', reason: 'RolledBack', stalled: true };

test.each<[string, Shape, Pod | undefined, RegExp]>([
  ['is suspended', { suspend: true }, pod('old'), /suspend/],
  ['holds the last copy of its key', { reason: 'KeyLost', stalled: true }, pod('old'), /KeyLost/],
  ['has no pod', { reason: 'SignerNotReady' }, undefined, /SignerNotReady/],
  ['is stopping', {}, pod('old', true, '2026-01-01T00:00:00Z'), /stopping/],
])('refuses a node that %s', (_, shape, current, cause) => {
  expect(restartObstacle({ node: node(shape), pod: current })).toMatch(cause);
});

test.each<Shape>([{}, rolledBack, { reason: 'RolloutFailed', stalled: true }])('accepts a node with %j', (shape) => {
  expect(restartObstacle({ node: node(shape), pod: pod('old') })).toBeUndefined();
});

test.each<[string, string, Shape, Pod | undefined]>([
  ['waiting', 'the old pod is still Ready', { version: '1' }, pod('old')],
  ['failed', 'the request was withdrawn', { request: '' }, pod('old')],
  ['underway', 'there is no pod', { phase: 'Restarting', reason: 'PodStarting' }, undefined],
  ['underway', 'the status is from before the request', { version: '1' }, pod('new')],
  ['underway', 'the validator has not proposed yet', { phase: 'Restarting', reason: 'RolloutUnderway' }, pod('new')],
  ['failed', 'the new pod does not start', { reason: 'RolloutFailed', stalled: true }, pod('new', false)],
  ['done', 'the new pod serves', {}, pod('new')],
])('reports %s when %s', (kind, _, shape, current) => {
  const start = { node: node({ version: '1' }), pod: pod('old') };
  expect(restartProgress(start, { node: node(shape), pod: current }).kind).toBe(kind);
});

test('completes the restart of a node that stays rolled back', () => {
  const start = { node: node(rolledBack), pod: pod('old') };
  expect(restartProgress(start, { ...start, pod: pod('new', false) }).kind).toBe('underway');
  expect(restartProgress(start, { ...start, pod: pod('new') }).kind).toBe('done');
});
