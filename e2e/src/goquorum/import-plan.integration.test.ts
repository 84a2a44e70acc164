import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, planReport, readManifests } from '@quorum-operator/cli/test/import/testing.ts';
import { extraData, ISTANBUL_MIX_HASH } from '@quorum-operator/common/ethereum/genesis.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { evaluateAdoption } from '@quorum-operator/operator/controllers/quorum-node/adoption/decide.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { PlainNode } from './plain-node.ts';

const binary = process.env.GOQUORUM_BIN;
/** Only written to manifests, never dialled. */
const PEER_HOST = '192.0.2.10';
const FORKS = ['homestead', 'eip150', 'eip155', 'eip158', 'byzantium', 'constantinople'];
const forks = Object.fromEntries(FORKS.map((fork) => [`${fork}Block`, 0]));
const header = { difficulty: '0x1', gasLimit: '0x47b760', mixHash: ISTANBUL_MIX_HASH, alloc: {} };

const reaches = (node: PlainNode, block: number): Promise<boolean> =>
  vi.waitUntil(async () => (await node.head()) >= block, { timeout: 120_000, interval: 200 });

/** Starts nodes for the tests of one `describe`. Each node dials the ones started before it. */
function network(
  count: number,
  genesis: (addresses: string[]) => object,
  flags: readonly string[],
  minHead: number,
): PlainNode[] {
  const nodes: PlainNode[] = [];
  beforeAll(async () => {
    while (nodes.length < count) nodes.push(await PlainNode.create(binary!, generateNodeKey().nodekey));
    const text = JSON.stringify(genesis(nodes.map(({ key }) => key.address)));
    for (const node of nodes) expect(await node.init(text)).toBe(true);
    for (const [index, node] of nodes.entries()) {
      const raftPort = flags.includes('--raft') && (await freePort());
      if (raftPort) node.start([...flags, `--raftport=${raftPort}`], [`${node.enode()}&raftport=${raftPort}`]);
      else
        node.start(
          flags,
          nodes.slice(0, index).map((peer) => peer.enode()),
        );
      await reaches(node, 0);
    }
    for (const node of nodes) await reaches(node, minHead);
  });
  afterAll(() => Promise.all(nodes.map((node) => node.remove())));
  return nodes;
}

const outOf = (node: PlainNode): string => join(node.folder, 'plan');
const plan = (node: PlainNode, ...args: string[]) => planReport('--rpc', node.url, '--out', outOf(node), ...args);

function commandLineOf(node: PlainNode): string[] {
  const file = join(node.folder, 'cmdline');
  writeFileSync(file, `${[binary, ...node.args].join('\0')}\0`);
  return ['--command-line', file];
}

