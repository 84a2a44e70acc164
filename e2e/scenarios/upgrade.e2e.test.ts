import { readFile, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import { openCluster } from '@quorum-operator/tools/cluster/provider.ts';
import { enrolUsers } from '@quorum-operator/tools/demo/enrolment.ts';
import {
  applyManifests,
  type Images,
  imageOf,
  imageOfPart,
  installOperator,
  namespace,
  OPERATOR_NAMESPACE,
  REPOSITORY,
} from '@quorum-operator/tools/demo/install.ts';
import { jobManifests, jsonLines, removeJobs } from '@quorum-operator/tools/demo/jobs.ts';
import {
  applyExample,
  CLIENT_NAMESPACE,
  gatewayUrl,
  ORGANIZATIONS,
  organizationCa,
  waitReady,
} from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Parts } from '@quorum-operator/tools/demo/parts.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import { type Issuer, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { Attempt } from '../fixtures/client/stream.ts';
import { BackupVolume } from '../src/scenario/backup-volume.ts';
import { balanceOf, closingCheck, EXAMPLE_NETWORK, testClosingCheck } from '../src/scenario/closing-check.ts';
import { callGeth, callGethBatch } from '../src/scenario/geth-rpc.ts';
import { PROGRAM, quorum } from '../src/scenario/kubectl-quorum.ts';
import { identityOf } from '../src/scenario/lost-organization.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { buildRelease, type Release } from '../src/scenario/release.ts';
import { hasCluster, hasGoQuorum, isLocal, openSharedCluster } from '../src/scenario/shared-cluster.ts';
import {
  FILE_PAYEE,
  FILE_ROWS,
  PAID,
  type StoredPayments,
  storePayments,
  WAITING,
} from '../src/scenario/stored-payments.ts';
import { PAYEE, type StoredTenant, storeTenant } from '../src/scenario/stored-tenant.ts';

const possible = hasCluster() && isLocal() && hasGoQuorum() && process.env.QUORUM_NIGHTLY === '1';
const [NAMESPACE, MEMBER, SIGNER, USER] = ['demo-alpha', 'alpha-member', 'alpha-signer', 'steady'] as const;
const loadJob = (organization: string) => ({ name: `load-${organization}`, namespace: CLIENT_NAMESPACE });
const VERSIONS = (['0.6.0', '0.5.0', '0.4.0', '0.3.0', '0.1.0'] as const).filter(
  (one) => process.env.QUORUM_UPGRADE_FROM?.split(',').includes(one) ?? true,
);
const CONNECTION_FAILURES = ['ECONNREFUSED', 'ECONNRESET', 'UND_ERR_SOCKET'];
const POLL_OPTIONS = { timeout: 180_000, interval: 2_000 };

interface Transaction {
  readonly hash: string;
  readonly input: string;
  readonly nonce: string;
}

