import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { describe, expect, it } from 'vitest';
import { demoConsortium, NOW, nodeStatus } from '../../../test/quorum-node/testing.ts';
import { freshBlockLimit } from '../../domain/consensus/block-age.ts';
import { consensusSettings } from '../../domain/consensus/import-settings.ts';
import { isFresh } from './health.ts';

function imported(qbft: Record<string, number>): Consortium {
  const consensus = consensusSettings({ qbft });
  return {
    ...demoConsortium({ genesis: { import: { genesis: '{}' } } }),
    status: { genesis: { consensus } },
  } as unknown as Consortium;
}

describe('the age up to which a last block is fresh', () => {
  it('is three periods and two time-outs', () => {
    expect(freshBlockLimit(demoConsortium())).toBe(12);
  });

  it('has room for an empty period, by what an imported genesis says', () => {
    const slow = imported({ blockperiodseconds: 5, emptyblockperiodseconds: 60, requesttimeoutseconds: 60 });
    expect(freshBlockLimit(slow)).toBe(60 + 5 + 2 * 60);
  });

  it('has room for rounds that grow while an idle chain waits, where the time-out is shorter than the empty period', () => {
    // Measured with one of four validators down: up to 50 s between blocks.
    const measured = { blockperiodseconds: 2, emptyblockperiodseconds: 10, requesttimeoutseconds: 4 };
    expect(freshBlockLimit(imported({ ...measured, maxRequestTimeoutSeconds: 30 }))).toBe(2 + 4 + 8 + 16 + 30);
  });

  it('is that of the settings at the height of the node', () => {
    const consortium = {
      ...demoConsortium(),
      status: {
        transitions: [{ block: 100, blockPeriodSeconds: 60, requestTimeoutSeconds: 90, maxRequestTimeoutSeconds: 450 }],
      },
    } as unknown as Consortium;
    const blockTime = NOW.getTime() / 1000 - 100;
    const at = (blockNumber: number) =>
      isFresh({ consortium, door: { status: nodeStatus({ blockNumber, blockTime }) } as never });
    expect([at(98), at(99)]).toEqual([false, true]);
  });
});
