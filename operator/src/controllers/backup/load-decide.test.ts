import { CONFIRM_FIRST_BACKUP, DATABASE_LOADED, quorumBackupSpec } from '@quorum-operator/common/api/backup.ts';
import { consortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import { type HsmSigner, hsmSignerSpec } from '@quorum-operator/common/api/hsm-signer.ts';
import { CLOSE_DATABASE } from '@quorum-operator/common/api/signer-database.ts';
import { loadConfigSchema } from '@quorum-operator/common/contracts/backup-config.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { describe, expect, it } from 'vitest';
import { tesseraNode } from '../../../test/tessera-node/testing.ts';
import { testConsortium } from '../../../test/workload/operator-testing.ts';
import { attemptOf, loadJob, loadJobName } from './build/load-job.ts';
import type { Step } from './decide.ts';
import { holdOf } from './hold.ts';
import { decideLeftover, decideLoad, failed, wantsLoad } from './load-decide.ts';
import { withLoads } from './load-status.ts';
import type { BackupObservation, LoadJobObservation } from './observation.ts';
import { planOf } from './plan.ts';

const now = new Date('2026-03-10T12:00:00Z');
const ago = (seconds: number) => new Date(now.getTime() - seconds * 1000).toISOString();
const member = { consortiumRef: { name: 'demo' }, organization: 'alpha', environment: 'Development' };
const RESTORE = { backupRef: { name: 'nightly' }, identitySecretRef: { name: 'backup-keys' } };
const LAST_BACKUP = { status: { lastBackup: { name: 'nightly-2' } } };

function signerOf(database: object, restore: object | null = RESTORE, metadata: object = {}): HsmSigner {
  return {
    kind: 'HsmSigner',
    metadata: { name: 'signer', namespace: 'demo-alpha', uid: 's', generation: 1, ...metadata },
    spec: hsmSignerSpec.parse({ ...member, database: { restore: restore ?? undefined } }),
    status: { database },
  } as HsmSigner;
}

const tesseras = (database: object) => ({ tesseras: [{ ...tesseraNode(), status: { database } }] });

function observationOf(more: object = {}, { spec = {}, metadata = {}, status = {} } = {}): BackupObservation {
  const consortium = testConsortium('demo');
  const recipients = ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'];
  return {
    backup: {
      kind: 'QuorumBackup',
      metadata: { name: 'nightly', namespace: 'demo-alpha', uid: 'b', generation: 1, ...metadata },
      spec: quorumBackupSpec.parse({ ...member, recipients, destination: { volume: { claimName: 'b' } }, ...spec }),
      status,
    },
    consortium: { ...consortium, spec: consortiumSpec.parse(consortium.spec) },
    operator: { sidecarImage: 'sidecar:1' },
    prepared: true,
    nodes: [{ kind: 'QuorumNode', metadata: { name: 'member' }, spec: { signerRef: { name: 'signer' } } }],
    tesseras: [],
    signers: [],
    sources: [],
    missing: [],
    jobs: [],
    ...more,
  } as unknown as BackupObservation;
}

const secretOf = (resourceVersion: string, key = 'identity.txt') =>
  ({ metadata: { resourceVersion }, data: { [key]: 'YQ==' } }) as unknown as Secret;

const base = {
  observation: observationOf(),
  signer: signerOf({ id: 'old', state: 'Loading' }),
  identity: secretOf('1') as Secret | undefined,
};
function decide(job?: LoadJobObservation, changes: Partial<typeof base> = {}) {
  const { observation, signer, identity } = { ...base, ...changes };
  return decideLoad(observation, signer, identity, job, now);
}
const first = decide().start!;
const running: LoadJobObservation = { name: 'job', uid: 'j', createdAt: ago(900), state: 'running', attempt: first };
const failedJob = (secondsAgo: number, failures = 0): LoadJobObservation => ({
  ...running,
  state: 'failed',
  finishedAt: ago(secondsAgo),
  attempt: { ...first, failures },
  outcome: { ok: false, reason: 'BackupFailed', message: 'not_closed' },
});
const succeeded: LoadJobObservation = {
  ...running,
  state: 'succeeded',
  finishedAt: ago(5),
  outcome: { ok: true, backup: { name: 'nightly-1', time: ago(9000) } },
};

describe('a load', () => {
  it('is only for a Loading signer that names this QuorumBackup', () => {
    const other = { ...RESTORE, backupRef: { name: 'other' } };
    const signers = [base.signer, signerOf({ state: 'Missing' }), signerOf({ state: 'Loading' }, other)];
    expect(signers.map((signer) => wantsLoad(signer, base.observation))).toEqual([true, false, false]);
  });

  it.each([
    [0, 10],
    [2, 40],
    [20, 300],
  ])('with %i earlier failures is retried after %i s, and keeps reporting the failure', (failures, seconds) => {
    const report = { reason: 'BackupLoadFailed', message: expect.stringContaining('not_closed') };
    expect(decide(failedJob(seconds - 1, failures))).toEqual({ report });
    expect(decide(failedJob(seconds, failures))).toMatchObject({ report, start: { failures: failures + 1 } });
  });

  it.each<[string, Partial<typeof base>]>([
    ["the signer's spec", { signer: signerOf({ id: 'old', state: 'Loading' }, RESTORE, { generation: 2 }) }],
    ["the QuorumBackup's spec", { observation: observationOf({}, { metadata: { generation: 2 } }) }],
    ['the last backup', { observation: observationOf({}, LAST_BACKUP) }],
    ['the identity Secret', { identity: secretOf('2') }],
  ])('starts again at once after a change of %s', (_, changes) => {
    for (const job of [failedJob(0, 5), running])
      expect(decide(job, changes)).toMatchObject({ remove: true, start: { failures: 0 } });
  });

  it('replaces a Job only if it cannot start with outdated pod settings', () => {
    expect(decide(running)).toEqual({ report: expect.objectContaining({ reason: 'BackupLoading' }) });
    expect(decide({ ...running, trouble: 'no node' })).toEqual({
      report: expect.objectContaining({ reason: 'BackupLoadFailed' }),
    });
    expect(loadJobName('b', decide({ ...running, outdated: true }).start!)).not.toBe(loadJobName('b', first));
  });

  it.each<[string, Partial<typeof base>, string]>([
    ['a missing Secret', { identity: undefined }, 'BackupLoadFailed'],
    ['a missing key', { identity: secretOf('1', 'key.txt') }, 'BackupLoadFailed'],
    [
      'a missing claim',
      { observation: observationOf({ missing: [{ what: 'destination', message: '' }] }) },
      'BackupLoadFailed',
    ],
    ['a running backup', { observation: observationOf({ jobs: [running] }) }, 'BackupLoading'],
  ])('waits for %s', (_, changes, reason) => {
    expect(decide(undefined, changes)).toEqual({ remove: false, report: expect.objectContaining({ reason }) });
  });

  it('starts although backups are suspended and a source is missing', () => {
    const observation = observationOf({ missing: [{ what: 'source', message: '' }] }, { spec: { suspend: true } });
    expect(decide(undefined, { observation }).start).toBeDefined();
  });

  it("is not repeated while the signer's status lags, but is for the next move", () => {
    expect(decide(succeeded, { identity: undefined })).toEqual({
      report: expect.objectContaining({ reason: 'BackupLoaded' }),
    });
    expect(decide(succeeded, { signer: signerOf({ id: 'new', state: 'Loading' }) }).start).toBeDefined();
    expect(decide({ ...succeeded, finishedAt: ago(300) }).start).toBeDefined();
  });

  it('finishes after the signer stopped waiting, unless its pod has not started', () => {
    expect(decideLeftover(running)).toEqual({ remove: false });
    expect(decideLeftover({ ...running, waitingSince: now })).toEqual({ remove: true });
    expect(decideLeftover(succeeded).report?.reason).toBe('BackupLoaded');
  });

  it('keeps condition DatabaseLoaded after a success, and removes it after an abandoned failure', () => {
    const [success, failure] = [decideLeftover(succeeded).report!, failed('other', 'cause')];
    const later = (...reports: (typeof success)[]) => withLoads(withLoads([], reports, 1, now), [], 2, now);
    expect(later(success)).toMatchObject([{ type: DATABASE_LOADED, status: 'True', observedGeneration: 2 }]);
    expect(later(success, failure)).toEqual([]);
  });
});

describe('the load Job', () => {
  it.each([
    ['a move', { movedFrom: 'node a' }, undefined, 'old'],
    ['a move from a named backup', { movedFrom: 'node a' }, 'nightly-1', undefined],
    ['a restore', {}, undefined, undefined],
  ])('asks for the closed database only if it must: %s', (_, database, backup, closed) => {
    const job = loadJob(base.observation, signerOf({ id: 'old', ...database }, { ...RESTORE, backup }), first);
    const config = loadConfigSchema.parse(JSON.parse(job.spec.template.spec.containers[0]!.env![0]!.value!));
    expect([config.backup, (config as { closed?: string }).closed, attemptOf(job)]).toEqual([backup, closed, first]);
  });

  it("reads a bucket as the backup's ServiceAccount", () => {
    const webIdentity = { roleArn: 'arn:aws:iam::111122223333:role/quorum-backup' };
    const destination = { s3: { endpoint: 'https://s3.example', bucket: 'backups', webIdentity } };
    const { spec } = loadJob(observationOf({}, { spec: { destination } }), base.signer, first).spec.template;
    expect(spec).toMatchObject({ serviceAccountName: 'nightly.backup-token', automountServiceAccountToken: false });
    expect(spec.volumes!.map(({ name }) => name)).toEqual(['credentials', 'tls', 'identity']);
  });
});

describe('a backup', () => {
  const start: Step = { kind: 'start', why: 'requested' };
  const signers = (database: object, metadata?: object) => ({ signers: [signerOf(database, null, metadata)] });
  const closing = signers({ id: 'a', state: 'Closed' }, { annotations: { [CLOSE_DATABASE]: 'a' } });
  const confirmed = { metadata: { annotations: { [CONFIRM_FIRST_BACKUP]: 'nightly' } } };

  it.each<[string, boolean, object, object]>([
    ['a Missing database', true, signers({ state: 'Missing' }), { ...LAST_BACKUP, ...confirmed }],
    ['a Loading database', true, signers({ state: 'Loading' }), LAST_BACKUP],
    ['a Closed database', false, closing, {}],
    ['a Closed database between two nodes', true, { ...closing, nodes: [] }, LAST_BACKUP],
    ['a new signer without a gateway', false, { ...signers({}), nodes: [] }, {}],
    ['a restored signer without a gateway', true, { ...signers({}), nodes: [], restored: ['HsmSigner signer'] }, {}],
    ['a database that no gateway has reported', true, signers({ id: 'a' }), {}],
    ['restored keys without their resource', true, { restored: ['TesseraNode member'] }, {}],
    ['restored keys with their resource', false, { restored: ['QuorumNode member'] }, {}],
    ["a user's restored key without its resource", true, { restored: ['Secret other-nodekey'] }, {}],
    ["a user's restored key with its resource", false, { restored: ['Secret member-nodekey'] }, {}],
    [
      "a user's restored token without a gateway",
      true,
      { ...signers({}), nodes: [], restored: ['Secret signer-token'] },
      {},
    ],
    ["a Tessera's Missing database", true, tesseras({ state: 'Missing' }), LAST_BACKUP],
    [
      'a restored Tessera that has not reported its database',
      true,
      { ...tesseras({}), restored: ['TesseraNode alpha-tessera'] },
      {},
    ],
    [
      'a restored Tessera with its database',
      false,
      { ...tesseras({ state: 'Serving' }), restored: ['TesseraNode alpha-tessera'] },
      {},
    ],
    ['restored keys, after confirmation', false, { restored: ['HsmSigner signer'] }, confirmed],
    ['restored keys, after an earlier backup', false, { restored: ['HsmSigner signer'] }, LAST_BACKUP],
  ])('with %s is held: %s', (_, isHeld, more, backup) => {
    expect(holdOf(observationOf(more, backup), start)?.reason).toBe(isHeld ? 'BackupHeld' : undefined);
  });

  it('that is running is not held', () => {
    const observation = observationOf(signers({ state: 'Missing' }));
    expect(holdOf(observation, { kind: 'running', job: running as never })).toBeUndefined();
  });

  it("expects the id of the signer's database", () => {
    expect(planOf(observationOf(closing), 'b', ago(0)).config.signers).toMatchObject([{ databaseId: 'a' }]);
  });
});
