import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exportCommand } from '@quorum-operator/cli/export/command.ts';
import type { Manifest } from '@quorum-operator/cli/export/folder.ts';
import { Load } from '@quorum-operator/tools/goquorum/load.ts';
import { CHAIN_ID, LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { getCreateAddress, toBeHex, Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { geth, importExport } from './import-export.ts';

const binary = process.env.GOQUORUM_BIN;

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): chain export and import', () => {
  let network: LocalNetwork;
  let node: LocalNode;
  let folder: string;
  let out: string;
  let child: string;
  const run = (...more: string[]) =>
    exportCommand([
      out,
      ...['--url', `http://127.0.0.1:${node.httpPort}`, '--genesis-file', join(node.folder, 'genesis.json')],
      ...['--blocks-per-file', '5', ...more],
    ]);
  const manifest = () => JSON.parse(readFileSync(join(out, 'manifest.json'), 'utf8')) as Manifest;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'goquorum-export-'));
    out = join(folder, 'out');
    network = await LocalNetwork.start(binary as string, { validators: 4 });
    node = network.nodes[0]!;
    const load = new Load(network, 5);
    await network.until('block 2', 120, async () => (await network.blockNumber(node)) >= 2);
    load.start();
    const wallet = Wallet.createRandom();
    // Init code that stores 1 in slot 0 and deploys one byte of code.
    const contract = {
      type: 0,
      nonce: 0,
      gasPrice: 0n,
      gasLimit: 200_000n,
      chainId: CHAIN_ID,
      data: '0x6001600055600160005360016000f3',
    };
    // Creates the same contract and deploys no code itself, so the child's address appears in no block.
    const factory = { ...contract, nonce: 1, data: `0x6e${contract.data.slice(2)}600052600f60116000f000` };
    child = getCreateAddress({ from: getCreateAddress({ from: wallet.address, nonce: 1 }), nonce: 1 });
    for (const one of [contract, factory])
      await network.call(node, 'eth_sendRawTransaction', [await wallet.signTransaction(one)]);
    await network.until('block 14', 120, async () => (await network.blockNumber(node)) >= 14);
    expect(await load.stop()).toBeGreaterThan(20);
  }, 240_000);
  afterAll(async () => {
    await network?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  test('resumes an export that was interrupted while writing a file', async () => {
    expect(await run('--to', '7')).toBe(0);
    // Simulate a kill between the two files of a block range: one is complete, the other partial.
    const lines = join(out, 'blocks-0000000006-0000000007.jsonl');
    renameSync(lines, `${lines}.partial`);
    const before = manifest();
    writeFileSync(
      join(out, 'manifest.json'),
      JSON.stringify({ ...before, files: before.files.filter(({ name }) => !lines.endsWith(name)) }),
    );
    expect(await run()).toBe(0);
    expect(manifest().head.number).toBeGreaterThanOrEqual(14);
    expect(await exportCommand(['verify', out])).toBe(0);
  });

  test('geth import reaches the same head', () => {
    expect(importExport(binary as string, out, join(folder, 'fresh'))).toBe(manifest().head.hash);
  });

  test('includes validators, accounts, the contract and a genesis for Besu', async () => {
    const validators = JSON.parse(readFileSync(join(out, 'validators.json'), 'utf8')) as {
      validators: string[];
      changes: object[];
    };
    expect([...validators.validators].sort()).toEqual(network.validators.map(({ key }) => key.address).sort());
    expect(validators.changes).toHaveLength(1);
    const accounts = readFileSync(join(out, 'accounts.jsonl'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, string>);
    expect(accounts.filter(({ code }) => code)).toEqual([expect.objectContaining({ code: '0x01' })]);
    const besu = JSON.parse(readFileSync(join(out, 'besu-genesis.json'), 'utf8')) as Record<string, never>;
    expect(besu.config).toMatchObject({
      chainId: CHAIN_ID,
      zeroBaseFee: true,
      qbft: { blockperiodseconds: 2, epochlength: 30000 },
    });
    expect(besu.extraData).toBe((JSON.parse(network.genesis(node)) as { extraData: string }).extraData);
  });

  test('replay writes every contract with its storage, including contracts created by contracts', async () => {
    const again = ['--geth', binary as string, '--datadir', join(folder, 'replayed')];
    expect(await exportCommand(['replay', out, ...again])).toBe(0);
    const [head, ...accounts] = readFileSync(join(out, 'state.jsonl'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(head).toMatchObject({ block: manifest().head.number });
    const contracts = accounts.filter(({ code }) => code !== '0x');
    expect(contracts).toHaveLength(2);
    expect(contracts).toContainEqual({
      address: child.toLowerCase(),
      ...{ balance: '0x0', nonce: '0x1', code: '0x01' },
      storage: { [toBeHex(0, 32)]: toBeHex(1, 32) },
    });
    expect(await exportCommand(['verify', out])).toBe(0);

    const genesis = JSON.parse(readFileSync(join(out, 'genesis.json'), 'utf8')) as object;
    const alloc = Object.fromEntries(accounts.map(({ address, ...account }) => [address, account]));
    const [file, fresh] = [join(folder, 'next.json'), ['--datadir', join(folder, 'next')]];
    writeFileSync(file, JSON.stringify({ ...genesis, alloc }));
    geth(binary as string, ...fresh, 'init', file);
    expect(geth(binary as string, ...fresh, 'dump', '--iterative', '0')).toContain(`{"root":"${head!.root}"}`);
  }, 120_000);
});
