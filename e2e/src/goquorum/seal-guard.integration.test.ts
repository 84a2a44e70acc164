import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createGenesis } from '@quorum-operator/common/ethereum/genesis.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { resolveGenesis } from '@quorum-operator/operator/controllers/consortium/genesis-source.ts';
import { highestBlock } from '@quorum-operator/operator/controllers/consortium/highest-block.ts';
import { gethPaths } from '@quorum-operator/operator/controllers/quorum-node/build/geth-flags.ts';
import { sealFromFile } from '@quorum-operator/operator/controllers/quorum-node/build/seal-guard.ts';
import { consortium, observe } from '@quorum-operator/operator/test/consortium/testing.ts';
import { describe, expect, it, onTestFinished } from 'vitest';
import { PlainNode } from './plain-node.ts';
import { runPod } from './pod-process.ts';

const binary = process.env.GOQUORUM_BIN;
const POLL = { timeout: 120_000, interval: 250 };
const TIMEOUT_MS = 300_000;
const isLong = process.env.QUORUM_NIGHTLY === '1';

/** Starts a network with the commands of the operator's pods, and returns once every node has block 4. */
async function network(validators: number, members: number) {
  const keys = Array.from({ length: validators + members }, () => generateNodeKey().nodekey);
  const nodes = await Promise.all(keys.map((key) => PlainNode.create(binary!, key)));
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.remove()))));
  const { json: genesis } = createGenesis({
    ...{ chainId: 1337, algorithm: 'QBFT', gasLimit: '4700000', alloc: {}, privacy: false, epochLength: 30_000 },
    ...{ blockPeriodSeconds: 1, requestTimeoutSeconds: 2, maxRequestTimeoutSeconds: 10 },
    validators: nodes.slice(0, validators).map(({ key }) => key.address),
    createdAt: '2026-01-01T00:00:00Z',
  });
  const stops = new Map<PlainNode, () => Promise<void>>();
  const start = async (node: PlainNode, height: number, gcMode: 'Archive' | 'Full' = 'Archive') => {
    const files = { genesis, peers: nodes.map((one) => one.enode()), lists: sealFromFile(height) };
    if (stops.has(node)) setHeight(node, height);
    stops.set(node, await runPod(node, files, { gcMode }));
    await expect.poll(() => node.head(), POLL).toBeGreaterThanOrEqual(0);
  };
  for (const node of nodes) await start(node, 0);
  for (const node of nodes) await expect.poll(() => node.head(), POLL).toBeGreaterThanOrEqual(4);
  return { nodes, genesis, start, stop: (node: PlainNode) => stops.get(node)!() };
}

/** Updates the mounted ConfigMap, as the kubelet does. */
function setHeight(node: PlainNode, height: number): void {
  const folder = join(node.folder, gethPaths.peers);
  for (const file of readdirSync(folder).filter((name) => !name.endsWith('.json'))) rmSync(join(folder, file));
  for (const [file, text] of Object.entries(sealFromFile(height))) writeFileSync(join(folder, file), text);
}

/** Returns the height for a Consortium that has no status, and finds its imported genesis stored by another. */
function restoredHeight(genesis: string, annotations: Record<string, string> = {}): number {
  const restored = consortium({ chainId: 1337, genesis: { import: { genesis } } });
  Object.assign(restored.metadata, { uid: 'restored', annotations });
  const base = observe(restored, { imported: { kind: 'text', text: genesis } });
  const observation = { ...base, organizations: base.organizations.map((one) => ({ ...one, genesis })) };
  return highestBlock(observation, resolveGenesis(observation))?.number ?? 0;
}

const loseVolume = (node: PlainNode) => rmSync(join(node.dataDirectory, 'geth'), { recursive: true });
const wasHeld = (node: PlainNode) => readdirSync(join(node.folder, 'tmp')).includes('seal-guard.js');
const hashOf = async (node: PlainNode, block: number) =>
  (await node.call<{ hash: string } | null>('eth_getBlockByNumber', `0x${block.toString(16)}`, false))?.hash;

/** Waits for three block periods, in which a validator that mines would seal. */
async function expectHeldAt(node: PlainNode, block: number): Promise<void> {
  const until = Date.now() + 3000;
  await expect.poll(async () => Date.now() > until || (await node.head()) !== block, POLL).toBe(true);
  expect([await node.head(), await node.call('eth_mining')]).toEqual([block, false]);
}

