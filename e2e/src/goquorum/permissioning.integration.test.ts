import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PermissionConfig } from '@quorum-operator/common/api/permissioning.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { lostPermissions } from '@quorum-operator/operator/controllers/quorum-node/adoption/decide.ts';
import { bansFile } from '@quorum-operator/operator/controllers/quorum-node/bans.ts';
import { PeerConnector } from '@quorum-operator/operator/controllers/quorum-node/peer-connector.ts';
import { gatewayPermissioning } from '@quorum-operator/operator/controllers/quorum-node/permissioning.ts';
import { demoConsortium, observeServing, quorumNode } from '@quorum-operator/operator/test/quorum-node/testing.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  makeIssuer,
  OPERATOR_URI,
  post,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { goQuorumSource } from '@quorum-operator/tools/goquorum/source.ts';
import { Wallet } from 'ethers';
import { pino } from 'pino';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  blacklistNode,
  deployPermissions,
  PERMISSIONED_FLAGS,
  permissionedGenesis,
  removeIpCheck,
  signTransfer,
  writePermissionFiles,
} from '../permissioning/contracts.ts';
import { PlainNode } from './plain-node.ts';
import { runPod } from './pod-process.ts';

const CHAIN_ID = 1337;
const NETWORK = ['--networkid', String(CHAIN_ID)];
const POLL = { timeout: 120_000, interval: 250 };
const log = pino({ level: 'silent' });

async function plainNode(): Promise<PlainNode> {
  const node = await PlainNode.create(process.env.GOQUORUM_BIN!, generateNodeKey().nodekey);
  onTestFinished(async ({ task }) => {
    try {
      if (task.result?.state === 'fail') console.log(`${node.enode()}\n${node.log.slice(-4_000)}`);
    } finally {
      await node.remove();
    }
  });
  return node;
}

const responds = (node: PlainNode) => expect.poll(() => node.head(), POLL).toBeGreaterThanOrEqual(0);

/** Starts a gateway in front of `node`, with the settings that the operator derives from the resources. */
async function openGateway(node: PlainNode, resources: Parameters<typeof gatewayPermissioning>[0]) {
  const [pki, issuer] = [await TestPki.create(), await makeIssuer()];
  const upstream = { http: node.url };
  const config = testConfig(pki, { issuers: issuer.config, upstream, permissioning: gatewayPermissioning(resources) });
  const { ports, stop } = await startGateway(config, log, { ledger: false });
  onTestFinished(() => stop().then(() => pki.remove()));
  const token = await issuer.token('alice', 'rpc://eth_* rpc://quorumPermission_*');
  const client = await pki.issue(pki.operator, OPERATOR_URI);
  return {
    call: async (method: string, ...params: unknown[]) =>
      (await post(ports.door, pki, { jsonrpc: '2.0', id: 1, method, params }, { token })).body,
    status: async () =>
      ((await post(ports.ops, pki, '', { method: 'GET', path: '/status', client })).body as NodeStatus).permissioning,
    ready: async () => (await fetch(`http://127.0.0.1:${ports.probes}/readyz`)).ok,
  };
}

/** Starts a validator and a member that enforce the contracts. The contracts have `moved` at an address that it has left. */
async function permissionedNetwork(model: 'v1' | 'v2') {
  const [validator, member, moved] = [await plainNode(), await plainNode(), await plainNode()];
  const genesis = permissionedGenesis(CHAIN_ID, [validator.key.address]);
  for (const node of [validator, member, moved]) await node.init(genesis);
  validator.start(NETWORK);
  await responds(validator);
  const guardian = { wallet: Wallet.createRandom(), chainId: CHAIN_ID, call: validator.call.bind(validator) };
  const enodes = [validator.enode(), member.enode(), moved.enode('192.0.2.7')];
  const config = await deployPermissions(guardian, model, { enodes, accounts: [] });
  const head = await validator.head();
  for (const node of [member, moved]) node.start(NETWORK, [validator.enode()]);
  for (const node of [member, moved]) await expect.poll(() => node.head(), POLL).toBeGreaterThanOrEqual(head);
  for (const node of [validator, member, moved]) {
    await node.stop();
    writePermissionFiles(node, enodes, config);
  }
  validator.start([...NETWORK, ...PERMISSIONED_FLAGS]);
  await responds(validator);
  member.start([...NETWORK, ...PERMISSIONED_FLAGS], [validator.enode()]);
  await expect.poll(() => validator.call('eth_mining'), POLL).toBe(true);
  return { validator, member, moved, genesis, guardian, config };
}

