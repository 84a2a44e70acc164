import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import type { BackupParent } from '../../domain/backup/parent.ts';
import { restoreTestName, snapshotRestoreTestJob } from './build/snapshot-restore-test.ts';
import type { BackupObservation, ChainCopy, VolumeSnapshot } from './observation.ts';
import { evaluateSnapshot, testSnapshot } from './snapshot-restore-test.ts';

const HASH = `0x${'ab'.repeat(32)}`;
const node = (gcMode = 'Archive') => ({ spec: { gcMode }, status: { genesisHash: HASH } }) as never;

describe('the restore test result of a snapshot', () => {
  it("accepts a head at the node's last block, any head with gcMode Full, and a stand-in for geth", () => {
    const shown = { shown: 'ChainData (VolumeSnapshot, opened at block 1000)' };
    expect(evaluateSnapshot({ state: 'read', found: HASH, head: 1000 }, node(), 1000)).toEqual(shown);
    expect(evaluateSnapshot({ state: 'read', found: HASH, head: 1000 }, node('Full'), 1200)).toEqual(shown);
    expect(evaluateSnapshot({ state: 'unreadable', detail: 'Fatal: the stand-in for geth' }, node(), 1)).toHaveProperty(
      'shown',
      expect.stringContaining('stand-in'),
    );
  });

  it.each([
    ['data that geth cannot open', { state: 'unreadable', detail: 'Fatal: corrupted' }, 'Fatal: corrupted'],
    ['data of another network', { state: 'read', found: '0x12', head: 1000 }, '0x12'],
    ['data whose head was rewound because of lost state', { state: 'read', found: HASH, head: 3 }, 'state is 3'],
  ] as const)('refuses %s', (_, report, message) => {
    expect(evaluateSnapshot(report, node(), 1000)).toEqual({ refused: expect.stringContaining(message) });
  });
});

describe('a snapshot that the storage driver cannot restore', () => {
  const snapshot = partial<VolumeSnapshot>({ metadata: { name: 's', namespace: 'demo-alpha' } });
  const observation = {
    backup: {
      metadata: { name: 'nightly', namespace: 'demo-alpha', uid: 'u' },
      spec: { restoreTest: true, chainData: { nodeRef: { name: 'm' } } },
    },
    nodes: [{ metadata: { name: 'm' } }],
  } as unknown as BackupObservation;
  const unbound = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'unbound claims' };
  const pod = {
    metadata: { labels: { 'batch.kubernetes.io/job-name': restoreTestName('s') } },
    status: { conditions: [unbound] },
  };

  function resultAt(minutes: number, size: string, status: object = pod.status) {
    const parent = partial<BackupParent>({ name: 'nightly', environment: 'Development', owner: observation.backup });
    const { spec } = snapshotRestoreTestJob(parent, { snapshot: 's', chain: partial<ChainCopy>({}), size });
    expect(spec.activeDeadlineSeconds).toBeUndefined();
    const job = { metadata: { name: restoreTestName('s'), creationTimestamp: new Date(0).toISOString() }, spec };
    const deps = {
      informers: {
        of: ({ kind }: ResourceType) => ({
          get: () => job,
          list: () => (kind === 'Pod' ? [{ ...pod, status }] : [job]),
        }),
      },
    } as unknown as Parameters<typeof testSnapshot>[0];
    return testSnapshot(deps, observation, snapshot, new Date(minutes * 60_000));
  }
  const waiting = { finding: { kind: 'waiting', reason: 'SnapshotNotReady' } };

  it.each([
    ['1Gi', 10],
    ['500Gi', 500],
  ])('reports a snapshot of %s as not opened, with the reason, after %i minutes', async (size, minutes) => {
    expect(await resultAt(minutes - 1, size)).toMatchObject(waiting);
    expect(await resultAt(minutes, size)).toEqual({
      shown: 'ChainData (VolumeSnapshot, not opened)',
      unopened: expect.stringContaining('unbound claims'),
    });
  });

  it('waits for a running test, and reports a stalled one as not opened', async () => {
    const container = (state: object) => ({ containerStatuses: [{ state }] });
    expect(await resultAt(10_000, '1Gi', container({ running: {} }))).toMatchObject(waiting);
    const stalled = container({ terminated: { exitCode: 124, message: 'no progress\n' } });
    expect(await resultAt(30, '1Gi', stalled)).toMatchObject({ unopened: 'no progress' });
  });
});
