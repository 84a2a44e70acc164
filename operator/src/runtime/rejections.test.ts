import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import { expect, it } from 'vitest';
import { getCondition, readyFrom } from './conditions.ts';
import { NameConflictError } from './ownership.ts';
import { Rejections } from './rejections.ts';

const newResource = (): ResourceWithStatus => ({
  apiVersion: 'v1',
  kind: 'Sample',
  metadata: { name: 'v', generation: 1 },
});

function rejectionsOf(resource: ResourceWithStatus, now = new Date(0)): Rejections {
  const status = {
    write: async (_type: unknown, _object: unknown, written: object) => Object.assign(resource, { status: written }),
  };
  const deps = { status, events: { event() {} }, log: { warn() {} }, now: () => now };
  return new Rejections(deps as never, CONFIGMAPS, resource);
}

it.each(['ready', 'progressing', 'failing'] as const)(
  'a name conflict stalls a %s resource with a stable status',
  async (kind) => {
    const resource = newResource();
    const reconcile = async (now: Date) => {
      const health = { kind, reason: 'Health', message: 'observed' };
      const rejections = rejectionsOf(resource, now);
      await rejections.attempt(() => Promise.reject(new NameConflictError('taken')));
      await rejections.report(readyFrom(resource.status, health, 1, now), health);
      return new Set(resource.status?.conditions);
    };
    expect(await reconcile(new Date(0))).toEqual(await reconcile(new Date(60_000)));
    expect(getCondition(resource.status?.conditions, 'Stalled')?.reason).toBe('NameConflict');
  },
);

it('reports an unexpected error of the first reconcile without quoting it', async () => {
  const resource = newResource();
  await expect(rejectionsOf(resource).during(() => Promise.reject(new Error('hunter2')))).rejects.toThrow('hunter2');
  expect(getCondition(resource.status?.conditions, 'Ready')).toMatchObject({
    status: 'False',
    reason: 'ReconcileFailed',
  });
  expect(JSON.stringify(resource.status)).not.toContain('hunter2');
});
