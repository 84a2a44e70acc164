import { pino } from 'pino';
import { expect, it } from 'vitest';
import type { GatewayTarget } from '../gateway-client/client.ts';
import { takeVote } from './ballot.ts';

const [a, b, c, d, joined, fresh, another] = ['a', 'b', 'c', 'd', 'e', '1', '2'].map((one) => `0x${one.repeat(40)}`);
const first = [a!, b!, c!, d!];
/** Snapshots by node. Two new nodes are still syncing and return a set from before the subject was voted in. */
const snapshots: Record<string, { number: number; validators: string[] }> = {
  [joined!]: { number: 5000, validators: [...first, joined!] },
  [fresh!]: { number: 0, validators: first },
  [another!]: { number: 120, validators: first },
};

function removal() {
  const proposed: string[] = [];
  const gateways = {
    consensus: async ({ address }: GatewayTarget, method: string) => {
      if (method === 'istanbul_propose') proposed.push(address);
      if (method === 'istanbul_status') return { sealerActivity: Object.fromEntries(first.map((one) => [one, 1])) };
      return method === 'istanbul_getSnapshot' ? snapshots[address] : null;
    },
  };
  const voters = Object.keys(snapshots).map((address) => {
    const target = { address, servername: '', caBundle: '' };
    return { name: address, organization: 'echo', address, withholds: false, target };
  });
  const request = { subject: joined!, goal: 'out', confirmed: true, voters, block: 4990 } as const;
  return { proposed, gateways, voters, request, log: pino({ level: 'silent' }) };
}

it('proposes nothing if the vote is no longer wanted after the poll', async () => {
  const { proposed, gateways, request, log } = removal();
  const beforeProposal = () => Promise.reject(new Error('withdrawn'));
  await expect(takeVote(gateways as never, { ...request, beforeProposal }, log)).rejects.toThrow('withdrawn');
  expect(proposed).toEqual([]);
});

it('ignores the outdated validator sets of syncing nodes during a removal', async () => {
  const { proposed, gateways, voters, request, log } = removal();
  expect(await takeVote(gateways as never, request, log)).toMatchObject({ kind: 'vote', set: [...first, joined] });
  expect(proposed).toEqual([joined]);
  const others = { ...request, voters: voters.slice(1) };
  expect(await takeVote(gateways as never, others, log)).toEqual({ kind: 'unknown' });
});
