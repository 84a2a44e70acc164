import { setTimeout as sleep } from 'node:timers/promises';
import type { GatewayTarget } from '@quorum-operator/operator/domain/gateway-client/client.ts';
import { takeVote, type VotingNode } from '@quorum-operator/operator/domain/voting/ballot.ts';
import type { Decision } from '@quorum-operator/operator/domain/voting/decide.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;
const log = pino({ level: 'silent' });

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): votes among five validators', () => {
  let network: LocalNetwork;
  let nodes: [LocalNode, LocalNode, LocalNode, LocalNode, LocalNode];

  /** Replaces the gateways by calling the nodes' loopback ports directly. */
  const gateways = {
    consensus: (target: GatewayTarget, method: string, params: readonly unknown[] = []) =>
      network.call<unknown>(nodes.find(({ httpPort }) => httpPort === target.port)!, method, params),
  };

  const voters = (withholding: readonly LocalNode[] = []): VotingNode[] =>
    nodes.map((node, index) => ({
      name: `demo/validator-${index}`,
      organization: `organization-${index}`,
      address: node.key.address,
      withholds: withholding.includes(node),
      target: { address: '127.0.0.1', port: node.httpPort, servername: `validator-${index}`, caBundle: '' },
    }));

  /** Calls takeVote every two seconds, as the operator does, until the vote is done or blocked. */
  async function drive(
    subject: LocalNode,
    goal: 'in' | 'out',
    options: { confirmed?: boolean; withholding?: LocalNode[] } = {},
  ): Promise<{ last: Decision; kinds: string[] }> {
    const { confirmed = false, withholding = [] } = options;
    const kinds: string[] = [];
    for (let round = 0; round < 90; round++) {
      const request = { subject: subject.key.address, goal, confirmed, voters: voters(withholding) };
      const last = await takeVote(gateways, request, log);
      if (kinds.at(-1) !== last.kind) kinds.push(last.kind);
      if (last.kind === 'done' || last.kind === 'blocked') return { last, kinds };
      await sleep(2_000); // One block period, because votes are cast in blocks.
    }
    throw new Error(`the vote did not end: ${kinds.join(', ')}\n${await network.describeNodes()}`);
  }

  const proposals = () =>
    Promise.all(nodes.map((node) => network.call<Record<string, boolean>>(node, 'istanbul_candidates')));
  const waitForBlocks = async (blocks: number) => {
    const before = await network.blockNumber(nodes[0]);
    await network.until(`${blocks} blocks`, 90, async () => (await network.blockNumber(nodes[0])) >= before + blocks);
  };

  beforeAll(async () => {
    network = await LocalNetwork.start(binary as string, { validators: 5 });
    nodes = network.nodes as unknown as typeof nodes;
    await network.until('block 2 at every validator', 90, async () => {
      const heads = await Promise.all(nodes.map((node) => network.blockNumber(node)));
      return heads.every((head) => head >= 2);
    });
  }, 180_000);

  afterAll(() => network?.remove());

  test('votes one validator out and withdraws all proposals, and the other four continue', async () => {
    const fifth = nodes[4];
    const { last, kinds } = await drive(fifth, 'out');
    expect(kinds).toEqual(['vote', 'settle', 'done']);
    expect(last).toMatchObject({
      set: nodes
        .slice(0, 4)
        .map(({ key }) => key.address)
        .sort(),
    });
    expect(await proposals()).toEqual([{}, {}, {}, {}, {}]);
    await network.stop(fifth, 'SIGTERM');
    await waitForBlocks(5);
  }, 240_000);

  test('blocks an unconfirmed removal that would leave three validators, and proposes nothing', async () => {
    const { last } = await drive(nodes[3], 'out');
    expect(last).toMatchObject({ kind: 'blocked', why: 'below-four' });
    expect((await proposals().catch(() => [])).flatMap(Object.keys)).toEqual([]);
  });

  test("votes the validator back in even when a restart erases a voter's proposal", async () => {
    const [first, second, third, fourth, fifth] = nodes;
    await network.run(fifth);
    await network.until('the returned node at the head', 90, async () => {
      const [head, own] = await Promise.all([network.blockNumber(first), network.blockNumber(fifth)]);
      return own >= head - 1;
    });
    expect(await network.call(fifth, 'istanbul_isValidator')).toBe(false);
    // With two of the three required votes, the change stays pending.
    const request = { subject: fifth.key.address, goal: 'in' as const, confirmed: false };
    const pending = await takeVote(gateways, { ...request, voters: voters([third, fourth]) }, log);
    expect(pending).toMatchObject({ kind: 'vote', progress: { needed: 3 } });
    expect(pending.kind === 'vote' && pending.progress.given).toHaveLength(2);
    expect(await network.call(second, 'istanbul_candidates')).toEqual({ [fifth.key.address]: true });
    await network.stop(second, 'SIGTERM');
    await network.run(second);
    await network.until('the restarted voter to respond', 60, async () => {
      expect(await network.call(second, 'istanbul_candidates')).toEqual({});
      return true;
    });
    const { kinds } = await drive(fifth, 'in');
    expect(kinds).toEqual(['vote', 'settle', 'done']);
    expect(await network.call(fifth, 'istanbul_isValidator')).toBe(true);
    expect(await proposals()).toEqual([{}, {}, {}, {}, {}]);
    await waitForBlocks(5);
  }, 300_000);

  test('a dead validator is voted out by the others', async () => {
    const fifth = nodes[4];
    await network.stop(fifth, 'SIGKILL');
    const { kinds } = await drive(fifth, 'out');
    expect(kinds.at(-1)).toBe('done');
    await waitForBlocks(5);
  }, 300_000);
});