// Uses a separate cluster, because installing the old release would downgrade the shared cluster's CRDs.
describe.skipIf(!possible).each(VERSIONS)('an upgrade from %s under load (QUORUM_NIGHTLY=1, GOQUORUM_BIN)', (from) => {
  const hasPayments = from !== '0.1.0';
  const hasFilesAndEvents = from === '0.5.0' || from === '0.6.0';
  const hasTenant = from === '0.6.0';
  const output = consoleOutput();
  let cluster: Cluster;
  let images: Images;
  let parts: Parts;
  let release: Release;
  let issuers: Map<string, Issuer>;
  let payments: StoredPayments | undefined;
  let tenant: StoredTenant | undefined;
  let fileRequest: string;
  let followed: () => Record<string, unknown>[];
  let volume: BackupVolume | undefined;
  let before: Awaited<ReturnType<typeof identities>>;
  let mined: Transaction[];

  const kubectl = async (...args: string[]): Promise<string> => (await cluster.kubectl(args)).stdout;

  async function identities() {
    const members = await Promise.all(ORGANIZATIONS.map((name) => identityOf(cluster, name)));
    const enodes = await kubectl('get', 'quorumnodes', '-A', '-o', 'jsonpath={.items[*].status.enode}');
    const auditKey = await kubectl(
      'get',
      'hsmsigner',
      SIGNER,
      '-n',
      NAMESPACE,
      '-o',
      'jsonpath={.status.service.publicKey}',
    );
    return { members, enodes, auditKey };
  }

  async function attempts(organization = 'alpha'): Promise<Attempt[]> {
    const { name, namespace } = loadJob(organization);
    const logs = await cluster.kubectl(['logs', `job/${name}`, '-n', namespace], { allowFailure: true });
    return jsonLines(logs.stdout) as unknown as Attempt[];
  }

  async function tenMoreAreAcknowledged(): Promise<void> {
    const { length } = await attempts();
    const latest = async (): Promise<Attempt[]> => (await attempts()).slice(length).slice(-10);
    const acknowledged = Array(10).fill({ hash: expect.any(String) });
    await vi.waitFor(async () => expect(await latest()).toMatchObject(acknowledged), POLL_OPTIONS);
  }

  async function podsOfRelease(): Promise<string[]> {
    const fields =
      '{range .items[*]}{.metadata.name} {.spec.initContainers[*].image} {.spec.containers[*].image}{"\\n"}{end}';
    const unfinished = '--field-selector=status.phase!=Succeeded,status.phase!=Failed';
    // The feed's relay keeps its image for as long as the command runs.
    const managed = '--selector=app.kubernetes.io/name!=quorum-relay';
    const pods = (await kubectl('get', 'pods', '-A', unfinished, managed, '-o', `jsonpath=${fields}`)).split('\n');
    // Tags are content hashes, so the Postgres image can be the same in both versions.
    const replaced = release.images.filter(({ name, image }) => images.get(name)?.image !== image);
    return pods.filter((pod) => replaced.some(({ image }) => pod.includes(image)));
  }

  async function installRelease(): Promise<void> {
    const values = {
      operator: release.images[0]!.image,
      sidecar: release.images[1]!.image,
      quorum: imageOfPart(images, parts, 'quorum'),
      tessera: imageOfPart(images, parts, 'tessera'),
      softhsm: imageOf(images, 'softhsm'),
      postgres: release.images[2]!.image,
    };
    await applyManifests(cluster, [namespace(OPERATOR_NAMESPACE)]);
    await cluster.helm([
      ...['install', 'quorum-operator', release.chart, '-n', OPERATOR_NAMESPACE, '--wait', '--timeout', '3m'],
      ...Object.entries(values).flatMap(([name, image]) => ['--set-string', `images.${name}=${image}`]),
    ]);
  }

  async function startLoad(organization: string): Promise<void> {
    const issuer = issuers.get(organization)!;
    const password = (await enrolUsers(cluster, images, issuer, `${organization}-member`, [USER])).get(USER)!;
    const env = {
      URL: gatewayUrl(organization, `${organization}-signer`),
      TOKEN_FILE: '/run/client/token',
      PASSWORD_FILE: '/run/client/password',
      NODE_EXTRA_CA_CERTS: '/run/client/ca.crt',
    };
    const token = await issuer.token(USER, USER_SCOPE, 7_200);
    const files = { token, password, 'ca.crt': await organizationCa(cluster, organization) };
    const image = imageOf(images, 'fixture-client');
    await applyManifests(cluster, jobManifests({ ...loadJob(organization), image, args: ['stream'], env, files }));
  }

  beforeAll(async () => {
    const stage = await openSharedCluster();
    ({ images, parts } = stage);
    await removeNetworks(stage.cluster);
    // A build deletes all but the most recently used archives, and every upgrade needs today's.
    for (const { file } of images.values()) await utimes(file, new Date(), new Date());
    release = await buildRelease(REPOSITORY, from);
    const name = `${stage.cluster.name}-from-${from.replaceAll('.', '')}`;
    await (await findCluster(name))?.down();
    cluster = await openCluster({ name, prefer: 'local', log: output.line });
    await cluster.loadImages([...images.values(), ...release.images].map(({ image, file }) => ({ name: image, file })));
    await installRelease();
    const example = parseAllDocuments(await readFile(join(release.examples, 'consortium.yaml'), 'utf8'));
    issuers = await applyExample(cluster, example.map((document) => document.toJS()).filter(Boolean));
    await waitReady(cluster, output, 600);
    if (hasTenant) tenant = await storeTenant(cluster, release.plugin);
    before = await identities();
    if (hasPayments) {
      payments = await storePayments(cluster, images, issuers, release.plugin);
      await startLoad('bravo');
    }
    if (hasFilesAndEvents) {
      followed = payments!.readEvents(release.plugin, '--follow');
      const file = await payments!.payFile(release.plugin);
      expect(file).toMatchObject({ state: 'awaiting_approval' });
      fileRequest = file.approval!.id!;
      await vi.waitFor(() => expect(JSON.stringify(followed())).toContain(fileRequest), POLL_OPTIONS);
    }
    await startLoad('alpha');
    await tenMoreAreAcknowledged();
  }, 1_800_000);

  afterAll(async () => {
    await volume?.close();
    await payments?.close();
    await tenant?.close();
    if (process.env.QUORUM_E2E_KEEP !== '1') await cluster?.down();
  });

  test('after helm upgrade no pod has an old image, and every resource is Ready', async () => {
    expect(await podsOfRelease()).not.toEqual([]);
    // The volumes were created by Debian's Postgres, which sorts text differently from the official image.
    await installOperator(cluster, images, { ...parts, postgres: { kind: 'stand-in', cause: 'existing volumes' } });
    await expect.poll(podsOfRelease, { ...POLL_OPTIONS, timeout: 1_500_000 }).toEqual([]);
    await waitReady(cluster, output, 600);
  }, 2_400_000);

  test('addresses, enodes, keys and CAs are unchanged', async () => {
    expect(await identities()).toEqual(before);
  });

  test('the signer adopts its database', async () => {
    const database = await kubectl('get', 'hsmsigner', SIGNER, '-n', NAMESPACE, '-o', 'jsonpath={.status.database}');
    expect(JSON.parse(database)).toMatchObject({ state: 'Serving', id: expect.any(String) });
  });

  test('a session opened before the upgrade still signs', () => tenMoreAreAcknowledged());

  // The signer has two gateways, and a provisioned database with one pod.
  test('requests fail only as docs/compatibility.md says', async () => {
    const all = await attempts();
    const failures = all.flatMap(({ failure }) => failure ?? []);
    output.line(`${failures.length} of ${all.length} requests failed`);
    // A pod of 0.1.0 has no preStop hook, so its gateway can close while the Service still routes to it.
    const allowed = ['database_unavailable', ...(from === '0.1.0' ? CONNECTION_FAILURES : [])];
    expect(failures.filter((failure) => !allowed.includes(failure))).toEqual([]);
  });

  test('a password enrolled before the upgrade opens a new session', async () => {
    const sends = [{ user: USER, node: MEMBER, count: 1 }];
    expect(await sendTransactions(cluster, images, issuers.get('alpha')!, sends)).toHaveLength(1);
  });

  if (hasPayments) {
    test.each([PAID, WAITING])('reference %s cannot be paid again, with either plugin', async (reference) => {
      for (const plugin of [release.plugin, PROGRAM]) {
        const outcome = await payments!.pay(plugin, '1', reference);
        expect(outcome).toMatchObject({ state: 'refused', reason: 'reference_conflict' });
      }
    });

    test('the waiting request is paid once when it is approved', async () => {
      const { as, waitingId } = payments!;
      const pending = { id: waitingId, state: 'pending', reference: WAITING, amount: '75000000' };
      expect(await as('approver', PROGRAM, 'approvals', 'show', waitingId)).toMatchObject(pending);
      expect(await as('approver', PROGRAM, 'approvals', 'approve', waitingId, '--yes')).toMatchObject({
        state: 'mined',
      });
      expect(await as('payer', PROGRAM, 'payments')).toMatchObject({
        payments: [
          { reference: WAITING, amount: '75000000', outcome: 'moved' },
          { reference: PAID, amount: '10000000', outcome: 'moved' },
        ],
      });
    });

    test('the frozen account signs nothing throughout the upgrade, and signs once it is unfrozen', async () => {
      const all = await attempts('bravo');
      await removeJobs(cluster, [loadJob('bravo')]);
      const refusals = all.map(({ failure }) => failure?.match(/account_frozen|database_unavailable/)?.[0] ?? failure);
      expect(refusals.filter((reason) => reason !== 'account_frozen' && reason !== 'database_unavailable')).toEqual([]);
      expect([refusals[0], refusals.at(-1)]).toEqual(['account_frozen', 'account_frozen']);
      expect(await payments!.as('freezer', PROGRAM, 'unfreeze', 'default')).not.toHaveProperty('frozen');
      const sends = [{ user: USER, node: 'bravo-member', count: 1 }];
      expect(await sendTransactions(cluster, images, issuers.get('bravo')!, sends)).toHaveLength(1);
    });
  }

  if (hasFilesAndEvents) {
    test('the pending file is paid once when it is approved, and by neither plugin again', async () => {
      const { as, payFile, token } = payments!;
      const received = () => balanceOf(cluster, EXAMPLE_NETWORK, MEMBER, { token, payee: FILE_PAYEE });
      expect(await received()).toBe(0);
      const paid = { state: 'paid', count: FILE_ROWS.length };
      expect(await as('approver', PROGRAM, 'approvals', 'approve', fileRequest, '--yes')).toMatchObject(paid);
      for (const plugin of [release.plugin, PROGRAM]) expect(await payFile(plugin)).toMatchObject(paid);
      await expect.poll(received).toBe(110_000_000);
    });

    test('the old plugin has followed the feed throughout, and printed each event once and in order', async () => {
      const references = [PAID, WAITING, ...FILE_ROWS.map(({ reference }) => reference)];
      const paid = () =>
        followed().flatMap(({ type, data }) =>
          type === 'payment.paid' ? (data as { reference: string }).reference : [],
        );
      await expect.poll(() => paid().sort(), POLL_OPTIONS).toEqual(references);
      const stored = payments!.readEvents(PROGRAM, '--follow');
      const ids = (events: Record<string, unknown>[]) => events.map(({ id }) => id);
      await vi.waitFor(() => expect(ids(followed())).toEqual(ids(stored())), POLL_OPTIONS);
    });
  }

  if (hasTenant) {
    const received = () =>
      Promise.all(
        [PAYEE.confirmed, PAYEE.waiting].map((payee) =>
          balanceOf(cluster, EXAMPLE_NETWORK, MEMBER, { token: tenant!.token, payee }),
        ),
      );

    test("the tenant's change still waits, with its description and its first confirmation", async () => {
      for (const plugin of [release.plugin, PROGRAM])
        expect(await tenant!.as('boris', plugin, 'signer', 'changes')).toMatchObject(tenant!.changes);
      expect(await tenant!.quorumReason()).toBe('ChangesPending');
    });

    test("the tenant's pending file is paid once, to the confirmed address", async () => {
      const { as, payFile, fileRequest } = tenant!;
      expect(await received()).toEqual([0, 0]);
      const paid = { state: 'paid', count: 2 };
      expect(await as('boris', PROGRAM, 'approvals', 'approve', fileRequest, '--yes')).toMatchObject(paid);
      for (const plugin of [release.plugin, PROGRAM]) expect(await payFile(plugin)).toMatchObject(paid);
      await expect.poll(received).toEqual([110, 0]);
    });

    test("the second confirmation applies the tenant's change, and the new address is paid", async () => {
      const { as, changes, token, quorumReason } = tenant!;
      const confirmed = await as('boris', PROGRAM, 'signer', 'confirm', changes.changes[0]!.id, '--yes');
      expect(confirmed).toMatchObject({ state: 'applied' });
      await expect.poll(quorumReason, POLL_OPTIONS).toBe('ChangesConfirmed');
      const payment = ['pay', '7', PAYEE.name, '--token', token, '--reference', 'Order-3'];
      expect(await as('adele', PROGRAM, ...payment)).toMatchObject({ state: 'mined' });
      await expect.poll(received).toEqual([110, 7]);
    });
  }

  test('every acknowledged transaction is mined, and no request is mined twice', async () => {
    const all = await attempts();
    await removeJobs(cluster, [loadJob('alpha')]);
    const acknowledged = all.filter(({ hash }) => hash !== undefined);
    const unmined = async (): Promise<Attempt[]> => {
      const head = Number(await callGeth<string>(cluster, NAMESPACE, `${MEMBER}-0`, 'eth_blockNumber'));
      mined = [];
      for (let first = 0; first <= head; first += 50) {
        const calls = Array.from({ length: Math.min(50, head - first + 1) }, (_, offset) => ({
          method: 'eth_getBlockByNumber',
          params: [hex(first + offset), true],
        }));
        const blocks = await callGethBatch<{ transactions: Transaction[] }>(cluster, NAMESPACE, `${MEMBER}-0`, calls);
        mined.push(...blocks.flatMap(({ transactions }) => transactions).filter(({ input }) => input.length === 18));
      }
      return acknowledged.filter(({ hash, input }) => !mined.some((one) => one.hash === hash && one.input === input));
    };
    await expect.poll(unmined, POLL_OPTIONS).toEqual([]);
    expect(new Set(mined.map(({ input }) => input)).size).toBe(mined.length);
  });

  test('the audit log verifies across the upgrade and has an entry for every mined transaction', async () => {
    volume = await BackupVolume.open(cluster, 'alpha');
    await volume.create('upgraded', 300);
    const restored = join(volume.folder, 'restored');
    await volume.restore(await volume.copyOut('upgraded'), '--to', restored);
    const file = join(restored, 'audit', `${SIGNER}.ndjson`);
    const { code, stdout, stderr } = await quorum(undefined, 'audit', 'verify', file, '--public-key', before.auditKey);
    expect(code, stdout + stderr).toBe(0);
    const audited = new Set((await readFile(file, 'utf8')).match(/(?<="nonce":)\d+/g));
    expect(mined).not.toEqual([]);
    expect(mined.filter(({ nonce }) => !audited.has(`${Number(nonce)}`))).toEqual([]);
  }, 420_000);

  testClosingCheck(() => closingCheck(cluster, EXAMPLE_NETWORK));
});
