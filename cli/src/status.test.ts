import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { expect, test } from 'vitest';
import type { NetworkState } from './read.ts';
import { isHealthy, renderStatus } from './status.ts';

const now = new Date('2026-01-01T00:01:00Z');

function condition(type: string, status: 'True' | 'False', reason: string, message = '') {
  return { type, status, reason, message, lastTransitionTime: '2026-01-01T00:00:00Z', observedGeneration: 1 };
}

function state(node: Partial<QuorumNode['status']>): NetworkState {
  return {
    consortiums: [
      {
        apiVersion: 'quorum-operator.io/v1alpha1',
        kind: 'Consortium',
        metadata: { name: 'demo' },
        spec: {
          environment: 'Development',
          chainId: 83210,
          organizations: [{ name: 'alpha' }],
          validators: [{ organization: 'alpha', node: 'alpha-validator' }],
        },
        status: { observedGeneration: 1, conditions: [condition('Ready', 'True', 'Succeeded')] },
      },
    ],
    quorumNodes: [
      {
        apiVersion: 'quorum-operator.io/v1alpha1',
        kind: 'QuorumNode',
        metadata: { name: 'alpha-validator', namespace: 'demo-alpha' },
        spec: { consortiumRef: { name: 'demo' }, organization: 'alpha', role: 'Validator' },
        status: { observedGeneration: 1, conditions: [], ...node },
      },
    ],
    tesseraNodes: [],
    hsmSigners: [],
    missing: [],
  } as unknown as NetworkState;
}

test('a healthy network says that nothing is wrong', () => {
  const text = renderStatus(
    state({
      conditions: [condition('Ready', 'True', 'Succeeded'), condition('Sealing', 'True', 'Sealing')],
      peers: 3,
      lastBlock: { number: 12, time: '2026-01-01T00:00:58Z' },
    }),
    now,
  );
  expect(text).toContain('Consortium demo, chain 83210, Development, Ready');
  expect(text).toMatch(/demo-alpha\/alpha-validator {2}Validator {2}yes {4}yes {4}3 {6}12 {5}2s/);
  expect(text).toContain('1 of 1 validators seal, 1 are needed; block 12, 2s old');
  expect(text).toMatch(/alpha {9}demo-alpha {2}1 {11}1\/1/);
  expect(text).toContain('Nothing is wrong.');
});

test('what is not Ready is named with its reason', () => {
  const text = renderStatus(state({ conditions: [condition('Ready', 'False', 'NoPeers', 'no peer answers')] }), now);
  expect(text).toContain('QuorumNode demo-alpha/alpha-validator: NoPeers: no peer answers');
  expect(text).not.toContain('Nothing is wrong.');
});

test('a condition that is False tells of itself beside Ready', () => {
  const sick = state({
    conditions: [
      condition('Ready', 'True', 'Serving'),
      condition('PeersKnown', 'False', 'PeerUnknown', 'a stranger is connected'),
    ],
  });
  expect(renderStatus(sick, now)).toContain(
    'QuorumNode demo-alpha/alpha-validator: PeersKnown is False: PeerUnknown: a stranger is connected (60s)',
  );
  expect(isHealthy(sick, now)).toBe(false);
});

test('what may not be read is named, with the right that is missing; the rest is shown', () => {
  const missing = [{ user: 'eve', verb: 'list', resource: 'consortiums', group: 'quorum-operator.io' }];
  const text = renderStatus({ ...state({}), consortiums: [], missing }, now);
  expect(text).toContain('demo-alpha/alpha-validator');
  expect(text).toContain('Not shown: eve lacks the right to list consortiums.quorum-operator.io in the whole cluster');
  expect(text).toContain('--verb=list --resource=consortiums.quorum-operator.io');
});

test('the counts of the checklist say how old they are, and that they hold no more when nobody keeps them', () => {
  const network = state({});
  const checklist = { passing: 50, failing: 1, attested: 3, notApplicable: 1, failingIds: ['host.dos'] };
  Object.assign(network.consortiums[0]!.status!, { checklist });
  const line = (generatedAt?: string) =>
    renderStatus(network, now, new Map(generatedAt ? [['demo', { generatedAt, heartbeatSeconds: 600 }]] : []));
  expect(line('2026-01-01T00:00:20Z')).toContain('; checklist: 50 pass, 1 fail, 3 attested, 40s old\n');
  expect(line('2025-12-31T21:01:00Z')).toContain('; checklist: none that holds, no operator keeps it (3h old: 50 pass');
  expect(line()).toContain('; checklist, of unknown age: 50 pass');
});

test('a network that no operator looks at any more is not healthy, whatever its conditions were', () => {
  const network = state({ conditions: [condition('Ready', 'True', 'Succeeded')] });
  const kept = (generatedAt: string) => new Map([['demo', { generatedAt, heartbeatSeconds: 600 }]]);
  const [fresh, old] = [kept('2026-01-01T00:00:20Z'), kept('2025-12-31T21:01:00Z')];
  expect(renderStatus(network, now, fresh)).toContain('Nothing is wrong.');
  expect(isHealthy(network, now, fresh)).toBe(true);
  expect(renderStatus(network, now, old)).toContain('Consortium demo: no operator has looked at it for 3h');
  expect(isHealthy(network, now, old)).toBe(false);
  // nobody is to look
  Object.assign(network.consortiums[0]!.spec, { suspend: true });
  expect(isHealthy(network, now, old)).toBe(true);
});

test('without a Consortium it says so', () => {
  expect(renderStatus({ consortiums: [], quorumNodes: [], tesseraNodes: [], hsmSigners: [], missing: [] }, now)).toBe(
    'No Consortium in this cluster.\n',
  );
});
