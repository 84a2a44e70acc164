import { expect, test } from 'vitest';
import type { Upstream } from '../upstream.ts';
import { KnownNode, type Nodes } from './nodes.ts';
import { Parties } from './parties.ts';

/** Stand-in node with one block per minute. Reports one of `heads` per request, then repeats the last. */
async function node(name: string, heads: number[], tessera?: string): Promise<KnownNode> {
  const call = async (method?: string) => {
    const number = `0x${(heads.length > 1 ? heads.shift() : heads[0])!.toString(16)}`;
    return method === 'eth_blockNumber' ? number : { number, timestamp: Number(number) * 60 };
  };
  const known = new KnownNode(name, name === 'own', { call, head: call } as unknown as Upstream, '', tessera);
  await known.pollHead();
  return known;
}

const selectedParty = (...nodes: KnownNode[]) =>
  new Parties({ all: () => nodes, first: () => nodes[0] } as Nodes).request('ours', async (_, { name, head }) => [
    name,
    head?.number,
  ]);

test('skips a party that is far behind', async () => {
  const [own, syncing] = [await node('own', [100]), await node('syncing', [3], 'ours')];
  await expect(selectedParty(own, syncing)).rejects.toMatchObject({ data: { reason: 'private_state_unavailable' } });
  expect(await selectedParty(own, syncing, await node('current', [100], 'ours'))).toEqual(['current', 100]);
});

test("waits until a party has the preferred node's latest block", async () => {
  expect(await selectedParty(await node('own', [100]), await node('member', [99, 99, 99, 100], 'ours'))).toEqual([
    'member',
    100,
  ]);
});

test('never uses a node of another Tessera', async () => {
  await expect(selectedParty(await node('own', [100]), await node('member', [100], 'theirs'))).rejects.toThrow(
    'TesseraNode ours',
  );
});
