import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Clouds, removeClouds, startClouds } from '../src/scenario/clouds.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import { consortium, createNamespace, namespaceOf, type SmallNetwork } from '../src/scenario/small-network.ts';
import { conditionOf, statusOf, type TesseraRef } from '../src/scenario/tessera-nodes.ts';

/** The validator is only declared. Tessera does not need a running one. */
const NETWORK: SmallNetwork = { name: 'clouded', organization: 'bravo' };
const tessera: TesseraRef = { name: 'payloads', namespace: namespaceOf(NETWORK) };
const POLL_OPTIONS = { timeout: 150_000, interval: 1_000 };

describe.skipIf(!runsSlowScenarios())(
  'Tessera keys in stand-ins for AWS and Azure vaults (QUORUM_NIGHTLY=1, or its file is named)',
  () => {
    let cluster: Cluster;
    let clouds: Clouds;

    const login = (cloud: keyof Clouds['logins'], change: object = {}) => {
      const metadata = { name: `${cloud}-login`, namespace: tessera.namespace };
      const stringData = { ...clouds.logins[cloud], ...change };
      return applyManifests(cluster, [{ apiVersion: 'v1', kind: 'Secret', metadata, stringData }]);
    };
    /** Tessera reads its credentials only at startup. */
    const restart = () => kubectlWithin(cluster, 120, ['delete', 'pod', `${tessera.name}-0`, '-n', tessera.namespace]);
    const waitForKeysCondition = (message: RegExp) =>
      expect.poll(() => conditionOf(cluster, tessera, 'KeysAvailable'), POLL_OPTIONS).toMatch(message);

    beforeAll(async () => {
      let images: Images;
      ({ cluster, images } = await openSharedCluster());
      clouds = await startClouds(cluster, imageOf(images, 'signer-sidecar'), consoleOutput().line);
      await createNamespace(cluster, NETWORK);
      await login('aws', { secretAccessKey: 'of nobody' });
      await login('azure', { clientSecret: 'of nobody' });
      const { organization } = NETWORK;
      const validators = [{ organization, node: 'validator' }];
      const spec = {
        consortiumRef: { name: NETWORK.name },
        organization,
        environment: 'Development',
        image: clouds.tessera,
        keys: clouds.keys,
        database: { embedded: {} },
        storage: { size: '1Gi' },
        deletionPolicy: 'Delete',
      };
      await applyManifests(cluster, [
        consortium(NETWORK, {
          chainId: 83211,
          genesis: { create: {} },
          validators,
          organizations: [{ name: organization }],
        }),
        { apiVersion: 'quorum-operator.io/v1alpha1', kind: 'TesseraNode', metadata: tessera, spec },
      ]);
    });

    afterAll(async () => {
      if (cluster === undefined) return;
      await removeNetworks(cluster, CONSORTIUM);
      await removeClouds(cluster);
    });

    test("reports the AWS error for a wrong secret key, with the key's location and the credentials Secret", async () => {
      await waitForKeysCondition(/^False KeysNotLoaded: .*The request signature we calculated does not match/);
      const message = await conditionOf(cluster, tessera, 'KeysAvailable');
      for (const fragment of ['in-aws', 'bravo/payloads.key at https://clouds.', 'Secret aws-login'])
        expect(message).toContain(fragment);
    });

    test('reports the Azure login error for a wrong client secret', async () => {
      await login('aws');
      await restart();
      await waitForKeysCondition(/^False KeysNotLoaded: .*Secret azure-login\): AADSTS7000215/);
    });

    test('Tessera becomes Ready with one key from each vault, selected by name and version', async () => {
      await login('azure');
      await restart();
      const ready = ['wait', `tesseranode/${tessera.name}`, '-n', tessera.namespace, '--for=condition=Ready'];
      await kubectlWithin(cluster, 150, ready);
      await waitForKeysCondition(/^True /);
      const { keys, publicKeys } = await statusOf(cluster, tessera);
      expect(publicKeys).toEqual(clouds.keys.map(({ vault }) => vault.publicKey));
      expect(keys).toMatchObject(clouds.keys.map(({ name }) => ({ name, source: 'vault' })));
    });
  },
);
