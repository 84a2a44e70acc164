import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { expect, test, vi } from 'vitest';
import { consortium, now } from '../../../test/consortium/testing.ts';
import { breakGlass, breakGlassDue, breakGlassOpen, emergencies, namespacesOf } from './break-glass.ts';
import { reconcileConsortium } from './controller.ts';
import { watchEmergencies } from './emergencies.ts';

const soon = '2026-03-01T13:00:00Z';

function namespace(until?: string, more: Record<string, string> = {}): KubeObject {
  const said: Record<string, string> =
    until === undefined
      ? {}
      : { [breakGlass.until]: until, [breakGlass.reason]: 'incident 4711', [breakGlass.by]: 'alice' };
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: {
      name: 'demo-alpha',
      labels: { 'quorum-operator.io/consortium': 'demo' },
      annotations: { ...said, ...more },
    },
  };
}

test('an emergency holds until its end, and the condition says who, why and until when', () => {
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
  ['without an end that can be read', 'tomorrow', 'BreakGlassRefused'],
])('one that is %s is ended', (_, until, reason) => {
  const { open, ended } = emergencies([namespace(until)], now);
  expect(open).toEqual([]);
  expect(ended.map(({ event }) => event.reason)).toEqual([reason]);
});

test('a part of the words alone is no emergency', () => {
  const { ended } = emergencies([namespace(undefined, { [breakGlass.reason]: 'x' })], now);
  expect(ended).toHaveLength(1);
});

test('only namespaces of the Consortium count', () => {
  const other = { ...namespace(soon), metadata: { ...namespace(soon).metadata, labels: {} } };
  expect(namespacesOf(consortium(), [other, namespace()])).toHaveLength(1);
});

/** The operator's side with what it would send. */
function world(namespaces: KubeObject[], pods: KubeObject[] = []) {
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

test('at its end the annotations are taken away, and an event says so', async () => {
  const { deps, patches, events } = world([namespace('2026-03-01T11:00:00Z')]);
  expect(await watchEmergencies(deps, consortium() as never)).toEqual([]);
  const gone = { [breakGlass.until]: null, [breakGlass.reason]: null, [breakGlass.by]: null };
  expect(patches).toEqual([{ key: { name: 'demo-alpha' }, patch: { metadata: { annotations: gone } } }]);
  expect(events).toEqual([expect.stringMatching(/^BreakGlassEnded: .*demo-alpha.*expired/)]);
});

test('one that begins is told of once, and so is a debug container', async () => {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'alpha-member-0', namespace: 'demo-alpha' },
    spec: { ephemeralContainers: [{ name: 'debug' }] },
  };
  const first = world([namespace(soon)], [pod]);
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
  const again = world([namespace(soon)], [pod]);
  await watchEmergencies(again.deps, consortium({}, { conditions: [condition] } as never) as never);
  expect(again.events).toEqual([]);
});

/** Where nothing else is looked at. */
const unwatched = (change: object) => {
  const of = consortium({ suspend: true }, { conditions: [] } as never);
  return { ...of, metadata: { ...of.metadata, ...change } } as never;
};

test.each([
  ['is suspended', {}],
  ['is being deleted', { deletionTimestamp: '2026-03-01T11:00:00Z' }],
])('one ends in time when its Consortium %s', async (_, change) => {
  const write = vi.fn(async () => {});
  const during = world([namespace(soon)]);
  const outcome = await reconcileConsortium(
    { ...(during.deps as object), status: { write } } as never,
    unwatched(change),
  );
  expect(outcome).toEqual({ kind: 'requeue', afterSeconds: 3600 });
  expect(during.patches).toEqual([]);
  const after = world([namespace('2026-03-01T11:00:00Z')]);
  await reconcileConsortium({ ...(after.deps as object), status: { write } } as never, unwatched(change));
  expect(after.patches).toHaveLength(1);
});

test('one ends when the reconcile fails for another reason', async () => {
  const { deps, patches } = world([namespace('2026-03-01T11:00:00Z')]);
  const broken = { ...(deps as object), config: {}, status: { write: async () => {} } } as never;
  // Nothing can be read here, so not even the operator's authority.
  await expect(reconcileConsortium(broken, consortium() as never)).rejects.toThrow();
  expect(patches).toHaveLength(1);
});
