import { randomBytes } from 'node:crypto';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, type Images, imageOf, OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';
import { jsonLines, removeJobs, runJobs } from '@quorum-operator/tools/demo/jobs.ts';
import { CONSORTIUM, organizationCa, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Parts } from '@quorum-operator/tools/demo/parts.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { buildImages } from '@quorum-operator/tools/images/build.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { HandshakeCase } from '../fixtures/client/handshakes.ts';
import { BREAK_GLASS, declareEmergency, endEmergency } from '../src/scenario/break-glass.ts';
import { confirmDeletion } from '../src/scenario/confirm-deletion.ts';
import { callGeth } from '../src/scenario/geth-rpc.ts';
import { findKeys, keysInMemory } from '../src/scenario/key-search.ts';
import { quorum } from '../src/scenario/kubectl-quorum.ts';
import { liveReport } from '../src/scenario/live-checklist.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import {
  databaseSpec,
  dumpPayloads,
  LOGIN_SECRET,
  removePayloadDatabase,
  startPayloadDatabase,
} from '../src/scenario/payload-database.ts';
import { readPayloads, refusedPayload, type SentPayload, sendPayloads } from '../src/scenario/private-payloads.ts';
import {
  hasCluster,
  hasTessera,
  isLocal,
  openSharedCluster,
  runsSlowScenarios,
} from '../src/scenario/shared-cluster.ts';
import {
  type Caller,
  handshakeJob,
  secretTexts,
  tesseraClientSecret,
  upchecksDuring,
} from '../src/scenario/tessera-calls.ts';
import { readByTessera } from '../src/scenario/tessera-files.ts';
import {
  ALPHA,
  ALPHA_NAME,
  alphaTesseraNode,
  BRAVO,
  BRAVO_NAME,
  bravoTesseraNode,
  restartsOf,
  startOf,
  type TesseraRef,
  thirdMember,
} from '../src/scenario/tessera-nodes.ts';
import { removeVault, startVault, VAULT_TIMEOUT_MS, type Vault } from '../src/scenario/vault.ts';

const NAME = ALPHA_NAME;
const CHARLIE = organizationNamespace('charlie');
/** Random per run, so that data in a reused cluster cannot satisfy an assertion. */
const RUN = randomBytes(4).toString('hex');
const text = (subject: string) => `${RUN} ${subject}`;

interface Condition {
  type: string;
  status: string;
  reason: string;
  message: string;
}

interface TesseraStatus {
  publicKeys: string[];
  keys: { name: string; publicKey: string; source: string; current: boolean; secretName: string }[];
  peers: { reachable: string[]; unreachable: string[] };
  database: { kind: string; reachable: boolean; authentication: string };
  jvm: { runtime: string; dumpsOff: boolean; coreLimitZero: boolean; coreFilterZero: boolean };
  conditions: Condition[];
}

