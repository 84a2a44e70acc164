import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { expect, it } from 'vitest';
import { quorumNode } from '../../../test/quorum-node/testing.ts';
import type { EventNote } from '../../runtime/events.ts';
import type { ControllerDeps } from '../deps.ts';
import { growVolume } from './grow-volume.ts';

const claim = { spec: { resources: { requests: { storage: '10Gi' } } } };

/** What is asked of the API server, and told, where the claim has 10Gi. */
async function grown(
  size: string,
  refusal?: KubeApiError,
  cached = true,
): Promise<{ asked: unknown[]; told: EventNote[] }> {
  const [asked, told]: [unknown[], EventNote[]] = [[], []];
  const deps = {
    informers: { of: () => ({ get: () => (cached ? claim : undefined) }) },
    client: {
      get: async () => claim,
      patch: async (...[, , change]: unknown[]) => {
        asked.push(change);
        if (refusal) throw refusal;
      },
    },
    events: { event: (_: unknown, note: EventNote) => told.push(note) },
  } as unknown as ControllerDeps;
  await growVolume(deps, quorumNode(), 'data-alpha-validator-0', size);
  return { asked, told };
}
const error = (code: number, message: string) => new KubeApiError({ code, reason: 'x', message, request: 'PATCH' });

it('a larger volume is asked for at its claim, and one that is large enough is left alone', async () => {
  expect(await grown('20Gi')).toEqual({
    asked: [{ spec: { resources: { requests: { storage: '20Gi' } } } }],
    told: [],
  });
  for (const size of ['10240Mi', '5Gi']) expect(await grown(size)).toEqual({ asked: [], told: [] });
});

it('a claim that the cache does not have is asked for: that of a signer has no label of ours', async () => {
  expect((await grown('20Gi', undefined, false)).asked).toHaveLength(1);
});

it('a refusal is told and stops nothing else; what passes is tried again', async () => {
  const { told } = await grown('20Gi', error(403, 'the storageclass that provisions the pvc must support resize'));
  expect(told).toMatchObject([
    {
      type: 'Warning',
      reason: 'VolumeNotGrown',
      message: expect.stringMatching(/10Gi.*must support resize/),
    },
  ]);
  await expect(grown('20Gi', error(500, 'etcd'))).rejects.toThrow('etcd');
});
