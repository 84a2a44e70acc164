import { labels } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { pino } from 'pino';
import { beforeEach, describe, expect, it } from 'vitest';
import { NOW, nodeStatus, observeServing, pod, quorumNode } from '../../../../test/quorum-node/testing.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { DoorTarget } from '../../../domain/gateway-client/client.ts';
import type { EventNote } from '../../../runtime/events.ts';
import type { ChangeEvent } from '../../../runtime/informer.ts';
import { Stops, stopOf, stopOfGone } from './stops.ts';

const finishedAt = '2026-03-01T11:59:00Z';
const ended = (exitCode: number, reason?: string) => ({
  terminated: { exitCode, finishedAt, ...(reason ? { reason } : {}) },
});

describe('how geth ended', () => {
  it.each<[string, KubeObject, boolean, RegExp]>([
    ['SIGTERM', pod({ deleting: true, geth: { state: ended(0) } }), true, /grace period/],
    ['by itself', pod({ geth: { lastState: ended(0) } }), true, /unresponsive/],
    ['transaction manager', pod({ geth: { lastState: ended(112) } }), false, /code 112.*Tessera/],
    ['memory', pod({ geth: { lastState: ended(137, 'OOMKilled') } }), false, /memory.*spec\.resources/],
    ['SIGKILL', pod({ deleting: true, geth: { state: ended(137) } }), false, /killed.*code 137/],
    ['panic', pod({ geth: { lastState: ended(2) } }), false, /crashed/],
    ['refused to start', pod({ geth: { lastState: ended(1, 'Error') } }), false, /code 1 \(Error\)/],
  ])('%s', (_, subject, graceful, message) => {
    expect(stopOf(subject)).toMatchObject({ graceful, message: expect.stringMatching(message), time: finishedAt });
  });

  it('is not known of a pod in which it runs, and bad when such a pod is gone', () => {
    const running = pod({ geth: { state: { running: { startedAt: finishedAt } } } });
    expect(stopOf(running)).toBeUndefined();
    expect(stopOfGone(running, NOW)).toMatchObject({ graceful: false, time: '2026-03-01T12:00:00Z' });
    expect(stopOfGone(running, NOW)).not.toHaveProperty('exitCode');
    expect(stopOfGone(pod({ geth: { state: ended(0) } }), NOW)).toMatchObject({ graceful: true });
  });
});

