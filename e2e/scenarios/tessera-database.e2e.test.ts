import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM } from '@quorum-operator/tools/demo/network.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { commandsWith } from '../src/docs/page.ts';
import { confirmDeletion } from '../src/scenario/confirm-deletion.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import { consortium, createNamespace, namespaceOf, type SmallNetwork } from '../src/scenario/small-network.ts';
import { conditionOf, statusOf, type TesseraRef } from '../src/scenario/tessera-nodes.ts';

/** The validator is only declared. Tessera does not need a running one. */
const NETWORK: SmallNetwork = { name: 'emptied', organization: 'bravo' };
const tessera: TesseraRef = { name: 'payloads', namespace: namespaceOf(NETWORK) };
const CLAIM = 'pvc/data-payloads-0';
const POLL_OPTIONS = { timeout: 180_000, interval: 1_000 };

describe.skipIf(!runsSlowScenarios())(
  "the identity of Tessera's database (QUORUM_NIGHTLY=1, or its file is named)",
  { timeout: 600_000 },
  () => {
    let cluster: Cluster;

    const remove = (...objects: string[]) =>
      kubectlWithin(cluster, 120, ['delete', ...objects, '-n', tessera.namespace]);
    const reports = (condition: RegExp) =>
      expect.poll(() => conditionOf(cluster, tessera, 'Ready'), POLL_OPTIONS).toMatch(condition);

    function declare(): Promise<unknown> {
      const spec = {
        consortiumRef: { name: NETWORK.name },
        organization: NETWORK.organization,
        environment: 'Development',
        keys: [{ name: 'first', secretRef: { name: 'payloads-key', generate: true } }],
        database: { embedded: {} },
        storage: { size: '1Gi' },
      };
      return applyManifests(cluster, [
        { apiVersion: 'quorum-operator.io/v1alpha1', kind: 'TesseraNode', metadata: tessera, spec },
      ]);
    }

    /** Returns the identity with which Tessera serves. */
    async function serves(): Promise<string> {
      await reports(/^True Serving/);
      await expect.poll(async () => (await statusOf(cluster, tessera)).database?.state, POLL_OPTIONS).toBe('Serving');
      return (await statusOf(cluster, tessera)).database!.id!;
    }

    /** Recreates the TesseraNode with its keys, but without its status, its volume and `lost`. */
    async function restoreWithout(...lost: string[]): Promise<void> {
      await remove(`tesseranode/${tessera.name}`, '--cascade=foreground');
      await confirmDeletion(cluster, CLAIM, tessera.namespace);
      await remove(CLAIM, ...lost);
      await declare();
    }

    async function abandon(id: string): Promise<void> {
      await reports(new RegExp(`^False DatabaseMissing: .*abandon-database=${id}`));
      const values = { tessera: tessera.name, namespace: tessera.namespace, id };
      const command = commandsWith('runbooks/DatabaseMissing.md', 'overwrite tesseranode', values);
      await cluster.kubectl(command.trim().split(' ').slice(1));
    }

    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await createNamespace(cluster, NETWORK);
      const { organization } = NETWORK;
      const members = { validators: [{ organization, node: 'validator' }], organizations: [{ name: organization }] };
      await applyManifests(cluster, [consortium(NETWORK, { chainId: 83211, genesis: { create: {} }, ...members })]);
      await declare();
    });

    afterAll(async () => {
      if (cluster !== undefined) await removeNetworks(cluster, CONSORTIUM);
    });

    test('refuses an empty volume until its database is abandoned', async () => {
      const id = await serves();
      await restoreWithout();
      await reports(/^False DatabaseMissing/);
      expect((await statusOf(cluster, tessera)).replicas).toBe(0);
      await abandon(id);
      expect(await serves()).not.toBe(id);
    });

    test('refuses an empty volume when only the keys are restored', async () => {
      await restoreWithout('configmap/payloads-tesseranode-used-keys');
      await abandon('unknown');
      expect(await serves()).toHaveLength(86);
    });
  },
);
