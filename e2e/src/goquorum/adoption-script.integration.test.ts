import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { PRIVACY_ENHANCEMENTS } from '@quorum-operator/common/ethereum/effective-configuration.ts';
import { extraData, ISTANBUL_MIX_HASH } from '@quorum-operator/common/ethereum/genesis.ts';
import { sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { evaluateAdoption } from '@quorum-operator/operator/controllers/quorum-node/adoption/decide.ts';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { VALIDATOR_KEY } from './generated-genesis.ts';
import { PlainNode } from './plain-node.ts';

const binary = process.env.GOQUORUM_BIN;

/** Transitions with four pseudo-random addresses each, so that they compress poorly. */
function transitions(count: number): object[] {
  return Array.from({ length: count }, (_, index) => ({
    block: 1000 + index,
    validators: [0, 1, 2, 3].map((position) => `0x${sha256Hex(`${index} ${position}`).slice(0, 40)}`),
  }));
}

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): the adoption script', () => {
  let node: PlainNode;
  beforeEach(async () => {
    node = await PlainNode.create(binary!, VALIDATOR_KEY);
  });
  afterEach(() => node.remove());

  const genesis = (config: object = {}): string =>
    JSON.stringify({
      config: { chainId: 4242, qbft: { blockperiodseconds: 1 }, ...config },
      gasLimit: '0x47b760',
      difficulty: '0x1',
      mixHash: ISTANBUL_MIX_HASH,
      extraData: extraData('QBFT', [node.key.address]),
      alloc: {},
    });

  async function prove(declared: string, name = 'declared.json', content: string | Buffer = declared) {
    writeFileSync(join(node.folder, name), content);
    return evaluateAdoption(await node.inspect(join(node.folder, name)), declared);
  }

  async function sealUpTo(block: number): Promise<void> {
    node.start(['--networkid', '10']);
    await expect.poll(() => node.head(), { timeout: 90_000 }).toBeGreaterThanOrEqual(block);
    await node.stop();
  }

  test.each([
    [15, 'transitions[15] (declared {"block":9000}, found none)'],
    [400, 'admin_nodeInfo'],
  ])('compares a configuration with %i validator lists', async (count, difference) => {
    const config = { transitions: transitions(count) };
    expect(await node.init(genesis(config))).toBe(true);
    expect(await prove(genesis(config))).toMatchObject({ kind: 'fits' });
    const longer = await prove(genesis({ transitions: [...config.transitions, { block: 9000 }] }));
    expect(longer).toMatchObject({ kind: 'refused', message: expect.stringContaining(difference) });
    expect((await prove(genesis({ ...config, chainId: 5 }))).message).toContain('chainId (declared 5, found 4242)');
  });

  test('unpacks a compressed genesis, and reports a damaged one', async () => {
    await node.init(genesis());
    const packed = gzipSync(genesis());
    expect(await prove(genesis(), 'genesis.json.gz', packed)).toMatchObject({ kind: 'fits' });
    expect((await prove(genesis(), 'genesis.json.gz', packed.subarray(0, 40))).message).toMatch(/rejects .*gzip/);
  });

  test('detects Raft by its directories, or by the configuration if they are absent', async () => {
    await node.init(genesis({ qbft: undefined }));
    expect((await prove(genesis())).message).toMatch(/qbft.*ibft.*istanbul.*Raft/);
    mkdirSync(join(node.dataDirectory, 'raft-wal'));
    expect((await prove(genesis())).message).toMatch(/raft-wal.*Raft/);
  });

  test('accepts the transition that replaces privacyEnhancementsBlock, and the node then seals without Tessera', async () => {
    await node.init(genesis());
    await sealUpTo(2);
    expect(await node.init(genesis({ privacyEnhancementsBlock: 0 }))).toBe(true);
    const replaced = genesis({ transitions: [PRIVACY_ENHANCEMENTS] });
    const verdict = await prove(replaced);
    if (verdict.kind !== 'fits') throw new Error(verdict.message);
    expect(await node.init(replaced)).toBe(true);
    await sealUpTo(verdict.head + 2);
  });
});
