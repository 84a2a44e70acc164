import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { callGeth } from '../src/scenario/geth-rpc.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import { sendPayloads } from '../src/scenario/private-payloads.ts';
import { openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import { ALPHA, BRAVO, statusOf, thirdMember } from '../src/scenario/tessera-nodes.ts';

const CHARLIE = organizationNamespace('charlie');

describe.skipIf(!runsSlowScenarios())('planned Tessera outages (QUORUM_NIGHTLY=1, or its file is named)', () => {
  let cluster: Cluster;
  let alice: Parameters<typeof sendPayloads>[0];

  const get = async (resource: string, namespace: string, path: string): Promise<string> =>
    getField(cluster, [resource, '-n', namespace, '--ignore-not-found'], `{${path}}`);
  const isReady = async (resource: string, namespace: string): Promise<boolean> =>
    (await get(resource, namespace, '.status.conditions[?(@.type=="Ready")].status')) === 'True';
  const podUid = (member: string, namespace: string): Promise<string> =>
    get(`pod/${member}-0`, namespace, '.metadata.uid');

  /** `before` is the UID of the member's previous pod. */
  async function isBack(organization: string, before: string): Promise<boolean> {
    const [member, namespace] = [`${organization}-member`, organizationNamespace(organization)];
    if ([before, ''].includes(await podUid(member, namespace))) return false;
    return (
      (await isReady(`tesseranode/${organization}-tessera`, namespace)) && isReady(`quorumnode/${member}`, namespace)
    );
  }

  async function expectCleanStop(member: string, namespace: string): Promise<void> {
    expect(await get(`quorumnode/${member}`, namespace, '.status.lastStop.exitCode'), member).toBe('0');
    expect(await get(`pod/${member}-0`, namespace, '.status.containerStatuses[0].restartCount'), member).toBe('0');
  }

  beforeAll(async () => {
    const stage = await openSharedCluster();
    cluster = stage.cluster;
    const issuer = (await onlyExample(cluster)).get('alpha')!;
    alice = { cluster, images: stage.images, issuer, user: 'alice', node: 'alpha-member' };
  });

  afterAll(async () => {
    for (const resource of ['quorumnode/charlie-member', 'tesseranode/charlie-tessera'])
      await cluster?.kubectl(['delete', resource, '-n', CHARLIE, '--ignore-not-found', '--timeout=120s']);
  });

  test('members stop cleanly when a new peer restarts their embedded Tesseras', async () => {
    const [alpha, bravo] = await Promise.all([podUid('alpha-member', ALPHA), podUid('bravo-member', BRAVO)]);
    await applyManifests(cluster, thirdMember());
    const areBack = async () =>
      (await isBack('alpha', alpha)) && (await isBack('bravo', bravo)) && isBack('charlie', '');
    await expect.poll(areBack, { timeout: 480_000, interval: 3_000 }).toBe(true);
    await expectCleanStop('alpha-member', ALPHA);
    await expectCleanStop('bravo-member', BRAVO);
  }, 540_000);

  test('geth survives private transactions while its Tessera restarts to forget a key, and a read of that key', async () => {
    const keyOf = async (name: string, namespace: string) => (await statusOf(cluster, { name, namespace })).publicKeys!;
    const [forgotten] = await sendPayloads(alice, ['for a key to forget'], await keyOf('charlie-tessera', CHARLIE));
    const [before, bravo] = await Promise.all([podUid('charlie-member', CHARLIE), keyOf('bravo-tessera', BRAVO)]);
    const change = JSON.stringify({
      metadata: { annotations: { 'quorum-operator.io/forget-key': 'first' } },
      spec: { keys: [{ name: 'second', secretRef: { name: 'charlie-tessera-second', generate: true } }] },
    });
    await cluster.kubectl(['patch', 'tesseranode', 'charlie-tessera', '-n', CHARLIE, '--type=merge', '-p', change]);
    // geth queries its Tessera for every private transaction, including those of other parties.
    for (const deadline = Date.now() + 300_000; !(await isBack('charlie', before)); ) {
      expect(Date.now()).toBeLessThan(deadline);
      await sendPayloads(alice, ['during the outage'], bravo);
    }
    expect(await callGeth(cluster, CHARLIE, 'charlie-member-0', 'eth_getQuorumPayload', [forgotten!.digest])).toBe(
      '0x',
    );
    await expectCleanStop('charlie-member', CHARLIE);
  }, 420_000);
});
