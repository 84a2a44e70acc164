import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { pino } from 'pino';
import { beforeEach, describe, expect, it } from 'vitest';
import {
  demoConsortium,
  NOW,
  nodeStatus,
  observeServing,
  pod,
  quorumNode,
} from '../../../../test/quorum-node/testing.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { GatewayTarget } from '../../../domain/gateway-client/client.ts';
import type { EventNote } from '../../../runtime/events.ts';
import type { ChangeEvent } from '../../../runtime/informer.ts';
import { Stops, stopOf, stopOfDeletedPod } from './stops.ts';

const finishedAt = '2026-03-01T11:59:00Z';
const ended = (exitCode: number, reason?: string) => ({
  terminated: { exitCode, finishedAt, ...(reason ? { reason } : {}) },
});

describe("geth's last exit", () => {
  it.each<[string, Pod, boolean, RegExp]>([
    ['SIGTERM', pod({ deleting: true, geth: { state: ended(0) } }), true, /grace period/],
    ['an unrequested shutdown', pod({ geth: { lastState: ended(0) } }), true, /unresponsive/],
    ['the loss of Tessera', pod({ geth: { lastState: ended(112) } }), false, /code 112.*Tessera/],
    ['memory', pod({ geth: { lastState: ended(137, 'OOMKilled') } }), false, /memory.*spec\.resources/],
    ['SIGKILL', pod({ deleting: true, geth: { state: ended(137) } }), false, /killed.*code 137/],
    ['panic', pod({ geth: { lastState: ended(2) } }), false, /crashed/],
    ['a startup error', pod({ geth: { lastState: ended(1, 'Error') } }), false, /code 1 \(Error\)/],
  ])('classifies and explains the exit for %s', (_, subject, graceful, message) => {
    expect(stopOf(subject)).toMatchObject({ graceful, message: expect.stringMatching(message), time: finishedAt });
  });

  it('reports no exit while geth runs, and an unclean one when a running pod disappears', () => {
    const running = pod({ geth: { state: { running: { startedAt: finishedAt } } } });
    expect(stopOf(running)).toBeUndefined();
    expect(stopOfDeletedPod(running, NOW)).toMatchObject({ graceful: false, time: '2026-03-01T12:00:00Z' });
    expect(stopOfDeletedPod(running, NOW)).not.toHaveProperty('exitCode');
    expect(stopOfDeletedPod(pod({ geth: { state: ended(0) } }), NOW)).toMatchObject({ graceful: true });
  });
});

