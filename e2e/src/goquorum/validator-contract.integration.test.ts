import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { validatorSelectionOf } from '@quorum-operator/common/ethereum/genesis-validators.ts';
import { type ImportedGenesis, parseImportedGenesis } from '@quorum-operator/common/ethereum/import.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { proposersChanged, restartNeedsBlocks } from '@quorum-operator/operator/domain/rollout/contract-changes.ts';
import { readSeals } from '@quorum-operator/operator/domain/rollout/seals.ts';
import { repairSnapshot } from '@quorum-operator/signer-sidecar/adapters/geth/snapshot-repair.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { Members } from '@quorum-operator/signer-sidecar/features/ledger/members.ts';
import { observe, silent } from '@quorum-operator/signer-sidecar/test/ledger/ledger-fixture.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type ContractGenesis, contractGenesis, selectValidators, toContract } from './validator-contract.ts';

const keys = Array.from({ length: 5 }, () => generateNodeKey());
const addresses = keys.map(({ address }) => address);
const target = {} as never;

const BLOCK_AFTER_CHANGE = 'a block after the change of the set';
/**
 * GoQuorum reads the contract only at the second request for a block's snapshot (consensus/istanbul/backend/engine.go).
 * In a few of 100 changes, so many validators keep the previous set that the chain halts.
 */
const RETRY_AFTER_HALT = { count: 2, condition: new RegExp(BLOCK_AFTER_CHANGE) };

async function start(nodes: number, shape: ContractGenesis, gcMode: 'Archive' | 'Full' = 'Archive') {
  const genesis = contractGenesis(shape);
  const peers = () => keys.map(({ publicKey }) => publicKey);
  const given = { keys, genesis: () => genesis, staticNodes: peers, permissionedNodes: peers };
  const network = await LocalNetwork.start(process.env.GOQUORUM_BIN!, { validators: nodes, given, gcMode });
  onTestFinished(() => network.remove());
  const first = network.nodes[0]!;
  const validatorSelection = validatorSelectionOf((parseImportedGenesis(genesis) as ImportedGenesis).effective.config);
  const blocksPass = async (count: number) => {
    const end = (await network.blockNumber(first).catch(() => 0)) + count;
    await network.until(`block ${end}`, 120, async () => (await network.blockNumber(first)) >= end);
  };
  const passesChange = (block: number) =>
    network.until(BLOCK_AFTER_CHANGE, 60, async () => (await network.blockNumber(first)) > block);
  const proposes = async ({ key }: LocalNode) => {
    const from = await network.blockNumber(first);
    await network.until(`a block of ${key.address}`, 120, async () => {
      const range = [from + 1, await network.blockNumber(first)].map((number) => hex(number));
      const status = await network.call<{ sealerActivity: Record<string, number> }>(first, 'istanbul_status', range);
      return status.sealerActivity[key.address]! > 0;
    });
  };
  return {
    network,
    blocksPass,
    passesChange,
    proposes,
    consortium: { status: { genesis: { sha256: '', configHash: '', chainId: 1, validatorSelection } } },
    gateways: {
      consensus: (_: unknown, method: string, params?: readonly unknown[]) => network.call(first, method, params),
    },
    /** Returns once a block follows the one that changed the contract. */
    select: async (set: readonly string[]) => {
      const hash = await network.call(first, 'eth_sendRawTransaction', [await selectValidators(set)]);
      const receipt = () => network.call<{ blockNumber: string } | null>(first, 'eth_getTransactionReceipt', [hash]);
      await network.until('a receipt', 120, async () => (await receipt()) !== null);
      await passesChange(Number((await receipt())!.blockNumber));
    },
    /** Indexes the whole chain as the gateway of a member without declared validators. */
    index: async () => {
      const folder = mkdtempSync(join(tmpdir(), 'members-'));
      writeFileSync(join(folder, 'members.json'), JSON.stringify({ members: [], validatorSelection }));
      const members = new Members(join(folder, 'members.json'), silent);
      members.close();
      rmSync(folder, { recursive: true });
      const store = new EmbeddedStore('memory://', silent);
      onTestFinished(() => store.close());
      await store.whenReady();
      const ledger = observe(clientOf(first), store, { members, batchBlocks: 7 });
      await ledger.settle();
      const changes = ledger.lines.filter(({ event }) => String(event).startsWith('validator_'));
      return { ...ledger, changes: changes.map(({ event, subject }) => [event, addresses.indexOf(subject as string)]) };
    },
  };
}

