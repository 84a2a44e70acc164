import { randomBytes } from 'node:crypto';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { applyExample, CONSORTIUM, organizationCa, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Parts } from '@quorum-operator/tools/demo/parts.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { buildImages } from '@quorum-operator/tools/images/build.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { confirmDeletion } from '../src/scenario/confirm-deletion.ts';
import { type ExpectedRow, lateRows, liveReport, unmetRows } from '../src/scenario/live-checklist.ts';
import {
  closeDatabase,
  databaseSpec,
  LOGIN_SECRET,
  passwordSpec,
  removePayloadDatabase,
  setDiskFull,
  startPayloadDatabase,
} from '../src/scenario/payload-database.ts';
import { readPayloads, refusedPayload, type SentPayload, sendPayloads } from '../src/scenario/private-payloads.ts';
import { expectedResults, probeAll } from '../src/scenario/reach.ts';
import { declareSegment, segmentProbers, segmentTargets } from '../src/scenario/segment.ts';
import { hasTessera, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import {
  ALPHA,
  ALPHA_NAME,
  alphaTesseraNode,
  BRAVO,
  BRAVO_NAME,
  bravoTesseraNode,
  conditionOf,
  restartsOf,
  SEGMENT,
  startOf,
  statusOf,
  type TesseraRef,
} from '../src/scenario/tessera-nodes.ts';
import { guardVault, LOGIN, removeVault, startVault, VAULT_TIMEOUT_MS, type Vault } from '../src/scenario/vault.ts';

/** Random per run, so that data in a reused cluster cannot satisfy an assertion. */
const RUN = randomBytes(4).toString('hex');
/** Has two pods, HSM-sealed keys and certificate authentication to its database. */
const alpha: TesseraRef = { name: ALPHA_NAME, namespace: ALPHA };
/** Has one pod in a separate namespace, a key in Vault and password authentication to its database. */
const bravo: TesseraRef = { name: BRAVO_NAME, namespace: SEGMENT };
/** The example's Tesseras, with one pod each. */
const others: readonly TesseraRef[] = [
  { name: 'alpha-tessera', namespace: ALPHA },
  { name: 'bravo-tessera', namespace: BRAVO },
];
const POLL_OPTIONS = { timeout: 150_000, interval: 1_000 };

// Takes many minutes. Always runs with the official Tessera, because no other test checks its messages for these
// faults.
describe.skipIf(!runsSlowScenarios() && !hasTessera())(
  'Tessera faults, with one Tessera in a separate namespace (QUORUM_NIGHTLY=1, or its file is named)',
  () => {
    let cluster: Cluster;
    let images: Images;
    let issuers: Map<string, Issuer>;
    let vault: Vault | undefined;
    /** Unix time at which the two Tesseras were applied, in milliseconds. */
    let declared: number;
    const password = randomBytes(16).toString('hex');
    const sent: SentPayload[] = [];

    const kubectl = async (...args: string[]) => (await cluster.kubectl(args)).stdout;
    const ready = async (kind: string, ...namespaces: string[]) => {
      for (const namespace of namespaces)
        await kubectl('wait', kind, '--all', '-n', namespace, '--for=condition=Ready', '--timeout=300s');
    };
    const allReady = async () => {
      await ready('tesseranodes', ALPHA, BRAVO, SEGMENT);
      await ready('quorumnodes', ALPHA, BRAVO);
    };
    const patch = (kind: string, { name, namespace }: TesseraRef, spec: object) =>
      mergePatch(cluster, [kind, name, '-n', namespace], { spec });
    const use = (member: string, namespace: string, tesseraRef: object) =>
      patch('quorumnode', { name: member, namespace }, { tesseraRef });
    const secret = (name: string, stringData: object) =>
      applyManifests(cluster, [
        { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace: SEGMENT }, stringData },
      ]);
    const clientFor = (organization: string, user: string) => {
      const issuer = issuers.get(organization) as Issuer;
      return { cluster, images, issuer, user, node: `${organization}-member` };
    };
    const [alice, bob] = [() => clientFor('alpha', 'alice'), () => clientFor('bravo', 'bob')];
    const bravoKeys = async () => (await statusOf(cluster, bravo)).publicKeys ?? [];
    const send = async (text: string) => {
      sent.push(...(await sendPayloads(alice(), [`${RUN} ${text}`], await bravoKeys())));
    };
    const expectAllPayloads = async (reader: ReturnType<typeof clientFor>) => {
      if (sent.length === 0) await send('after a failed test');
      const digests = sent.map(({ digest }) => digest);
      expect(await readPayloads(reader, digests)).toEqual(sent.map((payload) => payload.sent));
    };
    const waitForCondition = (tessera: TesseraRef, type: string, conditionText: RegExp) =>
      expect.poll(() => conditionOf(cluster, tessera, type), POLL_OPTIONS).toMatch(conditionText);

    beforeAll(async () => {
      let parts: Parts;
      ({ cluster, images, parts } = await openSharedCluster());
      const [driver] = await buildImages({ targets: ['fixture-jdbc-driver'], log: consoleOutput().line });
      await cluster.loadImages([{ name: driver!.image, file: driver!.file }]);
      issuers = await applyExample(cluster);
      await declareSegment(cluster, 'bravo', SEGMENT);
      vault = await startVault(cluster, parts, SEGMENT, consoleOutput().line);
      await kubectl('wait', '--for=create', 'configmap/organization-ca', '-n', ALPHA, '--timeout=60s');
      const clients = await organizationCa(cluster, 'alpha');
      const image = imageOf(images, 'fixture-postgres');
      await startPayloadDatabase(cluster, { image, clients, password, beside: [ALPHA, SEGMENT] });
      await secret(LOGIN_SECRET, { password });
      await waitReady(cluster, consoleOutput(), 420);
      declared = Date.now();
      await applyManifests(cluster, [alphaTesseraNode(driver!.image), bravoTesseraNode(driver!.image, vault, SEGMENT)]);
      await use('alpha-member', ALPHA, { name: ALPHA_NAME });
      await use('bravo-member', BRAVO, { name: BRAVO_NAME, namespace: SEGMENT });
      await allReady();
    }, VAULT_TIMEOUT_MS);

    afterAll(async () => {
      if (cluster === undefined) return;
      await use('alpha-member', ALPHA, { name: 'alpha-tessera' });
      await use('bravo-member', BRAVO, { name: 'bravo-tessera', namespace: null });
      await ready('quorumnodes', ALPHA, BRAVO);
      const remove = (kind: string, name: string, namespace: string) =>
        kubectl('delete', kind, name, '-n', namespace, '--ignore-not-found', '--timeout=120s');
      await remove('tesseranode', ALPHA_NAME, ALPHA);
      await remove('tesseranode', BRAVO_NAME, SEGMENT);
      for (const namespace of [ALPHA, SEGMENT]) await remove('configmap', databaseSpec.caConfigMapRef.name, namespace);
      await remove('secret', LOGIN_SECRET, SEGMENT);
      await removeVault(cluster, SEGMENT);
      await removePayloadDatabase(cluster);
    });

    test('existing Tesseras restart one after the other to learn of new peers, and emit events', async () => {
      const conditionText = /configuration.*(No other|not Ready)/;
      for (const one of others)
        await expect.poll(() => restartsOf(cluster, one, declared), POLL_OPTIONS).toMatch(conditionText);
      await allReady();
      const starts = await Promise.all(others.map((one) => startOf(cluster, one)));
      const [first, second] = starts.sort((a, b) => a.created - b.created);
      expect(second?.created).toBeGreaterThanOrEqual(first!.ready);
    });

    test('receives and decrypts a payload with a key out of a vault', async () => {
      const { keys } = await statusOf(cluster, bravo);
      expect(keys).toMatchObject([{ source: vault ? 'vault' : 'hsmSealed', current: true }]);
      await send('into the segment');
      await expectAllPayloads(bob());
    });

    test('allowed connections succeed, and all others time out', async () => {
      const { status } = JSON.parse(await kubectl('get', 'pod', `${BRAVO_NAME}-0`, '-n', SEGMENT, '-o', 'json'));
      const targets = segmentTargets(status.podIP, vault !== undefined);
      const probers = segmentProbers(vault !== undefined);
      const results = await probeAll(cluster, imageOf(images, 'fixture-client'), probers, targets);
      expect(results).toEqual(expectedResults(probers, targets));
    });

    test("tessera.vault-isolated fails within a minute of deleting the vault's NetworkPolicy, and recovers with it", async ({
      skip,
    }) => {
      if (vault === undefined) return skip('no vault');
      const waitForChecklist = async (expected: ExpectedRow) => {
        const since = Date.now();
        await expect
          .poll(async () => unmetRows(await liveReport(cluster, CONSORTIUM), [expected]), POLL_OPTIONS)
          .toEqual([]);
        return since;
      };
      const reason = /port 8200$/;
      const open = await guardVault(cluster, SEGMENT);
      try {
        await waitForChecklist({ id: 'tessera.vault-isolated', name: BRAVO_NAME, verdict: 'Pass' });
        await open();
        const fault: ExpectedRow = { id: 'tessera.vault-isolated', name: BRAVO_NAME, verdict: 'Fail', reason };
        const since = await waitForChecklist(fault);
        expect(lateRows(await liveReport(cluster, CONSORTIUM), [fault], since)).toEqual([]);
        await guardVault(cluster, SEGMENT);
        await waitForChecklist({ id: 'tessera.vault-isolated', name: BRAVO_NAME, verdict: 'Pass' });
      } finally {
        await open();
      }
    }, 500_000);

    test('refuses two sources in one key entry, reports one key in two entries, and keeps serving', async () => {
      const { keys } = alphaTesseraNode('').spec;
      const twice = [{ ...keys[0], secretRef: { name: 'another' } }];
      await expect(patch('tesseranode', alpha, { keys: twice })).rejects.toThrow(/spec\.keys\[0\].*source/);

      const since = Date.now();
      const { publicKey } = (await statusOf(cluster, alpha)).keys![0]!;
      const metadata = { name: 'another', namespace: ALPHA };
      const login = { roleId: 'nobody', secretId: 'nobody' };
      await applyManifests(cluster, [{ apiVersion: 'v1', kind: 'Secret', metadata, stringData: login }]);
      const hashicorp = {
        url: 'https://vault.example.svc:8200',
        secretEngine: 'consortium',
        secretName: 'alpha/payloads',
        credentialsSecretRef: { name: metadata.name },
      };
      try {
        await patch('tesseranode', alpha, { keys: [...keys, { name: 'again', vault: { publicKey, hashicorp } }] });
        await waitForCondition(
          alpha,
          'KeysAvailable',
          /^False KeyInvalid: .*spec\.keys.*\(hsmSealed\).* again \(vault\)/,
        );
        expect(await conditionOf(cluster, alpha, 'KeysAvailable')).toContain(publicKey);
        await expectAllPayloads(alice());
      } finally {
        await patch('tesseranode', alpha, { keys });
        await kubectl('delete', 'secret', metadata.name, '-n', ALPHA);
      }
      await waitForCondition(alpha, 'KeysAvailable', /^True /);
      await allReady();
      expect(await restartsOf(cluster, alpha, since)).toBe('');
    });

    test('reports a Secret whose key was replaced, names both keys and keeps serving', async () => {
      const [key] = (await statusOf(cluster, alpha)).keys!;
      const before = JSON.parse(await kubectl('get', 'secret', key!.secretName!, '-n', ALPHA, '-o', 'json'));
      const { name, namespace, labels, annotations } = before.metadata;
      const replace = async (data: object) => {
        await confirmDeletion(cluster, `secret/${name}`, ALPHA);
        await kubectl('delete', 'secret', name, '-n', ALPHA);
        await applyManifests(cluster, [{ ...before, metadata: { name, namespace, labels, annotations }, data }]);
      };
      const publicKey = randomBytes(32).toString('base64');
      const [[file, text]] = Object.entries<string>(before.data) as [[string, string]];
      const sealed = JSON.parse(Buffer.from(text, 'base64').toString());
      try {
        await replace({ [file]: Buffer.from(JSON.stringify({ ...sealed, publicKey })).toString('base64') });
        await waitForCondition(alpha, 'KeysAvailable', /^False KeyInvalid: /);
        const conditionText = await conditionOf(cluster, alpha, 'KeysAvailable');
        for (const fragment of [`Secret ${name}`, publicKey, key!.publicKey]) expect(conditionText).toContain(fragment);
        await expectAllPayloads(alice());
      } finally {
        await replace(before.data);
      }
      await waitForCondition(alpha, 'KeysAvailable', /^True /);
      await allReady();
    });

    test('reports an expired database certificate with its Secret, and restarts no pod', async () => {
      const [day, now] = [86_400_000, Date.now()];
      const ca = await createCa({ commonName: 'somebody', now: new Date(now - 3 * day), days: 30 });
      const subject = { commonName: databaseSpec.user, usages: ['client'] } as const;
      const late = await issueCertificate({ ...subject, ca, now: new Date(now - 3 * day), days: 1 });
      const data = { 'tls.crt': late.certificatePem, 'tls.key': late.keyPem };
      const metadata = { name: 'late', namespace: ALPHA };
      await applyManifests(cluster, [
        { apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/tls', metadata, stringData: data },
      ]);
      const useCertificate = (secretRef: object | null) =>
        patch('tesseranode', alpha, { database: { postgres: { certificate: { secretRef } } } });
      try {
        await useCertificate({ name: 'late' });
        await waitForCondition(
          alpha,
          'CertificatesValid',
          new RegExp(`^False CertificateExpired: .*Secret ${ALPHA}/late`),
        );
        await expectAllPayloads(alice());
      } finally {
        await useCertificate(null);
        await kubectl('delete', 'secret', 'late', '-n', ALPHA);
      }
      await waitForCondition(alpha, 'CertificatesValid', /^True /);
      await allReady();
      expect(await restartsOf(cluster, alpha, now)).toBe('');
    });

    test('reports a full database disk, refuses new payloads and still serves reads', async () => {
      try {
        await setDiskFull(cluster, true);
        // A starting pod tests writes at once. Running pods do so every ten minutes.
        await kubectl('delete', 'pod', `${ALPHA_NAME}-1`, '-n', ALPHA, '--wait=false');
        await waitForCondition(alpha, 'DatabaseReachable', /^False DatabaseUnreachable: .*writes.*disk/);
        await waitForCondition(alpha, 'Ready', /^False DatabaseNotWritable: /);
        const refusal = await refusedPayload(alice(), `${RUN} no room`, await bravoKeys());
        expect(refusal).toMatchObject({ reason: 'privacy_unavailable', retryable: true });
        await expectAllPayloads(alice());
      } finally {
        await setDiskFull(cluster, false);
      }
      await waitForCondition(alpha, 'DatabaseReachable', /^True /);
      await allReady();
      await send('room again');
    });

    test("reports a vault that refuses the login, with its error, the key's path and the credentials Secret", async ({
      skip,
    }) => {
      if (vault === undefined) return skip('no vault');
      try {
        await secret(LOGIN, { ...vault.login, secretId: 'of nobody' });
        await kubectl('delete', 'pod', `${BRAVO_NAME}-0`, '-n', SEGMENT, '--timeout=120s');
        await waitForCondition(bravo, 'KeysAvailable', /^False KeysNotLoaded: .*invalid secret id/);
        const conditionText = await conditionOf(cluster, bravo, 'KeysAvailable');
        for (const fragment of ['vaulted', 'consortium/bravo/payloads', 'AppRole at managers', `Secret ${LOGIN}`])
          expect(conditionText).toContain(fragment);
      } finally {
        await secret(LOGIN, vault.login);
      }
      await waitForCondition(bravo, 'KeysAvailable', /^True /);
      await allReady();
      await expectAllPayloads(bob());
    });

    test('Tessera is not Ready while its database refuses connections, and recovers without a restart', async () => {
      const pod = [`pod/${BRAVO_NAME}-0`, '-n', SEGMENT];
      const runs = () => getField(cluster, pod, '{.metadata.uid} {.status.containerStatuses[*].restartCount}');
      const before = await runs();
      try {
        await closeDatabase(cluster, passwordSpec.name, true);
        await kubectl('wait', ...pod, '--for=condition=Ready=false', '--timeout=60s');
        await waitForCondition(bravo, 'DatabaseReachable', /^False /);
      } finally {
        await closeDatabase(cluster, passwordSpec.name, false);
      }
      await kubectl('wait', ...pod, '--for=condition=Ready', '--timeout=60s');
      expect(await runs()).toBe(before);
      await allReady();
      await expectAllPayloads(bob());
    });

    test('reports a wrong database password while the running pod keeps serving and other Tesseras still restart', async () => {
      const since = Date.now();
      const [other] = others as [TesseraRef];
      try {
        await secret(LOGIN_SECRET, { password: 'of nobody' });
        await waitForCondition(bravo, 'DatabaseReachable', /^False .*password authentication failed for user "bravo"/);
        const renew = `quorum-operator.io/renew-certificates=${RUN}`;
        await kubectl('annotate', 'tesseranode', other.name, '-n', other.namespace, '--overwrite', renew);
        await send('to the pod that runs');
        await expectAllPayloads(bob());
        await expect.poll(() => restartsOf(cluster, other, since), POLL_OPTIONS).toMatch(/certificate.*No other/);
      } finally {
        await secret(LOGIN_SECRET, { password });
      }
      await expect
        .poll(() => restartsOf(cluster, bravo, since), POLL_OPTIONS)
        .toMatch(new RegExp(`password\\. .*${BRAVO_NAME}-1 `));
      await waitForCondition(bravo, 'DatabaseReachable', /^True /);
      await allReady();
      await send('with the password of before');
      await expectAllPayloads(bob());
    });
  },
);
