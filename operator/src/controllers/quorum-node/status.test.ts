import type { QuorumNodeStatus } from '@quorum-operator/common/api/quorum-node.ts';
import type { ContainerStatus } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import {
  demoConsortium,
  NOW,
  nodeStatus,
  observe,
  observeServing,
  pod,
  quorumNode,
  statefulSet,
  tesseraNode,
} from '../../../test/quorum-node/testing.ts';
import type { Rollout } from '../../domain/rollout/rules.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { decide } from './decide.ts';
import type { NodeObservation } from './observation.ts';
import { SUSPENDED, status, unobservedStatus, verdict } from './status.ts';

const none: Rollout = { kind: 'none' };
const verdictOf = (observation: NodeObservation, rollout: Rollout = none) =>
  verdict(observation, decide(observation), rollout);
const statusOf = (observation: NodeObservation) => status(observation, verdictOf(observation), NOW);
const condition = (of: QuorumNodeStatus, type: string) => getCondition(of.conditions, type);
const waiting = (reason: string) => ({ state: { waiting: { reason } } });
const lost = { ...waiting('CrashLoopBackOff'), lastState: { terminated: { exitCode: 112 } } };
const starting = (change: Partial<NodeObservation>) => observe({ statefulSet: statefulSet('one'), ...change });

const cases: [string, NodeObservation, Rollout, string, string][] = [
  ['serves', observeServing(), none, 'ready', 'Serving'],
  ['has no pod yet', starting({}), none, 'progressing', 'PodStarting'],
  ['starts', starting({ pod: pod({ ready: false }) }), none, 'progressing', 'PodStarting'],
  ['is stopping', observeServing({ pod: pod({ deleting: true }) }), none, 'progressing', 'RolloutUnderway'],
  [
    'is in a crash loop',
    starting({ pod: pod({ ready: false, geth: waiting('CrashLoopBackOff') }) }),
    none,
    'failing',
    'ContainerFailing',
  ],
  ['has lost Tessera', starting({ pod: pod({ ready: false, geth: lost }) }), none, 'failing', 'TransactionManagerLost'],
  [
    'has an unreachable gateway',
    starting({ pod: pod(), gateway: { at: NOW, error: 'no route' } }),
    none,
    'progressing',
    'DoorUnreachable',
  ],
  [
    'has an unreachable geth',
    observeServing({}, { reachable: false, upstreamError: 'refused' }),
    none,
    'progressing',
    'NodeUnreachable',
  ],
  ['does not report its peers', observeServing({}, { peers: undefined }), none, 'progressing', 'NodeUnreachable'],
  ['does not report its block', observeServing({}, { blockTime: undefined }), none, 'progressing', 'NodeUnreachable'],
  ['has no peers', observeServing({}, { peers: 0 }), none, 'progressing', 'NoPeers'],
  [
    'has no recent block',
    observeServing({}, { blockTime: NOW.getTime() / 1000 - 60 }),
    none,
    'progressing',
    'BlocksStale',
  ],
  [
    'waits for its restart',
    observeServing(),
    { kind: 'wait', message: 'b restarts.' },
    'progressing',
    'RolloutWaiting',
  ],
  ['waits for its genesis', observe({ genesis: undefined }), none, 'progressing', 'GenesisNotReady'],
  [
    'names an unknown organization',
    observeServing({ node: quorumNode({ organization: 'zulu' }) }),
    none,
    'stalled',
    'OrganizationUnknown',
  ],
];

describe('the Ready verdict', () => {
  it.each(cases)('has the expected kind and reason for a node that %s', (_, observation, rollout, kind, reason) => {
    expect(verdictOf(observation, rollout)).toMatchObject({ kind, reason });
  });
});

describe('block freshness with a 2 s period and a 3 s round timeout', () => {
  it.each([
    [11, 'ready'],
    [13, 'progressing'],
  ])('at a block age of %i s the node is %s', (age, kind) => {
    expect(verdictOf(observeServing({}, { blockTime: NOW.getTime() / 1000 - age })).kind).toBe(kind);
  });
});

