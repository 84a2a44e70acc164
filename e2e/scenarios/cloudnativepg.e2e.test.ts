import { randomBytes } from 'node:crypto';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { buildImages } from '@quorum-operator/tools/images/build.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { backdateSecret } from '../src/scenario/backdate.ts';
import { BackupVolume } from '../src/scenario/backup-volume.ts';
import {
  applyDatabaseExample,
  hasCloudNativePg,
  installCloudNativePg,
  removeCloudNativePg,
} from '../src/scenario/cloudnativepg.ts';
import { type ExpectedRow, liveReport, unmetRows } from '../src/scenario/live-checklist.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import { readPayloads, type SentPayload, sendPayloads } from '../src/scenario/private-payloads.ts';
import { isLocal, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import { secretTexts } from '../src/scenario/tessera-calls.ts';
import { ALPHA, ALPHA_NAME, conditionOf, statusOf } from '../src/scenario/tessera-nodes.ts';

const RUN = randomBytes(4).toString('hex');
const alphaTessera = { name: ALPHA_NAME, namespace: ALPHA };
const POLL_OPTIONS = { timeout: 150_000, interval: 1_000 };

describe.skipIf(!runsSlowScenarios() || !hasCloudNativePg())(
  'payloads in a CloudNativePG Cluster (QUORUM_NIGHTLY=1 builds it)',
  () => {
    let cluster: Cluster;
    let images: Images;
    let issuers: Map<string, Issuer>;
    const sent: SentPayload[] = [];

    const kubectl = async (...args: string[]) => (await cluster.kubectl(args, { timeoutMs: 320_000 })).stdout;
    const use = (tessera: string) => {
      const patch = JSON.stringify({ spec: { tesseraRef: { name: tessera } } });
      return kubectl('patch', 'quorumnode', 'alpha-member', '-n', ALPHA, '--type=merge', '-p', patch);
    };
    const ready = async () => {
      for (const resource of [`tesseranode/${ALPHA_NAME}`, 'quorumnode/alpha-member'])
        await kubectl('wait', resource, '-n', ALPHA, '--for=condition=Ready', '--timeout=300s');
    };
    const clientFor = (organization: string, user: string) => {
      const issuer = issuers.get(organization) as Issuer;
      return { cluster, images, issuer, user, node: `${organization}-member` };
    };
    const send = async (text: string) => {
      const { publicKeys } = await statusOf(cluster, { name: 'bravo-tessera', namespace: 'demo-bravo' });
      sent.push(...(await sendPayloads(clientFor('alpha', 'alice'), [`${RUN} ${text}`], publicKeys!)));
    };
    const expectAllPayloads = async () => {
      const digests = sent.map(({ digest }) => digest);
      expect(await readPayloads(clientFor('alpha', 'alice'), digests)).toEqual(sent.map((payload) => payload.sent));
    };

    beforeAll(async () => {
      ({ cluster, images } = await openSharedCluster());
      const { line } = consoleOutput();
      const [driver] = await buildImages({ targets: ['fixture-jdbc-driver'], log: line });
      await cluster.loadImages([{ name: driver!.image, file: driver!.file }]);
      issuers = await onlyExample(cluster);
      await installCloudNativePg(cluster, line);
      await applyDatabaseExample(cluster, { postgres: imageOf(images, 'fixture-postgres'), driver: driver!.image });
      await use(ALPHA_NAME);
      await ready();
    }, 1_800_000);

    afterAll(async () => {
      if (cluster === undefined) return;
      await use('alpha-tessera');
      await kubectl('wait', 'quorumnode/alpha-member', '-n', ALPHA, '--for=condition=Ready', '--timeout=300s');
      await kubectl('delete', 'tesseranode', ALPHA_NAME, '-n', ALPHA, '--ignore-not-found', '--timeout=120s');
      await kubectl('delete', 'networkpolicy', 'payloads', '-n', ALPHA, '--ignore-not-found');
      await removeCloudNativePg(cluster);
    }, 600_000);

    test("the unmodified example connects to the Cluster's Service with verify-full and a client certificate", async () => {
      await expect
        .poll(async () => (await statusOf(cluster, alphaTessera)).database?.reachable, POLL_OPTIONS)
        .toBe(true);
      const { database } = await statusOf(cluster, alphaTessera);
      expect(database).toMatchObject({ kind: 'CloudNativePG', authentication: 'Certificate' });
      await send('into the cluster');
      await expectAllPayloads();
    });

    test('Tessera has no database password, and control tessera.mtls passes', async () => {
      const { spec } = JSON.parse(await kubectl('get', 'pod', `${ALPHA_NAME}-0`, '-n', ALPHA, '-o', 'json'));
      const volumes = spec.volumes as { secret?: { secretName: string } }[];
      const secrets = volumes.flatMap(({ secret }) => secret?.secretName ?? []);
      expect(secrets).not.toContain('payloads-app');
      const configuration = secrets.find((name) => name.startsWith(`${ALPHA_NAME}-config-`));
      const textOf = await secretTexts(cluster, configuration!, ALPHA);
      const url = expect.stringMatching(/sslmode=verify-full.*sslcert=/);
      expect(JSON.parse(textOf('config.json')).jdbc).toMatchObject({ username: 'app', password: '', url });
      expect(JSON.parse(textOf('keys.json'))).not.toHaveProperty('credentials');
      const expected = ['tessera.mtls', 'tessera.no-plaintext-connection'].map(
        (id): ExpectedRow => ({ id, name: ALPHA_NAME, verdict: 'Pass' }),
      );
      await expect
        .poll(async () => unmetRows(await liveReport(cluster, CONSORTIUM), expected), POLL_OPTIONS)
        .toEqual([]);
    });

    test.skipIf(!isLocal())(
      "the organization's backup includes the database dump and passes its restore test",
      async () => {
        const volume = await BackupVolume.open(cluster, 'alpha');
        try {
          expect((await volume.create('with-payloads', 240)).contents).toContain('TesseraDatabase');
        } finally {
          await kubectl('delete', 'quorumbackup', 'with-payloads', '-n', ALPHA);
          await kubectl('delete', 'pvc', 'backups', '-n', ALPHA, '--wait=false');
          await volume.close();
        }
      },
    );

    test('loses no payload when the primary fails over', async () => {
      const leader = async () =>
        kubectl(
          'get',
          'cluster.postgresql.cnpg.io',
          'payloads',
          '-n',
          ALPHA,
          '-o',
          'jsonpath={.status.currentPrimary}',
        );
      await kubectl(
        'wait',
        'cluster.postgresql.cnpg.io/payloads',
        '-n',
        ALPHA,
        '--for=condition=Ready',
        '--timeout=300s',
      );
      const before = await leader();
      await kubectl('delete', 'pod', before, '-n', ALPHA, '--grace-period=0', '--force');
      await expect.poll(leader, POLL_OPTIONS).not.toBe(before);
      await expect.poll(() => conditionOf(cluster, alphaTessera, 'DatabaseReachable'), POLL_OPTIONS).toMatch(/^True /);
      await ready();
      await expectAllPayloads();
      await send('to the next leader');
      await expectAllPayloads();
    });

    test.skipIf(!isLocal())(
      'rotates a key that is past its schedule, and the old key still decrypts its payloads',
      async () => {
        const [key] = (await statusOf(cluster, alphaTessera)).keys!;
        await backdateSecret(cluster, ALPHA, key!.secretName!, 366);
        await expect
          .poll(
            async () => (await statusOf(cluster, alphaTessera)).keys?.map(({ name, current }) => `${name} ${current}`),
            POLL_OPTIONS,
          )
          .toEqual(expect.arrayContaining(['payloads false', 'payloads-g2 true']));
        await ready();
        await expectAllPayloads();
        await send('with a new key');
        await expectAllPayloads();
        expect((await statusOf(cluster, alphaTessera)).keys).toHaveLength(2);
      },
    );
  },
);
