import { gzipSync } from 'node:zlib';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { extraData, ISTANBUL_MIX_HASH } from '@quorum-operator/common/ethereum/genesis.ts';
import { storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, JOBS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType, ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { reportAdoption } from '../../../../test/adoption/testing.ts';
import { applyDefaultAccount } from '../../../../test/workload/namespace-setup.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../../test/workload/operator-testing.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { quorumNodeController } from '../controller.ts';

const name = `fix${Date.now().toString(36)}`;
const namespace = `${name}-alpha`;
const [remote, key] = [generateNodeKey(), generateNodeKey()];
const hash = 'ab'.repeat(32);
const config = { chainId: 1337, istanbul: { epoch: 30_000, policy: 0 } };
const genesis = (change: object = {}) =>
  JSON.stringify({
    config,
    gasLimit: '0x47b760',
    difficulty: '0x1',
    mixHash: ISTANBUL_MIX_HASH,
    extraData: extraData('IBFT', [remote.address]),
    alloc: {},
    ...change,
  });
const accounts = Array.from({ length: 20_000 }, (_, index) => [index.toString(16).padStart(40, '0'), { balance: '1' }]);
const large = genesis({ alloc: Object.fromEntries(accounts) });

let client: KubeClient;
let operator: TestOperator;

const consortium = async () => (await client.get(CONSORTIUMS, { name }))!;
const child = <T extends KubeObject>(type: ResourceType<T>, of: string) => client.get(type, { namespace, name: of });
const becomes = (read: () => Promise<ResourceWithStatus | undefined>, type: string, reason: string) =>
  until(
    async () => {
      const condition = getCondition((await read())?.status?.conditions, type);
      return condition?.reason === reason ? condition.message : undefined;
    },
    `${type} has reason ${reason}`,
    45_000,
  );
const node = () => child(QUORUMNODES, 'taken');

let edits = 0;
/** Replaces the genesis source, and annotates the Consortium to skip the 30 s polling interval. */
async function setSource(file: Buffer): Promise<void> {
  const binaryData = { 'genesis.json': file.toString('base64') };
  await client.patch(CONFIGMAPS, { namespace, name: 'source' }, { binaryData });
  await client.patch(CONSORTIUMS, { name }, { metadata: { annotations: { edits: String(++edits) } } });
}

async function recorded(text: string): Promise<void> {
  await expect.poll(async () => (await consortium()).status?.genesis?.sha256).toBe(sha256Hex(text));
  expect(storedGenesis(await child(CONFIGMAPS, `${name}-genesis`))).toBe(text);
}

async function reportData(): Promise<void> {
  const lines = [`declared=${hash}`, `found=${hash}`, 'head=0000000000000010', 'state=read'];
  await reportAdoption(client, namespace, 'taken', [...lines, `config=${JSON.stringify(config)}`]);
}

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, `${name}-operator`);
  operator = await startOperator(apiServer().kubeconfig, `${name}-operator`, [quorumNodeController]);
  const enode = `enode://${remote.publicKey.toUpperCase()}@192.0.2.10:30303?discport=0&raftport=50400`;
  const spec = {
    environment: 'Development',
    chainId: 10,
    networkId: 10,
    geth: { blockPeriodSeconds: 1 },
    genesis: { import: { configMapRef: { namespace, name: 'source' } } },
    organizations: [{ name: 'alpha' }, { name: 'before', hosted: false, remote: { cidrs: ['192.0.2.0/24'] } }],
    validators: [{ organization: 'before', address: remote.address, enode }],
  };
  await client.create<UntypedObject>(CONSORTIUMS, { ...testConsortium(name), spec });
  await becomes(consortium, 'GenesisReady', 'GenesisSourceNotFound');
  await client.create(CONFIGMAPS, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name: 'source' } });
  await applyDefaultAccount(client, namespace);
});
afterAll(async () => {
  await operator.stop();
  await client.close();
});

