import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { CONFIGMAPS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { Condition, Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { pino } from 'pino';
import { beforeEach, describe, expect, it } from 'vitest';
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
import type { DoorTarget } from '../../../domain/gateway-client/client.ts';
import { DoorError } from '../../../domain/gateway-client/errors.ts';
import { PROGRESS_CONDITION } from '../../../domain/reasons/consortium.ts';
import { nextHaltedTurn } from '../../../domain/rollout/pace.ts';
import type { EventNote } from '../../../runtime/events.ts';
import { Recovery } from './controller.ts';

const log = pino({ level: 'silent' });
const others = (name: string) => organizations.filter((one) => one !== name).map((one) => identities[one].publicKey);

/** What each organization's validator says; undefined: its door does not answer. */
let says: Record<string, Partial<NodeStatus> | undefined>;
let sealing: 'True' | 'False';
let startedAt: Record<string, string>;
let now: number;
let events: EventNote[];
let conditions: Condition[];
let deleted: string[];
let dialled: string[];
/** Revision that each StatefulSet gives a new pod; pods run `one`. */
let revisions: Record<string, string>;
/** What the caches do not show yet of them. */
let newest: Record<string, string>;
/** A pod that is deleted comes back at once. */
let comesBack: boolean;
let lease: KubeObject | undefined;
/** Milliseconds by which the operator's clock is ahead of those of all nodes. */
let ahead: number;
/** Milliseconds that the API server takes to read it. */
let leaseTakes: number;
let nodeChanges: Record<string, { spec?: object; status?: object }>;
let told: object;
/** Further nodes, in a namespace that is not prepared. */
let strays: KubeObject[];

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
      now += leaseTakes;
      return lease;
    },
    create: async (_: ResourceType, object: KubeObject) => {
      lease = object;
    },
    patch: async (_: ResourceType, __: Key, { metadata, spec }: KubeObject) => {
      lease = { ...lease!, metadata: { ...lease!.metadata, ...metadata }, spec };
    },
  },
  doors: {
    status: async ({ servername }: DoorTarget) => {
      const answer = says[organizationOf(servername)];
      if (!answer) throw new DoorError('unreachable', 'no');
      return { ...answer, time: new Date(now - ahead).toISOString() };
    },
    consensus: async ({ servername }: DoorTarget, method: string) => dialled.push(`${servername} ${method}`),
  },
  informers: {
    of: (type: ResourceType) => ({
      byIndex: () => [...strays, ...nodes()],
      get: ({ name, namespace }: Key) => {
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

const consortium = (change: Record<string, unknown> = {}): Consortium & KubeObject => {
  const demo = demoConsortium(change);
  return { ...demo, status: { ...told, conditions } } as unknown as Consortium & KubeObject;
};

/** Looks every five seconds, as long as told. */
async function watch(recovery: Recovery, seconds: number, change: Record<string, unknown> = {}): Promise<void> {
  for (let passed = 0; passed <= seconds; passed += 5) {
    await recovery.look(consortium(change), log);
    now += 5_000;
  }
}
const progress = () => conditions.find(({ type }) => type === PROGRESS_CONDITION);
const reasonsOf = () => events.map(({ reason }) => reason);

beforeEach(() => {
  now = NOW.getTime();
  sealing = 'False';
  [events, conditions, deleted, dialled] = [[], [], [], []];
  [revisions, newest, nodeChanges, told, strays] = [{}, {}, {}, {}, []];
  [comesBack, lease, leaseTakes, ahead] = [false, undefined, 0, 0];
  says = Object.fromEntries(organizations.map((name) => [name, status(name)]));
  startedAt = Object.fromEntries(organizations.map((name) => [name, '2026-03-01T10:00:00Z']));
});

describe('a chain that stands still', () => {
  it('asks no door while every node has recent blocks', async () => {
    sealing = 'True';
    says = {};
    expect(await new Recovery(deps).look(consortium(), log)).toEqual({ kind: 'done' });
    expect(conditions).toEqual([]);
  });

  it('for want of validators: they are named, and nothing is restarted', async () => {
    for (const gone of ['charlie', 'delta']) says[gone] = undefined;
    for (const up of ['alpha', 'bravo'] as const) {
      const peer = up === 'alpha' ? 'bravo' : 'alpha';
      says[up] = status(up, { peerIds: [identities[peer].publicKey] });
    }
    await watch(new Recovery(deps), 300);
    expect(progress()).toMatchObject({ status: 'False', reason: 'ValidatorsMissing' });
    expect(progress()?.message).toMatch(/charlie-validator.* charlie\b.*delta-validator.* delta\b/);
    expect(deleted).toEqual([]);
    expect(reasonsOf()).toEqual(['ValidatorsMissing']);
  });

  it('for want of connections: nodes are told to dial, and nothing is restarted', async () => {
    const pairs: Record<string, keyof typeof identities> = {
      alpha: 'bravo',
      bravo: 'alpha',
      charlie: 'delta',
      delta: 'charlie',
    };
    for (const [name, peer] of Object.entries(pairs))
      says[name] = status(name, { peerIds: [identities[peer].publicKey] });
    await watch(new Recovery(deps), 30);
    expect(progress()).toMatchObject({ reason: 'ValidatorsDisconnected' });
    expect(dialled).toContain('alpha-validator.demo-alpha.svc admin_addPeer');
    expect(deleted).toEqual([]);
  });

  it('although a quorum is connected: those that stayed are restarted one by one, until a block follows', async () => {
    for (const back of ['charlie', 'delta']) startedAt[back] = new Date(now - 20_000).toISOString();
    const recovery = new Recovery(deps);
    await watch(recovery, 15); // the round of those that stayed ends in 17 s, and may bring a block
    expect(deleted).toEqual([]);
    await watch(recovery, 5);
    expect(deleted).toEqual(['alpha-validator-0']);
    startedAt.alpha = new Date(now).toISOString();
    await watch(recovery, 30);
    expect(deleted).toEqual(['alpha-validator-0']);
    await watch(recovery, 10);
    expect(deleted).toEqual(['alpha-validator-0', 'bravo-validator-0']);
    expect(progress()).toMatchObject({ status: 'False', reason: 'ChainHalted' });
    for (const name of organizations) says[name] = status(name, { blockTime: now / 1000 });
    await watch(recovery, 0);
    expect(progress()).toMatchObject({ status: 'True', reason: 'BlocksArrive' });
    expect(reasonsOf()).toEqual(['ChainHalted', 'RecoveryRestart', 'RecoveryRestart', 'BlocksArrive']);
  });

  it('and a node in a namespace that is not prepared, which hides nobody: they are restarted all the same', async () => {
    strays = [quorumNode({}, { name: 'stray', namespace: 'a', uid: 'stray' }) as unknown as KubeObject];
    comesBack = true;
    await watch(new Recovery(deps), 45);
    expect(progress()).toMatchObject({ reason: 'ChainHalted' });
    expect(deleted).toEqual(['alpha-validator-0']);
  });

  it('paused: it is told what would help, and nothing is restarted', async () => {
    await watch(new Recovery(deps), 60, { rollout: { paused: true } });
    expect(deleted).toEqual([]);
    expect(events.some(({ message }) => message.includes('spec.rollout.paused'))).toBe(true);
  });

  it('what passes within seconds is not told', async () => {
    for (const gone of ['charlie', 'delta']) says[gone] = undefined;
    for (const up of ['alpha', 'bravo']) says[up] = status(up, { peerIds: [] });
    const recovery = new Recovery(deps);
    await watch(recovery, 5);
    for (const name of organizations) says[name] = status(name, { blockTime: now / 1000 });
    await watch(recovery, 0);
    expect(events).toEqual([]);
    expect(conditions).toEqual([]);
  });

  it('only by the clock of the operator, which is ahead, does so for nobody: nothing is told or restarted', async () => {
    ahead = 120_000;
    const recovery = new Recovery(deps);
    for (let looks = 0; looks < 30; looks += 1) {
      const blockTime = (now - ahead) / 1000 - 2;
      // one node catches up, for which the others are looked at
      for (const name of organizations) says[name] = status(name, name === 'delta' ? {} : { blockTime });
      await watch(recovery, 0);
    }
    expect([events, deleted]).toEqual([[], []]);
  });

  it('a chain without a first block has not begun, which is no halt', async () => {
    for (const name of organizations) says[name] = status(name, { blockNumber: 0 });
    await watch(new Recovery(deps), 60);
    expect(events).toEqual([]);
    expect(deleted).toEqual([]);
  });
});

describe('an imported chain that is idle', () => {
  const change = { genesis: { import: { genesis: '{}' } } };
  const consensus = [{ block: 0, blockPeriodSeconds: 5, emptyBlockPeriodSeconds: 60, requestTimeoutSeconds: 10 }];

  it('is left alone by the times of its genesis, and as long as these are not known', async () => {
    const every = (seconds: number) => {
      for (const name of organizations) says[name] = status(name, { blockTime: now / 1000 - seconds });
    };
    every(30);
    await watch(new Recovery(deps), 60, change);
    told = { genesis: { consensus } };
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

  it('end after two of all at once, with a word to a person, until a block has come', async () => {
    await watch(new Recovery(deps), 1200);
    expect(deleted).toHaveLength(4 + 2 * 4);
    expect(restartsOfAll()).toBe(2);
    expect(progress()).toMatchObject({ status: 'False', reason: 'HaltPersists' });
    expect(reasonsOf().filter((reason) => reason === 'HaltPersists')).toHaveLength(1);
    lease = undefined; // given back by the controller of the node
    // An operator that was restarted knows it, too.
    await watch(new Recovery(deps), 600);
    expect(deleted).toHaveLength(12);

    for (const name of organizations) says[name] = status(name, { blockTime: now / 1000 });
    const recovery = new Recovery(deps);
    await watch(recovery, 0);
    expect(progress()).toMatchObject({ status: 'True' });
    await watch(recovery, 600);
    expect(restartsOfAll()).toBe(4);
  });
});

describe('a validator that waits in a late round', () => {
  beforeEach(() => {
    comesBack = true;
  });

  it('is not restarted where it would come back with another template, also when the cache does not show that yet', async () => {
    revisions = { alpha: 'two' };
    newest = { bravo: 'two' };
    const recovery = new Recovery(deps);
    await watch(recovery, 60);
    expect(deleted).toEqual([]);
    revisions = { alpha: 'two', bravo: 'two' };
    await watch(recovery, 0);
    expect(deleted).toEqual(['charlie-validator-0']);
  });

  it('is not restarted while it is suspended or paused, which is told once', async () => {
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

  it('waits for the node that a roll-out restarts, and not for one that waits for a person', async () => {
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
    expect(lease.spec.holderIdentity).toBe('demo-delta/delta-validator');
  });

  it('is back before the next one is restarted, unless that takes minutes', async () => {
    const recovery = new Recovery(deps);
    while (deleted.length === 0) await watch(recovery, 0);
    says.alpha = undefined;
    for (const one of organizations.slice(1)) {
      says[one] = status(one, { peerIds: others(one).filter((id) => id !== identities.alpha.publicKey) });
    }
    await watch(recovery, 90);
    expect(deleted).toEqual(['alpha-validator-0']);
    await watch(recovery, 30);
    expect(deleted).toEqual(['alpha-validator-0', 'bravo-validator-0']);
  });

  it('holds the lock of roll-outs while it is restarted', async () => {
    await watch(new Recovery(deps), 45);
    expect(deleted).toEqual(['alpha-validator-0']);
    expect(lease?.spec.holderIdentity).toBe('demo-alpha/alpha-validator');
  });
});

describe('a chain with validators in other clusters, too, whose operators restart theirs', () => {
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
    for (const name of organizations) says[name] = status(name, { validators });
    now += 30_000; // nobody is stopped any more in the turn that runs
  });

  it('has each restarted in its turn', async () => {
    const order = inTurn();
    await watch(new Recovery(deps), 300, spanning);
    expect(deleted).toEqual(order.map((name) => `${name}-validator-0`));
  });

  it('has nobody restarted whose turn is over when the lock is taken', async () => {
    const [first] = inTurn();
    now = turnOf(first!) * 1000 - 60_000;
    const recovery = new Recovery(deps);
    await watch(recovery, 50, spanning);
    leaseTakes = 25_000;
    await watch(recovery, 10, spanning);
    expect(deleted).toEqual([]);
  });
});
