import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { expect, test } from 'vitest';
import { isBroken, type RolloutState, renderRollout } from './command.ts';

const node = (name: string, role: string, rollout: object | undefined) =>
  ({
    kind: 'QuorumNode',
    metadata: { name, namespace: 'demo-alpha' },
    spec: { consortiumRef: { name: 'demo' }, organization: 'alpha', role },
    status: { image: `registry.example/quorum:2@sha256:${'a'.repeat(64)}`, rollout },
  }) as unknown as QuorumNode;

const state = (nodes: QuorumNode[], change: object = {}): RolloutState => ({
  consortiums: [
    {
      kind: 'Consortium',
      metadata: { name: 'demo' },
      spec: { organizations: [{ name: 'alpha', hosted: true }], validators: [] },
      ...change,
    } as unknown as Consortium,
  ],
  nodes,
});

test('lists nodes in rollout order, with the reason for each wait', () => {
  const text = renderRollout(
    state([
      node('a-validator', 'Validator', { phase: 'Waiting', message: 'member z-member is outdated, too.' }),
      node('z-member', 'Member', { phase: 'Complete', message: '' }),
    ]),
  );
  expect(text).toMatchInlineSnapshot(`
    "Consortium demo: 1 of 2 nodes are up to date.

    NODE                    ROLE       PHASE     IMAGE                      MESSAGE
    demo-alpha/z-member     Member     Complete  registry.example/quorum:2  -
    demo-alpha/a-validator  Validator  Waiting   registry.example/quorum:2  member z-member is outdated, too.
    "
  `);
});

test('shows a paused Consortium and a halted chain in the header', () => {
  const conditions = [
    { type: 'ChainProgressing', status: 'False', reason: 'ValidatorsMissing', message: 'two are away' },
  ];
  const halted = state([], { spec: { rollout: { paused: true } }, status: { conditions } });
  expect(renderRollout(halted)).toContain('Consortium demo, paused: 0 of 0');
  expect(renderRollout(halted)).toContain('ValidatorsMissing: two are away');
  expect(isBroken(halted)).toBe(true);
});

test.each([
  ['Complete', false],
  ['Waiting', false],
  ['Failed', true],
  ['RolledBack', true],
])('isBroken for phase %s returns %s', (phase, broken) => {
  expect(isBroken(state([node('one', 'Validator', { phase, message: '' })]))).toBe(broken);
});

test.each([
  ['Applied', 'False', 'WriteRejected'],
  ['Applied', 'False', 'PodRejected'],
  ['Stalled', 'True', 'KeyLost'],
])('a node with %s=%s for %s is blocked, whatever its stored phase', (type, status, reason) => {
  const blocked = node('one', 'Member', { phase: 'Complete', message: '' });
  Object.assign(blocked.status!, { conditions: [{ type, status, reason, message: 'the cause' }] });
  expect(renderRollout(state([blocked]))).toMatch(new RegExp(`0 of 1 nodes.*Blocked.*${reason}: the cause`, 's'));
  expect(isBroken(state([blocked]))).toBe(true);
});

test('does not count a node as up to date until the operator has observed its latest spec', () => {
  const changed = node('one', 'Member', { phase: 'Complete', message: '' });
  changed.metadata.generation = 2;
  expect(renderRollout(state([changed]))).toMatch(/0 of 1 nodes.*Unknown/s);
});

test('a node that was rejected before its first start does not break the rollout', () => {
  const conditions = [{ type: 'Stalled', status: 'True', reason: 'NameConflict' }];
  expect(isBroken(state([{ ...node('stray', 'Member', undefined), status: { conditions } } as QuorumNode]))).toBe(
    false,
  );
});
