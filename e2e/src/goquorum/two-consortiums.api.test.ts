import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';
import { generateNodeKey, type NodeKey, nodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, NAMESPACES, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { quorumNodeController } from '@quorum-operator/operator/controllers/quorum-node/controller.ts';
import { nodeKeySecret } from '@quorum-operator/operator/domain/directory/node-key-secret.ts';
import { secretText } from '@quorum-operator/operator/domain/pki/secrets.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { CHAIN_ID, LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const unique = Date.now().toString(36);
const binary = process.env.GOQUORUM_BIN;

/** One half of the network: a Consortium that hosts one organization and declares the other as remote. */
interface Half {
  readonly name: string;
  readonly organization: string;
  readonly other: string;
  readonly namespace: string;
}
const half = (side: string, organization: string, other: string): Half => {
  const name = `h${side}${unique}`;
  return { name, organization, other, namespace: `${name}-${organization}` };
};
const [west, east] = [half('w', 'alpha', 'bravo'), half('e', 'bravo', 'alpha')];
const nodes = ['one', 'two'];
/** Bravo generated its keys before joining, so that alpha can put its addresses into the genesis. */
const eastKeys = new Map(nodes.map((node) => [node, generateNodeKey()]));

let client: KubeClient;
let operator: TestOperator;

const remoteValidator = (organization: string, address: string, publicKey: string, host: string) => ({
  organization,
  address,
  enode: `enode://${publicKey}@${host}:30303`,
});

function consortium(
  { name, organization, other }: Half,
  genesis: object,
  remoteValidators: readonly { enode: string }[],
): UntypedObject {
  const hostedValidators = nodes.map((node) => ({ organization, node }));
  const remote = { enodes: remoteValidators.map(({ enode }) => enode), cidrs: ['192.0.2.0/24'] };
  return {
    apiVersion: `${GROUP}/v1alpha1`,
    kind: 'Consortium',
    metadata: { name },
    spec: {
      environment: 'Development',
      chainId: CHAIN_ID,
      genesis,
      validators: [...hostedValidators, ...remoteValidators],
      organizations: [{ name: organization }, { name: other, hosted: false, remote }],
    },
  };
}

const data = async ({ namespace }: Half, name: string) => (await client.get(CONFIGMAPS, { namespace, name }))?.data;
const genesisOf = (ownHalf: Half) => data(ownHalf, `${ownHalf.name}-genesis`);
const list = async (ownHalf: Half, node: string, file: string) =>
  JSON.parse((await data(ownHalf, `${node}-peers`))![file]!) as string[];

async function declareNodes({ name, namespace, organization }: Half): Promise<void> {
  for (const node of nodes) {
    const validator: UntypedObject = {
      apiVersion: `${GROUP}/v1alpha1`,
      kind: 'QuorumNode',
      metadata: { name: node, namespace },
      spec: { consortiumRef: { name }, organization, environment: 'Development', role: 'Validator' },
    };
    await client.create(QUORUMNODES, validator);
  }
}

async function keysOf({ namespace }: Half): Promise<NodeKey[]> {
  return Promise.all(
    nodes.map(async (node) => {
      const nodekey = secretText(await client.get(SECRETS, { namespace, name: `${node}-nodekey` }), 'nodekey')!;
      return { nodekey, ...nodeIdentity(nodekey) };
    }),
  );
}

beforeAll(async () => {
  const operatorNamespace = `halves-operator-${unique}`;
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await startOperator(apiServer().kubeconfig, operatorNamespace, [quorumNodeController]);
});
afterAll(async () => {
  await operator.stop();
  await client.close();
});

describe('two halves of a network, each with its own Consortium', () => {
  test('the first half creates a genesis that includes the remote validators', async () => {
    const remoteValidators = [...eastKeys.values()].map(({ address, publicKey }, index) =>
      remoteValidator('bravo', address, publicKey, `192.0.2.${index + 1}`),
    );
    await client.create(CONSORTIUMS, consortium(west, { create: {} }, remoteValidators));
    await until(() => genesisOf(west), 'the genesis is created');
    await declareNodes(west);
  });

  test('the second half imports that genesis unchanged and uses its own keys', async () => {
    const { 'genesis.json': genesis } = (await genesisOf(west))!;
    const remoteValidators = (await keysOf(west)).map(({ address, publicKey }, index) =>
      remoteValidator('alpha', address, publicKey, `192.0.2.${index + 101}`),
    );
    await client.create(CONSORTIUMS, consortium(east, { import: { genesis } }, remoteValidators));
    await until(() => client.get(NAMESPACES, { name: east.namespace }), 'the namespace is created');
    for (const [node, key] of eastKeys) {
      await client.create(SECRETS, nodeKeySecret({ ...ownerOf(east), node }, key));
    }
    await declareNodes(east);
    const other = await until(() => genesisOf(east), 'the genesis is stored', 60_000);
    expect(other).toMatchObject({ 'genesis.json': genesis, configHash: (await genesisOf(west))!.configHash });
  }, 120_000);

  test('every node permits all four validators and dials the other three', async () => {
    const all = [...(await keysOf(west)), ...(await keysOf(east))].map(({ publicKey }) => publicKey).sort();
    for (const ownHalf of [west, east]) {
      for (const node of nodes) {
        await until(
          async () => (await data(ownHalf, `${node}-peers`)) !== undefined,
          `${ownHalf.name} has peers of ${node}`,
          60_000,
        );
        const ids = (enodes: string[]) => enodes.map((enode) => enode.slice(8, 8 + 128)).sort();
        expect(ids(await list(ownHalf, node, 'permissioned-nodes.json'))).toEqual(all);
        const own = (await keysOf(ownHalf))[nodes.indexOf(node)]!.publicKey;
        const dialled = ids(await list(ownHalf, node, 'static-nodes.json')).filter((id) => id !== own);
        expect(dialled).toEqual(all.filter((id) => id !== own));
      }
    }
  }, 120_000);

  test.skipIf(binary === undefined)(
    'real GoQuorum (GOQUORUM_BIN): the halves form one chain with the generated keys, genesis and peer lists',
    async () => {
      const keys = [...(await keysOf(west)), ...(await keysOf(east))];
      const sides = [west, west, east, east];
      const read = async (file: string) =>
        Promise.all(sides.map((ownHalf, index) => list(ownHalf, nodes[index % 2]!, file)));
      const genesis = await Promise.all(sides.map(async (ownHalf) => (await genesisOf(ownHalf))!['genesis.json']!));
      const [statics, permissioned] = [await read('static-nodes.json'), await read('permissioned-nodes.json')];
      const network = await LocalNetwork.start(binary as string, {
        validators: 4,
        given: {
          keys,
          genesis: (index) => genesis[index]!,
          staticNodes: (index) => statics[index]!,
          permissionedNodes: (index) => permissioned[index]!,
        },
      });
      try {
        // A block needs three of four validators, so both halves must take part.
        await network.until('block 6 at every node', 180, async () => {
          const heads = await Promise.all(network.nodes.map((node) => network.blockNumber(node)));
          return heads.every((head) => head >= 6);
        });
        const miners = await Promise.all(
          [1, 2, 3, 4, 5, 6].map((block) =>
            network.call<{ miner: string }>(network.nodes[3]!, 'eth_getBlockByNumber', [`0x${block}`, false]),
          ),
        );
        const sealed = new Set(miners.map(({ miner }) => miner));
        for (const side of [keys.slice(0, 2), keys.slice(2)])
          expect(side.some(({ address }) => sealed.has(address))).toBe(true);
      } finally {
        await network.remove();
      }
    },
    300_000,
  );
});

function ownerOf({ name, namespace, organization }: Half) {
  return { consortium: name, namespace, organization };
}
