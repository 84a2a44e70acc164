/**
 * Upgrades a running network from the previous release, and then rolls gateways back behind the database's fence. It
 * has its own cluster, because the release would downgrade the CRDs of the shared one. The chain is the oracle.
 */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { hierarchies, weighPods } from '@quorum-operator/tools/cluster/local/cgroups.ts';
import { localObstacle } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { layout } from '@quorum-operator/tools/cluster/local/layout.ts';
import { openCluster } from '@quorum-operator/tools/cluster/provider.ts';
import {
  buildNetworkImages,
  type Images,
  imageOf,
  installOperator,
  loadNetworkImages,
} from '@quorum-operator/tools/demo/install.ts';
import { ORGANIZATIONS, organizationNamespace, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { findParts, type Parts } from '@quorum-operator/tools/demo/parts.ts';
import { PREVIOUS_VERSION } from '@quorum-operator/tools/release/checkout.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Unsealing } from '../fixtures/client/unseal.ts';
import { BackupVolume } from '../src/scenario/backup-volume.ts';
import { closingCheck, EXAMPLE_NETWORK, type FirstPayment } from '../src/scenario/closing-check.ts';
import { PROGRAM, quorum } from '../src/scenario/kubectl-quorum.ts';
import { identityOf } from '../src/scenario/lost-organization.ts';
import { LONGEST_GAP, longestGapBetween } from '../src/scenario/roll-out.ts';
import { blockNumber, callNode } from '../src/scenario/small-network.ts';
import { createAdministrators } from '../src/scenario/upgrade/administrators.ts';
import { type EventReader, followEvents } from '../src/scenario/upgrade/event-reader.ts';
import { applyNetwork, PLACEMENTS, signerOf, signerTarget, TENANT } from '../src/scenario/upgrade/network.ts';
import { type PaymentLoad, startPaymentLoad } from '../src/scenario/upgrade/payment-load.ts';
import { podsWith } from '../src/scenario/upgrade/pods.ts';
import { buildRelease, installRelease, type Release } from '../src/scenario/upgrade/release.ts';
import { outdatedReport, pauseOtherNodes, runRemedy, setSidecarImage } from '../src/scenario/upgrade/roll-back.ts';
import { PAYEE, type SignerSetup, setUpSigner, untilQuorumReason } from '../src/scenario/upgrade/signer-setup.ts';
import { longestPause } from '../src/scenario/upgrade/signing-pause.ts';
import { transfersOf } from '../src/scenario/upgrade/transfers.ts';
import { startUnsealing } from '../src/scenario/upgrade/unsealing.ts';
import { leaveWorkWaiting, NEW_ADDRESS, REQUESTS, type WaitingWork } from '../src/scenario/upgrade/waiting-work.ts';

const { GOQUORUM_BIN, QUORUM_NIGHTLY, QUORUM_E2E_CLUSTER, QUORUM_E2E_KEEP } = process.env;
const possible = QUORUM_NIGHTLY === '1' && Boolean(GOQUORUM_BIN) && localObstacle() === undefined;
const CLUSTER_NAME = QUORUM_E2E_CLUSTER ?? 'upgrade';
const TITLE = `an upgrade from ${PREVIOUS_VERSION} under load (QUORUM_NIGHTLY=1, GOQUORUM_BIN, root on Linux)`;

const MEMBER = 'alpha-member';
const ROLLED_BACK = 'alpha-validator';
/** The organizations that have requests waiting for approval. */
const WAITING = ['alpha', TENANT];
const PAUSE_LIMIT_SECONDS = 15;
const SOON = { timeout: 120_000, interval: 2_000 };
const ROLLOUT = { timeout: 900_000, interval: 15_000 };

describe.skipIf(!possible)(TITLE, { timeout: 1_200_000 }, () => {
  const output = consoleOutput();
  const signers: Record<string, SignerSetup> = {};
  const waiting: Record<string, WaitingWork> = {};
  const loads: Record<string, PaymentLoad> = {};
  const unsealings: Record<string, () => Promise<Unsealing[]>> = {};
  let cluster: Cluster;
  let images: Images;
  let parts: Parts;
  let release: Release;
  let folder: string;
  let feed: EventReader;
  let firstPayment: FirstPayment;
  let before: { identities: object; block: number };

  const head = () => blockNumber(cluster, EXAMPLE_NETWORK, MEMBER);
  const oldPods = () => podsWith(cluster, release.operator.image, release.sidecar.image);
  const identities = () => Promise.all([...ORGANIZATIONS, TENANT].map((name) => identityOf(cluster, name)));
  const auditKey = () => getField(cluster, signerTarget('alpha'), '{.status.service.publicKey}');

  /** The amounts of the transfers to one receiver. */
  async function received(organization: string, address: string): Promise<number[]> {
    const transfers = await transfersOf(cluster, signers[organization]!.token);
    return transfers.filter(({ receiver }) => receiver === address).map(({ amount }) => amount);
  }

  /** Checks that each acknowledged payment is on the chain exactly once, with the hash that the gateway returned. */
  async function expectPaidOnce(load: PaymentLoad): Promise<void> {
    const attempts = await load.untilFive('signed');
    expect(attempts.filter(({ outcome }) => outcome === 'refused')).toEqual([]);
    const signed = attempts.flatMap((each) =>
      each.outcome === 'signed' ? { receiver: each.receiver, amount: 1, hash: each.hash } : [],
    );
    const last = signed.at(-1)!.receiver;
    const mined = async () =>
      (await transfersOf(cluster, load.token)).filter(
        ({ receiver }) => receiver.startsWith(load.receiverPrefix) && receiver <= last,
      );
    await expect.poll(mined, SOON).toEqual(signed);
  }

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'quorum-upgrade-'));
    await (await findCluster(CLUSTER_NAME))?.down();
    parts = await findParts(output.line);
    release = await buildRelease();
    const built = await buildNetworkImages(parts, output.line, { also: ['fixture-postgres'] });
    cluster = await openCluster({ name: CLUSTER_NAME, prefer: 'local', log: output.line });
    await weighPods(await hierarchies(), layout(CLUSTER_NAME).cgroup, 8);
    images = await loadNetworkImages(cluster, built, parts, output.line);
    await installRelease(cluster, release, images, parts);
    const issuers = await applyNetwork(cluster, images, release.example);
    await waitReady(cluster, output, 900);

    await Promise.all(
      ['alpha', 'bravo', TENANT].map(async (name) => {
        const administrators = await createAdministrators(cluster, issuers.get(name)!, folder);
        signers[name] = await setUpSigner(cluster, administrators, release.plugin);
        if (WAITING.includes(name)) waiting[name] = await leaveWorkWaiting(cluster, signers[name], release.plugin);
      }),
    );
    const { administrators, token } = signers.bravo!;
    firstPayment = { payer: administrators.payer, token, payee: PAYEE.address, amount: 10, reference: 'First' };
    const pay = [
      'pay',
      '10',
      PAYEE.address,
      '--token',
      token,
      '--units',
      'base',
      '--reference',
      firstPayment.reference,
    ];
    await administrators.run('adele', release.plugin, ...pay);
    feed = followEvents(signers[TENANT]!.administrators, release.plugin);

    for (const { organization: name } of PLACEMENTS) {
      loads[name] = await startPaymentLoad(cluster, images, signers[name]!, signerOf(name));
      unsealings[name] = await startUnsealing(cluster, images, name);
    }
    await Promise.all(Object.values(loads).map((load) => load.untilFive('signed')));
    for (const attempts of Object.values(unsealings))
      await vi.waitFor(async () => expect(await attempts()).not.toEqual([]), SOON);
    await vi.waitFor(() => expect(JSON.stringify(feed.events())).toContain(waiting[TENANT]!.ids.file), SOON);
    before = { identities: [await identities(), await auditKey()], block: await head() };
  }, 3_000_000);

  afterAll(async () => {
    feed?.stop();
    if (QUORUM_E2E_KEEP === '1') return;
    await cluster?.down();
    await rm(folder, { recursive: true, force: true });
  });

  test('after one helm upgrade no pod has an old image, and every resource is Ready', async () => {
    expect(await oldPods()).not.toEqual([]);
    await installOperator(cluster, images, parts);
    await expect.poll(oldPods, ROLLOUT).toEqual([]);
    await waitReady(cluster, output, 240);
  });

  test('addresses, enodes, keys and CAs are unchanged', async () => {
    expect([await identities(), await auditKey()]).toEqual(before.identities);
  });

  test("the new operator could read every old pod's status", async () => {
    const events = ['events', '-A', '--field-selector=involvedObject.kind=QuorumNode'];
    const reasons = (await getField(cluster, events, '{.items[*].reason}')).split(' ');
    expect(reasons).toContain('RolloutUnderway');
    expect(reasons).not.toContain('StatusUnreadable');
  });

  test('blocks were sealed throughout', async () => {
    const gap = await longestGapBetween(cluster, 'alpha', before.block, await head());
    output.line(`longest time between blocks: ${gap} s`);
    expect(gap).toBeLessThanOrEqual(LONGEST_GAP);
  });

  describe.each(PLACEMENTS)('with placement $placement', ({ organization, placement }) => {
    test(`signing paused for less than ${PAUSE_LIMIT_SECONDS} seconds`, async () => {
      const attempts = await loads[organization]!.untilFive('signed');
      const { seconds, from, causes } = longestPause(attempts);
      const repeated = attempts.filter(({ outcome }) => outcome === 'repeated').length;
      output.line(
        `longest signing pause with placement ${placement}: ${seconds.toFixed(1)} s from ${new Date(from).toISOString()}` +
          ` (${causes.join(', ') || 'no failure'}); ${repeated} of ${attempts.length} requests were repeated`,
      );
      expect(seconds).toBeLessThan(PAUSE_LIMIT_SECONDS);
    });

    test('no payment was lost or paid twice', () => expectPaidOnce(loads[organization]!));

    test("Tessera's key could be unsealed throughout, and its new pod unsealed it at the first start", async () => {
      const now = Date.now();
      await expect.poll(async () => (await unsealings[organization]!()).at(-1)?.at, SOON).toBeGreaterThan(now);
      const attempts = await unsealings[organization]!();
      const seconds = Math.max(...attempts.map(({ ms }) => ms)) / 1000;
      output.line(`longest of ${attempts.length} unsealings with placement ${placement}: ${seconds.toFixed(1)} s`);
      expect(attempts.filter(({ failure }) => failure !== undefined)).toEqual([]);
      expect(seconds).toBeLessThan(PAUSE_LIMIT_SECONDS);
      const pod = [`pod/${organization}-tessera-0`, '-n', organizationNamespace(organization)];
      const keys = JSON.parse(await getField(cluster, pod, '{.status.initContainerStatuses[?(@.name=="keys")]}'));
      expect(keys).toMatchObject({ restartCount: 0, state: { terminated: { exitCode: 0 } } });
    });
  });

  describe(`at ${WAITING.join(' and ')}, with the quorum on`, () => {
    async function atEach(check: (name: string) => Promise<void>): Promise<void> {
      await Promise.all(WAITING.map(check));
    }

    test.each(REQUESTS)('the waiting $kind is paid once when it is approved', ({ kind, state, receiver, amounts }) =>
      atEach(async (name) => {
        const approve = ['approvals', 'approve', waiting[name]!.ids[kind], '--yes'];
        expect(await received(name, receiver), name).toEqual([]);
        expect(await signers[name]!.administrators.json('boris', PROGRAM, ...approve), name).toMatchObject({ state });
        for (const plugin of [release.plugin, PROGRAM])
          expect(await waiting[name]!.request(kind, plugin), name).toMatchObject({ state });
        await expect.poll(() => received(name, receiver), SOON).toEqual(amounts);
      }),
    );

    test('the waiting change applies with its second confirmation, and the new address is paid', () =>
      atEach(async (name) => {
        const { administrators, token } = signers[name]!;
        const { changes } = waiting[name]!;
        const as = (user: 'adele' | 'boris', ...args: string[]) => administrators.json(user, PROGRAM, ...args);
        expect(await as('boris', 'signer', 'changes'), name).toMatchObject(changes);
        const confirmed = await as('boris', 'signer', 'confirm', changes.changes[0]!.id, '--yes');
        expect(confirmed, name).toMatchObject({ state: 'applied' });
        await untilQuorumReason(cluster, name, 'ChangesConfirmed');
        const payment = ['pay', '7', PAYEE.name, '--token', token, '--units', 'base', '--reference', 'Order-3'];
        expect(await as('adele', ...payment, '--accept', 'payee_changed'), name).toMatchObject({ state: 'mined' });
        await expect.poll(() => received(name, NEW_ADDRESS), SOON).toEqual([7]);
      }));
  });

  test("a reader of the tenant's feed has printed each event once and in order", async () => {
    const paid = () =>
      feed.events().flatMap(({ type, data }) => (type === 'payment.paid' ? (data.reference ?? '') : []));
    // The call is a mint, which counts as a payment without a reference.
    await expect.poll(() => paid().sort(), SOON).toEqual(['', 'Invoice-1', 'Order-1', 'Order-2', 'Order-3']);
    const stored = followEvents(signers[TENANT]!.administrators, PROGRAM);
    onTestFinished(stored.stop);
    const ids = ({ events }: EventReader) => events().map(({ id }) => id);
    // Events still arrive, so both readers are read at each attempt.
    await vi.waitFor(() => expect(ids(stored)).toEqual(ids(feed)), SOON);
    feed.stop();
  });

  describe(`after a rollback to the sidecar image of ${PREVIOUS_VERSION}`, () => {
    let direct: PaymentLoad;

    // Pausing the other nodes saves ten restarts, and holds back the member's Tessera, which the old image cannot start.
    // A signer's own pods cannot be paused.
    beforeAll(async () => {
      direct = await startPaymentLoad(cluster, images, signers.alpha!, ROLLED_BACK);
      await direct.untilFive('signed');
      await pauseOtherNodes(cluster, ROLLED_BACK, true);
      await setSidecarImage(cluster, release.sidecar.image);
      await vi.waitFor(async () => expect(await oldPods()).toContain(`${ROLLED_BACK}-0`), ROLLOUT);
    }, 1_200_000);

    test.each(PLACEMENTS)(
      'the HsmSigner with placement $placement names its outdated pod',
      async ({ organization }) => {
        const isNamed = async (): Promise<boolean> => {
          const report = await outdatedReport(cluster, organization);
          return (await oldPods()).some((pod) => pod.startsWith(organization) && report.includes(pod));
        };
        await expect.poll(isNamed, { ...SOON, timeout: 300_000 }).toBe(true);
        output.line(await outdatedReport(cluster, organization));
      },
    );

    test('the rolled-back pod signs nothing, while the Service of its signer does', async () => {
      const refusal = { outcome: 'repeated', cause: 'database_unavailable' };
      await expect
        .poll(async () => (await direct.attempts()).at(-1), { ...SOON, timeout: 300_000 })
        .toMatchObject(refusal);
      const { receiver } = (await direct.attempts()).at(-1)!;
      expect((await direct.untilFive('repeated')).at(-1)).toMatchObject({ receiver });
      // Later payments of the same account are mined, so a transaction of the rolled-back pod would be too.
      await expectPaidOnce(loads.alpha!);
      expect(await received('alpha', receiver)).toEqual([]);
    });

    test("the runbook's remedy replaces the pods, and each client's payments are paid once", async () => {
      await runRemedy(cluster, imageOf(images, 'signer-sidecar'), folder);
      await expect.poll(oldPods, ROLLOUT).toEqual([]);
      for (const { organization } of PLACEMENTS)
        await expect.poll(() => outdatedReport(cluster, organization), SOON).toBe('');
      await pauseOtherNodes(cluster, ROLLED_BACK, false);
      await waitReady(cluster, output, 240);
      await Promise.all([direct, ...Object.values(loads)].map(expectPaidOnce));
    });
  });

  test('the audit log verifies, and has an entry for every mined transaction', async () => {
    const account = await getField(cluster, signerTarget('alpha'), '{.status.accounts[0].address}');
    const count = await callNode(cluster, EXAMPLE_NETWORK, MEMBER, 'eth_getTransactionCount', [account, 'latest']);
    const volume = await BackupVolume.open(cluster, 'alpha');
    onTestFinished(() => volume.close());
    await volume.create('upgraded', 300);
    const restored = join(volume.folder, 'restored');
    await volume.restore(await volume.copyOut('upgraded'), '--to', restored);
    const file = join(restored, 'audit', `${signerOf('alpha')}.ndjson`);
    const { code, stdout, stderr } = await quorum(undefined, 'audit', 'verify', file, '--public-key', await auditKey());
    expect(code, stdout + stderr).toBe(0);
    const audited = new Set((await readFile(file, 'utf8')).match(/(?<="nonce":)\d+/g));
    const nonces = Array.from({ length: Number(count) }, (_, nonce) => String(nonce));
    expect(nonces).not.toEqual([]);
    expect(nonces.filter((nonce) => !audited.has(nonce))).toEqual([]);
  });

  test('passes the closing check', () => closingCheck(cluster, EXAMPLE_NETWORK, firstPayment));
});
