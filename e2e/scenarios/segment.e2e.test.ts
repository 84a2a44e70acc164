import { randomBytes } from 'node:crypto';
import { createAuthority, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests, type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { applyExample, CONSORTIUM, organizationCa, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Parts } from '@quorum-operator/tools/demo/parts.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { buildImages } from '@quorum-operator/tools/images/build.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { confirmDeletion } from '../src/scenario/consent.ts';
import { late, liveReport, unmet, type Wanted } from '../src/scenario/live-checklist.ts';
import {
  ALPHA,
  ALPHA_NAME,
  alphaManager,
  BRAVO,
  BRAVO_NAME,
  bravoManager,
  conditionOf,
  type Manager,
  restartsOf,
  SEGMENT,
  startOf,
  statusOf,
} from '../src/scenario/managers.ts';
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
import { expectedAnswers, probeAll } from '../src/scenario/reach.ts';
import { declareSegment, segmentProbers, segmentTargets } from '../src/scenario/segment.ts';
import { hasTessera, hasTime, openStage } from '../src/scenario/stage.ts';
import { guardVault, LOGIN, removeVault, startVault, VAULT_TIMEOUT_MS, type Vault } from '../src/scenario/vault.ts';

/** Of this run, so that a cluster that was kept says nothing of this one. */
const RUN = randomBytes(4).toString('hex');
/** Two pods, sealed keys, a database by certificate. */
const alpha: Manager = { name: ALPHA_NAME, namespace: ALPHA };
/** One pod in a namespace of its own, a key in a vault, a database by password. */
const bravo: Manager = { name: BRAVO_NAME, namespace: SEGMENT };
/** Those of the example, each with one pod. */
const others: readonly Manager[] = [
  { name: 'alpha-tessera', namespace: ALPHA },
  { name: 'bravo-tessera', namespace: BRAVO },
];
const PATIENCE = { timeout: 150_000, interval: 1_000 };

// It takes many minutes. Where Tessera is the official one it runs by itself: nothing else shows what that says of each fault.
describe.skipIf(!hasTime() && !hasTessera())(
  'transaction managers, one in a namespace of its own, with what can go wrong around them (QUORUM_NIGHTLY=1, or its file is named)',
  () => {
    let cluster: Cluster;
    let images: Images;
    let issuers: Map<string, Issuer>;
    let vault: Vault | undefined;
    /** When the two managers were declared, in ms. */
    let declared: number;
    const password = randomBytes(16).toString('hex');
    const sent: SentPayload[] = [];

    const kubectl = async (...args: string[]) => (await cluster.kubectl(args)).stdout;
    const ready = async (kind: string, ...places: string[]) => {
      for (const place of places)
        await kubectl('wait', kind, '--all', '-n', place, '--for=condition=Ready', '--timeout=300s');
    };
    const allReady = async () => {
      await ready('tesseranodes', ALPHA, BRAVO, SEGMENT);
      await ready('quorumnodes', ALPHA, BRAVO);
    };
    const patch = (kind: string, { name, namespace }: Manager, spec: object) =>
      kubectl('patch', kind, name, '-n', namespace, '--type=merge', '-p', JSON.stringify({ spec }));
    const use = (member: string, namespace: string, tesseraRef: object) =>
      patch('quorumnode', { name: member, namespace }, { tesseraRef });
    const secret = (name: string, stringData: object) =>
      applyManifests(cluster, [
        { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace: SEGMENT }, stringData },
      ]);
    const who = (organization: string, user: string) => {
      const issuer = issuers.get(organization) as Issuer;
      return { cluster, images, issuer, user, node: `${organization}-member` };
    };
    const [alice, bob] = [() => who('alpha', 'alice'), () => who('bravo', 'bob')];
    const bravoKeys = async () => (await statusOf(cluster, bravo)).publicKeys ?? [];
    const send = async (text: string) => {
      sent.push(...(await sendPayloads(alice(), [`${RUN} ${text}`], await bravoKeys())));
    };
    /** What was sent before is read at either end. */
    const nothingIsLost = async (reader: ReturnType<typeof who>) => {
      if (sent.length === 0) await send('after a failed test');
      const digests = sent.map(({ digest }) => digest);
      expect(await readPayloads(reader, digests)).toEqual(sent.map((payload) => payload.sent));
    };
    /** Waits until a condition says this. */
    const told = (manager: Manager, type: string, words: RegExp) =>
      expect.poll(() => conditionOf(cluster, manager, type), PATIENCE).toMatch(words);

    beforeAll(async () => {
      let parts: Parts;
      ({ cluster, images, parts } = await openStage());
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
      await applyManifests(cluster, [alphaManager(driver!.image), bravoManager(driver!.image, vault, SEGMENT)]);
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
      for (const place of [ALPHA, SEGMENT]) await remove('configmap', databaseSpec.caConfigMapRef.name, place);
      await remove('secret', LOGIN_SECRET, SEGMENT);
      await removeVault(cluster, SEGMENT);
      await removePayloadDatabase(cluster);
    });

    test('new managers are made known to the others, which restart for it one after the other, as events tell', async () => {
      const words = /configuration.*(No other|not Ready)/;
      for (const one of others) await expect.poll(() => restartsOf(cluster, one, declared), PATIENCE).toMatch(words);
      await allReady();
      const starts = await Promise.all(others.map((one) => startOf(cluster, one)));
      const [first, second] = starts.sort((a, b) => a.made - b.made);
      expect(second?.made).toBeGreaterThanOrEqual(first!.ready);
    });

    test('serves its node with a key out of a vault: a payload reaches it and is read', async () => {
      const { keys } = await statusOf(cluster, bravo);
      expect(keys).toMatchObject([{ source: vault ? 'vault' : 'hsmSealed', current: true }]);
      await send('into the segment');
      await nothingIsLost(bob());
    });

    test('exactly the allowed connections are made, the others time out', async () => {
      const { status } = JSON.parse(await kubectl('get', 'pod', `${BRAVO_NAME}-0`, '-n', SEGMENT, '-o', 'json'));
      const targets = segmentTargets(status.podIP, vault !== undefined);
      const probers = segmentProbers(vault !== undefined);
      const answers = await probeAll(cluster, imageOf(images, 'fixture-client'), probers, targets);
      expect(answers).toEqual(expectedAnswers(probers, targets));
    });

    test('tessera.vault-isolated: a vault whose policy is deleted turns it within a minute, and its return turns it back', async ({
      skip,
    }) => {
      if (vault === undefined) return skip('no vault');
      const becomes = async (wanted: Wanted) => {
        const since = Date.now();
        await expect.poll(async () => unmet(await liveReport(cluster, CONSORTIUM), [wanted]), PATIENCE).toEqual([]);
        return since;
      };
      const reason = /port 8200$/;
      const open = await guardVault(cluster, SEGMENT);
      try {
        await becomes({ id: 'tessera.vault-isolated', name: BRAVO_NAME, verdict: 'Pass' });
        await open();
        const fault: Wanted = { id: 'tessera.vault-isolated', name: BRAVO_NAME, verdict: 'Fail', reason };
        const since = await becomes(fault);
        expect(late(await liveReport(cluster, CONSORTIUM), [fault], since)).toEqual([]);
        await guardVault(cluster, SEGMENT);
        await becomes({ id: 'tessera.vault-isolated', name: BRAVO_NAME, verdict: 'Pass' });
      } finally {
        await open();
      }
    }, 500_000);

    test('two sources for one key are refused at admission, and told of where two entries name it; what runs goes on', async () => {
      const { keys } = alphaManager('').spec;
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
        await told(alpha, 'KeysAvailable', /^False KeyInvalid: .*spec\.keys.*\(hsmSealed\).* again \(vault\)/);
        expect(await conditionOf(cluster, alpha, 'KeysAvailable')).toContain(publicKey);
        await nothingIsLost(alice());
      } finally {
        await patch('tesseranode', alpha, { keys });
        await kubectl('delete', 'secret', metadata.name, '-n', ALPHA);
      }
      await told(alpha, 'KeysAvailable', /^True /);
      await allReady();
      expect(await restartsOf(cluster, alpha, since)).toBe('');
    });

    test('a Secret whose key was exchanged for another is told of with both keys; what runs goes on', async () => {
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
        await told(alpha, 'KeysAvailable', /^False KeyInvalid: /);
        const words = await conditionOf(cluster, alpha, 'KeysAvailable');
        for (const word of [`Secret ${name}`, publicKey, key!.publicKey]) expect(words).toContain(word);
        await nothingIsLost(alice());
      } finally {
        await replace(before.data);
      }
      await told(alpha, 'KeysAvailable', /^True /);
      await allReady();
    });

    test('an expired certificate for the database is told of by its Secret, and no pod is restarted for it', async () => {
      const [day, now] = [86_400_000, Date.now()];
      const authority = await createAuthority({ commonName: 'somebody', now: new Date(now - 3 * day), days: 30 });
      const subject = { commonName: databaseSpec.user, usages: ['client'] } as const;
      const late = await issueCertificate({ ...subject, authority, now: new Date(now - 3 * day), days: 1 });
      const data = { 'tls.crt': late.certificatePem, 'tls.key': late.keyPem };
      const metadata = { name: 'late', namespace: ALPHA };
      await applyManifests(cluster, [
        { apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/tls', metadata, stringData: data },
      ]);
      const show = (secretRef: object | null) =>
        patch('tesseranode', alpha, { database: { postgres: { certificate: { secretRef } } } });
      try {
        await show({ name: 'late' });
        await told(alpha, 'CertificatesValid', new RegExp(`^False CertificateExpired: .*Secret ${ALPHA}/late`));
        await nothingIsLost(alice());
      } finally {
        await show(null);
        await kubectl('delete', 'secret', 'late', '-n', ALPHA);
      }
      await told(alpha, 'CertificatesValid', /^True /);
      await allReady();
      expect(await restartsOf(cluster, alpha, now)).toBe('');
    });

    test('a full disk of the database is told of: what is new is refused, what is there is read', async () => {
      try {
        await setDiskFull(cluster, true);
        // one that starts tries it at once, the others every ten minutes
        await kubectl('delete', 'pod', `${ALPHA_NAME}-1`, '-n', ALPHA, '--wait=false');
        await told(alpha, 'DatabaseReachable', /^False DatabaseUnreachable: .*writes.*disk/);
        await told(alpha, 'Ready', /^False DatabaseNotWritable: /);
        const refusal = await refusedPayload(alice(), `${RUN} no room`, await bravoKeys());
        expect(refusal).toMatchObject({ reason: 'privacy_unavailable', retryable: true });
        await nothingIsLost(alice());
      } finally {
        await setDiskFull(cluster, false);
      }
      await told(alpha, 'DatabaseReachable', /^True /);
      await allReady();
      await send('room again');
    });

    test('a vault that refuses is told of with its words, the place of the key and whose credentials', async ({
      skip,
    }) => {
      if (vault === undefined) return skip('no vault');
      try {
        await secret(LOGIN, { ...vault.login, secretId: 'of nobody' });
        await kubectl('delete', 'pod', `${BRAVO_NAME}-0`, '-n', SEGMENT, '--timeout=120s');
        await told(bravo, 'KeysAvailable', /^False KeysNotLoaded: .*invalid secret id/);
        const words = await conditionOf(cluster, bravo, 'KeysAvailable');
        for (const word of ['vaulted', 'consortium/bravo/payloads', 'AppRole at managers', `Secret ${LOGIN}`])
          expect(words).toContain(word);
      } finally {
        await secret(LOGIN, vault.login);
      }
      await told(bravo, 'KeysAvailable', /^True /);
      await allReady();
      await nothingIsLost(bob());
    });

    test('one whose database lets nobody in is not Ready, is not started again for it, and serves when that is back', async () => {
      const pod = [`pod/${BRAVO_NAME}-0`, '-n', SEGMENT];
      const runs = () =>
        kubectl('get', ...pod, '-o', 'jsonpath={.metadata.uid} {.status.containerStatuses[*].restartCount}');
      const before = await runs();
      try {
        await closeDatabase(cluster, passwordSpec.name, true);
        await kubectl('wait', ...pod, '--for=condition=Ready=false', '--timeout=60s');
        await told(bravo, 'DatabaseReachable', /^False /);
      } finally {
        await closeDatabase(cluster, passwordSpec.name, false);
      }
      await kubectl('wait', ...pod, '--for=condition=Ready', '--timeout=60s');
      expect(await runs()).toBe(before);
      await allReady();
      await nothingIsLost(bob());
    });

    test('a wrong password of the database is told of in its words; the pod that runs serves on, and other managers restart', async () => {
      const since = Date.now();
      const [other] = others as [Manager];
      try {
        await secret(LOGIN_SECRET, { password: 'of nobody' });
        await told(bravo, 'DatabaseReachable', /^False .*password authentication failed for user "bravo"/);
        const renew = `quorum-operator.io/renew-certificates=${RUN}`;
        await kubectl('annotate', 'tesseranode', other.name, '-n', other.namespace, '--overwrite', renew);
        await send('to the pod that runs');
        await nothingIsLost(bob());
        await expect.poll(() => restartsOf(cluster, other, since), PATIENCE).toMatch(/certificate.*No other/);
      } finally {
        await secret(LOGIN_SECRET, { password });
      }
      await expect
        .poll(() => restartsOf(cluster, bravo, since), PATIENCE)
        .toMatch(new RegExp(`password\\. .*${BRAVO_NAME}-1 `));
      await told(bravo, 'DatabaseReachable', /^True /);
      await allReady();
      await send('with the password of before');
      await nothingIsLost(bob());
    });
  },
);
