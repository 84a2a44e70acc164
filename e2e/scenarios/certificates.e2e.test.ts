import { createHash, X509Certificate } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { certificatesOf, issuedBy, shortFingerprint } from '@quorum-operator/operator/domain/pki/inspect.ts';
import { getIfExists, getItems } from '@quorum-operator/tools/cluster/kubectl.ts';
import type { Images } from '@quorum-operator/tools/demo/install.ts';
import { KINDS, organizationCa, organizationNamespace, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ageCertificate, expireCertificate } from '../src/scenario/aged-certificate.ts';
import { type GatewayLoad, startGatewayLoad } from '../src/scenario/gateway-load.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import { stopOperator } from '../src/scenario/operator-faults.ts';
import { readPayloads, sendPayloads } from '../src/scenario/private-payloads.ts';
import { openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import { tesseraClientSecret } from '../src/scenario/tessera-calls.ts';
import { conditionOf } from '../src/scenario/tessera-nodes.ts';
import { setTrustSpread } from '../src/scenario/trust-spread.ts';

const alpha = organizationNamespace('alpha');
const bravo = organizationNamespace('bravo');
const GATEWAY = 'alpha-validator';
const NODES_CA = 'alpha-tessera-nodes-ca';
const LIFE = 'quorum-operator.io/certificate-life';

// biome-ignore lint/suspicious/noExplicitAny: raw JSON of several kinds
type Live = Record<string, any>;

const textOf = (secret: Live | undefined, key: string) =>
  Buffer.from(secret?.data?.[key] ?? '', 'base64').toString('utf8');
const fingerprint = (pem: string) => createHash('sha256').update(new X509Certificate(pem).raw).digest('hex');

describe.skipIf(!runsSlowScenarios())(
  'certificate rotation under load (QUORUM_NIGHTLY=1, or its file is named)',
  () => {
    let cluster: Cluster;
    let images: Images;
    let issuer: Issuer;
    let load: GatewayLoad;
    /** Expiry of the database's first five-minute certificate. */
    let firstShortExpiry = new Date(0);

    const get = async (kind: string, name: string, namespace = alpha): Promise<Live | undefined> =>
      getIfExists<Live>(cluster, [kind, name, '-n', namespace]);
    const leaf = async (secret: string) => textOf(await get('secret', secret), 'tls.crt');
    const annotate = (kind: string, name: string, ...words: string[]) =>
      cluster.kubectl(['annotate', kind, name, '-n', alpha, '--overwrite', ...words]);
    const uidAndRestarts = async (pod: string) => {
      const { metadata, status } = (await get('pod', pod))!;
      const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
      return [metadata.uid, ...containers.map(({ name, restartCount }: Live) => `${name} ${restartCount}`)];
    };
    const waitUntilServed = async (pem: string, timeout = 180_000) =>
      expect
        .poll(async () => (await load.report())?.fresh.certificates, { timeout, interval: 1_000 })
        .toContain(fingerprint(pem));
    const expectNoFailures = async () => {
      const report = await load.report();
      expect(report).toMatchObject({
        kept: { failures: 0, connections: 1 },
        fresh: { failures: 0 },
        socket: { open: true, closed: 0 },
        errors: [],
      });
      return report!;
    };

    beforeAll(async () => {
      ({ cluster, images } = await openSharedCluster());
      issuer = (await onlyExample(cluster)).get('alpha')!;
      // Kubelets of local clusters update a mounted file within 10 s. Other kubelets take up to two minutes.
      await setTrustSpread(cluster, cluster.kind === 'local' ? 45 : 180);
      load = await startGatewayLoad(cluster, images, issuer, GATEWAY);
      const flowing = async () => ((await load.report())?.socket.blocks ?? 0) > 0;
      await poll(flowing, { timeoutMs: 120_000, everyMs: 1_000, what: 'the first block through the gateway' });
    });

    afterAll(async () => {
      await load?.stop();
      if (cluster) await setTrustSpread(cluster, 600);
    });

    test("renews five-minute gateway and database certificates in time, and Tessera's on request, without dropping a connection", async () => {
      const pod = await uidAndRestarts(`${GATEWAY}-0`);
      const database = await uidAndRestarts('alpha-signer-postgres-0');
      const long = [
        await leaf(`${GATEWAY}-tls`),
        await leaf('alpha-signer-postgres-tls'),
        await leaf('alpha-signer-database-tls'),
      ];
      await annotate('quorumnode', GATEWAY, `${LIFE}=5m`);
      await annotate('hsmsigner', 'alpha-signer', `${LIFE}=5m`);
      const secrets = [`${GATEWAY}-tls`, 'alpha-signer-postgres-tls', 'alpha-signer-database-tls'];
      for (const [index, secret] of secrets.entries())
        await expect.poll(() => leaf(secret), { timeout: 30_000 }).not.toBe(long[index]);
      const short = await Promise.all(secrets.map(leaf));
      firstShortExpiry = new X509Certificate(short[1]!).validToDate;
      const inTime = async () => {
        await waitUntilServed(short[0]!);
        for (const [index, secret] of secrets.entries()) {
          await expect.poll(() => leaf(secret), { timeout: 200_000, interval: 500 }).not.toBe(short[index]);
          const { validFromDate: from, validToDate: to } = new X509Certificate(short[index]!);
          const spent = (Date.now() - from.getTime()) / (to.getTime() - from.getTime());
          expect(spent, secret).toBeGreaterThan(0.59);
          expect(spent, secret).toBeLessThan(2 / 3);
        }
      };
      // Renew Tessera's certificate during the minutes until the others are due.
      await Promise.all([inTime(), renewTesseraCertificate()]);
      await waitUntilServed(await leaf(`${GATEWAY}-tls`));
      await annotate('quorumnode', GATEWAY, `${LIFE}-`);
      await annotate('hsmsigner', 'alpha-signer', `${LIFE}-`);
      const { kept, fresh, socket } = await expectNoFailures();
      // A fast host sends several requests per second. The low bound only rules out a long stall.
      expect(Math.min(kept.requests, fresh.requests)).toBeGreaterThan(60);
      expect(socket.blocks).toBeGreaterThan(10);
      expect(fresh.certificates.length).toBeGreaterThanOrEqual(3);
      expect(await uidAndRestarts(`${GATEWAY}-0`)).toEqual(pod);
      expect(await uidAndRestarts('alpha-signer-postgres-0')).toEqual(database);
    }, 600_000);

    test('rotates the CA without a failed request: trusts both, issues from the new CA, then drops the old one', async () => {
      const pod = await uidAndRestarts(`${GATEWAY}-0`);
      const old = await organizationCa(cluster, 'alpha');
      expect(certificatesOf(old)).toHaveLength(1);
      // Rotate the CA for Tessera's client nodes at the same time.
      const oldNodesCa = await leaf(NODES_CA);
      for (const secret of ['organization-ca', NODES_CA])
        await annotate('secret', secret, `quorum-operator.io/rotate=${Date.now()}`);
      const stages = new Set<string>();
      for (const deadline = Date.now() + 600_000; !stages.has('old dropped'); await sleep(1_000)) {
        if (Date.now() > deadline)
          throw new Error(`the rotation stands: ${[...stages].join(', ')}; ${await condition()}`);
        // As the manual advises, the client trusts both CAs well before the new CA's first certificate is served.
        await load.refreshTrust();
        stages.add(await stage(old));
      }
      expect([...stages]).toEqual(
        ['old', 'both trusted, old issues', 'both trusted, new issues', 'old dropped'].slice(stages.has('old') ? 0 : 1),
      );
      const next = await organizationCa(cluster, 'alpha');
      expect(certificatesOf(next)).toHaveLength(1);
      await waitUntilServed(await leaf(`${GATEWAY}-tls`));
      const replaced = async () => {
        const { data } = (await get('secret', NODES_CA))!;
        return (await leaf(NODES_CA)) === oldNodesCa ? 'the old one issues' : Object.keys(data).sort().join();
      };
      await expect.poll(replaced, { timeout: 300_000, interval: 2_000 }).toBe('tls.crt,tls.key');
      await waitReady(cluster, consoleOutput(), 240);
      for (const secret of ['alpha-member-tls', 'alpha-tessera-tls', 'alpha-signer-postgres-tls'])
        expect(issuedBy(await leaf(secret), next), secret).toBe(true);
      // Tessera admits only its own nodes, through a dedicated CA that is independent of the organization's CA.
      const memberCertificate = await leaf(await tesseraClientSecret(cluster, 'alpha-member', alpha));
      expect(issuedBy(memberCertificate, next)).toBe(false);
      expect(issuedBy(memberCertificate, await leaf(NODES_CA))).toBe(true);
      const tessera = (await get('pod', 'alpha-tessera-0'))!.metadata.annotations;
      expect(tessera['quorum-operator.io/certificate-sha256']).toBe(fingerprint(await leaf('alpha-tessera-tls')));
      expect(tessera['quorum-operator.io/trusts']).not.toContain(shortFingerprint(old));
      const members = (await get('configmap', 'members-ca', bravo))!.data['ca.crt'];
      expect(certificatesOf(members)).toContain(certificatesOf(next)[0]);
      expect(certificatesOf(members)).not.toContain(certificatesOf(old)[0]);
      // Both gateways must reach the database and HSM with certificates from the new CA. The member never had others.
      // Waiting for the first short database certificate to expire proves that its successors are in use.
      await sleep(Math.max(0, firstShortExpiry.getTime() + 5_000 - Date.now()));
      const senders = [GATEWAY, 'alpha-member'].map((node) => ({ user: `of-${node}`, node, count: 1 }));
      await sendTransactions(cluster, images, issuer, senders);
      await expectNoFailures();
      expect(await uidAndRestarts(`${GATEWAY}-0`)).toEqual(pod);
    }, 900_000);

    test('restarts Tessera and its node when their certificates are due, and keeps earlier payloads readable', async () => {
      const alice = { cluster, images, issuer, user: 'alice', node: 'alpha-member' };
      const [recipient] = (await get('tesseranode', 'bravo-tessera', bravo))!.status.publicKeys;
      const sent = await sendPayloads(alice, ['sent before'], [recipient]);
      const presented = [
        { name: 'alpha-tessera-tls', caSecret: 'organization-ca', pod: 'alpha-tessera-0' },
        { name: await tesseraClientSecret(cluster, 'alpha-member', alpha), caSecret: NODES_CA, pod: 'alpha-member-0' },
      ];
      const held = () => Promise.all(presented.map(({ name }) => leaf(name)));
      const aged = await Promise.all(
        presented.map((one) => ageCertificate(cluster, { namespace: alpha, ...one }, 60_000)),
      );
      // Until they are due, the aged certificates are valid and are not replaced.
      await sleep(Math.min(...aged.map(({ due }) => due)) - 5_000 - Date.now());
      expect(await held()).toEqual(aged.map(({ pem }) => pem));
      for (const [index, { name, pod }] of presented.entries()) {
        const { pem } = aged[index]!;
        await expect.poll(() => leaf(name), { timeout: 120_000, interval: 1_000 }).not.toBe(pem);
        const next = fingerprint(await leaf(name));
        const read = async () => (await get('pod', pod))?.metadata.annotations['quorum-operator.io/certificate-sha256'];
        await expect.poll(read, { timeout: 300_000, interval: 1_000 }).toBe(next);
      }
      await waitReady(cluster, consoleOutput(), 240);
      sent.push(...(await sendPayloads(alice, ['sent after'], [recipient])));
      const digests = sent.map(({ digest }) => digest);
      expect(await readPayloads(alice, digests)).toEqual(['sent before', 'sent after']);
    }, 900_000);

    test('reports an expired certificate on a Tessera whose restart is blocked and on its peers, and loses no payload', async () => {
      const alphaTessera = { name: 'alpha-tessera', namespace: alpha };
      const alice = { cluster, images, issuer, user: 'alice', node: 'alpha-member' };
      const [recipient] = (await get('tesseranode', 'bravo-tessera', bravo))!.status.publicKeys;
      const sent = await sendPayloads(alice, ['sent before its end'], [recipient]);
      const { keys } = (await get('tesseranode', alphaTessera.name))!.spec;
      const list = (entries: object[]) => {
        const patch = JSON.stringify({ spec: { keys: entries } });
        return cluster.kubectl(['patch', 'tesseranode', alphaTessera.name, '-n', alpha, '--type=merge', '-p', patch]);
      };
      const waitForCondition = (one: typeof alphaTessera, type: string, words: RegExp) =>
        expect.poll(() => conditionOf(cluster, one, type), { timeout: 180_000, interval: 1_000 }).toMatch(words);
      // A key whose Secret is missing blocks pod restarts.
      await list([...keys, { name: 'next', secretRef: { name: 'never-made' } }]);
      try {
        await waitForCondition(alphaTessera, 'KeysAvailable', /^False KeyNotFound: /);
        // Stop the operator so that the certificate is not renewed. It then expires in minutes instead of weeks.
        const startOperator = await stopOperator(cluster);
        try {
          const secretRef = { namespace: alpha, name: 'alpha-tessera-tls', caSecret: 'organization-ca' };
          const ends = await expireCertificate(cluster, secretRef, 180_000);
          const pod = ['pod/alpha-tessera-0', '-n', alpha, '--timeout=150s'];
          await cluster.kubectl(['delete', ...pod]);
          await cluster.kubectl(['wait', '--for=create', ...pod]);
          await cluster.kubectl(['wait', '--for=condition=Ready', ...pod]);
          await sleep(ends.getTime() + 1_000 - Date.now());
        } finally {
          await startOperator();
        }
        const words = /^False CertificateExpired: .*alpha-tessera-0 .*demo-alpha\/alpha-tessera-tls/;
        await waitForCondition(alphaTessera, 'CertificatesValid', words);
        await waitForCondition(
          { name: 'bravo-tessera', namespace: bravo },
          'PeersReachable',
          /alpha\/alpha-tessera \(certificate has expired\)/,
        );
      } finally {
        await list(keys);
      }
      await waitForCondition(alphaTessera, 'CertificatesValid', /^True /);
      await waitReady(cluster, consoleOutput(), 420);
      sent.push(...(await sendPayloads(alice, ['sent after its end'], [recipient])));
      const digests = sent.map(({ digest }) => digest);
      expect(await readPayloads(alice, digests)).toEqual(['sent before its end', 'sent after its end']);
    }, 1_200_000);

    test('every resource reports valid certificates and their expiry dates', async () => {
      for (const { kind, metadata, spec, status } of await getItems<Live>(cluster, [KINDS, '-A'])) {
        const name = `${kind} ${metadata.name}`;
        const valid = status.conditions.find(({ type }: Live) => type === 'CertificatesValid');
        expect(valid, name).toMatchObject({ status: 'True', reason: 'CertificatesValid' });
        const ends = (status.certificates ?? []).map(({ notAfter }: Live) => Date.parse(notAfter));
        const has = kind !== 'HsmSigner' || spec.database.provision !== undefined;
        expect(ends.length > 0, name).toBe(has);
        expect(Math.min(...ends), name).toBeGreaterThan(Date.now());
      }
      const { genesis } = (await get('consortium', 'demo'))!.status;
      expect(genesis.hash).toBe((await get('quorumnode', GATEWAY))!.status.genesisHash);
      expect(genesis.hash).toMatch(/^0x[0-9a-f]{64}$/);
    });

    /** Tessera reads its certificate only at startup, so a renewal must restart the pod exactly once. */
    async function renewTesseraCertificate(): Promise<void> {
      const [before, presented] = [await uidAndRestarts('alpha-tessera-0'), await leaf('alpha-tessera-tls')];
      await annotate('tesseranode', 'alpha-tessera', `quorum-operator.io/renew-certificates=${Date.now()}`);
      await expect.poll(() => leaf('alpha-tessera-tls'), { timeout: 60_000 }).not.toBe(presented);
      const now = fingerprint(await leaf('alpha-tessera-tls'));
      const annotations = async () => (await get('pod', 'alpha-tessera-0'))?.metadata.annotations;
      await expect
        .poll(annotations, { timeout: 120_000, interval: 1_000 })
        .toMatchObject({ 'quorum-operator.io/certificate-sha256': now });
      const after = await uidAndRestarts('alpha-tessera-0');
      expect(after[0]).not.toBe(before[0]);
      await waitReady(cluster, consoleOutput(), 240);
      expect((await uidAndRestarts('alpha-tessera-0'))[0]).toBe(after[0]);
    }

    async function stage(old: string): Promise<string> {
      const trusted = certificatesOf(await organizationCa(cluster, 'alpha'));
      const was = certificatesOf(old)[0]!;
      if (!trusted.includes(was)) return 'old dropped';
      if (trusted.length === 1) return 'old';
      return issuedBy(await leaf(`${GATEWAY}-tls`), was) ? 'both trusted, old issues' : 'both trusted, new issues';
    }

    async function condition(): Promise<string> {
      const { status } = (await get('consortium', 'demo'))!;
      return status.conditions.find(({ type }: Live) => type === 'CertificatesValid')?.message;
    }
  },
);