describe.skipIf(!hasCluster())('Tessera on a real cluster', () => {
  let cluster: Cluster;
  let images: Images;
  let issuers: Map<string, Issuer>;
  let official: boolean;
  let vault: Vault | undefined;
  const password = randomBytes(16).toString('hex');
  const sent: SentPayload[] = [];

  const kubectl = async (...args: string[]) => (await cluster.kubectl(args)).stdout;
  /** Waits for the Tesseras and members. These tests do not change the validators. */
  const ready = async () => {
    const wait = (subject: string, namespace: string) =>
      kubectl('wait', ...subject.split(' '), '-n', namespace, '--for=condition=Ready', '--timeout=300s');
    await wait('tesseranodes --all', ALPHA);
    await wait('tesseranodes --all', BRAVO);
    await wait('quorumnode/alpha-member', ALPHA);
    await wait('quorumnode/bravo-member', BRAVO);
    await wait('quorumnode/charlie-member', CHARLIE);
  };
  const patchMember = (member: string, namespace: string, tessera: string) => {
    const spec = { tesseraRef: { name: tessera } };
    return mergePatch(cluster, ['quorumnode', member, '-n', namespace], { spec });
  };
  const statusOf = async (name: string, namespace: string): Promise<TesseraStatus> =>
    JSON.parse(await kubectl('get', 'tesseranode', name, '-n', namespace, '-o', 'json')).status;
  const clientFor = (organization: string, user: string, node: string) => ({
    cluster,
    images,
    issuer: issuers.get(organization) as Issuer,
    user,
    node,
  });
  /** Reads a payload directly from charlie's geth, because charlie has no signer. */
  const readAtCharlie = (digest: string) =>
    callGeth<string>(cluster, CHARLIE, 'charlie-member-0', 'eth_getQuorumPayload', [digest]);
  const alice = () => clientFor('alpha', 'alice', 'alpha-member');
  const bob = () => clientFor('bravo', 'bob', 'bravo-member');
  // A Ready Tessera has no `reachable` until the operator reads a finished database probe from its sidecar.
  const expectDatabase = (name: string, namespace: string, authentication: string) =>
    expect
      .poll(async () => (await statusOf(name, namespace)).database, { timeout: 90_000, interval: 2_000 })
      .toMatchObject({ kind: 'Postgres', authentication, reachable: true });
  const bravoKey = async () => (await statusOf(BRAVO_NAME, BRAVO)).publicKeys[0] as string;
  const digests = () => sent.map(({ digest }) => digest);
  const payloads = () => sent.map((payload) => payload.sent);
  const send = async (subject: string, recipient?: string) =>
    sent.push(...(await sendPayloads(alice(), [text(subject)], [recipient ?? (await bravoKey())])));
  const expectRead = (...readers: ReturnType<typeof clientFor>[]) =>
    Promise.all(readers.map(async (one) => expect(await readPayloads(one, digests()), one.node).toEqual(payloads())));

  beforeAll(async () => {
    let parts: Parts;
    ({ cluster, images, parts } = await openSharedCluster());
    official = parts.tessera.kind === 'official';
    const built = await buildImages({ targets: ['fixture-jdbc-driver'], log: consoleOutput().line });
    const [driver] = built as [(typeof built)[number]];
    await cluster.loadImages([{ name: driver.image, file: driver.file }]);
    issuers = await onlyExample(cluster);
    vault = await startVault(cluster, parts, BRAVO, consoleOutput().line);
    await startPayloadDatabase(cluster, {
      image: imageOf(images, 'fixture-postgres'),
      clients: await organizationCa(cluster, 'alpha'),
      password,
      beside: [ALPHA, BRAVO],
    });
    const metadata = { name: LOGIN_SECRET, namespace: BRAVO };
    await applyManifests(cluster, [
      { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password } },
      alphaTesseraNode(driver.image),
      bravoTesseraNode(driver.image, vault, BRAVO),
      ...thirdMember(),
    ]);
    await patchMember('alpha-member', ALPHA, NAME);
    await patchMember('bravo-member', BRAVO, BRAVO_NAME);
    await kubectl('wait', `tesseranode/${NAME}`, '-n', ALPHA, '--for=condition=Ready', '--timeout=300s');
    // The other Tesseras restart one at a time to update their peer lists.
    await ready();
  }, VAULT_TIMEOUT_MS);

  afterAll(async () => {
    if (cluster === undefined) return;
    await uncordon();
    await patchMember('alpha-member', ALPHA, 'alpha-tessera');
    await patchMember('bravo-member', BRAVO, 'bravo-tessera');
    await ready();
    const remove = (kind: string, name: string, namespace: string) =>
      kubectl('delete', kind, name, '-n', namespace, '--ignore-not-found', '--timeout=120s');
    await remove('quorumnode', 'charlie-member', CHARLIE);
    await Promise.all([
      remove('tesseranode', NAME, ALPHA),
      remove('tesseranode', BRAVO_NAME, BRAVO),
      remove('tesseranode', 'charlie-tessera', CHARLIE),
    ]);
    for (const namespace of [ALPHA, BRAVO]) await remove('configmap', databaseSpec.caConfigMapRef.name, namespace);
    await remove('secret', LOGIN_SECRET, BRAVO);
    await removeVault(cluster, BRAVO);
    await removePayloadDatabase(cluster);
  });

  const kubeNodes = async () => (await kubectl('get', 'nodes', '-o', 'name')).split('\n').filter(Boolean);
  const uncordon = async () => kubectl('uncordon', ...(await kubeNodes()));

  test('sends a payload between organizations through the signer, and stores it only encrypted', async () => {
    await send('from alpha to bravo');
    for (const { digest } of sent) expect(digest).toMatch(/^0x[0-9a-f]{128}$/);
    // The validator has no Tessera, so its gateway queries the member's.
    await expectRead(alice(), bob(), clientFor('alpha', 'alice', 'alpha-validator'));
    const kept = await dumpPayloads(cluster);
    expect(kept).toContain((digests()[0] as string).slice(2));
    for (const form of ['utf8', 'hex', 'base64'] as const) {
      expect(kept).not.toContain(Buffer.from(text('from alpha')).toString(form));
    }
  });

  test.skipIf(!isLocal())('a third organization whose Tessera peers with both cannot read the payload', async () => {
    const peers = async () => (await statusOf('charlie-tessera', CHARLIE)).peers?.reachable.join();
    // A restarted peer is reported as unreachable until the next check.
    const both = new RegExp(`${NAME}.*${BRAVO_NAME}`);
    await expect.poll(peers, { timeout: 120_000, interval: 2_000 }).toMatch(both);
    for (const digest of digests()) expect(await readAtCharlie(digest)).toBe('0x');
  });

  test('an organization reads the payloads it is a party to, and no others', async () => {
    // Send to alpha's second Tessera, the one from the example.
    const [recipient] = (await statusOf('alpha-tessera', ALPHA)).publicKeys;
    const [apart] = await sendPayloads(alice(), [text('for alpha alone')], [recipient as string]);
    const { digest, sent: payload } = apart as SentPayload;
    const read = await Promise.all([readPayloads(alice(), [digest]), readPayloads(bob(), [...digests(), digest])]);
    expect(read).toEqual([[payload], [...payloads(), '']]);
  });

  test('status reports keys, peers, the database and conditions, and JVM settings only for a real JVM', async () => {
    // A restarted peer is reported as unreachable until the next check.
    await expect
      .poll(
        async () => {
          const { reachable = [], unreachable } = (await statusOf(NAME, ALPHA)).peers ?? {};
          return reachable.length >= 2 ? unreachable : undefined;
        },
        { timeout: 180_000, interval: 2_000 },
      )
      .toEqual([]);
    await expectDatabase(NAME, ALPHA, 'Certificate');
    const { keys, peers, jvm } = await statusOf(NAME, ALPHA);
    expect(keys).toEqual([expect.objectContaining({ name: 'payloads', source: 'hsmSealed', current: true })]);
    expect(peers.reachable.join()).toContain('bravo-tessera');
    // Read from the running process. The stand-in is no JVM, so dumpsOff is false for it.
    expect(jvm).toMatchObject({ runtime: official ? 'java' : 'other', dumpsOff: official });
    expect(jvm).toMatchObject({ coreLimitZero: true, coreFilterZero: true });
    const types = [
      'CertificatesValid',
      'DatabaseReachable',
      'KeysAvailable',
      'PeersReachable',
      'Ready',
      'VersionSupported',
    ];
    // Poll, because a pod may miss a probe or another Tessera may be restarting.
    const states = async () => {
      const { conditions } = await statusOf(NAME, ALPHA);
      return conditions.flatMap(({ type, status }) => (types.includes(type) ? `${type} ${status}` : [])).sort();
    };
    await expect.poll(states, { timeout: 180_000, interval: 2_000 }).toEqual(types.map((type) => `${type} True`));
  });

  test('Tessera gets its database password only as ENC(…), never in plaintext', async () => {
    const read = await readByTessera(cluster, { name: BRAVO_NAME, namespace: BRAVO });
    expect(read.password).toMatch(/^ENC\([A-Za-z0-9+/=]+\)$/);
    for (const fragment of ['TESSERA_CONFIG_SECRET=', '-configfile']) expect(read.all).toContain(fragment);
    const bytes = Buffer.from(password);
    const forms = [password, bytes.toString('hex'), bytes.toString('base64')];
    expect(forms.filter((form) => read.all.includes(form))).toEqual([]);
    await expectDatabase(BRAVO_NAME, BRAVO, 'Password');
  });

  test('a key out of a vault decrypts its payloads with the generated configuration', async ({ skip }) => {
    if (vault === undefined) return skip('no vault');
    const { keys } = await statusOf(BRAVO_NAME, BRAVO);
    expect(keys).toEqual([expect.objectContaining({ source: 'vault', current: true, publicKey: vault.key.publicKey })]);
    await send('for a key in a vault', vault.key.publicKey);
    await expectRead(bob());
  });

  test("Q2T accepts only its own nodes' certificates, P2P only members', and ThirdParty has no port", async () => {
    const [own, foreign, manager] = await Promise.all([
      secretTexts(cluster, await tesseraClientSecret(cluster, 'alpha-member', ALPHA), ALPHA),
      secretTexts(cluster, await tesseraClientSecret(cluster, 'bravo-member', BRAVO), BRAVO),
      secretTexts(cluster, 'bravo-tessera-tls', BRAVO),
    ]);
    const host = `${NAME}.${ALPHA}.svc`;
    const { podIP } = JSON.parse(await kubectl('get', 'pod', `${NAME}-0`, '-n', ALPHA, '-o', 'json')).status;
    const thirdParty = `http://${podIP}:9080/upcheck`;
    const q2t = `https://${host}:9101/upcheck`;
    const p2p = `https://${host}:9000/upcheck`;
    const files = Object.fromEntries(
      Object.entries({ own, foreign, manager }).flatMap(([name, value]) => [
        [`${name}.crt`, value('tls.crt')],
        [`${name}.key`, value('tls.key')],
      ]),
    );
    const job = (instance: string, component: Caller['component'], organization: string, cases: HandshakeCase[]) =>
      handshakeJob(images, { instance, component, organization }, cases, {
        ...files,
        'authorities.crt': own('ca.crt'),
      });
    const jobs = [
      job('alpha-member', 'node', 'alpha', [
        { name: 'own node', url: q2t, certificate: 'own' },
        { name: 'nobody', url: q2t },
        { name: "another organization's node", url: q2t, certificate: 'foreign' },
        { name: "another organization's Tessera", url: q2t, certificate: 'manager' },
        { name: 'usual port of ThirdParty', url: thirdParty },
      ]),
      job('bravo-tessera', 'tessera', 'bravo', [
        { name: 'member', url: p2p, certificate: 'manager' },
        { name: 'nobody', url: p2p },
        { name: 'usual port of ThirdParty', url: thirdParty },
      ]),
    ];
    const emergency = await declareEmergency(cluster, 'handshakes from pods with borrowed labels');
    const results = await runJobs(cluster, jobs, 180, BREAK_GLASS);
    await removeJobs(cluster, jobs);
    await endEmergency(cluster, emergency);
    const [asNode, asTessera] = results.map(({ log }) =>
      Object.fromEntries(jsonLines(log).map(({ name, status, error }) => [name, status ?? `refused: ${error}`])),
    );
    const refused = expect.stringMatching(/^refused: /);
    expect(asNode).toEqual({
      'own node': 200,
      nobody: refused,
      "another organization's node": refused,
      "another organization's Tessera": refused,
      'usual port of ThirdParty': refused,
    });
    expect(asTessera).toEqual({ member: 200, nobody: refused, 'usual port of ThirdParty': refused });
    // NetworkPolicies block that port whether or not anything listens. The checklist's evidence from inside the pod
    // shows that nothing does.
    const mtlsEvidence = async () => {
      const controls = (await liveReport(cluster, CONSORTIUM))?.controls ?? [];
      const rows = controls.find(({ id }) => id === 'tessera.mtls')?.scopes ?? [];
      const row = rows.find(({ name }) => name === NAME);
      return `${row?.verdict}: ${row?.evidence}`;
    };
    await expect
      .poll(mtlsEvidence, { timeout: 120_000, interval: 2_000 })
      .toMatch(/^Pass: .*ThirdParty.*socket \/run\/third-party\//);
  });

  test('sends and reads payloads while one of two Tessera pods is deleted', async () => {
    // Force-delete, as if the Kubernetes node were lost.
    await kubectl('delete', 'pod', `${NAME}-0`, '-n', ALPHA, '--grace-period=0', '--force');
    await send('while a pod is away');
    await expectRead(alice(), bob());
    await ready();
    await kubectl('delete', 'pod', `${NAME}-1`, '-n', ALPHA, '--wait=false');
    await expectRead(alice());
    await ready();
  });

  test.skipIf(!runsSlowScenarios() && !hasTessera())(
    'a single-pod Tessera stays available during its restart, and geth keeps running (QUORUM_NIGHTLY=1, or its file is named)',
    async () => {
      const bravo = { name: BRAVO_NAME, namespace: BRAVO };
      const geth = () =>
        kubectl(
          ...['get', 'pod', 'bravo-member-0', '-n', BRAVO, '-o'],
          'jsonpath={.metadata.uid} {.status.containerStatuses[?(@.name=="geth")].restartCount}',
        );
      const [before, since] = [await geth(), Date.now()];
      const member = {
        node: 'bravo-member',
        organization: 'bravo',
        url: `https://${BRAVO_NAME}.${BRAVO}.svc:9101/upcheck`,
      };
      const statuses = await upchecksDuring(cluster, images, member, async () => {
        const renew = `quorum-operator.io/renew-certificates=${RUN}`;
        await kubectl('annotate', 'tesseranode', BRAVO_NAME, '-n', BRAVO, '--overwrite', renew);
        await expect
          .poll(() => restartsOf(cluster, bravo, since), { timeout: 240_000, interval: 1_000 })
          .toMatch(new RegExp(`certificate\\. .*${BRAVO_NAME}-1 `));
        await kubectl('wait', '--for=delete', `pod/${BRAVO_NAME}-1`, '-n', BRAVO, '--timeout=240s');
        await ready();
      });
      // A busy host may lose one call. An outage loses several in a row.
      expect(statuses.map((status) => (status === 200 ? 'ok' : `lost: ${status}`)).join()).not.toMatch(
        /lost[^,]*,lost/,
      );
      expect(await geth()).toBe(before);
      await expectRead(bob());
    },
  );

  test('rotates a key without interrupting private transactions, and keeps old payloads readable', async () => {
    const [before] = (await statusOf(NAME, ALPHA)).publicKeys;
    const rotated = await quorum(cluster, 'rotate', 'tessera-key', NAME, '-n', ALPHA);
    expect(rotated).toMatchObject({ code: 0, stdout: expect.stringContaining('new key') });
    const isInUse = async () => {
      const { publicKeys, conditions } = await statusOf(NAME, ALPHA);
      return publicKeys[0] !== before && conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
    };
    // Reads may reach either pod, as geth's do for a new block. A pod without the key would treat the payload as
    // another party's.
    for (const until = Date.now() + 480_000; !(await isInUse()); ) {
      if (Date.now() > until)
        throw new Error(`the new key is not in use: ${JSON.stringify(await statusOf(NAME, ALPHA))}`);
      await send(`while keys change ${sent.length}`);
      await expectRead(alice());
    }
    await ready();
    const { keys } = await statusOf(NAME, ALPHA);
    expect(keys.map(({ name, current }) => `${name} ${current}`).sort()).toEqual([
      'payloads false',
      'payloads-g2 true',
    ]);
    await send('with a new key');
    await expectRead(alice(), bob());
  }, 600_000);

  test.skipIf(!isLocal())(
    "private keys exist only in the pods' memory, not in Secrets, ConfigMaps, arguments, environment, logs or volumes",
    async () => {
      const { keys, fileSystem } = await keysInMemory(cluster, ALPHA, `${NAME}-0`);
      expect([keys.length, fileSystem]).toEqual([2, 'tmpfs']);
      const second = await keysInMemory(cluster, ALPHA, `${NAME}-1`);
      expect(second.keys).toEqual(keys);
      const database = { 'the database': await dumpPayloads(cluster) };
      expect(await findKeys(cluster, keys, [ALPHA, BRAVO, OPERATOR_NAMESPACE], database)).toEqual([]);
      // Control for the search: it must find a plain key, which Development permits.
      const { keys: plain } = await keysInMemory(cluster, BRAVO, 'bravo-tessera-0');
      expect((await findKeys(cluster, plain, [], {})).join()).toContain('Secret demo-bravo/bravo-tessera-key');
    },
  );

  test.skipIf(!runsSlowScenarios() && !hasTessera())(
    'refuses a transaction for an unavailable recipient as retryable, and delivers once it is back (QUORUM_NIGHTLY=1, or its file is named)',
    async () => {
      const key = await bravoKey();
      await kubectl('cordon', ...(await kubeNodes()));
      await kubectl('delete', 'pod', `${BRAVO_NAME}-0`, '-n', BRAVO, '--timeout=120s');
      const refusal = await refusedPayload(alice(), text('nobody gets this'), [key]);
      expect(refusal).toMatchObject({ reason: 'recipient_unavailable', retryable: true });
      await expect
        .poll(async () => (await statusOf(NAME, ALPHA)).peers.unreachable.join(), { timeout: 120_000, interval: 2_000 })
        .toContain(BRAVO_NAME);
      await uncordon();
      await ready();
      await send('bravo is back', key);
      await expectRead(bob());
    },
  );

  test('reports a deleted sealed key by name, keeps serving and generates no replacement', async () => {
    const [{ secretName }] = (await statusOf(NAME, ALPHA)).keys as [TesseraStatus['keys'][number]];
    const before = JSON.parse(await kubectl('get', 'secret', secretName, '-n', ALPHA, '-o', 'json'));
    await confirmDeletion(cluster, `secret/${secretName}`, ALPHA);
    await kubectl('delete', 'secret', secretName, '-n', ALPHA);
    const keysAvailable = async () =>
      (await statusOf(NAME, ALPHA)).conditions.find(({ type }) => type === 'KeysAvailable');
    await expect.poll(async () => (await keysAvailable())?.status, { timeout: 60_000, interval: 1_000 }).toBe('False');
    expect((await keysAvailable())?.message).toContain(secretName);
    await expectRead(alice());
    const { name, namespace, labels, annotations, ownerReferences } = before.metadata;
    const metadata = { name, namespace, labels, annotations, ownerReferences };
    await applyManifests(cluster, [{ ...before, metadata }]);
    await expect.poll(async () => (await keysAvailable())?.status, { timeout: 60_000, interval: 1_000 }).toBe('True');
    await ready();
  });

  // Restarts every Tessera, which takes minutes. Always runs with the official Tessera, because no other test shows
  // that it accepts a new URL.
  test.skipIf(!runsSlowScenarios() && !hasTessera())(
    'a URL change restarts all Tesseras one at a time while private transactions continue (QUORUM_NIGHTLY=1, or its file is named)',
    async () => {
      const { items } = JSON.parse(await kubectl('get', 'tesseranodes', '-A', '-o', 'json')) as {
        items: { metadata: TesseraRef }[];
      };
      const starts = () => Promise.all(items.map(({ metadata }) => startOf(cluster, metadata)));
      // Pod timestamps are whole seconds.
      const since = Math.floor(Date.now() / 1_000) * 1_000;
      const spec = { exposure: { type: 'NodePort', address: 'tm.alpha.example' } };
      await mergePatch(cluster, ['tesseranode', NAME, '-n', ALPHA], { spec });
      // startOf throws while a pod is being replaced.
      const areNew = async () => (await starts().catch(() => [])).filter(({ created }) => created >= since).length;
      while ((await areNew()) < items.length) {
        if (Date.now() > since + 600_000)
          throw new Error(`${await areNew()} of ${items.length} Tesseras have restarted`);
        await send(`while a URL changes ${sent.length}`);
        await expectRead(alice());
      }
      await kubectl('wait', 'tesseranodes', '--all', '-A', '--for=condition=Ready', '--timeout=300s');
      await ready();
      const inOrder = (await starts()).sort((a, b) => a.created - b.created);
      for (const [index, { created }] of inOrder.slice(1).entries())
        expect(created).toBeGreaterThanOrEqual(inOrder[index]!.ready);
      await expectRead(bob());
      // Peers now know its keys only under the new URL, so this payload must arrive there.
      const url = await getField(cluster, ['tesseranode', NAME, '-n', ALPHA], '{.status.url}');
      expect(url).toMatch(/^https:\/\/tm\.alpha\.example:3\d{4}\/$/);
      const [key] = (await statusOf(NAME, ALPHA)).publicKeys;
      const [back] = (await sendPayloads(bob(), [text('to the new URL')], [key as string])) as [SentPayload];
      expect(await readPayloads(alice(), [back.digest])).toEqual([back.sent]);
    },
    900_000,
  );
});
