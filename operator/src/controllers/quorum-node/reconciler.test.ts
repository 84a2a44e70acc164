import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { pino } from 'pino';
import { expect, it, vi } from 'vitest';
import { NOW, pod, quorumNode } from '../../../test/quorum-node/testing.ts';
import { QuorumNodeReconciler } from './reconciler.ts';

it('reports an unclean exit of geth once, even if the reconcile fails', async () => {
  const node = quorumNode({ role: 'Member' });
  const killed = pod({ geth: { lastState: { terminated: { exitCode: 137, finishedAt: NOW.toISOString() } } } });
  const of = (type: ResourceType) => ({
    get: () => (type === QUORUMNODES ? node : type === PODS ? killed : undefined),
    list: () => [],
    byIndex: () => [],
    onChange: () => undefined,
  });
  const event = vi.fn();
  const log = pino({ level: 'silent' });
  const reconciler = new QuorumNodeReconciler({
    client: { get: async () => undefined },
    informers: { of, isFollowing: () => false },
    status: { write: () => Promise.reject(new Error('unreachable')) },
    config: { defaultImages: {} },
    events: { event },
    log,
    now: () => NOW,
  } as never);
  const reconcile = () => reconciler.reconcile(keyOf(node), { log } as never);
  await expect(reconcile()).rejects.toThrow('unreachable');
  await expect(reconcile()).rejects.toThrow('unreachable');
  expect(event.mock.calls.filter(([, { reason }]) => reason === 'UngracefulStop')).toHaveLength(1);
});
