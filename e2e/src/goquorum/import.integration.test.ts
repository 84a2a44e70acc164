import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { evaluateAdoption } from '@quorum-operator/operator/controllers/quorum-node/adoption/decide.ts';
import { parseReport } from '@quorum-operator/operator/domain/chain-data/report.ts';
import { ADOPTION_SCRIPT } from '@quorum-operator/operator/domain/chain-data/script.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): adoption of existing chain data', () => {
  let network: LocalNetwork;
  let folder: string;
  let genesis: string;
  const heads = new Map<LocalNode, { number: number; hash: string; enode: string }>();

  function checkAdoption(data: string, declared: string) {
    const scratch = mkdtempSync(join(folder, 'scratch-'));
    const [file, report] = [join(scratch, 'genesis.json'), join(scratch, 'report')];
    writeFileSync(file, declared);
    const { status, stderr } = spawnSync('/bin/sh', ['-c', ADOPTION_SCRIPT], {
      env: {
        PATH: `${join(folder, 'bin')}:${process.env.PATH}`,
        PRIVATE_CONFIG: 'ignore',
        DATA: data,
        GENESIS: file,
        SCRATCH: scratch,
        REPORT: report,
      },
      encoding: 'utf8',
    });
    expect(status, stderr).toBe(0);
    const text = readFileSync(report, 'utf8');
    expect(text.length, 'a termination message holds 4096 bytes').toBeLessThan(4096);
    return evaluateAdoption(parseReport(text)!, declared);
  }

  function digest(data: string): string {
    const hash = createHash('sha256');
    const entries = readdirSync(data, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    expect(entries, data).not.toEqual([]);
    for (const path of entries.map((entry) => join(entry.parentPath, entry.name)).sort()) {
      hash.update(path).update(readFileSync(path));
    }
    return hash.digest('hex');
  }

  const identity = async (node: LocalNode) => {
    const block = await network.call<{ number: string; hash: string }>(node, 'eth_getBlockByNumber', ['latest', false]);
    const { enode } = await network.call<{ enode: string }>(node, 'admin_nodeInfo');
    return { number: Number(block.number), hash: block.hash, enode };
  };

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'goquorum-import-'));
    mkdirSync(join(folder, 'bin'));
    symlinkSync(binary as string, join(folder, 'bin', 'geth'));
    network = await LocalNetwork.start(binary as string, { validators: 4 });
    genesis = network.genesis(network.nodes[0]!);
    await network.until('block 5 at every validator', 120, async () => {
      const numbers = await Promise.all(network.nodes.map((node) => network.blockNumber(node)));
      return numbers.every((number) => number >= 5);
    });
  }, 180_000);
  afterAll(async () => {
    await network?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  test('reports the data as in use while geth runs', () => {
    expect(checkAdoption(network.nodes[0]!.folder, genesis)).toMatchObject({ kind: 'used' });
  });

  test("accepts a stopped node's data without modifying it", async () => {
    for (const node of network.nodes) {
      heads.set(node, await identity(node));
      expect(await network.stop(node, 'SIGTERM')).toBe(0);
    }
    for (const node of network.nodes) {
      const before = digest(node.folder);
      const verdict = checkAdoption(node.folder, genesis);
      expect(verdict).toMatchObject({ kind: 'fits', head: expect.any(Number) });
      expect((verdict as { head: number }).head).toBeGreaterThanOrEqual(heads.get(node)!.number);
      expect(digest(node.folder)).toBe(before);
    }
  });

  test('accepts a copy that has no lock file', () => {
    const copy = join(folder, 'copy');
    cpSync(network.nodes[0]!.folder, copy, { recursive: true, filter: (path) => basename(path) !== 'LOCK' });
    const before = digest(copy);
    expect(checkAdoption(copy, genesis)).toMatchObject({ kind: 'fits', head: expect.any(Number) });
    expect(digest(copy)).toBe(before);
  });

  test('refuses mismatched, missing or corrupt data with a reason, without modifying it', () => {
    const data = network.nodes[1]!.folder;
    const before = digest(data);
    const other = genesis.replace('"gasLimit":"0x3938700"', '"gasLimit":"0x3938701"');
    expect(other).not.toBe(genesis);
    expect(checkAdoption(data, other)).toMatchObject({
      kind: 'refused',
      message: expect.stringMatching(/block 0 .*0x\w{64}.*0x\w{64}/),
    });
    const slower = genesis.replace('"blockperiodseconds":2', '"blockperiodseconds":5');
    expect(checkAdoption(data, slower)).toMatchObject({
      message: expect.stringMatching(/differ .*: qbft\.blockperiodseconds \(declared 5, found 2\)/),
    });
    const nothing = join(folder, 'nothing');
    mkdirSync(nothing);
    expect(checkAdoption(nothing, genesis)).toMatchObject({
      message: expect.stringMatching(/geth\/chaindata.*spec\.adopt\.path/),
    });
    const broken = join(folder, 'broken');
    mkdirSync(join(broken, 'geth', 'chaindata'), { recursive: true });
    writeFileSync(join(broken, 'geth', 'chaindata', 'CURRENT'), 'MANIFEST-000009\n');
    expect(checkAdoption(broken, genesis)).toMatchObject({
      kind: 'refused',
      message: expect.stringMatching(/readable.*10001/),
    });
    expect(digest(data)).toBe(before);
  });

  test('the adopted network continues with the same blocks and enodes', async () => {
    for (const node of network.nodes) {
      // As the pod does: geth init with the same genesis, then geth with the operator's flags.
      expect(network.initialise(node, genesis)).toBeUndefined();
      await network.run(node);
    }
    const last = Math.max(...[...heads.values()].map(({ number }) => number));
    await network.until('new blocks', 180, async () => (await network.blockNumber(network.nodes[0]!)) >= last + 3);
    for (const node of network.nodes) {
      const { number, hash, enode } = heads.get(node)!;
      const block = await network.call<{ hash: string }>(node, 'eth_getBlockByNumber', [hex(number), false]);
      expect(block.hash).toBe(hash);
      expect((await identity(node)).enode).toBe(enode);
    }
  }, 240_000);
});
