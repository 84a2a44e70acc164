import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { silent } from '../../../test/ledger/ledger-fixture.ts';
import { SealedChain } from '../../../test/ledger/sealed-chain-fixture.ts';
import { HeadSignal } from './heads.ts';

let network: SealedChain;
beforeAll(async () => {
  network = await SealedChain.start({ validators: 1, members: 1, periodMs: 100, requestTimeoutMs: 1_000 });
});
afterAll(() => network.remove());

/** Whether it woke before the time was over. */
async function wakes(heads: HeadSignal, milliseconds: number): Promise<boolean> {
  const began = performance.now();
  await heads.next(milliseconds);
  return performance.now() - began < milliseconds - 50;
}

test('a new head wakes at once; so does one that came in between', async () => {
  const heads = new HeadSignal(`ws://127.0.0.1:${network.nodes[1]!.wsPort}`, silent);
  expect(await wakes(heads, 20_000)).toBe(true);
  expect(await wakes(heads, 20_000)).toBe(true);
  await sleep(300);
  expect(await wakes(heads, 20_000)).toBe(true);
  heads.close();
});

test('without a subscription the clock wakes, and the subscription comes back with the node', async () => {
  const node = network.nodes[1]!;
  const heads = new HeadSignal(`ws://127.0.0.1:${node.wsPort}`, silent);
  expect(await wakes(heads, 20_000)).toBe(true);
  await network.stop(node);
  await heads.next(0); // what came before
  expect(await wakes(heads, 200)).toBe(false);
  await network.run(node);
  expect(await wakes(heads, 20_000)).toBe(true);
  heads.close();
});

test('closing lets go whoever waits, and a door without a node has the clock alone', async () => {
  const heads = new HeadSignal(undefined, silent);
  expect(await wakes(heads, 100)).toBe(false);
  const waiting = heads.next(60_000);
  heads.close();
  await waiting;
});
