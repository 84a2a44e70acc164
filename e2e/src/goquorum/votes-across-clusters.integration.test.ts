import { setTimeout as sleep } from 'node:timers/promises';
import { allNodes } from '@quorum-operator/operator/domain/directory/directory.ts';
import type { GatewayTarget } from '@quorum-operator/operator/domain/gateway-client/client.ts';
import { type Party, VotingCluster } from '@quorum-operator/operator/test/validators/testing.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;
const organizations = ['alpha', 'bravo', 'charlie', 'delta', 'echo'];

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): two clusters with two validators each', () => {
  let network: LocalNetwork;
  let parties: Party[];
  let west: VotingCluster;
  let east: VotingCluster;

  /** Replaces the gateways by calling the nodes' loopback ports directly. */
  const gateways = {
    consensus: ({ servername }: GatewayTarget, method: string, params: readonly unknown[] = []) => {
      const index = organizations.findIndex((name) => servername === `validator.demo-${name}.svc`);
      return network.call<unknown>(network.nodes[index]!, method, params);
    },
  };

  const fifth = () => parties[4]!.identity;
  const validatorSet = () => network.call<string[]>(network.nodes[0]!, 'istanbul_getValidators');
  const proposals = () =>
    Promise.all(network.validators.map((node) => network.call<object>(node, 'istanbul_candidates')));
  const lists = ({ directory }: VotingCluster) =>
    allNodes(directory).some(({ publicKey }) => publicKey === fifth().publicKey);

  async function until(description: string, holds: () => Promise<boolean>): Promise<void> {
    for (let round = 0; round < 90; round++) {
      await Promise.all([west.reconcile(), east.reconcile()]);
      if (await holds()) return;
      await sleep(2_000); // One block period, because votes are cast in blocks.
    }
    throw new Error(`${description}: not yet; ${west.condition?.message}\n${await network.describeNodes()}`);
  }

  beforeAll(async () => {
    network = await LocalNetwork.start(binary as string, { validators: 4, members: 1 });
    parties = network.nodes.map(({ key }, index) => ({ organization: organizations[index]!, identity: key }));
    const four = parties.slice(0, 4);
    west = new VotingCluster(parties.slice(0, 2), four, gateways);
    east = new VotingCluster(parties.slice(2, 4), four, gateways);
    await network.until('block 2 at every node', 90, async () => {
      const heads = await Promise.all(network.nodes.map((node) => network.blockNumber(node)));
      return heads.every((head) => head >= 2);
    });
  }, 180_000);

  afterAll(() => network?.remove());

  test('votes a fifth validator in only after both clusters declare it', async () => {
    west.declare(parties);
    await until("one cluster's votes to be in blocks", async () => {
      const { tally } = await network.call<{ tally: Record<string, { votes: number }> }>(
        network.nodes[2]!,
        'istanbul_getSnapshot',
      );
      return Object.values(tally).some(({ votes }) => votes === 2);
    });
    expect(west.condition).toMatchObject({
      reason: 'VotesMissing',
      message: expect.stringMatching(
        new RegExp(`${fifth().address} .*echo .*voted in.* 2 .*\\(alpha, bravo\\).* 3 .*charlie, delta$`),
      ),
    });
    expect(east.condition).toBeUndefined();
    expect(await validatorSet()).toHaveLength(4);
    east.declare(parties);
    await until('the validator to be voted in and all proposals withdrawn', async () => {
      return (await validatorSet()).length === 5 && (await proposals()).every((one) => Object.keys(one).length === 0);
    });
    expect(west.condition).toBeUndefined();
    expect(west.events.map(({ reason }) => reason)).toContain('VotedIn');
  }, 300_000);

  test('keeps a dead validator in the directory until both clusters remove it and vote it out', async () => {
    await network.stop(network.nodes[4]!, 'SIGKILL');
    west.declare(parties.slice(0, 4));
    await until('the first cluster to vote', async () => west.condition?.reason === 'VotesMissing');
    expect(lists(west)).toBe(true);
    east.declare(parties.slice(0, 4));
    await until('the validator to be voted out and all proposals withdrawn', async () => {
      return (await validatorSet()).length === 4 && (await proposals()).every((one) => Object.keys(one).length === 0);
    });
    await until('the validator to leave both directories', async () => !lists(west) && !lists(east));
    const head = await network.blockNumber(network.nodes[0]!);
    await network.until('5 more blocks', 90, async () => (await network.blockNumber(network.nodes[0]!)) >= head + 5);
  }, 300_000);
});