async function expectAdoption(node: PlainNode): Promise<void> {
  const { genesis } = readManifests(outOf(node), '00-network.yaml');
  const file = join(node.folder, 'planned-genesis.json');
  writeFileSync(file, genesis!);
  await node.stop();
  expect(evaluateAdoption(await node.inspect(file), genesis!)).toMatchObject({ kind: 'fits' });
  expect(await node.init(genesis!)).toBe(true);
}

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): import plan', () => {
  describe('four validators and a member, as the official chart starts them', () => {
    const qbft = { policy: 0, epoch: 30_000, ceil2Nby3Block: 0, testQBFTBlock: 0, blockperiodseconds: 1 };
    const sizes = { txnSizeLimit: 64, maxCodeSizeConfig: [{ block: 0, size: 64 }] };
    const nodes = network(
      5,
      (addresses) => ({
        ...header,
        config: { chainId: 1337, ...forks, ...sizes, isQuorum: true, qbft: { ...qbft, requesttimeoutseconds: 4 } },
        timestamp: '0x58ee40ba',
        coinbase: `0x${'c0'.repeat(20)}`,
        extraData: extraData('QBFT', addresses.slice(1)),
        alloc: {
          ['ab'.repeat(20)]: { balance: '1000000000000000000000000000', comment: 'funded' },
          [`0x${'CD'.repeat(20)}`]: {
            balance: '0',
            nonce: '0x2',
            code: '0x6001',
            storage: { '0x01': '0x0a00', '0x02': '0x00' },
          },
          ['ef'.repeat(20)]: { balance: '0' },
        },
      }),
      ['--networkid', '10', '--istanbul.blockperiod', '5', '--miner.gasprice', '0', '--nousb', '--emitcheckpoints'],
      3,
    );

    test('plans one manifest file per moved validator and keeps the member as a remote peer', async () => {
      const [member, first, ...others] = nodes as [PlainNode, PlainNode, ...PlainNode[]];
      const report = await plan(
        first,
        ...others.flatMap(({ url }) => ['--rpc', url]),
        ...['--genesis', first.genesisFile, ...commandLineOf(first), '--peer-host', PEER_HOST],
      );
      expect(report).toMatchObject({ code: 0, canMove: true, blockers: [], unseen: [{ code: 'offline-peers' }] });
      expect(codes(report.warnings)).toContain('recommit');
      expect(report.nodes.map(({ address }) => address).sort()).toEqual(
        [first, ...others].map(({ key }) => key.address).sort(),
      );
      for (const [moved, file] of report.files.entries()) {
        const { consortium } = readManifests(outOf(first), file);
        expect(consortium).toMatchObject({ chainId: 1337, networkId: 10, consensus: { algorithm: 'QBFT' } });
        expect(consortium.geth).toEqual({ gasTarget: '700000000', gasLimit: '800000000' });
        expect(consortium.validators.map(({ node, enode }) => node ?? enode)).toEqual(
          report.nodes.map(({ name, address }, index) =>
            index < moved ? name : nodes.find(({ key }) => key.address === address)!.enode(PEER_HOST),
          ),
        );
        expect(consortium.organizations.at(-1)?.remote).toMatchObject({
          enodes: [member.enode(PEER_HOST)],
          cidrs: [`${PEER_HOST}/32`],
        });
      }
    });

    test('loopback addresses and ephemeral inbound ports block the move', async () => {
      for (const [node, problem] of [
        [nodes[4]!, 'address 127.0.0.1'],
        [nodes[0]!, 'ephemeral'],
      ] as const) {
        const { code, blockers } = await plan(node);
        expect(code).toBe(1);
        expect(blockers).toContainEqual({ code: 'peer-unreachable', message: expect.stringContaining(problem) });
      }
    });

    test('a genesis rebuilt from RPC, with its accounts, passes adoption', async () => {
      const last = nodes[4]!;
      const report = await plan(last, '--peer-host', PEER_HOST);
      expect(report.blockers).toEqual([]);
      expect(readManifests(outOf(last), '00-network.yaml').consortium.geth).toEqual({
        gasTarget: '700000000',
        gasLimit: '800000000',
      });
      await expectAdoption(last);
    });
  });

  describe('legacy istanbul with flags', () => {
    const nodes = network(
      1,
      (addresses) => ({
        ...header,
        config: { chainId: 10, ...forks, istanbul: { epoch: 30_000, policy: 0 } },
        gasLimit: '0x989680',
        extraData: extraData('IBFT', addresses),
      }),
      [
        ...['--networkid', '2018', '-istanbul.blockperiod', '1', '--istanbul.requesttimeout=4000', '--revertreason'],
        ...['--miner.gaslimit', '10000000', '--rpc.gascap', '0', '--allowedfutureblocktime', '7'],
      ],
      6,
    );
    const limits = { blockPeriodSeconds: 1, gasTarget: '10000000', gasLimit: '10000000' };

    test('translates geth flags into Consortium fields', async () => {
      const node = nodes[0]!;
      const report = await plan(node, '--genesis', node.genesisFile, ...commandLineOf(node));
      expect(report).toMatchObject({ code: 0, blockers: [], unseen: [{ code: 'offline-peers' }] });
      expect(codes(report.warnings)).toContain('chain-pauses');
      expect(readManifests(outOf(node), report.nodes[0]!.manifest).consortium).toMatchObject({
        networkId: 2018,
        consensus: { algorithm: 'IBFT' },
        geth: {
          ...limits,
          requestTimeoutSeconds: 4,
          rpcGasCap: 0,
          revertReasons: true,
          allowedFutureBlockTimeSeconds: 7,
        },
      });
    });

    test('plans from files and block headers when the admin and istanbul APIs are off', async () => {
      const node = nodes[0]!;
      const flags = node.args.slice(node.args.indexOf('--networkid'));
      const restart = async (...more: string[]) => {
        await node.stop();
        node.start([...flags, ...more]);
        await reaches(node, 1);
      };
      await restart('--http.api', 'eth,net,web3');
      expect(codes((await plan(node)).blockers)).toEqual(['genesis-missing', 'enode-unknown']);
      const report = await plan(node, '--genesis', node.genesisFile, '--peer', node.enode(PEER_HOST));
      expect(report).toMatchObject({ code: 0, nodes: [{ address: node.key.address, role: 'Validator' }] });
      expect(codes(report.unseen)).toEqual(expect.arrayContaining(['admin-api', 'istanbul-api']));
      await restart();
    });

    test('derives the block period, gas limit and genesis from RPC alone', async () => {
      const node = nodes[0]!;
      const report = await plan(node);
      expect(codes(report.unseen)).toEqual([
        'genesis',
        'offline-peers',
        'command-line',
        'block-period',
        'request-timeout',
        'gas-limit',
      ]);
      expect(readManifests(outOf(node), '00-network.yaml').consortium.geth).toEqual(limits);
      await expectAdoption(node);
    });
  });

  describe('Raft', () => {
    const nodes = network(
      1,
      () => ({ ...header, config: { chainId: 10, ...forks, isQuorum: true } }),
      ['--networkid', '10', '--mine=false', '--raft'],
      0,
    );
    test('reports Raft as a blocker and writes no files', async () => {
      expect(await plan(nodes[0]!)).toMatchObject({ code: 1, blockers: [{ code: 'raft' }], files: [] });
    });
  });

  describe('Clique', () => {
    const nodes = network(
      1,
      ([signer]) => ({
        ...header,
        config: { chainId: 10, ...forks, clique: { period: 1, epoch: 30_000 } },
        mixHash: undefined,
        extraData: `0x${'00'.repeat(32)}${signer!.slice(2)}${'00'.repeat(65)}`,
      }),
      ['--networkid', '10', '--mine=false'],
      0,
    );
    test('reports Clique as a blocker and writes no files', async () => {
      expect(await plan(nodes[0]!)).toMatchObject({ code: 1, blockers: [{ code: 'clique' }], files: [] });
    });
  });
});