describe('after a bad end', () => {
  /** Undefined: that one does not have the block. */
  const hashes: Record<string, string | undefined> = {};
  let othersServe: boolean;
  let events: EventNote[];
  let changed: (event: ChangeEvent) => void;

  /** Every node has a pod with an address; each door tells its own hash of whatever block. */
  const deps = {
    now: () => NOW,
    log: pino({ level: 'silent' }),
    events: { event: (_: KubeObject, note: EventNote) => events.push(note) },
    informers: {
      of: (type: ResourceType) => ({
        onChange: (handler: typeof changed) => {
          changed = handler;
        },
        byIndex: () => Object.keys(hashes).map((name) => quorumNode({}, { name, uid: `uid-${name}` })),
        get: ({ name }: Key) => {
          if (type === PODS)
            return { status: { podIP: name, conditions: othersServe ? [{ type: 'Ready', status: 'True' }] : [] } };
          return type === CONFIGMAPS ? { data: { 'ca.crt': 'PEM' } } : undefined;
        },
      }),
    },
    doors: {
      consensus: async ({ servername }: DoorTarget) => {
        const hash = hashes[servername.split('.')[0]!];
        return hash === undefined ? null : { number: '0x3e8', hash, timestamp: '0x1' };
      },
    },
  } as unknown as ControllerDeps;

  const own = 'alpha-validator';
  const killed = pod({ geth: { lastState: ended(137) } });
  const seen = (status: object, says: object) =>
    observeServing(
      { node: { ...quorumNode({}, { name: own, uid: `uid-${own}` }), status } as never, pod: killed },
      nodeStatus(says) as never,
    );
  const badly = { time: finishedAt, exitCode: 137, graceful: false, message: 'x', block: 1000, headVerified: false };

  beforeEach(() => {
    events = [];
    othersServe = true;
    for (const name of Object.keys(hashes)) delete hashes[name];
    Object.assign(hashes, { [own]: '0x1', bravo: '0x1', charlie: '0x1' });
  });

  it('an event tells, and the block that it had is written down', async () => {
    const stops = new Stops(deps);
    await stops.look(observeServing({ node: quorumNode({}, { name: own }) }, { blockNumber: 1234 }));
    const last = await stops.look(seen({ lastBlock: { number: 1200, time: '' } }, { reachable: false }));
    expect(last).toMatchObject({ graceful: false, block: 1234, headVerified: false });
    expect(events).toMatchObject([{ type: 'Warning', reason: 'UngracefulStop' }]);
  });

  it('an end that no operator saw is no bad one, and has to be followed by the same proof', async () => {
    const before = '2026-03-01T10:00:00Z';
    const running = pod({ geth: { state: { running: { startedAt: finishedAt } } } });
    const status = { startedAt: before, lastBlock: { number: 1200, time: '' } };
    const look = (more: object) => {
      const node = { ...quorumNode({}, { name: own, uid: `uid-${own}` }), status: { ...status, ...more } };
      return new Stops(deps).look(observeServing({ node: node as never, pod: running }, { reachable: false }));
    };
    const unseen = await look({});
    expect(unseen).toMatchObject({ time: finishedAt, block: 1200, headVerified: false });
    expect(unseen).not.toHaveProperty('graceful');
    expect(events).toEqual([]);
    // one that was seen since then is what there is to know, and so is a process that went on
    const graceful = { time: '2026-03-01T11:58:00Z', exitCode: 0, graceful: true, message: 'x' };
    expect(await look({ lastStop: graceful })).toEqual(graceful);
    expect(await look({ startedAt: finishedAt })).toBeUndefined();
  });

  it('a clean one does not cancel the proof, whether the status has the bad one yet or not', async () => {
    const later = '2026-03-01T11:59:30Z';
    const cleanly = pod({ geth: { state: { terminated: { exitCode: 0, finishedAt: later } } } });
    const behind = { reachable: true, blockNumber: 900 };
    const owed = { time: later, graceful: true, block: 1000, headVerified: false };
    const told = { ...seen({ lastStop: badly }, behind), pod: cleanly };
    expect(await new Stops(deps).look(told)).toMatchObject(owed);
    const stops = new Stops(deps);
    const untold = seen({ lastBlock: { number: 1000, time: '' } }, behind);
    await stops.look(untold);
    const stopped = { ...untold, pod: cleanly };
    expect(await stops.look(stopped)).toMatchObject(owed);
    const back = seen({ lastBlock: { number: 900, time: '' } }, { blockNumber: 1001 });
    expect(await stops.look({ ...back, pod: cleanly })).toMatchObject({ graceful: true, headVerified: true });
  });

  it('a second bad one does not lower the block that it has to show', async () => {
    const again = pod({ geth: { lastState: { terminated: { exitCode: 137, finishedAt: '2026-03-01T11:59:30Z' } } } });
    const status = { lastStop: badly, lastBlock: { number: 900, time: '' } };
    const last = await new Stops(deps).look({ ...seen(status, { reachable: false }), pod: again });
    expect(last).toMatchObject({ block: 1000, headVerified: false });
  });

  it('it counts again once its block is that of the others', async () => {
    expect(await new Stops(deps).look(seen({ lastStop: badly }, { blockNumber: 1001 }))).toMatchObject({
      headVerified: true,
    });
    expect(events).toEqual([]);
  });

  it('it does not while it has fewer blocks than before, which is told once', async () => {
    const stops = new Stops(deps);
    const behind = seen({ lastStop: badly }, { blockNumber: 900 });
    expect(await stops.look(behind)).toMatchObject({ headVerified: false });
    expect(await stops.look(behind)).toMatchObject({ headVerified: false });
    expect(events).toMatchObject([{ reason: 'HeadLost', message: expect.stringMatching(/\b900\b.*\b1000\b/) }]);
  });

  it('it does not while most others have another block there', async () => {
    hashes[own] = '0xdead';
    expect(await new Stops(deps).look(seen({ lastStop: badly }, { blockNumber: 1001 }))).toMatchObject({
      headVerified: false,
    });
    expect(events).toMatchObject([{ reason: 'HeadDiffers' }]);
  });

  it('it does not while geth cannot read the state of its last block, which is told once', async () => {
    const stops = new Stops(deps);
    const blind = seen({ lastStop: badly }, { blockNumber: 1001, headState: false });
    expect(await stops.look(blind)).toMatchObject({ headVerified: false });
    expect(await stops.look(blind)).toMatchObject({ headVerified: false });
    expect(events).toMatchObject([{ reason: 'HeadLost', message: expect.stringContaining('state') }]);
    const again = seen({ lastStop: badly }, { blockNumber: 1002, headState: true });
    expect(await stops.look(again)).toMatchObject({ headVerified: true });
  });

  it('what its door told before it ended proves nothing', async () => {
    const before = seen({ lastStop: badly }, { blockNumber: 1001, time: '2026-03-01T11:58:59.900Z' });
    expect(await new Stops(deps).look(before)).toMatchObject({ headVerified: false });
  });

  it('another node that serves has to have its block; where none does, its own word counts', async () => {
    Object.assign(hashes, { bravo: undefined, charlie: undefined });
    const back = seen({ lastStop: badly }, { blockNumber: 1001 });
    expect(await new Stops(deps).look(back)).toMatchObject({ headVerified: false });
    othersServe = false;
    expect(await new Stops(deps).look(back)).toMatchObject({ headVerified: true });
    expect(events).toEqual([]);
  });

  it('a pod that goes without a word is noticed by its deletion', async () => {
    const stops = new Stops(deps);
    const object = pod({ geth: { state: { running: {} } } });
    object.metadata.labels = { ...object.metadata.labels, [labels.component]: 'node', [labels.instance]: own };
    changed({ type: 'deleted', object } as ChangeEvent);
    const last = await stops.look(
      observeServing({ node: quorumNode({}, { name: own }), pod: undefined, door: undefined }),
    );
    expect(last).toMatchObject({
      graceful: false,
      message: expect.stringContaining('disappeared'),
    });
  });
});
