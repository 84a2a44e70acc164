import { KubeConnectionError } from '@quorum-operator/common/kube/errors.ts';
import type { Namespace, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { expect, test, vi } from 'vitest';
import { consortium, now } from '../../../test/consortium/testing.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { breakGlass } from '../../domain/emergency.ts';
import { breakGlassDue, breakGlassOpen, emergencies, namespacesOf } from './break-glass.ts';
import { reconcileConsortium } from './controller.ts';
import { watchEmergencies } from './emergencies.ts';

const soon = '2026-03-01T13:00:00Z';

function namespace(until?: string, more: Record<string, string> = {}): Namespace {
  const declared: Record<string, string> =
    until === undefined
      ? {}
      : { [breakGlass.until]: until, [breakGlass.reason]: 'incident 4711', [breakGlass.by]: 'alice' };
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: {
      name: 'demo-alpha',
      labels: { 'quorum-operator.io/consortium': 'demo' },
      annotations: { ...declared, ...more },
    },
  };
}

test('break-glass access stays open until it expires, and the condition gives user, reason and expiry', () => {
  const { open, ended } = emergencies([namespace(soon), namespace()], now);
  expect(ended).toEqual([]);
  expect(breakGlassOpen(open)).toMatchObject({
    type: 'BreakGlass',
    status: 'True',
    message: expect.stringMatching(`^demo-alpha.*${soon}.*alice.*incident 4711$`),
  });
  expect(breakGlassDue(open)).toEqual(new Date(soon));
  expect(breakGlassOpen([])).toBeUndefined();
});

test.each([
  ['over', '2026-03-01T12:00:00Z', 'BreakGlassEnded'],
  ['longer than eight hours', '2026-03-01T20:00:01Z', 'BreakGlassRefused'],
  ['missing a valid end time', 'tomorrow', 'BreakGlassRefused'],
])('closes break-glass access that is %s', (_, until, reason) => {
  const { open, ended } = emergencies([namespace(until)], now);
  expect(open).toEqual([]);
  expect(ended.map(({ event }) => event.reason)).toEqual([reason]);
});

test('closes break-glass access whose annotations are incomplete', () => {
  const { ended } = emergencies([namespace(undefined, { [breakGlass.reason]: 'x' })], now);
  expect(ended).toHaveLength(1);
});

test('ignores namespaces that do not belong to the Consortium', () => {
  const other = { ...namespace(soon), metadata: { ...namespace(soon).metadata, labels: {} } };
  expect(namespacesOf(consortium(), [other, namespace()])).toHaveLength(1);
});

function fakeDeps(namespaces: Namespace[], pods: Pod[] = []) {
  const patches: object[] = [];
  const events: string[] = [];
  const deps = {
    now: () => now,
    informers: { of: ({ kind }: { kind: string }) => ({ list: () => (kind === 'Namespace' ? namespaces : pods) }) },
    client: { patch: async (_: object, key: object, patch: object) => patches.push({ key, patch }) },
    events: {
      event: (_: object, { reason, message }: { reason: string; message: string }) =>
        events.push(`${reason}: ${message}`),
    },
  };
  return { deps: deps as never, patches, events };
}

test('removes the annotations and emits an event when break-glass access expires', async () => {
  const { deps, patches, events } = fakeDeps([namespace('2026-03-01T11:00:00Z')]);
  expect(await watchEmergencies(deps, consortium() as never)).toEqual([]);
  const gone = { [breakGlass.until]: null, [breakGlass.reason]: null, [breakGlass.by]: null };
  expect(patches).toEqual([{ key: { name: 'demo-alpha' }, patch: { metadata: { annotations: gone } } }]);
  expect(events).toEqual([expect.stringMatching(/^BreakGlassEnded: .*demo-alpha.*expired/)]);
});

test('reports new break-glass access and a debug container only once', async () => {
  const pod = partial<Pod>({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'alpha-member-0', namespace: 'demo-alpha' },
    spec: { ephemeralContainers: [{ name: 'debug' }] },
  });
  const first = fakeDeps([namespace(soon)], [pod]);
  await watchEmergencies(first.deps, consortium() as never);
  expect(first.events.map((event) => event.split(':')[0])).toEqual(['BreakGlassOpened', 'BreakGlassUsed']);
  const message = `demo-alpha until ${soon}, declared by alice: incident 4711. Debug containers: demo-alpha/alpha-member-0, container debug`;
  const condition = {
    type: 'BreakGlass',
    status: 'True',
    reason: 'BreakGlassOpened',
    message,
    lastTransitionTime: soon,
  };
  const again = fakeDeps([namespace(soon)], [pod]);
  await watchEmergencies(again.deps, consortium({}, { conditions: [condition] } as never) as never);
  expect(again.events).toEqual([]);
});

/** A suspended Consortium, for which the reconcile checks only break-glass access. */
const suspended = (change: object) => {
  const of = consortium({ suspend: true }, { conditions: [] } as never);
  return { ...of, metadata: { ...of.metadata, ...change } } as never;
};

test.each([
  ['is suspended', {}],
  ['is being deleted', { deletionTimestamp: '2026-03-01T11:00:00Z' }],
])('break-glass access expires on time when the Consortium %s', async (_, change) => {
  const write = vi.fn(async () => {});
  const during = fakeDeps([namespace(soon)]);
  const outcome = await reconcileConsortium(
    { ...(during.deps as object), status: { write } } as never,
    suspended(change),
  );
  expect(outcome).toEqual({ kind: 'requeue', afterSeconds: 3600 });
  expect(during.patches).toEqual([]);
  const after = fakeDeps([namespace('2026-03-01T11:00:00Z')]);
  await reconcileConsortium({ ...(after.deps as object), status: { write } } as never, suspended(change));
  expect(after.patches).toHaveLength(1);
});

test('break-glass access expires even when the reconcile fails', async () => {
  const { deps, patches } = fakeDeps([namespace('2026-03-01T11:00:00Z')]);
  const failure = new KubeConnectionError('GET /secrets', new Error('connection refused'));
  const client = { ...(deps as { client: object }).client, get: () => Promise.reject(failure) };
  const informers = {
    of: (type: object) => ({ ...(deps as ControllerDeps).informers.of(type as never), get: () => undefined }),
  };
  const broken = { ...(deps as object), client, informers, config: {}, status: { write: async () => {} } } as never;
  await expect(reconcileConsortium(broken, consortium() as never)).rejects.toBe(failure);
  expect(patches).toHaveLength(1);
});
