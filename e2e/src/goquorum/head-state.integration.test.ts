import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { SNAPSHOT_SCRIPT } from '@quorum-operator/operator/controllers/backup/build/snapshot-restore-test.ts';
import { evaluateSnapshot } from '@quorum-operator/operator/controllers/backup/snapshot-restore-test.ts';
import { parseReport } from '@quorum-operator/operator/domain/chain-data/report.ts';
import { StatusPoller } from '@quorum-operator/signer-sidecar/adapters/geth/status-poller.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { Load } from '@quorum-operator/tools/goquorum/load.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { describe, expect, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;
const BLOCKS = 8;

/** Runs the restore test's script on a copy of the data. A killed node's data equals a snapshot of a running node. */
function testSnapshot(data: string) {
  const folder = mkdtempSync(join(tmpdir(), 'goquorum-snapshot-'));
  const [bin, copy, report] = ['bin', 'data', 'report'].map((name) => join(folder, name)) as [string, string, string];
  try {
    mkdirSync(bin);
    symlinkSync(binary as string, join(bin, 'geth'));
    cpSync(data, copy, { recursive: true });
    const environment = { PRIVATE_CONFIG: 'ignore', DATA: copy, SCRATCH: folder, REPORT: report };
    const { status, stderr } = spawnSync('/bin/sh', ['-c', SNAPSHOT_SCRIPT], {
      env: { ...environment, PATH: `${bin}:${process.env.PATH}` },
      encoding: 'utf8',
    });
    expect(status, stderr).toBe(0);
    return parseReport(readFileSync(report, 'utf8'))!;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

interface Killed {
  readonly before: number;
  readonly snapshot: ReturnType<typeof testSnapshot>;
  readonly status: () => Promise<NodeStatus>;
  readonly restart: () => Promise<unknown>;
  /** Resolves to `there` if geth has the block's state, or else to geth's error message. */
  readonly stateOf: (block: number) => Promise<string>;
  readonly until: (holds: () => Promise<boolean>) => Promise<void>;
}

async function afterKill(gcMode: 'Archive' | 'Full', check: (killed: Killed) => Promise<void>): Promise<void> {
  const network = await LocalNetwork.start(binary as string, { validators: 4, gcMode });
  const load = new Load(network, 4);
  const node = network.nodes[3]!;
  const chain = new Upstream(`http://127.0.0.1:${node.httpPort}`);
  // Use a new poller each time, because it caches its result for two seconds.
  const status = () => new StatusPoller(chain, 'hash', () => undefined).get();
  const until: Killed['until'] = (holds) => network.until('the node to recover', 120, holds);
  const isReachable = async () => (await status()).reachable;
  try {
    await network.until('the first block', 120, async () => (await network.blockNumber(node)) >= 1);
    load.start();
    await network.until('blocks', 120, async () => (await network.blockNumber(node)) > BLOCKS);
    const before = await network.blockNumber(node);
    await network.stop(node, 'SIGKILL');
    const snapshot = testSnapshot(node.folder);
    await network.run(node);
    await until(isReachable);
    const restart = async () => {
      expect(await network.stop(node, 'SIGTERM')).toBe(0);
      await network.run(node);
      await until(isReachable);
    };
    const stateOf = (block: number) =>
      network.call(node, 'eth_getProof', [`0x${'0'.repeat(40)}`, [], hex(block)]).then(
        () => 'there',
        (error: Error) => error.message,
      );
    await check({ before, snapshot, status, restart, stateOf, until });
  } finally {
    await load.stop();
    await chain.close();
    await network.remove();
  }
}

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): a validator that is killed while it seals', () => {
  test('in archive mode, the node and its snapshot keep all blocks and their state', async () => {
    await afterKill('Archive', async ({ before, snapshot, status, stateOf }) => {
      const { blockNumber, headState, genesisHash } = await status();
      expect(blockNumber).toBeGreaterThanOrEqual(before);
      expect(headState).toBe(true);
      expect(await stateOf(before)).toBe('there');
      const node = { spec: { gcMode: 'Archive' }, status: { genesisHash } } as never;
      expect(evaluateSnapshot(snapshot, node, before)).toEqual({
        shown: expect.stringContaining(`at block ${snapshot.head}`),
      });
      const another = { spec: { gcMode: 'Archive' }, status: { genesisHash: `0x${'12'.repeat(32)}` } } as never;
      expect(evaluateSnapshot(snapshot, another, before)).toEqual({ refused: expect.stringContaining('genesis hash') });
    });
  }, 400_000);

  test('in full mode, the node loses blocks and resyncs them, and lacks old state after a restart', async () => {
    await afterKill('Full', async ({ before, snapshot, status, restart, stateOf, until }) => {
      expect(snapshot.head).toBeLessThan(before);
      const node = { spec: { gcMode: 'Full' }, status: {} } as never;
      expect(evaluateSnapshot(snapshot, node, before)).toHaveProperty('shown');
      await until(async () => {
        const { blockNumber = 0, headState } = await status();
        return blockNumber > before + 1 && headState === true;
      });
      await restart();
      expect(await stateOf(before)).toContain('missing trie node');
      expect(await status()).toMatchObject({ headState: true });
    });
  }, 400_000);
});
