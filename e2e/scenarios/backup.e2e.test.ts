import { cp, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { CHECK_DESTINATION_ANNOTATION } from '@quorum-operator/operator/controllers/checklist/probes/destination-checks.ts';
import { getField, getIfExists, getItems, kubectlWithin, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM, organizationNamespace, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { BREAK_GLASS, declareEmergency, endEmergency, RESPONDER } from '../src/scenario/break-glass.ts';
import { BUCKET_DESTINATION, Bucket } from '../src/scenario/bucket.ts';
import { confirmDeletion } from '../src/scenario/confirm-deletion.ts';
import { callGeth } from '../src/scenario/geth-rpc.ts';
import { killPod } from '../src/scenario/kill-pod.ts';
import { quorum as runQuorum } from '../src/scenario/kubectl-quorum.ts';
import { type ExpectedRow, lateRows, liveReport, unmetRows } from '../src/scenario/live-checklist.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import {
  hasCluster,
  hasGoQuorum,
  isLocal,
  openSharedCluster,
  runsSlowScenarios,
} from '../src/scenario/shared-cluster.ts';

const NAMESPACE = organizationNamespace('alpha');
const NODE = 'alpha-member';
const NAME = 'alpha-backup';

// biome-ignore lint/suspicious/noExplicitAny: raw JSON of several kinds
type Live = Record<string, any>;

// Needs a local cluster, because the tests read the backup volume directly on this host.
describe.skipIf(!hasCluster() || !isLocal())('backup and restore', () => {
  let cluster: Cluster;
  let folder: string;
  let identity: string;
  let recipient: string;
  let emergency: string[] = [];
  let stored: string;

  const get = async (kind: string, name: string): Promise<Live | undefined> =>
    getIfExists<Live>(cluster, [kind, name, '-n', NAMESPACE]);
  const volumeOf = async (claim: string): Promise<string> => {
    const { volumeName } = (await get('pvc', claim))!.spec;
    const { spec } = (await get('pv', volumeName))!;
    return spec.hostPath?.path ?? spec.local.path;
  };
  const condition = async (type: string, name = NAME): Promise<Live | undefined> =>
    (await get('quorumbackup', name))?.status?.conditions?.find((each: Live) => each.type === type);
  const quorum = async (...args: string[]) => {
    const { code, stdout, stderr } = await runQuorum(cluster, ...args);
    return { code, text: stdout + stderr };
  };
  const restore = (from: string, ...args: string[]) =>
    quorum('restore', 'last', '--from', from, '--identity', identity, ...args);
  const backup = (name: string, claimName: string) => ({
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'QuorumBackup',
    metadata: { name, namespace: NAMESPACE },
    spec: {
      consortiumRef: { name: CONSORTIUM },
      organization: 'alpha',
      environment: 'Development',
      recipients: [recipient],
      destination: { volume: { claimName } },
      retention: { count: 1 },
    },
  });

  /** Also checks that the results appeared in time after `since`, the Unix time of the change in ms. */
  const waitForChecklist = async (expected: readonly ExpectedRow[], since?: number) => {
    const missing = async () => unmetRows(await liveReport(cluster, CONSORTIUM), expected);
    await expect.poll(missing, { timeout: 90_000, interval: 1_000 }).toEqual([]);
    if (since !== undefined) expect(lateRows(await liveReport(cluster, CONSORTIUM), expected, since)).toEqual([]);
  };
  /** Also requests a check of the destination. Returns the Unix time of the move in ms. */
  const move = async (from: string, to: string, name = NAME): Promise<number> => {
    await rename(from, to);
    const moved = Date.now();
    const requested = `${CHECK_DESTINATION_ANNOTATION}=${moved}`;
    await cluster.kubectl(['annotate', 'quorumbackup', name, '-n', NAMESPACE, '--overwrite', requested]);
    return moved;
  };

  beforeAll(async () => {
    ({ cluster } = await openSharedCluster());
    await onlyExample(cluster);
    folder = await mkdtemp(join(tmpdir(), 'quorum-backup-'));
    identity = join(folder, 'identity.txt');
    const key = await generateX25519Identity();
    recipient = await identityToRecipient(key);
    await writeFile(identity, `# public key: ${recipient}\n${key}\n`, { mode: 0o600 });
    await applyManifests(cluster, [
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'backups', namespace: NAMESPACE },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      },
      backup(NAME, 'backups'),
    ]);
  });
  afterAll(async () => {
    await endEmergency(cluster, emergency);
    await cluster?.kubectl(['delete', 'quorumbackup', NAME, 'nowhere', '-n', NAMESPACE, '--ignore-not-found']);
    await cluster?.kubectl(['delete', 'pvc', 'backups', '-n', NAMESPACE, '--ignore-not-found', '--wait=false']);
    if (folder) await rm(folder, { recursive: true, force: true });
  });

  test('creates a backup of keys, databases and audit log that passes its restore test', async () => {
    await expect
      // Poll the message, which explains a failure. The operator's retry after ten minutes is too late for this test.
      .poll(async () => (await condition('Ready'))?.message, { timeout: 240_000, interval: 1_000 })
      .toMatch(/passed/);
    const { lastBackup } = (await get('quorumbackup', NAME))!.status;
    expect(lastBackup).toMatchObject({ verified: true });
    expect(lastBackup.contents).toEqual(
      expect.arrayContaining([
        'NodeKeys',
        'Genesis',
        'Authority',
        'TesseraKeys',
        'TesseraDatabase',
        'SignerToken',
        'SignerDatabase',
        'AuditLog',
      ]),
    );
    stored = join(await volumeOf('backups'), CONSORTIUM, 'alpha', NAME);
    expect(await readdir(stored)).toEqual([lastBackup.name]);
  });

  test('creates a backup on demand, and retention deletes the previous one', async () => {
    const [before] = await readdir(stored);
    const requested = await quorum('backup', NAME, '-n', NAMESPACE, '--wait', '--timeout', '240');
    expect(requested, requested.text).toMatchObject({ code: 0 });
    const [after, ...more] = await readdir(stored);
    expect(more).toEqual([]);
    expect(after).not.toBe(before);
    const { code, text } = await quorum('restore', '--from', stored, '--list');
    expect([code, text]).toEqual([0, expect.stringMatching(new RegExp(`^${after} .* verified\n$`))]);
  });

  test.skipIf(!runsSlowScenarios())(
    'creates a backup on schedule (QUORUM_NIGHTLY=1, or its file is named)',
    async () => {
      const [before] = await readdir(stored);
      const due = new Date(Date.now() + 60_000);
      const schedule = `${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
      await mergePatch(cluster, ['quorumbackup', NAME, '-n', NAMESPACE], { spec: { schedule } });
      const last = async () => (await get('quorumbackup', NAME))!.status.lastBackup;
      await expect.poll(async () => (await last()).name, { timeout: 300_000, interval: 1_000 }).not.toBe(before);
      const { name, time, verified } = await last();
      expect(verified).toBe(true);
      expect(Date.parse(time)).toBeGreaterThanOrEqual(due.setUTCSeconds(0, 0));
      expect(await readdir(stored)).toEqual([name]);
    },
    400_000,
  );

  test.skipIf(!runsSlowScenarios())(
    "user.key-backup and tessera.key-backup fail within a minute of a backup's removal, and recover on its return (QUORUM_NIGHTLY=1, or its file is named)",
    async () => {
      const gone: readonly ExpectedRow[] = [
        { id: 'user.key-backup', name: 'alpha', verdict: 'Fail', reason: / NodeKeys$/ },
        { id: 'tessera.key-backup', name: 'alpha-tessera', verdict: 'Fail', reason: / TesseraKeys$/ },
      ];
      const good: readonly ExpectedRow[] = [
        { id: 'user.key-backup', name: 'alpha', verdict: 'Pass' },
        // A backup on a claim is not offline.
        { id: 'tessera.key-backup', name: 'alpha-tessera', verdict: 'Fail', reason: /^no attestation.*offline/ },
      ];
      await waitForChecklist(good);
      const [name] = await readdir(stored);
      const [location, movedTo] = [join(stored, name!), join(dirname(stored), 'away')];
      const taken = await move(location, movedTo);
      let returned: number;
      try {
        await waitForChecklist(gone, taken);
      } finally {
        returned = await move(movedTo, location);
      }
      await waitForChecklist(good, returned);
    },
    300_000,
  );

  test("includes Tessera's embedded database under its original file name", async () => {
    const restored = join(folder, 'restored');
    const created = await restore(stored, '--to', restored);
    expect(created, created.text).toMatchObject({ code: 0 });
    const [file, ...more] = await readdir(join(restored, 'databases', 'tessera-alpha-tessera'));
    expect(more).toEqual([]);
    expect(await readdir(await volumeOf('data-alpha-tessera-0'))).toContain(file);
  });

  test('refuses to restore an archive with one changed byte', async () => {
    const copy = join(folder, 'copy');
    await cp(stored, copy, { recursive: true });
    const [name] = await readdir(copy);
    const archive = join(copy, name!, 'backup.tar.gz.age');
    const content = await readFile(archive);
    content[content.length - 20]! ^= 1;
    await writeFile(archive, content);
    const { code, text } = await restore(copy, '--apply');
    expect([code, text]).toEqual([1, expect.stringMatching(new RegExp(`backup ${name} cannot`))]);
  });

  test('refuses to overwrite existing objects', async () => {
    const { code, text } = await restore(stored, '--apply');
    expect([code, text]).toEqual([1, expect.stringContaining('overwritten')]);
  });

  test('restores a member that lost its key and volume with the same identity, and the member catches up', async () => {
    emergency = await declareEmergency(cluster, 'a node is lost, to see it restored');
    const before = (await get('quorumnode', NODE))!.status;
    const volumes: Live[] = (await get('pod', `${NODE}-0`))!.spec.volumes;
    const claims = volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
    const gone = [`secret/${NODE}-nodekey`, ...claims.map((claim) => `pvc/${claim}`), `pod/${NODE}-0`];
    for (const object of gone.filter((one) => !/^(pod\/|pvc\/data-)/.test(one)))
      await confirmDeletion(cluster, object, NAMESPACE);
    await cluster.kubectl(['delete', ...gone, '-n', NAMESPACE, '--wait=false', ...BREAK_GLASS]);
    await expect
      .poll(
        async () =>
          (await get('quorumnode', NODE))?.status?.conditions?.find(({ type }: Live) => type === 'Ready')?.reason,
        { timeout: 120_000, interval: 1_000 },
      )
      .toBe('KeyLost');
    const created = await restore(stored, '--apply', `Secret/${NODE}-nodekey`);
    expect(created, created.text).toMatchObject({ code: 0 });
    await waitReady(cluster, consoleOutput(), 300);
    const after = (await get('quorumnode', NODE))!.status;
    expect([after.address, after.enode]).toEqual([before.address, before.enode]);
    const head = async (pod: string) => Number(await callGeth<string>(cluster, NAMESPACE, pod, 'eth_blockNumber'));
    const reached = await head('alpha-validator-0');
    await expect.poll(() => head(`${NODE}-0`), { timeout: 120_000, interval: 1_000 }).toBeGreaterThanOrEqual(reached);
  }, 700_000);

  test('reports a missing destination as a condition without affecting the existing backup', async () => {
    await applyManifests(cluster, [backup('nowhere', 'no-such-claim')]);
    await expect
      .poll(async () => (await condition('Ready', 'nowhere'))?.reason, { timeout: 60_000 })
      .toBe('DestinationNotFound');
    expect((await condition('Ready', 'nowhere'))?.message).toContain('no-such-claim');
    expect((await condition('BackupsCurrent'))?.status).toBe('True');
  });

  test.skipIf(!runsSlowScenarios())(
    'discards a backup whose pod is killed, restarts the stopped node and succeeds on retry (QUORUM_NIGHTLY=1, or its file is named)',
    async () => {
      const name = 'killed';
      onTestFinished(async () => void (await cluster.kubectl(['delete', 'quorumbackup', name, '-n', NAMESPACE])));
      const created = backup(name, 'backups');
      // The stand-in has no chain data.
      const chainData = hasGoQuorum() ? { chainData: { nodeRef: { name: NODE }, method: 'ColdCopy' } } : {};
      await applyManifests(cluster, [{ ...created, spec: { ...created.spec, ...chainData } }]);
      const label = `app.kubernetes.io/instance=${name}`;
      const running = async () => {
        const items = await getItems<Live>(cluster, ['pods', '-n', NAMESPACE, '-l', label]);
        return items.find(({ status }) => status.initContainerStatuses?.some(({ state }: Live) => state.running))
          ?.metadata.name;
      };
      await expect.poll(running, { timeout: 300_000, interval: 100 }).toBeDefined();
      await killPod(cluster, NAMESPACE, (await running()) as string);
      const status = async () => (await get('quorumbackup', name))!.status;
      await expect.poll(async () => (await status()).lastFailure, { timeout: 120_000, interval: 1_000 }).toBeDefined();
      expect((await status()).lastBackup).toBeUndefined();
      const location = join(dirname(stored), name);
      const half = await restore(location, '--to', join(folder, 'half'));
      // The pod may have been killed before it created the directory.
      expect(half).toMatchObject({
        code: 1,
        text: expect.stringMatching(/no verified backup|directory .* exist/),
      });
      await waitReady(cluster, consoleOutput(), 300);

      const next = await quorum('backup', name, '-n', NAMESPACE, '--wait', '--timeout', '500');
      expect(next, next.text).toMatchObject({ code: 0 });
      expect(await readdir(location)).toEqual([(await status()).lastBackup.name]);
      await waitReady(cluster, consoleOutput(), 300);
    },
    1_500_000,
  );

  test('examples/read-backups.yaml copies backups out of a PVC during a declared emergency', async () => {
    emergency = await declareEmergency(cluster, 'backups are copied out');
    const pod = ['pod/read-backups', '-n', NAMESPACE];
    onTestFinished(async () => void (await cluster.kubectl(['delete', ...pod, '--ignore-not-found'])));
    const path = '{.spec.containers[?(@.name=="geth")].image}';
    const image = await getField(cluster, ['pod', `${NODE}-0`, '-n', NAMESPACE], path);
    const example = await readFile(join(REPOSITORY, 'examples', 'read-backups.yaml'), 'utf8');
    await cluster.kubectl(['apply', '-f', '-', ...RESPONDER], { input: example.replaceAll('QUORUM_IMAGE', image) });
    await kubectlWithin(cluster, 60, ['wait', '--for=condition=Ready', ...pod]);
    const from = `${NAMESPACE}/read-backups:/backups/${CONSORTIUM}/alpha/${NAME}`;
    const copied = join(folder, 'copied');
    await cluster.kubectl(['cp', from, copied, ...RESPONDER], { timeoutMs: 90_000 });
    const read = await restore(copied);
    expect(read).toMatchObject({ code: 0, text: expect.stringContaining('intact') });
  }, 240_000);

  test.skipIf(!runsSlowScenarios())(
    'backs up to a bucket, detects a removed backup, applies retention and restores the keys (QUORUM_NIGHTLY=1, or its file is named)',
    async () => {
      const name = 'in-bucket';
      const bucket = await Bucket.open(cluster, NAMESPACE);
      onTestFinished(async () => {
        await cluster.kubectl(['delete', 'quorumbackup', name, '-n', NAMESPACE, '--ignore-not-found']);
        await bucket.close();
      });
      // The checklist must see only the bucket's backup.
      await cluster.kubectl(['delete', 'quorumbackup', NAME, 'nowhere', '-n', NAMESPACE, '--ignore-not-found']);
      const created = backup(name, 'none');
      const contents = ['NodeKeys', 'Genesis', 'Authority'];
      await applyManifests(cluster, [
        { ...created, spec: { ...created.spec, contents, destination: BUCKET_DESTINATION } },
      ]);
      await expect
        .poll(async () => (await condition('Ready', name))?.message, { timeout: 240_000, interval: 1_000 })
        .toMatch(/passed/);

      const location = join(bucket.folder, CONSORTIUM, 'alpha', name);
      const [before] = await readdir(location);
      const movedTo = join(bucket.folder, 'away');
      await move(join(location, before!), movedTo, name);
      const keys = { id: 'user.key-backup', name: 'alpha' } as const;
      await waitForChecklist([{ ...keys, verdict: 'Fail', reason: / NodeKeys$/ }]);
      await expect
        .poll(async () => (await condition('BackupsCurrent', name))?.reason, { timeout: 30_000 })
        .toBe('BackupLost');
      await rename(movedTo, join(location, before!));

      const requested = await quorum('backup', name, '-n', NAMESPACE, '--wait', '--timeout', '240');
      expect(requested, requested.text).toMatchObject({ code: 0 });
      const [after, ...more] = await readdir(location);
      expect([after === before, more]).toEqual([false, []]);
      const restored = join(folder, 'from-bucket');
      const stored = `${CONSORTIUM}/alpha/${name}`;
      const read = await bucket.restore(stored, 'last', '--identity', identity, '--to', restored);
      expect(read, read.stderr).toMatchObject({ code: 0 });
      const secret = `${NODE}-nodekey`;
      const { data } = JSON.parse(await readFile(join(restored, 'objects', `Secret-${secret}.json`), 'utf8')) as Live;
      expect(data).toEqual((await get('secret', secret))!.data);
      // The node keys are back, but these contents do not restore the accounts.
      await waitForChecklist([{ ...keys, verdict: 'Fail', reason: / SignerToken$/ }]);
    },
    700_000,
  );
});
