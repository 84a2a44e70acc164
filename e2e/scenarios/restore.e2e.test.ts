import { appendFile, cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { PersistentVolumeClaim } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField, getJson, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import {
  CONSORTIUM,
  jwksConfigMap,
  ORGANIZATIONS,
  organizationNamespace,
  waitReady,
} from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Parts } from '@quorum-operator/tools/demo/parts.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { commandsUnder, commandsWith } from '../src/docs/page.ts';
import { BackupVolume } from '../src/scenario/backup-volume.ts';
import {
  closingCheck,
  EXAMPLE_NETWORK,
  type FirstPayment,
  payFirstReference,
  runsClosingCheck,
  testClosingCheck,
} from '../src/scenario/closing-check.ts';
import { callGeth } from '../src/scenario/geth-rpc.ts';
import { lightExample } from '../src/scenario/light-example.ts';
import { nodesBehindCopy, openSecondCluster } from '../src/scenario/lost-cluster.ts';
import { identityOf, loseNamespace, restoreCommands, volumesOf } from '../src/scenario/lost-organization.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { readPayloads, type SentPayload, sendPayloads } from '../src/scenario/private-payloads.ts';
import { hasCluster, hasGoQuorum, isLocal, openSharedCluster } from '../src/scenario/shared-cluster.ts';

const NAMESPACE = organizationNamespace('alpha');
const MEMBER = 'alpha-member';
const VALIDATOR = 'alpha-validator';

