import { hex } from '@quorum-operator/common/base/hex.ts';
import { extraData } from '@quorum-operator/common/ethereum/genesis.ts';
import { describe, expect, it } from 'vitest';
import type { GatewayTarget } from '../gateway-client/client.ts';
import { proposalsIn, readSeals, sealWindow, silenceCounts, silentValidators } from './seals.ts';

const target: GatewayTarget = { address: '192.0.2.1', servername: 'a', caBundle: '' };

/** Fakes a gateway whose blocks, from block 1, have these proposers. Responds like GoQuorum 24.4.1. */
function chain(validators: string[], proposers: string[], extra?: string) {
  return {
    consensus: async (_: GatewayTarget, method: string, params: readonly unknown[] = []): Promise<unknown> => {
      if (method === 'istanbul_getValidators') return validators;
      if (method === 'eth_getBlockByNumber') {
        const number = params[0] === 'latest' ? proposers.length : Number(params[0]);
        const miner = proposers[number - 1];
        return {
          number: hex(number),
          hash: '0x',
          timestamp: hex(1000 + 2 * number),
          miner,
          extraData: extra,
        };
      }
      const [from, to] = params.map(Number) as [number, number];
      if (to > proposers.length)
        throw new Error('end block number should be less than or equal to current block height');
      const counted = proposers.slice(from - 1, to - 1);
      const activity = validators.map((one) => [one, counted.filter((proposer) => proposer === one).length]);
      return { numBlocks: to - from, sealerActivity: Object.fromEntries(activity) };
    },
  };
}

const four = ['0xA', '0xB', '0xC', '0xD'];
const turns = (count: number, of = four) => Array.from({ length: count }, (_, index) => of[index % of.length]!);

describe('proposers of the latest blocks', () => {
  it.each([
    [1, 2],
    [4, 6],
    [7, 10],
  ])('%i validators have a seal window of %i blocks', (validators, blocks) => {
    expect(sealWindow(validators)).toBe(blocks);
  });

  it('no validator is silent when all propose in rotation', async () => {
    const seals = await readSeals(chain(four, turns(20)), target);
    expect(seals).toMatchObject({ head: 20, from: 15, fromTime: 1030 });
    expect(Object.values(seals.proposals).reduce((sum, count) => sum + count)).toBe(6);
    expect(silentValidators(seals)).toEqual([]);
  });

  it('a validator that stopped one rotation ago is silent', async () => {
    const seals = await readSeals(chain(four, [...turns(20), ...turns(6, ['0xA', '0xB', '0xC'])]), target);
    expect(silentValidators(seals)).toEqual(['0xd']);
  });

  it('a validator that skipped a single turn is not silent', async () => {
    const proposers = [...turns(20), '0xA', '0xB', '0xC', '0xA', '0xB', '0xC', '0xD'];
    expect(silentValidators(await readSeals(chain(four, proposers), target))).toEqual([]);
  });

  it('the last block of a range is counted', async () => {
    const gateways = chain(four, turns(8));
    expect(await proposalsIn(gateways, target, 8, 8)).toEqual({ '0xd': 1 });
    expect(await proposalsIn(gateways, target, 7, 8)).toMatchObject({ '0xc': 1, '0xd': 1 });
    expect(await proposalsIn(gateways, target, 9, 8)).toEqual({});
  });

  it('a validator that has had no turn in a new chain is silent', async () => {
    const seals = await readSeals(chain(four, turns(3)), target);
    expect(silentValidators(seals)).toEqual(['0xd']);
  });

  // These addresses sort c before D as bytes, but D before c as text. Restarted validators use the text order.
  const differing = [
    '0xA56160A359F2EAa66f5c9df5245542B07339A9a6',
    '0xc39677F5F47d5fE65ab24e66750e8FCa127c15BE',
    '0xd41c057fd1c78805AAC12B0A94a405c0461A6FBb',
    '0xDbc23AE43a150ff8884B02Cea117b22D1c3b9796',
  ];
  const later = [0, 3, 1, 2].map((index) => differing[index]!);
  it.each<[string, string[], string[], boolean]>([
    ['does not count until blocks show the order of restarted validators', differing, turns(20, differing), false],
    ['counts once blocks show the order of restarted validators', differing, turns(20, later), true],
  ])('silence %s', async (_, validators, proposers, counts) => {
    expect(await silenceCounts(chain(validators, proposers, extraData('QBFT', validators)), target)).toBe(counts);
  });
});
