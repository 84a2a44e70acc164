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

/** Far beyond the test's timeout, so only a head can end such a wait. */
const DAY_MS = 86_400_000;

const expectWoken = (heads: HeadSignal) => expect(heads.next(DAY_MS)).resolves.toBeUndefined();

async function firstToEnd(heads: HeadSignal, milliseconds: number): Promise<string> {
  const timer = sleep(milliseconds - 50, 'timer');
  const wait = heads.next(milliseconds).then(() => 'wait');
  const first = await Promise.race([timer, wait]);
  await wait;
  return first;
}

test('resolves on a new head, including one that arrived between calls', async () => {
  const heads = new HeadSignal(`ws://127.0.0.1:${network.nodes[1]!.wsPort}`, silent);
  await expectWoken(heads);
  await expectWoken(heads);
  await sleep(300);
  await expectWoken(heads);
  heads.close();
});

test('falls back to the timeout while the node is down, and resubscribes when it returns', async () => {
  const node = network.nodes[1]!;
  const heads = new HeadSignal(`ws://127.0.0.1:${node.wsPort}`, silent);
  await expectWoken(heads);
  await network.stop(node);
  await heads.next(0); // Discard a head from before the stop.
  expect(await firstToEnd(heads, 200)).toBe('timer');
  await network.run(node);
  await expectWoken(heads);
  heads.close();
});

test('uses only the timeout without a node, and resolves a pending wait on close', async () => {
  const heads = new HeadSignal(undefined, silent);
  expect(await firstToEnd(heads, 100)).toBe('timer');
  const waiting = heads.next(DAY_MS);
  heads.close();
  await waiting;
});