const planOf = (permissionConfig?: PermissionConfig) => ({
  permissionConfig,
  permissionApi: true,
  gasLimit: '60000000',
});

describe.skipIf(!goQuorumSource())('contract permissioning (GOQUORUM_BIN, GOQUORUM_SOURCE)', () => {
  it.each(['v1', 'v2'] as const)(
    'never lets an unpermitted account through on a moved %s node, also after it loses its volume',
    async (model) => {
      const { validator, member, moved, genesis, guardian, config } = await permissionedNetwork(model);
      const consortium = demoConsortium({ permissionConfig: config });
      const report = await moved.inspect();
      expect(lostPermissions(report, 'Copy', {})).toContain('spec.permissionConfig');
      expect(lostPermissions(report, 'Copy', consortium.spec)).toBeUndefined();
      expect(report.permissionInterface).toBe(config.interfaceAddress.toLowerCase());

      // A copy has only the chain. The lists admit the validator, but do not dial it yet.
      for (const file of ['permission-config.json', 'geth/static-nodes.json']) rmSync(join(moved.dataDirectory, file));
      const lists = { 'permissioned-nodes.json': JSON.stringify([validator.enode()]) };
      let stop = await runPod(moved, { genesis, lists }, planOf(config));
      const gateway = await openGateway(moved, { node: quorumNode(), consortium });
      const outsider = Wallet.createRandom();
      const unpermitted = await signTransfer(outsider, CHAIN_ID);
      const send = async () => (await gateway.call('eth_sendRawTransaction', unpermitted)).error?.message ?? 'accepted';
      /** Sends the unpermitted transaction again and again, until geth itself refuses it. */
      const untilEnforced = async () => {
        const replies = new Set<string>();
        const reply = async () => [...replies.add(await send())].at(-1);
        await expect.poll(reply, { ...POLL, interval: 20 }).not.toBe('the node is unavailable');
        expect([...replies].at(-1)).toContain('does not have permission');
        await expect
          .poll(gateway.status, POLL)
          .toEqual({ state: 'enforced', approvedPeers: [validator.key.publicKey] });
        await expect.poll(gateway.ready, POLL).toBe(true);
      };

      const admitsAnyAddress = model === 'v2' ? false : undefined;
      await expect.poll(gateway.status, POLL).toEqual({ state: 'loading', admitsAnyAddress });
      expect(await moved.call('quorumPermission_transactionAllowed', { from: outsider.address })).toBe(true);
      expect(await moved.call('eth_mining')).toBe(false);
      expect([await send(), await gateway.ready()]).toEqual(['the node is unavailable', false]);

      const allowed = (id: string) => validator.call('quorumPermission_connectionAllowed', id, '127.0.0.1', 30303, 0);
      if (model === 'v2') {
        expect(await allowed(moved.key.publicKey)).toBe(false);
        await removeIpCheck(guardian, config);
        expect([await allowed(moved.key.publicKey), await allowed(generateNodeKey().publicKey)]).toEqual([true, false]);
      }
      await moved.call('admin_addPeer', validator.enode());
      await untilEnforced();
      expect((await gateway.call('quorumPermission_nodeList')).result).toHaveLength(3);
      expect((await gateway.call('quorumPermission_orgList')).result).toMatchObject([{ orgId: 'ADMINORG' }]);

      await stop();
      rmSync(moved.dataDirectory, { recursive: true });
      stop = await runPod(moved, { genesis, peers: [validator.enode()] }, planOf(config));
      await untilEnforced();
      const nonce = Number(await validator.call('eth_getTransactionCount', guardian.wallet.address, 'latest'));
      const { result } = await gateway.call(
        'eth_sendRawTransaction',
        await signTransfer(guardian.wallet, CHAIN_ID, nonce),
      );
      await expect
        .poll(() => validator.call('eth_getTransactionReceipt', result), POLL)
        .toMatchObject({ status: '0x1' });
      expect(await validator.call('eth_getTransactionCount', outsider.address, 'pending')).toBe('0x0');

      if (model === 'v2') {
        await blacklistNode(guardian, config, member.enode());
        await expect.poll(() => allowed(member.key.publicKey), POLL).toBe(false);
      }

      // A volume that was adopted in place keeps its file, and the gateway reports it.
      await stop();
      stop = await runPod(moved, { genesis, peers: [validator.enode()] }, planOf());
      const node = quorumNode({ adopt: { claimName: 'old', mode: 'InPlace' } });
      const undeclared = await openGateway(moved, { node, consortium: demoConsortium() });
      await expect.poll(undeclared.status, POLL).toMatchObject({ state: 'enforced' });

      await stop();
      await runPod(moved, { genesis }, planOf({ ...config, permissionModel: 'disabled' }));
      await expect.poll(undeclared.status, POLL).toEqual({ state: 'absent' });
      await expect.poll(undeclared.ready, POLL).toBe(true);
      expect([await send(), await gateway.ready()]).toEqual(['the node is unavailable', false]);
    },
    400_000,
  );
});

