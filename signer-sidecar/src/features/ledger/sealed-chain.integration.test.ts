import { hex } from '@quorum-operator/common/base/hex.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { observe, silent } from '../../../test/ledger/ledger-fixture.ts';
import { SealedChain } from '../../../test/ledger/sealed-chain-fixture.ts';
import type { RpcHeader } from '../../adapters/geth/rpc-types.ts';
import { Upstream } from '../../adapters/geth/upstream.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { readSealing } from './header.ts';
import { Members } from './members.ts';

let network: SealedChain;
let chain: Upstream;
let store: EmbeddedStore;

beforeAll(async () => {
  network = await SealedChain.start({ validators: 4, members: 1, periodMs: 50, requestTimeoutMs: 30 });
  chain = new Upstream(`http://127.0.0.1:${network.nodes[0]!.httpPort}`);
  store = new EmbeddedStore('memory://', silent);
  await store.whenReady();
  await network.until('block 8', 20, async () => (await network.blockNumber(network.nodes[0]!)) >= 8);
});

afterAll(async () => {
  await chain.close();
  await network.remove();
  await store.close();
});

const header = async (number: number) => (await chain.call('eth_getBlockByNumber', [hex(number), false])) as RpcHeader;
const addresses = () =>
  network.nodes
    .slice(0, 4)
    .map(({ key }) => key.address)
    .sort();

test('accepts independently sealed blocks with rotating proposers, and rejects modified headers', async () => {
  const proposers = new Set<string>();
  for (let number = 1; number <= 4; number += 1) {
    const sealing = readSealing(await header(number));
    expect(sealing).toMatchObject({ algorithm: 'QBFT', round: 0, validators: addresses() });
    expect(sealing.fault).toBeUndefined();
    expect(sealing.committers).toHaveLength(3);
    proposers.add(sealing.proposer);
  }
  expect([...proposers].sort()).toEqual(addresses());
  const [one, other] = [await header(3), await header(4)];
  expect(readSealing({ ...one, stateRoot: `0x${'12'.repeat(32)}` }).fault).toBe('hash');
  expect(readSealing({ ...one, miner: other.miner }).fault).toBe('hash');
  expect(readSealing({ ...one, extraData: other.extraData }).fault).toBe('seals');
  expect(readSealing({ ...one, extraData: '0x00' }).fault).toBe('extra-data');
});

test("records a stopped validator's missed turns, votes, and added and removed validators", async () => {
  const [first, second, third, gone, member] = network.nodes as [(typeof network.nodes)[0], ...typeof network.nodes];
  const one = observe(chain, store, { members: new Members(undefined, silent) });
  await network.stop(gone!);
  const settled = async (holds: () => boolean | Promise<boolean>) =>
    until(() => one.settle().then(holds), String(holds));
  const missed = () => one.metric('quorum_ledger_missed_turns_total', { validator: gone!.key.address });
  await settled(async () => ((await missed()) ?? 0) >= 2);
  expect(await one.metric('quorum_ledger_missed_turns_total')).toBe(await missed());
  expect(await one.metric('quorum_ledger_round_changes_total')).toBe(await missed());
  await settled(async () => (await one.metric('quorum_ledger_sealing_validators')) === 3);

  await Promise.all(
    [first, second!, third!].map((node) => network.call(node, 'istanbul_propose', [member!.key.address, true])),
  );
  await settled(() => one.lines.some(({ event }) => event === 'validator_added'));
  const votes = one.lines.filter(({ event }) => event === 'vote');
  expect(votes.length).toBeGreaterThanOrEqual(3);
  expect(votes[0]).toMatchObject({ subject: member!.key.address, authorize: true });
  expect(one.lines.find(({ event }) => event === 'validator_added')).toMatchObject({ subject: member!.key.address });
  await Promise.all(
    [first, second!, third!].map((node) => network.call(node, 'istanbul_propose', [gone!.key.address, false])),
  );
  await settled(() => one.lines.some(({ event }) => event === 'validator_removed'));
  expect(one.lines.find(({ event }) => event === 'validator_removed')).toMatchObject({ subject: gone!.key.address });
  expect(await one.metric('quorum_ledger_refused_total')).toBeUndefined();
});