describe('status', () => {
  it("reports the node's peers, last block, image, version and enode", () => {
    expect(statusOf(observeServing())).toMatchObject({
      observedGeneration: 1,
      peers: 3,
      validator: true,
      lastBlock: { number: 1000, time: '2026-03-01T11:59:58Z' },
      image: 'quorum-operator.local/quorum:1',
      digest: `sha256:${'c'.repeat(64)}`,
      clientVersion: 'Geth/v1.10.3-stable(quorum-v24.4.1)',
    });
    expect(statusOf(observeServing()).enode).toMatch(/^enode:\/\/[0-9a-f]{128}@10\.96\.0\.1:30303\?discport=0$/);
  });

  it.each([
    ['PeersConnected', 'True', {}],
    ['PeersConnected', 'False', { peers: 0 }],
    ['InValidatorSet', 'True', {}],
    ['InValidatorSet', 'False', { isValidator: false }],
    ['Sealing', 'True', {}],
    ['Sealing', 'False', { blockTime: 0 }],
  ])('has condition %s=%s', (type, value, gatewayStatus) => {
    expect(condition(statusOf(observeServing({}, gatewayStatus)), type)?.status).toBe(value);
  });

  it('has condition TesseraReachable only for a node with a Tessera', () => {
    const node = quorumNode({ role: 'Member', tesseraRef: { name: 'alpha-tessera' } });
    expect(condition(statusOf(observeServing()), 'TesseraReachable')).toBeUndefined();
    expect(condition(statusOf(observeServing({ node, tessera: tesseraNode(true) })), 'TesseraReachable')?.status).toBe(
      'True',
    );
    expect(condition(statusOf(observeServing({ node, tessera: tesseraNode(false) })), 'TesseraReachable')?.status).toBe(
      'False',
    );
  });

  it('reports a completed rollout while the node waits to be voted in, so that other nodes proceed', () => {
    const failed = { template: 't', images: 'i' };
    const rollout = { phase: 'Failed' as const, since: '2026-03-01T11:00:00Z', message: 'It was late.', failed };
    const observation = observeServing({ node: { ...quorumNode(), status: { rollout } as QuorumNodeStatus } });
    const vote = { kind: 'stalled', reason: 'JoiningNeedsConfirmation', message: 'It waits for a word.' } as const;
    const reported = status(observation, vote, NOW, none, verdictOf(observation));
    expect(condition(reported, 'Ready')).toMatchObject({ status: 'False', reason: vote.reason });
    expect(reported.rollout).toMatchObject({ phase: 'Complete', message: '' });
    expect(reported.rollout).not.toHaveProperty('failed');
  });

  const later = (seconds: number, previous: QuorumNodeStatus, gatewayStatus = {}) => {
    const time = NOW.getTime() + seconds * 1000;
    const gateway = {
      at: new Date(time),
      status: nodeStatus({
        time: new Date(time).toISOString(),
        blockNumber: 1000 + seconds,
        blockTime: time / 1000,
        ...gatewayStatus,
      }),
    };
    return statusOf(observeServing({ node: { ...quorumNode(), status: previous }, gateway }));
  };

  it('writes the last block once a minute', () => {
    const first = statusOf(observeServing());
    expect(later(30, first)).toEqual(first);
    expect(later(90, first).lastBlock?.number).toBe(1090);
  });

  it('writes the last block when readiness changes', () => {
    expect(later(30, statusOf(observeServing()), { peers: 0 }).lastBlock?.number).toBe(1030);
  });

  it('updates the last block immediately while the node is catching up', () => {
    const behind = (block: number) => ({ blockNumber: 1000 + block, blockTime: NOW.getTime() / 1000 + block });
    const catchingUp = later(300, statusOf(observeServing()), behind(10));
    expect(later(305, catchingUp, behind(20)).lastBlock?.number).toBe(1020);
  });

  it('turns conditions Unknown and keeps the client version but no peer count when the gateway is unreachable', () => {
    const first = statusOf(observeServing());
    const next = statusOf(
      observeServing({ node: { ...quorumNode(), status: first }, gateway: { at: NOW, error: 'gone' } }),
    );
    expect(condition(next, 'Sealing')?.status).toBe('Unknown');
    expect([next.peers, next.clientVersion]).toEqual([undefined, first.clientVersion]);
  });

  it('keeps the address of a lost key and reports KeyLost', () => {
    const known = statusOf(observeServing());
    const after = statusOf(observeServing({ node: { ...quorumNode(), status: known }, identity: undefined }));
    expect(after.address).toBe(known.address);
    expect(condition(after, 'Stalled')?.reason).toBe('KeyLost');
  });
});

describe('a suspended node', () => {
  it("reports reason Suspended, and keeps the node's address and enode", () => {
    const before = statusOf(observeServing());
    const node = { ...quorumNode({ suspend: true }, { generation: 2 }), status: before };
    const suspended = unobservedStatus(node, SUSPENDED, NOW);
    expect(condition(suspended, 'Ready')).toMatchObject({ status: 'False', reason: 'Suspended' });
    expect(condition(suspended, 'Reconciling')).toBeUndefined();
    expect(suspended).toMatchObject({ observedGeneration: 2, address: before.address, enode: before.enode });
  });
});

it('a validator without DNS reports it and stays Ready', () => {
  const result = statusOf(observeServing({}, { dns: { reachable: false, servers: ['10.96.0.10'] } }));
  expect(condition(result, 'DnsReachable')).toMatchObject({ status: 'False', reason: 'DnsUnreachable' });
  expect(condition(result, 'Ready')?.status).toBe('True');
});

