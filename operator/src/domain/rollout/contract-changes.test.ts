import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { expect, it } from 'vitest';
import { demoConsortium } from '../../../test/quorum-node/testing.ts';
import { contractSelects, restartNeedsBlocks } from './contract-changes.ts';
import { turnSeconds } from './pace.ts';
import { turnOf } from './stop-turns.ts';

const validators = ['0xa', '0xb', '0xc', '0xd'];
const HEAD = 1000;

function selecting(...validatorSelection: { block: number; contract?: string }[]): Consortium {
  const demo = demoConsortium();
  const organizations = [...demo.spec.organizations, { name: 'remote', hosted: false }];
  const genesis = { sha256: '', configHash: '', chainId: 83210, validatorSelection };
  return { ...demo, spec: { ...demo.spec, organizations }, status: { genesis } } as Consortium;
}

it.each([
  [0, 9, false],
  [0, 10, true],
  [20, 30, true],
  [21, 30, false],
])('finds a contract of blocks 10 to 20 in blocks %i to %i: %s', (from, to, found) => {
  expect(contractSelects(selecting({ block: 10, contract: '0x88' }, { block: 20 }), from, to)).toBe(found);
});

it.each([
  ['grants the turn if the set is unchanged', validators, 'now'],
  ['withholds the turn after the contract added a validator', validators.slice(0, 3), 'later'],
  ['withholds the turn after the contract removed a validator', [...validators, '0xe'], 'later'],
])('%s, without asking for a past snapshot', async (_, before, kind) => {
  const headTime = 400 * turnSeconds(4, { blockPeriodSeconds: 2 }) + 20;
  const proposer = (block: number) => (block < HEAD - 10 ? before[block % before.length]! : validators[block % 4]!);
  const consensus = async (_: unknown, method: string, [from, to]: readonly unknown[] = []) => {
    const first = Number(from);
    if (method === 'eth_getBlockByNumber') return { timestamp: headTime - 2 * (HEAD - first), miner: proposer(first) };
    if (method !== 'istanbul_status') throw new Error('unauthorized');
    const sealerActivity: Record<string, number> = {};
    for (let block = first; block < Number(to); block++)
      sealerActivity[proposer(block)] = (sealerActivity[proposer(block)] ?? 0) + 1;
    return { sealerActivity };
  };
  const turn = await turnOf({ consensus }, {} as never, {
    consortium: selecting({ block: 0, contract: '0x88' }),
    own: '0xa',
    here: new Set(['0xa']),
    seals: { validators, head: HEAD, headTime, from: HEAD - 5, fromTime: headTime - 10, proposals: {} },
    now: new Date(headTime * 1000),
  });
  expect(turn?.kind).toBe(kind);
});

it.each([
  ['allows a restart in a halt before the first block of an added validator', true, 0, false],
  ['forbids a restart in a halt after the first block of an added validator', true, 1, true],
  ['forbids a restart in a running chain before the first block of an added validator', false, 0, true],
])('%s', async (_, halted, blocks, isForbidden) => {
  const results: Record<string, unknown> = {
    istanbul_getValidators: validators,
    istanbul_status: { sealerActivity: { '0xa': HEAD - 1 - blocks, '0xe': blocks } },
    eth_getBlockByNumber: { miner: '0xb' },
  };
  const gateways = { consensus: async (_: unknown, method: string) => results[method] };
  const consortium = selecting({ block: 0, contract: '0x88' });
  const why = await restartNeedsBlocks(gateways, {} as never, consortium, { head: HEAD, halted });
  expect(why).toEqual(isForbidden ? expect.stringContaining('added 0xe') : undefined);
});