describe('head verification after an unclean exit', () => {
  /** Block hash by node. Undefined means that the node lacks the block. */
  const hashes: Record<string, string | undefined> = {};
  let othersServe: boolean;
  let events: EventNote[];
  let changed: (event: ChangeEvent<Pod>) => void;

  /** Every node has a pod with an IP, and its gateway returns that node's hash for any block. */
  const deps = {
    now: () => NOW,
    log: pino({ level: 'silent' }),
    informers: {
      of: (type: ResourceType) => ({
        onChange: (handler: typeof changed) => {
          changed = handler;
        },
        byIndex: () => Object.keys(hashes).map((name) => quorumNode({}, { name, uid: `uid-${name}` })),
        get: ({ name }: Key) => {
          if (type === CONSORTIUMS) return demoConsortium();
          if (type === PODS)
            return { status: { podIP: name, conditions: othersServe ? [{ type: 'Ready', status: 'True' }] : [] } };
          return type === CONFIGMAPS ? { data: { 'ca.crt': 'PEM' } } : undefined;
        },
      }),
    },
    gateways: {
      consensus: async ({ servername }: GatewayTarget) => {
        const hash = hashes[servername.split('.')[0]!];
        return hash === undefined ? null : { number: '0x3e8', hash, timestamp: '0x1' };
      },
    },
  } as unknown as ControllerDeps;

  const own = 'alpha-validator';
  const killed = pod({ geth: { lastState: ended(137) } });
  const observeAfterKill = (status: object, gatewayStatus: object) =>
    observeServing(
      { node: { ...quorumNode({}, { name: own, uid: `uid-${own}` }), status } as never, pod: killed },
      nodeStatus(gatewayStatus) as never,
    );
  const uncleanStop = {
    time: finishedAt,
    exitCode: 137,
    graceful: false,
    message: 'x',
    block: 1000,
    headVerified: false,
  };

  beforeEach(() => {
    events = [];
    othersServe = true;
    for (const name of Object.keys(hashes)) delete hashes[name];
    Object.assign(hashes, { [own]: '0x1', bravo: '0x1', charlie: '0x1' });
  });

  it('starts with a warning event and records the last known block', async () => {
    const stops = new Stops(deps);
    await stops.observe(observeServing({ node: quorumNode({}, { name: own }) }, { blockNumber: 1234 }), events);
    const last = await stops.observe(
      observeAfterKill({ lastBlock: { number: 1200, time: '' } }, { reachable: false }),
      events,
    );
    expect(last).toMatchObject({ graceful: false, block: 1234, headVerified: false });
    expect(events).toMatchObject([{ type: 'Warning', reason: 'UngracefulStop' }]);
  });

  it('also follows an unobserved exit, which is not reported as unclean', async () => {
    const before = '2026-03-01T10:00:00Z';
    const running = pod({ geth: { state: { running: { startedAt: finishedAt } } } });
    const status = { startedAt: before, lastBlock: { number: 1200, time: '' } };
    const observeWith = (more: object) => {
      const node = { ...quorumNode({}, { name: own, uid: `uid-${own}` }), status: { ...status, ...more } };
      return new Stops(deps).observe(
        observeServing({ node: node as never, pod: running }, { reachable: false }),
        events,
      );
    };
    const unseen = await observeWith({});
    expect(unseen).toMatchObject({ time: finishedAt, block: 1200, headVerified: false });
    expect(unseen).not.toHaveProperty('graceful');
    expect(events).toEqual([]);
    // An observed exit takes precedence, and an unchanged start time means that geth did not exit.
    const graceful = { time: '2026-03-01T11:58:00Z', exitCode: 0, graceful: true, message: 'x' };
    expect(await observeWith({ lastStop: graceful })).toEqual(graceful);
    expect(await observeWith({ startedAt: finishedAt })).toBeUndefined();
  });

  it('a clean shutdown does not clear an unverified head, even if the status lacks the unclean exit', async () => {
    const later = '2026-03-01T11:59:30Z';
    const cleanly = pod({ geth: { state: { terminated: { exitCode: 0, finishedAt: later } } } });
    const behind = { reachable: true, blockNumber: 900 };
    const owed = { time: later, graceful: true, block: 1000, headVerified: false };
    const recorded = { ...observeAfterKill({ lastStop: uncleanStop }, behind), pod: cleanly };
    expect(await new Stops(deps).observe(recorded, events)).toMatchObject(owed);
    const stops = new Stops(deps);
    const unrecorded = observeAfterKill({ lastBlock: { number: 1000, time: '' } }, behind);
    await stops.observe(unrecorded, events);
    const stopped = { ...unrecorded, pod: cleanly };
    expect(await stops.observe(stopped, events)).toMatchObject(owed);
    const back = observeAfterKill({ lastBlock: { number: 900, time: '' } }, { blockNumber: 1001 });
    expect(await stops.observe({ ...back, pod: cleanly }, events)).toMatchObject({
      graceful: true,
      headVerified: true,
    });
  });

  it('also follows a clean shutdown, but only if the head is lower afterwards', async () => {
    const afterCleanStop = (status: object, gatewayStatus: object) =>
      new Stops(deps).observe(
        {
          ...observeAfterKill(status, gatewayStatus),
          pod: pod({ geth: { lastState: ended(0) } }),
        },
        events,
      );
    const lastStop = await afterCleanStop({ lastBlock: { number: 94, time: '' } }, { reachable: false });
    expect(await afterCleanStop({ lastStop }, { blockNumber: 94 })).not.toHaveProperty('headVerified');
    expect(events).toEqual([]);
    const lower = await afterCleanStop({ lastStop }, { blockNumber: 3 });
    expect(lower).toMatchObject({ graceful: true, block: 94, headVerified: false });
    expect(events).toMatchObject([{ type: 'Warning', reason: 'HeadLost' }]);
    expect(await afterCleanStop({ lastStop: lower }, { blockNumber: 95 })).toMatchObject({ headVerified: true });
  });

  it('keeps the higher required block after a second unclean exit', async () => {
    const again = pod({ geth: { lastState: { terminated: { exitCode: 137, finishedAt: '2026-03-01T11:59:30Z' } } } });
    const status = { lastStop: uncleanStop, lastBlock: { number: 900, time: '' } };
    const last = await new Stops(deps).observe(
      { ...observeAfterKill(status, { reachable: false }), pod: again },
      events,
    );
    expect(last).toMatchObject({ block: 1000, headVerified: false });
  });

  it("passes once the node's head matches the other nodes'", async () => {
    expect(
      await new Stops(deps).observe(observeAfterKill({ lastStop: uncleanStop }, { blockNumber: 1001 }), events),
    ).toMatchObject({
      headVerified: true,
    });
    expect(events).toEqual([]);
  });

  it('fails while the head is below the previous one, and reports that once', async () => {
    const stops = new Stops(deps);
    const behind = observeAfterKill({ lastStop: uncleanStop }, { blockNumber: 900 });
    expect(await stops.observe(behind, events)).toMatchObject({ headVerified: false });
    expect(await stops.observe(behind, events)).toMatchObject({ headVerified: false });
    expect(events).toMatchObject([{ reason: 'HeadLost', message: expect.stringMatching(/\b900\b.*\b1000\b/) }]);
  });

  it('fails while most other nodes have a different block at that height', async () => {
    hashes[own] = '0xdead';
    expect(
      await new Stops(deps).observe(observeAfterKill({ lastStop: uncleanStop }, { blockNumber: 1001 }), events),
    ).toMatchObject({
      headVerified: false,
    });
    expect(events).toMatchObject([{ reason: 'HeadDiffers' }]);
  });

  it('fails while geth cannot read the state of its head, and reports that once', async () => {
    const stops = new Stops(deps);
    const withoutState = observeAfterKill({ lastStop: uncleanStop }, { blockNumber: 1001, headState: false });
    expect(await stops.observe(withoutState, events)).toMatchObject({ headVerified: false });
    expect(await stops.observe(withoutState, events)).toMatchObject({ headVerified: false });
    expect(events).toMatchObject([{ reason: 'HeadLost', message: expect.stringContaining('state') }]);
    const again = observeAfterKill({ lastStop: uncleanStop }, { blockNumber: 1002, headState: true });
    expect(await stops.observe(again, events)).toMatchObject({ headVerified: true });
  });

  it('ignores a gateway status from before the exit', async () => {
    const before = observeAfterKill({ lastStop: uncleanStop }, { blockNumber: 1001, time: '2026-03-01T11:58:59.900Z' });
    expect(await new Stops(deps).observe(before, events)).toMatchObject({ headVerified: false });
  });

  it('needs another node to have the block, unless no other node serves', async () => {
    Object.assign(hashes, { bravo: undefined, charlie: undefined });
    const back = observeAfterKill({ lastStop: uncleanStop }, { blockNumber: 1001 });
    expect(await new Stops(deps).observe(back, events)).toMatchObject({ headVerified: false });
    othersServe = false;
    expect(await new Stops(deps).observe(back, events)).toMatchObject({ headVerified: true });
    expect(events).toEqual([]);
  });

  it('treats the deletion of a pod with geth still running as an unclean exit', async () => {
    const stops = new Stops(deps);
    const object = pod({ geth: { state: { running: {} } } });
    object.metadata.labels = { ...object.metadata.labels, [labels.component]: 'node', [labels.instance]: own };
    changed({ type: 'deleted', object } as ChangeEvent<Pod>);
    const last = await stops.observe(
      observeServing({ node: quorumNode({}, { name: own }), pod: undefined, gateway: undefined }),
      events,
    );
    expect(last).toMatchObject({
      graceful: false,
      message: expect.stringContaining('disappeared'),
    });
  });
});