describe('a crash loop', () => {
  const fatal = { exitCode: 1, message: 'Fatal: Option "nodekey": key file too short, want 64 hex characters\n' };
  const running = { running: { startedAt: '2026-03-01T11:59:58Z' } };
  const phases = [{ waiting: { reason: 'CrashLoopBackOff', message: 'back-off 20s' } }, running, { terminated: fatal }];
  const refused = 'connect ECONNREFUSED 127.0.0.1:8545';
  const gethSilent = { at: NOW, status: nodeStatus({ reachable: false, upstreamError: refused }) };

  function crashing(
    name: string,
    state: object,
    change: object = {},
    gateway: NodeObservation['gateway'] = gethSilent,
  ) {
    const crashed = {
      name,
      ready: name === 'geth' && 'running' in state,
      restartCount: 3,
      state,
      lastState: { terminated: fatal },
      ...change,
    };
    const live = pod({ ready: false, ...(name === 'geth' && { geth: crashed }) });
    const done = { name: 'data-copy', restartCount: 2, state: { terminated: { exitCode: 0 } } };
    live.status!.initContainerStatuses = partial<ContainerStatus[]>(name === 'geth' ? [done] : [done, crashed]);
    return observeServing({ pod: live, gateway });
  }

  it.each(['geth', 'door', 'genesis-init'])(
    'reports a crash loop of %s with the same message in every phase',
    (name) => {
      const gateway = name === 'geth' ? gethSilent : { at: NOW, error: refused };
      for (const state of phases) {
        expect(verdictOf(crashing(name, state, {}, gateway))).toEqual({
          kind: 'failing',
          reason: 'ContainerFailing',
          message: expect.stringMatching(
            `alpha-validator-0.* ${name}: CrashLoopBackOff.*code 1: ${fatal.message.trim()}$`,
          ),
        });
      }
    },
  );

  it.each([
    [{ exitCode: 137, reason: 'OOMKilled', message: 'an older line' }, /OOMKilled.*memory/],
    [{ exitCode: 137, message: 'an older line' }, 'killed'],
    [{ exitCode: 2 }, 'kubectl logs alpha-validator-0 -n demo-alpha -c geth --previous'],
    [{ exitCode: 112 }, /code 112.*Tessera/],
  ])('explains the exit %j', (terminated, expected) => {
    expect(verdictOf(crashing('geth', running, { lastState: { terminated } })).message).toMatch(expected);
  });

  it('reports the error of a single exit, but no crash loop', () => {
    expect(verdictOf(crashing('geth', running, { restartCount: 1 }))).toMatchObject({
      reason: 'PodStarting',
      message: expect.stringMatching(/restarting.*code 1: Fatal/),
    });
  });

  it('reports no crash loop once the container responds or the pod has been ready since', () => {
    expect(verdictOf(crashing('door', running)).reason).toBe('NodeUnreachable');
    const later = crashing('geth', running);
    later.pod!.status!.conditions![0]!.lastTransitionTime = '2026-03-01T13:00:00Z';
    expect(verdictOf(later).reason).toBe('NodeUnreachable');
  });
});

it('reports what geth did not answer as unknown, and keeps no earlier peer count', () => {
  const node = { ...quorumNode(), status: statusOf(observeServing()) };
  const next = statusOf(observeServing({ node }, { peers: undefined, blockTime: undefined }));
  expect([node.status.peers, next.peers]).toEqual([nodeStatus().peers, undefined]);
  expect(['PeersConnected', 'Sealing'].map((type) => condition(next, type)?.status)).toEqual(['Unknown', 'Unknown']);
});

it('drops the message of a wait that is over, although the node is not Ready', () => {
  const rollout = { phase: 'Waiting', since: NOW.toISOString(), message: 'b is being restarted.' } as const;
  const node = { ...quorumNode(), status: { rollout } };
  expect(statusOf(observeServing({ node }, { peers: 0 })).rollout?.message).toBe('');
});

describe('a geth with network ID 7 and no peers', () => {
  const cutOff = (networkId: number | undefined, args = ['--networkid', '7']) => {
    const consortium = { ...demoConsortium({ networkId: 7 }), status: { ...demoConsortium().status, networkId } };
    return observeServing(
      { consortium, pod: { ...pod(), spec: { containers: [{ name: 'geth', args }] } } },
      { peers: 0 },
    );
  };

  it('names both IDs if the chain runs on another, also once its rollout has failed', () => {
    const expected = { reason: 'NetworkIdMismatch', message: expect.stringMatching(/ 7\b.* 83210\b/) };
    expect(verdictOf(cutOff(83210))).toMatchObject(expected);
    expect(verdictOf(cutOff(83210), { kind: 'failed', message: '', rolledBack: false })).toMatchObject(expected);
  });

  it.each([7, undefined])('reports NoPeers if the ID in use is %s', (inUse) => {
    expect(verdictOf(cutOff(inUse)).reason).toBe('NoPeers');
  });

  it('records the ID of its pod, also from a script', () => {
    expect(statusOf(cutOff(83210, ['exec geth --networkid 10 --port 1'])).networkId).toBe(10);
  });
});

it('records the generation of the Consortium that it has seen', () => {
  const consortium = { ...demoConsortium(), metadata: { ...demoConsortium().metadata, generation: 5 } };
  expect(statusOf(observeServing({ consortium })).consortiumGeneration).toBe(5);
});