it("accepts corrections of an import's chain ID and algorithm, and reads a UTF-16 source", async () => {
  const text = genesis({ alloc: undefined });
  await setSource(Buffer.from(`\uFEFF${text}`, 'utf16le'));
  await becomes(consortium, 'GenesisReady', 'ChainIdMismatch');
  await client.patch(CONSORTIUMS, { name }, { spec: { chainId: 1337 } });
  await becomes(consortium, 'GenesisReady', 'ConsensusMismatch');
  await client.patch(CONSORTIUMS, { name }, { spec: { consensus: { algorithm: 'IBFT' } } });
  await recorded(text);
  expect((await consortium()).status?.genesis?.consensus).toMatchObject([{ blockPeriodSeconds: 1 }]);
});

it('reports why a node key is invalid, and starts no node on a Fatal verdict', async () => {
  const secret = { namespace, name: 'taken-nodekey' };
  await client.create(SECRETS, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: secret,
    stringData: { nodekey: `0x${key.nodekey}` },
  });
  await client.create(
    QUORUMNODES,
    testMember(name, 'QuorumNode', 'taken', { role: 'Member', adopt: { claimName: 'old' } }),
  );
  expect(await becomes(node, 'Ready', 'KeyInvalid')).toContain('prefix');
  await client.patch(SECRETS, secret, { stringData: { nodekey: `\uFEFF${key.nodekey} \r\n` } });
  expect(await becomes(node, 'Ready', 'GenesisInvalid')).toContain('alloc');
  await reportData();
  await becomes(node, 'DataAdopted', 'DataAdopted');
  expect(await child(STATEFULSETS, 'taken')).toBeUndefined();
  expect((await consortium()).status?.genesis?.inUse).toBeUndefined();
}, 120_000);

it('replaces the stored genesis on a correction and validates the data again', async () => {
  const text = genesis({ config: { ...config, txnSizeLimit: 128 } });
  await setSource(Buffer.from(text));
  await recorded(text);
  await becomes(node, 'Ready', 'DataUnderProof');
  expect((await node())?.status?.adoption).toBeUndefined();
  await reportData();
  expect(await becomes(node, 'Ready', 'DataRefused')).toContain('txnSizeLimit');
});

it('starts the refused node once a correct, compressed genesis is supplied', async () => {
  await setSource(gzipSync(large));
  await recorded(large);
  await reportData();
  const { spec } = (await until(() => child(STATEFULSETS, 'taken'), 'the node starts', 45_000)).spec.template;
  expect((await consortium()).status?.genesis?.inUse).toBe(true);
  expect(spec.containers[0]?.args?.join(' ')).toMatch(/nodekey-clean.* --networkid 10 .* --istanbul.blockperiod 1/);
  expect(JSON.stringify(spec.initContainers)).toContain('gunzip');
  expect(JSON.stringify((await client.list(JOBS, { namespace })).items)).toContain('genesis.json.gz');
  const peers = await child(CONFIGMAPS, 'taken-peers');
  expect(peers?.data?.['static-nodes.json']).toContain(
    `${remote.publicKey}@192.0.2.10:30303?discport=0&raftport=50400`,
  );
});

it('reports but ignores a source change after the first start, and rejects changes to the spec', async () => {
  await setSource(Buffer.from(genesis()));
  expect(await becomes(consortium, 'GenesisSourceMatches', 'GenesisSourceChanged')).toContain(sha256Hex(genesis()));
  await recorded(large);
  const changes = {
    chainId: 7,
    consensus: { algorithm: 'QBFT' },
    genesis: { import: { configMapRef: { name: 'other' } } },
  };
  for (const [field, value] of Object.entries(changes))
    await expect(client.patch(CONSORTIUMS, { name }, { spec: { [field]: value } })).rejects.toThrow(
      new RegExp(`spec\\.${field}: Forbidden`),
    );
  await setSource(gzipSync(large));
  await expect
    .poll(async () => getCondition((await consortium()).status?.conditions, 'GenesisSourceMatches'))
    .toBeUndefined();
});
