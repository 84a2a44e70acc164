import {
  integrityConditions,
  reorganizationsIn,
} from '@quorum-operator/operator/controllers/quorum-node/health-integrity.ts';
import { Load } from '@quorum-operator/tools/goquorum/load.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { describe, expect, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;
const BLOCKS = 14;

async function blocksFinal(nodes: readonly LocalNode[]): Promise<(string | undefined)[]> {
  const texts = nodes.map(async ({ metricsPort }) =>
    (await fetch(`http://127.0.0.1:${metricsPort}/debug/metrics/prometheus`)).text(),
  );
  const counts = (await Promise.all(texts)).map(reorganizationsIn);
  return counts.map((reorganizations) => integrityConditions({ reorganizations })[0]?.reason);
}

/**
 * Stops one validator cleanly, kills and restarts the other three at once, then brings back the first, which has all
 * earlier blocks.
 */
async function afterKill(
  gcMode: 'Archive' | 'Full',
  check: (network: LocalNetwork, blocks: { readonly before: number; readonly after: number }) => Promise<void>,
): Promise<void> {
  const network = await LocalNetwork.start(binary as string, { validators: 4, gcMode });
  const load = new Load(network, 2);
  const [stopped, ...killed] = network.nodes as [LocalNode, ...LocalNode[]];
  try {
    await network.until('the first block', 120, async () => (await network.blockNumber(stopped)) >= 1);
    load.start();
    await network.until('blocks', 120, async () => (await network.blockNumber(stopped)) >= BLOCKS);
    await network.stop(stopped, 'SIGTERM');
    await Promise.all(killed.map((node) => network.stop(node, 'SIGKILL')));
    await Promise.all(killed.map((node) => network.run(node)));
    const heads = () => Promise.all(killed.map((node) => network.blockNumber(node)));
    await network.until(
      'all restarted validators to respond',
      60,
      async () => (await heads()).length === killed.length,
    );
    const after = Math.min(...(await heads()));
    await network.until('another block', 120, async () => Math.min(...(await heads())) > after);
    await network.run(stopped);
    await check(network, { before: BLOCKS, after });
  } finally {
    await load.stop();
    await network.remove();
  }
}

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): a quorum of validators is killed at once', () => {
  test('in full mode, final blocks are replaced and a node reports ChainReorganized', async () => {
    await afterKill('Full', async (network, { before, after }) => {
      expect(after).toBeLessThan(before);
      const isReported = async () => (await blocksFinal(network.nodes)).includes('ChainReorganized');
      await network.until('a node to report replaced blocks', 120, isReported);
    });
  }, 400_000);

  test('in archive mode, which validators use, the chain continues from its last block', async () => {
    await afterKill('Archive', async (network, { before, after }) => {
      expect(after).toBeGreaterThanOrEqual(before);
      const heads = () => Promise.all(network.nodes.map((node) => network.blockNumber(node)));
      await network.until('all validators to advance', 120, async () => Math.min(...(await heads())) > after + 2);
      expect(await blocksFinal(network.nodes)).toEqual(Array(4).fill('BlocksFinal'));
    });
  }, 400_000);
});
