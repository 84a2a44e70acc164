import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { expect, test } from 'vitest';
import { allProgress, outcomeOf, type RolloutState, renderRollout } from './report.ts';
import { watchRollout } from './watch.ts';

const isBroken = (of: RolloutState) => outcomeOf(of) === 'broken';

const node = (name: string, role: string, rollout: object | undefined, status: object = {}) =>
  ({
    kind: 'QuorumNode',
    metadata: { name, namespace: 'demo-alpha' },
    spec: { consortiumRef: { name: 'demo' }, organization: 'alpha', role },
    status: { image: `registry.example/quorum:2@sha256:${'a'.repeat(64)}`, rollout, ...status },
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
])('a rollout with a node in phase %s is broken: %s', (phase, broken) => {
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
  expect(renderRollout(state([changed]))).toMatch(/progress is unknown.*Unknown/s);
});

test('a node that was rejected before its first start does not break the rollout', () => {
  const conditions = [{ type: 'Stalled', status: 'True', reason: 'NameConflict' }];
  expect(isBroken(state([{ ...node('stray', 'Member', undefined), status: { conditions } } as QuorumNode]))).toBe(
    false,
  );
});

const ready = (reason: string) => ({
  conditions: [{ type: 'Ready', status: reason === 'Serving' ? 'True' : 'False', reason, message: 'the cause' }],
});

test('lists finished nodes by time, then the current one, then the others by the stage in which they restart', () => {
  const waiting = { phase: 'Waiting', message: 'It waits.' };
  const nodes = [
    node('h-first', 'Member', { phase: 'Complete', since: '2026-01-01T00:00:00Z' }),
    node('g-second', 'Member', { phase: 'Complete', since: '2026-01-01T00:01:00Z' }),
    node('f-current', 'Validator', { phase: 'Restarting' }),
    node('e-signer', 'Validator', { ...waiting, goesFirst: true }),
    node('d-standby', 'Validator', waiting, { validator: false }),
    node('c-in-set', 'Member', waiting, { validator: true }),
    node('b-stalled', 'Member', waiting, {
      lastBlock: {},
      conditions: [{ type: 'Stalled', status: 'True', reason: 'KeyLost' }],
    }),
  ];
  const listed = allProgress(state(nodes.toReversed())).map((one) => one.node);
  expect(listed).toEqual(nodes.map(({ metadata }) => `demo-alpha/${metadata.name}`));
});

test.each([
  ['Restarting', '', 'ContainerFailing', 'Failing', 'broken'],
  ['Restarting', 'The node has no recent block yet.', 'BlocksRejected', 'Failing', 'broken'],
  ['Complete', '', 'PodUnschedulable', 'Failing', 'broken'],
  ['Restarting', 'The node has no recent block yet.', 'NoPeers', 'NotReady', 'underway'],
  ['Restarting', '', 'PodStarting', 'NotReady', 'underway'],
  ['Complete', '', 'JwksNotFound', 'NotReady', 'underway'],
  ['Waiting', '', 'DoorUnreachable', 'NotReady', 'underway'],
  ['Waiting', 'It waits.', 'NoPeers', 'Waiting', 'underway'],
  ['Failed', 'It is late.', 'NetworkIdMismatch', 'Failed', 'broken'],
])('shows stored phase %s with message "%s" and reason %s as %s', (stored, message, reason, phase, outcome) => {
  const one = state([node('one', 'Member', { phase: stored, message }, ready(reason))]);
  expect(allProgress(one)).toMatchObject([{ phase, upToDate: false, message: expect.stringContaining(reason) }]);
  expect(outcomeOf(one)).toBe(outcome);
});

test.each(['Waiting', 'Draining'])(
  'counts a Ready node in phase %s, which concerns a drain, as up to date',
  (phase) => {
    const drained = node('one', 'Validator', { phase, message: 'It waits.' }, ready('Serving'));
    expect(outcomeOf(state([drained]))).toBe('complete');
  },
);

test.each([
  ['Complete', 1, 'underway'],
  ['Failed', 1, 'underway'],
  ['Complete', 2, 'complete'],
  ['Failed', 2, 'broken'],
])(
  'a node in phase %s that has seen generation %i of 2 of its Consortium leaves the rollout %s',
  (phase, consortiumGeneration, outcome) => {
    const consortium = {
      metadata: { name: 'demo', generation: 2 },
      status: { conditions: [{ type: 'Ready', observedGeneration: 2 }] },
    };
    expect(
      outcomeOf(state([node('one', 'Member', { phase, message: '' }, { consortiumGeneration })], consortium)),
    ).toBe(outcome);
  },
);

test('does not trust the stored phase of a suspended node, or after an unobserved change of the Consortium', () => {
  const [one, suspended] = ['one', 'two'].map((name) => node(name, 'Member', { phase: 'Complete', message: '' }));
  suspended!.spec.suspend = true;
  const changed = state([one!, suspended!], { metadata: { name: 'demo', generation: 2 } });
  expect(allProgress(changed).map(({ phase }) => phase)).toEqual(['Unknown', 'Suspended']);
});

test.each([
  [['Waiting', 'Restarting', 'Complete', 'Complete'], 60, 'complete'],
  [['Complete', 'Waiting', 'Failed', 'Failed'], 60, 'broken'],
  [['Failed', 'Restarting', 'Complete', 'Complete'], 60, 'complete'],
  [['Waiting'], 0, 'timeout'],
])('a watch of the phases %j within %i seconds ends as %s', async (phases, seconds, result) => {
  const states = phases.map((phase) => state([node('one', 'Member', { phase, message: 'It waits.' })]));
  const shown: RolloutState[] = [];
  expect(
    await watchRollout(
      async () => states[shown.length]!,
      (one) => shown.push(one),
      seconds,
      0,
    ),
  ).toBe(result);
  expect(shown).toEqual(states);
});