describe.skipIf(!binary)("the seal guard of a validator's pod, with real GoQuorum (GOQUORUM_BIN)", () => {
  it(
    'holds the only validator on an older copy until the loss is confirmed, but not on its own volume',
    async () => {
      const { nodes, start, stop } = await network(1, 0);
      const [validator] = nodes as [PlainNode];
      const copied = await validator.head();
      await stop(validator);
      cpSync(join(validator.dataDirectory, 'geth'), join(validator.folder, 'copy'), { recursive: true });
      await start(validator, copied);
      await expect.poll(() => validator.head(), POLL).toBeGreaterThan(copied + 2);
      expect(wasHeld(validator)).toBe(false);

      const height = await validator.head();
      await stop(validator);
      loseVolume(validator);
      cpSync(join(validator.folder, 'copy'), join(validator.dataDirectory, 'geth'), { recursive: true });
      await start(validator, height);
      const head = await validator.head();
      await expectHeldAt(validator, head);

      setHeight(validator, head);
      await expect.poll(() => validator.head(), POLL).toBeGreaterThan(head);

      // In full mode the stored head proves nothing, so geth always starts through the script.
      const last = await validator.head();
      await stop(validator);
      await start(validator, last, 'Full');
      await expect.poll(() => validator.head(), POLL).toBeGreaterThan(last + 1);
    },
    TIMEOUT_MS,
  );

  it.runIf(isLong).each([
    ['without the guard, seals a second chain', false],
    ['with the guard, fetches the chain and continues it', true],
  ])(
    'the only validator on an empty volume beside a member, %s (QUORUM_NIGHTLY)',
    async (_, isGuarded) => {
      const { nodes, start, stop } = await network(1, 1);
      const [validator, member] = nodes as [PlainNode, PlainNode];
      await stop(validator);
      const [height, first] = [await member.head(), await hashOf(member, 1)];
      loseVolume(validator);
      await start(validator, isGuarded ? height : 0);
      // Read at once, because a later sync can replace the second chain with the member's.
      await expect.poll(() => validator.head(), { ...POLL, interval: 50 }).toBeGreaterThan(0);
      expect((await hashOf(validator, 1)) === first).toBe(isGuarded);
      await expect.poll(() => validator.head(), POLL).toBeGreaterThan(height + 2);
    },
    TIMEOUT_MS,
  );

  it.runIf(isLong).each([
    ['a member returns with the chain', true],
    ['the loss is confirmed', false],
  ])(
    'holds four restored validators of an imported genesis, also after a restart, until %s (QUORUM_NIGHTLY)',
    async (_, isCopied) => {
      const { nodes, genesis, start, stop } = await network(4, 1);
      const [validators, member] = [nodes.slice(0, 4), nodes[4]!];
      await Promise.all(validators.map(stop));
      const [height, first] = [await member.head(), await hashOf(member, 1)];
      await stop(member);
      validators.forEach(loseVolume);
      for (const node of validators) await start(node, restoredHeight(genesis));
      await Promise.all(validators.map((node) => expectHeldAt(node, 0)));
      await Promise.all(validators.map(stop));
      for (const node of validators) await start(node, restoredHeight(genesis));
      await Promise.all(validators.map((node) => expectHeldAt(node, 0)));

      const confirmed = restoredHeight(genesis, { 'quorum-operator.io/confirm-lost-blocks': '1' });
      if (isCopied) await start(member, 0);
      else for (const node of validators) setHeight(node, confirmed);
      for (const node of validators) {
        await expect.poll(() => node.head(), POLL).toBeGreaterThan(isCopied ? height + 1 : 1);
        expect((await hashOf(node, 1)) === first).toBe(isCopied);
      }
    },
    TIMEOUT_MS,
  );

  it.runIf(isLong).each([
    ['one of four validators', 1, 0],
    ['three of four validators', 3, 0],
    ['one of four validators, although no node has the recorded height,', 1, 1e9],
  ])(
    'lets %s on empty volumes fetch the chain and seal again (QUORUM_NIGHTLY)',
    async (_, count, excess) => {
      const { nodes, start, stop } = await network(4, 0);
      const [lost, survivor] = [nodes.slice(0, count), nodes[3]!];
      await Promise.all(lost.map(stop));
      const height = await survivor.head();
      const hash = await hashOf(survivor, height);
      for (const node of lost) {
        loseVolume(node);
        await start(node, height + excess);
      }
      for (const node of lost) {
        const proposer = async () =>
          (await node.call<{ miner: string }>('eth_getBlockByNumber', 'latest', false)).miner;
        await expect.poll(() => node.head(), POLL).toBeGreaterThan(height + 1);
        await expect.poll(proposer, POLL).toBe(node.key.address);
        expect([wasHeld(node), await hashOf(node, height)]).toEqual([true, hash]);
      }
    },
    TIMEOUT_MS,
  );
});
