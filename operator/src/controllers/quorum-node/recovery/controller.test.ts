import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { Lease } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { Condition, Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { pino } from 'pino';
import { beforeEach, describe, expect, it } from 'vitest';
import { unchanged } from '../../../../test/kube/preconditions.ts';
import {
  demoConsortium,
  directory,
  identities,
  NOW,
  nodeStatus,
  organizations,
  pod,
  quorumNode,
  statefulSet,
} from '../../../../test/quorum-node/testing.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { GatewayTarget } from '../../../domain/gateway-client/client.ts';
import { GatewayError } from '../../../domain/gateway-client/errors.ts';
import { PROGRESS_CONDITION } from '../../../domain/reasons/consortium.ts';
import { nextHaltedTurn } from '../../../domain/rollout/pace.ts';
import type { EventNote } from '../../../runtime/events.ts';
import { StaleObservationError } from '../../../runtime/stale.ts';
import { Recovery } from './controller.ts';

const log = pino({ level: 'silent' });
const others = (name: string) => organizations.filter((one) => one !== name).map((one) => identities[one].publicKey);

/** Gateway status of each organization's validator. Undefined means that the gateway is unreachable. */
let statuses: Record<string, Partial<NodeStatus> | undefined>;
let sealing: 'True' | 'False';
let startedAt: Record<string, string>;
let now: number;
let events: EventNote[];
let conditions: Condition[];
let deleted: string[];
let dialled: string[];
let results: Record<string, unknown>;
/** Update revision of each StatefulSet. The pods run revision `one`. */
let revisions: Record<string, string>;
/** Update revisions that the API server has but the caches do not show yet. */
let newest: Record<string, string>;
/** Whether a deleted pod is recreated immediately. */
let comesBack: boolean;
let lease: Lease | undefined;
/** Offset of the operator's clock ahead of the nodes' clocks, in milliseconds. */
let ahead: number;
/** Latency of reading the Lease, in milliseconds. */
let leaseLatencyMs: number;
let nodeChanges: Record<string, { spec?: object; status?: object }>;
let consortiumStatus: object;
/** Extra nodes in a namespace that is not prepared. */
let strays: QuorumNode[];

const status = (name: string, change: Partial<NodeStatus> = {}) =>
  nodeStatus({ blockTime: NOW.getTime() / 1000 - 600, peerIds: others(name), ...change });

const organizationOf = (name: string) => name.split('-')[0]!;
const nodes = () =>
  organizations.map((organization) => {
    const node = quorumNode(
      { organization },
      { name: `${organization}-validator`, namespace: `demo-${organization}`, uid: organization },
    );
    const condition = { type: 'Sealing', status: sealing, reason: 'x', message: '', lastTransitionTime: '' };
    const { spec, status: more } = nodeChanges[organization] ?? {};
    const conditions = [condition];
    return {
      ...node,
      spec: { ...node.spec, ...spec },
      status: { address: identities[organization].address, conditions, ...more },
    };
  });

const deps = {
  log,
  now: () => new Date(now),
  events: { event: (_: KubeObject, note: EventNote) => events.push(note) },
  status: {
    write: async (_: ResourceType, __: KubeObject, next: { conditions: Condition[] }) => {
      conditions = next.conditions;
    },
  },
  config: { namespace: 'quorum-operator' },
  preconditions: unchanged,
  client: {
    delete: async (_: ResourceType, { name }: Key) => {
      deleted.push(name);
      if (comesBack) startedAt[organizationOf(name)] = new Date(now).toISOString();
    },
    list: async (_: ResourceType, { fieldSelector = '' }: { fieldSelector?: string }) => {
      const organization = organizationOf(fieldSelector.split('=')[1]!);
      return { items: [statefulSet(newest[organization] ?? revisions[organization] ?? 'one')] };
    },
    get: async () => {
      now += leaseLatencyMs;
      return lease;
    },
    create: async (_: ResourceType, object: Lease) => {
      lease = object;
    },
    patch: async (_: ResourceType, __: Key, { metadata, spec }: Lease) => {
      lease = { ...lease!, metadata: { ...lease!.metadata, ...metadata }, spec };
    },
  },
  gateways: {
    status: async ({ servername }: GatewayTarget) => {
      const reported = statuses[organizationOf(servername)];
      if (!reported) throw new GatewayError('unreachable', 'no');
      return { ...reported, time: new Date(now - ahead).toISOString() };
    },
    consensus: async ({ servername }: GatewayTarget, method: string) =>
      results[method] ?? dialled.push(`${servername} ${method}`),
  },
  informers: {
    of: (type: ResourceType) => ({
      list: () => [],
      byIndex: () => [...strays, ...nodes()],
      get: ({ name, namespace }: Key) => {
        if (type === CONSORTIUMS) return demoConsortium();
        if (strays.some(({ metadata }) => metadata.namespace === namespace)) return undefined;
        if (type === QUORUMNODES) return nodes().find(({ metadata }) => metadata.name === name);
        if (type === STATEFULSETS) return statefulSet(revisions[organizationOf(name)] ?? 'one');
        if (type === CONFIGMAPS) return { data: { 'ca.crt': 'PEM', 'members.json': JSON.stringify(directory()) } };
        if (type !== PODS) return undefined;
        const running = { running: { startedAt: startedAt[organizationOf(name)] } };
        return pod({ geth: { state: running } });
      },
    }),
  },
} as unknown as ControllerDeps;

const consortium = (change: Record<string, unknown> = {}): Consortium => {
  const demo = demoConsortium(change);
  return { ...demo, status: { ...consortiumStatus, conditions } } as unknown as Consortium;
};

async function watch(recovery: Recovery, seconds: number, change: Record<string, unknown> = {}): Promise<void> {
  for (let passed = 0; passed <= seconds; passed += 5) {
    await recovery.reconcile(consortium(change), log);
    now += 5_000;
  }
}
const progress = () => conditions.find(({ type }) => type === PROGRESS_CONDITION);
const reasonsOf = () => events.map(({ reason }) => reason);

beforeEach(() => {
  now = NOW.getTime();
  sealing = 'False';
  results = {};
  [events, conditions, deleted, dialled] = [[], [], [], []];
  [revisions, newest, nodeChanges, consortiumStatus, strays] = [{}, {}, {}, {}, []];
  [comesBack, lease, leaseLatencyMs, ahead] = [false, undefined, 0, 0];
  statuses = Object.fromEntries(organizations.map((name) => [name, status(name)]));
  startedAt = Object.fromEntries(organizations.map((name) => [name, '2026-03-01T10:00:00Z']));
});

describe('halt recovery', () => {
  it('queries no gateway while every node has recent blocks', async () => {
    sealing = 'True';
    statuses = {};
    expect(await new Recovery(deps).reconcile(consortium(), log)).toEqual({ kind: 'done' });
    expect(conditions).toEqual([]);
  });

  it('names the missing validators and restarts nothing when a quorum is not running', async () => {
    for (const gone of ['charlie', 'delta']) statuses[gone] = undefined;
    for (const up of ['alpha', 'bravo'] as const) {
      const peer = up === 'alpha' ? 'bravo' : 'alpha';
      statuses[up] = status(up, { peerIds: [identities[peer].publicKey] });
    }
    await watch(new Recovery(deps), 300);
    expect(progress()).toMatchObject({ status: 'False', reason: 'ValidatorsMissing' });
    expect(progress()?.message).toMatch(/charlie-validator.* charlie\b.*delta-validator.* delta\b/);
    expect(deleted).toEqual([]);
    expect(reasonsOf()).toEqual(['ValidatorsMissing']);
  });

  it('neither reports nor recovers the halt of a hibernation', async () => {
    consortiumStatus = { hibernation: { phase: 'Stopping' } };
    await watch(new Recovery(deps), 300);
    expect([conditions, events, deleted]).toEqual([[], [], []]);
  });

  it('reports no halt if others run the validators', async () => {
    for (const name of organizations) statuses[name] = status(name, { peerIds: [] });
    consortiumStatus = { genesis: { consensus: [{ block: 0, blockPeriodSeconds: 2, requestTimeoutSeconds: 3 }] } };
    await watch(new Recovery(deps), 60, { genesis: { import: { genesis: '{}' } }, validators: [] });
    expect([conditions, events]).toEqual([[], []]);
  });

  it.each([
    [3, 0],
    [4, 1],
  ])('with %i of 4 contract-selected validators in the last checkpoint, restarts %i', async (stored, restarts) => {
    const all = organizations.map((name) => identities[name].address);
    consortiumStatus = { genesis: { validatorSelection: [{ block: 0, contract: '0x88' }] } };
    results = {
      istanbul_getValidators: all.slice(0, stored),
      istanbul_status: { sealerActivity: Object.fromEntries(all.map((address) => [address, 1])) },
      eth_getBlockByNumber: { miner: all[0] },
    };
    for (const back of ['charlie', 'delta']) startedAt[back] = new Date(now - 20_000).toISOString();
    await watch(new Recovery(deps), 30);
    expect(deleted).toHaveLength(restarts);
  });

  it('reconnects partitioned validators and restarts nothing', async () => {
    const pairs: Record<string, keyof typeof identities> = {
      alpha: 'bravo',
      bravo: 'alpha',
      charlie: 'delta',
      delta: 'charlie',
    };
    for (const [name, peer] of Object.entries(pairs))
      statuses[name] = status(name, { peerIds: [identities[peer].publicKey] });
    await watch(new Recovery(deps), 30);
    expect(progress()).toMatchObject({ reason: 'ValidatorsDisconnected' });
    expect(dialled).toContain('alpha-validator.demo-alpha.svc admin_addPeer');
    expect(deleted).toEqual([]);
  });

  it('restarts the validators that stayed up one by one until a block follows', async () => {
    for (const back of ['charlie', 'delta']) startedAt[back] = new Date(now - 20_000).toISOString();
    const recovery = new Recovery(deps);
    await watch(recovery, 15); // the survivors' round ends in 17 s and may produce a block
    expect(deleted).toEqual([]);
    await watch(recovery, 5);
    expect(deleted).toEqual(['alpha-validator-0']);
    startedAt.alpha = new Date(now).toISOString();
    await watch(recovery, 30);
    expect(deleted).toEqual(['alpha-validator-0']);
    await watch(recovery, 10);
    expect(deleted).toEqual(['alpha-validator-0', 'bravo-validator-0']);
    expect(progress()).toMatchObject({ status: 'False', reason: 'ChainHalted' });
    for (const name of organizations) statuses[name] = status(name, { blockTime: now / 1000 });
    await watch(recovery, 0);
    expect(progress()).toMatchObject({ status: 'True', reason: 'BlocksArrive' });
    expect(reasonsOf()).toEqual(['ChainHalted', 'RecoveryRestart', 'RecoveryRestart', 'BlocksArrive']);
  });

  it('still restarts validators when another node is in an unprepared namespace', async () => {
    strays = [quorumNode({}, { name: 'stray', namespace: 'a', uid: 'stray' })];
    comesBack = true;
    await watch(new Recovery(deps), 45);
    expect(progress()).toMatchObject({ reason: 'ChainHalted' });
    expect(deleted).toEqual(['alpha-validator-0']);
  });

  it('restarts nothing while rollouts are paused, and names the pause in an event', async () => {
    await watch(new Recovery(deps), 60, { rollout: { paused: true } });
    expect(deleted).toEqual([]);
    expect(events.some(({ message }) => message.includes('spec.rollout.paused'))).toBe(true);
  });

  it('restarts nothing if the Consortium has changed since the gateways were queried', async () => {
    const requireUnchanged = async ({ kind }: KubeObject) => {
      throw new StaleObservationError(kind);
    };
    const recovery = new Recovery({ ...deps, preconditions: { requireUnchanged } });
    await expect(watch(recovery, 60)).rejects.toThrow(/^Consortium/);
    expect(deleted).toEqual([]);
  });

  it('does not report a halt that ends within seconds', async () => {
    for (const gone of ['charlie', 'delta']) statuses[gone] = undefined;
    for (const up of ['alpha', 'bravo']) statuses[up] = status(up, { peerIds: [] });
    const recovery = new Recovery(deps);
    await watch(recovery, 5);
    for (const name of organizations) statuses[name] = status(name, { blockTime: now / 1000 });
    await watch(recovery, 0);
    expect(events).toEqual([]);
    expect(conditions).toEqual([]);
  });

  it("reports and restarts nothing when only the operator's clock is ahead", async () => {
    ahead = 120_000;
    const recovery = new Recovery(deps);
    for (let reconciles = 0; reconciles < 30; reconciles += 1) {
      const blockTime = (now - ahead) / 1000 - 2;
      // One node is catching up, which triggers the check.
      for (const name of organizations) statuses[name] = status(name, name === 'delta' ? {} : { blockTime });
      await watch(recovery, 0);
    }
    expect([events, deleted]).toEqual([[], []]);
  });

  it('does not treat a chain without a first block as halted', async () => {
    for (const name of organizations) statuses[name] = status(name, { blockNumber: 0 });
    await watch(new Recovery(deps), 60);
    expect(events).toEqual([]);
    expect(deleted).toEqual([]);
  });
});

describe('an idle imported chain', () => {
  const change = { genesis: { import: { genesis: '{}' } } };
  const consensus = [{ block: 0, blockPeriodSeconds: 5, emptyBlockPeriodSeconds: 60, requestTimeoutSeconds: 10 }];

  it('counts as halted only by the timing of its genesis, and never while that is unknown', async () => {
    const every = (seconds: number) => {
      for (const name of organizations) statuses[name] = status(name, { blockTime: now / 1000 - seconds });
    };
    every(30);
    await watch(new Recovery(deps), 60, change);
    consortiumStatus = { genesis: { consensus } };
    every(30);
    await watch(new Recovery(deps), 60, change);
    expect([deleted, events]).toEqual([[], []]);
    every(400);
    comesBack = true;
    await watch(new Recovery(deps), 30, change);
    expect(deleted).toEqual(['alpha-validator-0']);
  });
});

describe('restarts that do not help', () => {
  beforeEach(() => {
    comesBack = true;
  });
  const restartsOfAll = () => events.filter(({ message }) => message.includes('together')).length;

  it('are left out while the validators wait for a lost block, and resume once the loss is confirmed', async () => {
    for (const name of organizations) {
      statuses[name] = status(name, { blockNumber: 340 });
      startedAt[name] = NOW.toISOString();
    }
    consortiumStatus = { highestBlock: { number: 341 } };
    const recovery = new Recovery(deps);
    await watch(recovery, 1200);
    expect(deleted).toEqual([]);
    expect(progress()).toMatchObject({ reason: 'ChainHalted', message: expect.stringContaining('SealingHeld') });

    consortiumStatus = { highestBlock: { number: 340 } };
    await watch(recovery, 0);
    expect(restartsOfAll()).toBe(1);
  });

  it('stop with HaltPersists after two restarts of all validators, until a new block arrives', async () => {
    await watch(new Recovery(deps), 1200);
    expect(deleted).toHaveLength(4 + 2 * 4);
    expect(restartsOfAll()).toBe(2);
    expect(progress()).toMatchObject({ status: 'False', reason: 'HaltPersists' });
    expect(reasonsOf().filter((reason) => reason === 'HaltPersists')).toHaveLength(1);
    lease = undefined; // released by the QuorumNode controller
    // A restarted operator does not resume the restarts.
    await watch(new Recovery(deps), 600);
    expect(deleted).toHaveLength(12);

    for (const name of organizations) statuses[name] = status(name, { blockTime: now / 1000 });
    const recovery = new Recovery(deps);
    await watch(recovery, 0);
    expect(progress()).toMatchObject({ status: 'True' });
    await watch(recovery, 600);
    expect(restartsOfAll()).toBe(4);
  });
});

describe('a validator stuck in a late round', () => {
  beforeEach(() => {
    comesBack = true;
  });

  it('does not restart the validator if that would change its template, even when the cache lags', async () => {
    revisions = { alpha: 'two' };
    newest = { bravo: 'two' };
    const recovery = new Recovery(deps);
    await watch(recovery, 60);
    expect(deleted).toEqual([]);
    revisions = { alpha: 'two', bravo: 'two' };
    await watch(recovery, 0);
    expect(deleted).toEqual(['charlie-validator-0']);
  });

  it('does not restart a suspended or paused validator, and reports that once', async () => {
    nodeChanges = {
      alpha: { spec: { suspend: true } },
      bravo: { spec: { rollout: { paused: true } } },
    };
    await watch(new Recovery(deps), 300);
    expect(deleted).toEqual(['charlie-validator-0', 'delta-validator-0']);
    const held = events.filter(({ message }) => message.includes('spec.suspend'));
    expect(held).toHaveLength(1);
    expect(held[0]!.message).toMatch(/demo-alpha\/alpha-validator \([^)]*spec\.suspend/);
  });

  it('spares a validator with a Terminating claim', async () => {
    nodeChanges = { alpha: { status: { conditions: [{ type: 'VolumesRetained', reason: 'VolumeTerminating' }] } } };
    await watch(new Recovery(deps), 300);
    expect(deleted).toEqual(['bravo-validator-0', 'charlie-validator-0', 'delta-validator-0']);
  });

  it("waits for the holder of the rollout lock, unless that node's rollout has failed", async () => {
    lease = {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name: 'rollout-demo' },
      spec: { holderIdentity: 'demo-delta/delta-validator', acquireTime: NOW.toISOString() },
    };
    const recovery = new Recovery(deps);
    await watch(recovery, 120);
    expect(deleted).toEqual([]);
    nodeChanges = { delta: { status: { rollout: { phase: 'Failed' } } } };
    await watch(recovery, 0);
    expect(deleted).toEqual(['alpha-validator-0']);
    expect(lease.spec?.holderIdentity).toBe('demo-delta/delta-validator');
  });

  it('gets two minutes to come back before the next validator is restarted', async () => {
    const recovery = new Recovery(deps);
    while (deleted.length === 0) await watch(recovery, 0);
    statuses.alpha = undefined;
    for (const one of organizations.slice(1)) {
      statuses[one] = status(one, { peerIds: others(one).filter((id) => id !== identities.alpha.publicKey) });
    }
    await watch(recovery, 90);
    expect(deleted).toEqual(['alpha-validator-0']);
    await watch(recovery, 30);
    expect(deleted).toEqual(['alpha-validator-0', 'bravo-validator-0']);
  });

  it('holds the rollout lock during its restart', async () => {
    await watch(new Recovery(deps), 45);
    expect(deleted).toEqual(['alpha-validator-0']);
    expect(lease?.spec?.holderIdentity).toBe('demo-alpha/alpha-validator');
  });
});