function clientOf({ httpPort }: LocalNode): Upstream {
  const client = new Upstream(`http://127.0.0.1:${httpPort}`);
  onTestFinished(() => client.close());
  return client;
}

describe.skipIf(!process.env.GOQUORUM_BIN)('validators that a contract selects (GOQUORUM_BIN)', () => {
  test('indexes changes of the set, and repairs a validator that restarts after one', {
    retry: RETRY_AFTER_HALT,
    timeout: 400_000,
  }, async () => {
    const chain = await start(5, { selected: addresses.slice(0, 4) });
    const { network, gateways, consortium } = chain;
    const [restarted, added] = [network.nodes[1]!, network.nodes[4]!];
    const changedSince = async (past: number) =>
      proposersChanged(gateways, target, await readSeals(gateways, target), past);
    const needsBlocks = async () =>
      restartNeedsBlocks(gateways, target, consortium, {
        head: await network.blockNumber(network.nodes[0]!),
        halted: true,
      });
    await chain.blocksPass(12);
    expect([await changedSince(8), await needsBlocks()]).toEqual([false, undefined]);

    await chain.select(addresses);
    await chain.proposes(added);
    expect(await changedSince(8)).toBe(true);
    expect(await needsBlocks()).toContain(added.key.address);

    await network.stop(restarted, 'SIGTERM');
    await network.run(restarted);
    await network.until('geth to respond', 60, async () => (await network.blockNumber(restarted)) > 0);
    await expect(network.call(restarted, 'istanbul_getValidators')).rejects.toThrow('unauthorized');
    expect(await repairSnapshot(clientOf(restarted))).toBe('repaired');
    await chain.proposes(restarted);
    expect(await repairSnapshot(clientOf(restarted))).toBe('not-needed');

    await chain.select(addresses.toSpliced(2, 1));
    await chain.blocksPass(5);
    const { changes, metric } = await chain.index();
    expect(changes).toEqual([
      ['validator_added', 4],
      ['validator_removed', 2],
    ]);
    expect(await metric('quorum_ledger_validators')).toBe(4);
    expect(await metric('quorum_ledger_validator_difference')).toBeUndefined();
  });

  test('indexes transitions from votes to a contract and back', {
    retry: RETRY_AFTER_HALT,
    timeout: 200_000,
  }, async () => {
    // GoQuorum can halt if this transition also changes the set.
    const back = { block: 12, validatorselectionmode: 'blockheader', validators: addresses.slice(0, 2) };
    const chain = await start(2, {
      voted: addresses.slice(0, 1),
      selected: addresses.slice(0, 2),
      transitions: [toContract(6), back],
    });
    await chain.passesChange(7);
    await chain.blocksPass(8);
    const { changes, lines } = await chain.index();
    expect(changes).toEqual([['validator_added', 1]]);
    const sizes = lines.filter(({ event }) => event === 'block').map(({ validators }) => validators);
    expect(sizes.slice(1, 17)).toEqual([...Array(6).fill(1), ...Array(10).fill(2)]);
  });

  test('indexes blocks whose state a node with gcMode Full has discarded', async () => {
    const chain = await start(1, { selected: addresses.slice(0, 1) }, 'Full');
    await chain.blocksPass(2);
    for (const _ of [1, 2]) {
      await chain.select(addresses.slice(0, 1));
      await chain.blocksPass(3);
    }
    await chain.network.stop(chain.network.nodes[0]!, 'SIGTERM');
    await chain.network.run(chain.network.nodes[0]!);
    await chain.blocksPass(1);
    const { lines, changes, metric } = await chain.index();
    expect(lines.filter(({ block }) => block !== 0)).toContainEqual(
      expect.objectContaining({ validators: 0, committers: [addresses[0]] }),
    );
    expect([changes, await metric('quorum_ledger_validators')]).toEqual([[], 1]);
  }, 200_000);
});
