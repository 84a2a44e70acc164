import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { describe, expect, it, vi } from 'vitest';
import { NOW, observeServing, quorumNode } from '../../../../test/quorum-node/testing.ts';
import { applyAdoption, decideAdoption } from './adoption.ts';

/** Creates the Job, and checks it again `minutes` later with its container in the given state. */
async function checkAfter(minutes: number, state: object, status: Job['status'] = {}) {
  const node = quorumNode({ adopt: { claimName: 'old' } });
  const serving = observeServing({ node, pod: undefined, statefulSet: undefined });
  const observation = { ...serving, genesis: { ...serving.genesis!, configMap: 'demo-genesis' } };
  let job: Job | undefined;
  const pod = { metadata: { ownerReferences: [{ uid: 'job' }] }, status: { containerStatuses: [{ state }] } };
  const creationTimestamp = new Date(NOW.getTime() - minutes * 60_000).toISOString();
  const client = {
    delete: vi.fn(),
    create: async (_: ResourceType, created: Job) => {
      job = { ...created, metadata: { ...created.metadata, uid: 'job', creationTimestamp }, status };
    },
  };
  const reconcile = () => {
    const adoptionInputs = { jobs: job ? [job] : [], pods: [pod as never], genesisConfigMap: undefined };
    return applyAdoption(client as never, decideAdoption({ ...observation, adoptionInputs }, NOW));
  };
  await reconcile();
  expect(job!.spec.activeDeadlineSeconds).toBeUndefined();
  return { ...(await reconcile()), deleted: client.delete.mock.calls.length > 0 };
}

describe('the Job that validates adopted data', () => {
  it('runs for hours', async () => {
    expect(await checkAfter(600, { running: {} })).toMatchObject({ kind: 'checking', deleted: false });
  });

  it('reports a pod that does not start, and is replaced after ten minutes', async () => {
    const creating = { waiting: { reason: 'ContainerCreating' } };
    expect(await checkAfter(9, creating)).toMatchObject({ message: expect.stringContaining('events'), deleted: false });
    expect(await checkAfter(11, creating)).toMatchObject({ deleted: true });
  });

  it('names a stall as the cause of its failure', async () => {
    const terminated = { exitCode: 124, message: 'no progress', finishedAt: NOW.toISOString() };
    const failed = { conditions: [{ type: 'Failed', status: 'True', message: 'backoff limit' }] };
    expect(await checkAfter(90, { terminated }, failed)).toMatchObject({
      kind: 'refused',
      message: expect.stringContaining('no progress'),
    });
  });
});
