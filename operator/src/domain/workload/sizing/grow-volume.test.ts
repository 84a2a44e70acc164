import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { expect, it } from 'vitest';
import { quorumNode } from '../../../../test/quorum-node/testing.ts';
import type { EventNote } from '../../../runtime/events.ts';
import type { ControllerDeps } from '../../deps.ts';
import { growVolume } from './grow-volume.ts';

const SMALL = { spec: { resources: { requests: { storage: '10Gi' } } } };

async function grown(
  size: string,
  refusal?: KubeApiError,
  cached = true,
  claim: object = SMALL,
): Promise<{ patches: unknown[]; notes: EventNote[] }> {
  const [patches, notes]: [unknown[], EventNote[]] = [[], []];
  const deps = {
    informers: { of: () => ({ get: () => (cached ? claim : undefined) }) },
    client: {
      get: async () => claim,
      patch: async (...[, , change]: unknown[]) => {
        patches.push(change);
        if (refusal) throw refusal;
      },
    },
    events: { event: (_: unknown, note: EventNote) => notes.push(note) },
  } as unknown as ControllerDeps;
  await growVolume(deps, quorumNode(), 'data-alpha-validator-0', size);
  return { patches, notes };
}
const error = (code: number, message: string) => new KubeApiError({ code, reason: 'x', message, request: 'PATCH' });

it('patches the PVC for a larger size and leaves a large enough PVC alone', async () => {
  expect(await grown('20Gi')).toEqual({
    patches: [{ spec: { resources: { requests: { storage: '20Gi' } } } }],
    notes: [],
  });
  for (const size of ['10240Mi', '5Gi']) expect(await grown(size)).toEqual({ patches: [], notes: [] });
});

it("reads an uncached PVC, such as a signer's unlabelled one, from the API server", async () => {
  expect((await grown('20Gi', undefined, false)).patches).toHaveLength(1);
});

it('reports a refusal as an event and throws on a transient error', async () => {
  const { notes } = await grown('20Gi', error(403, 'the storageclass that provisions the pvc must support resize'));
  expect(notes).toMatchObject([
    {
      type: 'Warning',
      reason: 'VolumeNotGrown',
      message: expect.stringMatching(/10Gi.*must support resize/),
    },
  ]);
  await expect(grown('20Gi', error(500, 'etcd'))).rejects.toThrow('etcd');
});

it.each([
  ['reports it while the spec asks for that size', '9Ti', 0, 1],
  ['requests a smaller expansion instead', '20Gi', 1, 0],
  ['accepts its withdrawal', '10Gi', 0, 0],
])('finds an expansion that the driver gave up, and %s', async (_, size, patchCount, noteCount) => {
  const status = {
    capacity: { storage: '10Gi' },
    allocatedResourceStatuses: { storage: 'ControllerResizeInfeasible' },
  };
  const { patches, notes } = await grown(size, undefined, true, {
    spec: { resources: { requests: { storage: '9Ti' } } },
    status,
  });
  expect([patches.length, notes.length]).toEqual([patchCount, noteCount]);
});