describe.skipIf(!hasCluster() || !isLocal() || !hasGoQuorum())('docs/RESTORE.md (GOQUORUM_BIN)', () => {
  let cluster: Cluster;
  let images: Images;
  let parts: Parts;
  let another: Cluster | undefined;
  let issuers: Map<string, Issuer>;
  let issuer: Issuer;
  let backupVolume: BackupVolume;
  let firstPayment: FirstPayment | undefined;
  let payload: SentPayload;
  const keeper = () => ({ cluster, images, issuer, user: 'keeper', node: MEMBER });
  const pay = (at = cluster) => sendTransactions(at, images, issuer, [{ user: 'keeper', node: MEMBER, count: 2 }]);

  beforeAll(async () => {
    ({ cluster, images, parts } = await openSharedCluster());
    issuers = await lightExample(cluster);
    issuer = issuers.get('alpha')!;
    firstPayment = await payFirstReference(cluster, images, issuer, MEMBER);
    backupVolume = await BackupVolume.open(cluster, 'alpha');
  });
  afterAll(async () => {
    if (process.env.QUORUM_E2E_KEEP !== '1') await another?.down();
    await backupVolume?.close();
    if (cluster) await removeNetworks(cluster);
  });

  test('restores a lost namespace and its volumes with the same identity', async () => {
    [payload] = (await sendPayloads(keeper(), ['kept for long'], [])) as [SentPayload];
    const paid = await pay();
    const before = await identityOf(cluster, 'alpha');
    await backupVolume.create('alpha-nightly', 500);
    const backup = await backupVolume.copyOut('alpha-nightly');
    await backupVolume.follow(cluster, commandsWith('RESTORE.md', 'kubectl patch pv'));
    const { apiVersion, kind, spec } = await getJson<PersistentVolumeClaim>(cluster, [
      'pvc',
      'backups',
      '-n',
      NAMESPACE,
    ]);
    const volumes = await volumesOf(cluster, NAMESPACE);
    expect(volumes.length).toBeGreaterThanOrEqual(5);

    await loseNamespace(cluster, NAMESPACE, VALIDATOR);
    const left = await volumesOf(cluster, NAMESPACE);
    expect(left.filter((name) => volumes.includes(name))).toEqual([spec.volumeName]);
    await expect
      .poll(consortiumReadyText, { timeout: 60_000, interval: 1_000 })
      .toMatch(/^KeyLost .*demo-alpha\/organization-ca/);

    expect(await backupVolume.restore(backup, '--apply')).toContain('Secret/organization-ca');
    const restored = join(backupVolume.folder, 'restored');
    await backupVolume.restore(backup, '--to', restored);
    await applyManifests(cluster, [jwksConfigMap(issuer)]);
    await mergePatch(cluster, ['pv', spec.volumeName!], { spec: { claimRef: null } });
    await applyManifests(cluster, [{ apiVersion, kind, metadata: { name: 'backups', namespace: NAMESPACE }, spec }]);
    const { databases, remaining } = restoreCommands();
    await backupVolume.follow(cluster, `${databases}\n${remaining}`);
    await waitReady(cluster, consoleOutput(), 400);

    expect(await identityOf(cluster, 'alpha')).toEqual(before);
    const address = before.members[VALIDATOR]!.address!.toLowerCase();
    await expect.poll(lastProposer, { timeout: 120_000, interval: 500 }).toBe(address);
    // The old password unlocks the same account, and its nonces continue.
    const [first] = await pay();
    expect(first).toMatchObject({ from: paid[0]!.from, nonce: paid.at(-1)!.nonce + 1 });
    expect(await readPayloads(keeper(), [payload.digest])).toEqual([payload.sent]);
  }, 1_200_000);

  test("restores only Tessera's database", async () => {
    const claim = () => getField(cluster, ['pvc', 'data-alpha-tessera-0', '-n', NAMESPACE], '{.metadata.uid}');
    const before = await claim();
    await backupVolume.follow(cluster, commandsUnder('RESTORE.md', "Tessera's database is lost"));
    expect(await claim()).not.toBe(before);
    expect(await readPayloads(keeper(), [payload.digest])).toEqual([payload.sent]);
  }, 600_000);

  testClosingCheck(() => closingCheck(cluster, EXAMPLE_NETWORK, firstPayment));

  describe.skipIf(!runsClosingCheck())('after the loss of the whole cluster (QUORUM_NIGHTLY=1)', () => {
    test('the network continues in another cluster', async () => {
      const identities = (at: Cluster) => Promise.all(ORGANIZATIONS.map((name) => identityOf(at, name)));
      const copied = (await pay()).at(-1)!;
      const before = await identities(cluster);
      const { hash } = await block(cluster, copied.block);
      const chainData = { nodeRef: { name: MEMBER }, method: 'ColdCopy' };
      await Promise.all([
        backupVolume.create('alpha-weekly', 500, { chainData }),
        ...ORGANIZATIONS.slice(1).map(backUp),
      ]);
      // This transaction is missing from the chain copy, but is in the next backup of the signer database.
      const later = (await pay()).at(-1)!;
      await backupVolume.follow(cluster, 'kubectl quorum backup alpha-nightly -n demo-alpha --wait');
      await cp(await backupVolume.copyOut('alpha-nightly'), locationOf('alpha'), { recursive: true });
      const location = await backupVolume.copyOut('alpha-weekly');
      // The lost cluster's volume is not needed again.
      await backupVolume.follow(cluster, commandsWith('RESTORE.md', 'kubectl patch pv').replace('Retain', 'Delete'));
      await removeNetworks(cluster);
      another = await openSecondCluster(cluster, `${cluster.name}-another`, images, parts);

      const values = { location, image: imageOf(images, 'fixture-goquorum'), backups: 'backups', name: 'nightly' };
      const step = (text: string) => commandsWith('RESTORE.md', text, values);
      const follow = (script: string) =>
        backupVolume.follow(another!, script.replaceAll('./restored/', './restored-alpha/'));
      expect(await follow(step('--to ./copied'))).toMatch(new RegExp(`${MEMBER} .*block \\d+`));
      await follow(step('for organization in') + step('.kind == "Consortium"'));
      await applyManifests(another, [...issuers.values()].map(jwksConfigMap));
      await backupVolume.reattach(another, 'alpha-nightly');
      await follow(restoreCommands().databases);
      // The poll replaces the repeated status command.
      await follow(step('"bravo-validator"').replace(/^kubectl quorum status.*/m, ''));
      const half = [VALIDATOR, 'bravo-validator'];
      await expect.poll(() => nodesBehindCopy(another!, half), { timeout: 300_000, interval: 2_000 }).toEqual([]);
      for (const name of ['charlie', 'delta']) await follow(step('"charlie-validator"').replaceAll('charlie', name));
      // The nodes are applied already, one of them with `spec.adopt`.
      await follow(restoreCommands().remaining.replace(/^jq .*\n/m, ''));
      await waitReady(another, consoleOutput(), 400);

      expect(await identities(another)).toEqual(before);
      expect((await block(another, copied.block)).hash).toBe(hash);
      // Transactions missing from the chain copy are resent as signed, and the old password still signs new ones.
      expect((await pay(another))[0]).toMatchObject({ from: later.from, nonce: later.nonce + 1 });
      expect(await call(another, 'eth_getTransactionReceipt', [later.hash])).toMatchObject({ status: '0x1' });
    }, 1_500_000);

    testClosingCheck(() => closingCheck(another!, EXAMPLE_NETWORK, firstPayment));
  });

  const locationOf = (organization: string) => join(backupVolume.folder, 'backups', organization, 'nightly');

  /** Puts a backup of another organization beside alpha's, and adds its key to alpha's identity file. */
  async function backUp(organization: string): Promise<void> {
    const volume = await BackupVolume.open(cluster, organization);
    onTestFinished(() => volume.close());
    await volume.create('nightly', 500);
    await cp(await volume.copyOut('nightly'), locationOf(organization), { recursive: true });
    await appendFile(backupVolume.identity, await readFile(volume.identity));
  }
  async function consortiumReadyText(): Promise<string> {
    const path = '{range .status.conditions[?(@.type=="Ready")]}{.reason} {.message}{end}';
    return getField(cluster, ['consortium', CONSORTIUM], path);
  }
  async function lastProposer(): Promise<string> {
    return (await call<{ miner: string }>(cluster, 'eth_getBlockByNumber', ['latest', false])).miner;
  }
});

const call = <T>(at: Cluster, method: string, params: unknown[]) =>
  callGeth<T>(at, organizationNamespace('delta'), 'delta-validator-0', method, params);
const block = (at: Cluster, number: number) => call<{ hash: string }>(at, 'eth_getBlockByNumber', [hex(number), false]);