describe('a halted chain with validators in other clusters', () => {
  const enodes = [`enode://${'ab'.repeat(64)}@192.0.2.9:30303`];
  const spanning = {
    organizations: [...organizations.map((name) => ({ name })), { name: 'echo', hosted: false, remote: { enodes } }],
  };
  const addressOf = (name: (typeof organizations)[number]) => identities[name].address.toLowerCase();
  const validators = [...organizations.map(addressOf), `0x${'e'.repeat(40)}`];
  const turnOf = (name: (typeof organizations)[number]) => nextHaltedTurn(validators, addressOf(name), now / 1000).from;
  const inTurn = () => [...organizations].sort((one, other) => turnOf(one) - turnOf(other));

  beforeEach(() => {
    comesBack = true;
    for (const name of organizations) statuses[name] = status(name, { validators });
    now += 30_000; // skip the rest of the current turn's restart window
  });

  it('has each hosted validator restarted in its turn', async () => {
    const order = inTurn();
    await watch(new Recovery(deps), 300, spanning);
    expect(deleted).toEqual(order.map((name) => `${name}-validator-0`));
  });

  it('has no validator restarted if its turn expires while the lock is acquired', async () => {
    const [first] = inTurn();
    now = turnOf(first!) * 1000 - 60_000;
    const recovery = new Recovery(deps);
    await watch(recovery, 50, spanning);
    leaseLatencyMs = 25_000;
    await watch(recovery, 10, spanning);
    expect(deleted).toEqual([]);
  });
});