describe.skipIf(!process.env.GOQUORUM_BIN)('bans (GOQUORUM_BIN)', () => {
  it('disconnects and then refuses a banned peer, although another entry is not a public key', async () => {
    const [node, banned, other] = [await plainNode(), await plainNode(), await plainNode()];
    const genesis = permissionedGenesis(CHAIN_ID, [node.key.address]);
    const disallowedNodes = [`enode://${'f'.repeat(128)}`, banned.enode('gone.invalid')];
    const consortium = demoConsortium({ disallowedNodes });
    const lists = { 'permissioned-nodes.json': JSON.stringify([banned.enode(), other.enode()]) };
    await runPod(node, { genesis, lists, peers: [banned.enode()] }, { declaresBans: true, gasLimit: '60000000' });
    await responds(node);
    for (const peer of [banned, other]) await peer.init(genesis);
    banned.start([...NETWORK, '--verbosity', '5'], [node.enode()]);
    const peerIds = async () =>
      (await node.call<{ enode: string }[]>('admin_peers')).map(({ enode }) => enode.slice(8, 136));
    await expect.poll(peerIds, POLL).toEqual([banned.key.publicKey]);

    writeFileSync(
      join(node.folder, 'config/peers/disallowed-nodes.json'),
      bansFile({ consortium })['disallowed-nodes.json']!,
    );
    const gateways = {
      consensus: (_: unknown, method: string, params: readonly unknown[] = []) => node.call(method, ...params),
    };
    const observation = observeServing({ consortium }, { peerIds: await peerIds() });
    const target = { address: '', servername: '', caBundle: '' };
    await new PeerConnector(gateways, () => new Date()).disconnectBanned(observation, target, log);
    await expect.poll(peerIds, POLL).toEqual([]);

    await banned.stop();
    const logged = banned.log.length;
    banned.start([...NETWORK, '--verbosity', '5'], [node.enode()]);
    await expect.poll(() => banned.log.slice(logged), POLL).toMatch(/Failed p2p handshake/);
    other.start(NETWORK, [node.enode()]);
    await expect.poll(peerIds, POLL).toEqual([other.key.publicKey]);

    await banned.stop();
    writeFileSync(join(banned.dataDirectory, 'disallowed-nodes.json'), JSON.stringify([other.enode()]));
    expect(lostPermissions(await banned.inspect(), 'Copy', {})).toContain('spec.disallowedNodes');
  }, 240_000);
});
