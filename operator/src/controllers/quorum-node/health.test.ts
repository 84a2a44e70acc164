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

describe('the age limit of a fresh block', () => {
  it('allows three block periods plus two request timeouts', () => {
    expect(freshBlockLimit(demoConsortium())).toBe(12);
  });

  it('includes the empty block period of an imported genesis', () => {
    const slow = imported({ blockperiodseconds: 5, emptyblockperiodseconds: 60, requesttimeoutseconds: 60 });
    expect(freshBlockLimit(slow)).toBe(60 + 5 + 2 * 60);
  });

  it('allows for growing rounds when the timeout is shorter than the empty block period', () => {
    // Measured with one of four validators down: up to 50 s between blocks.
    const measured = { blockperiodseconds: 2, emptyblockperiodseconds: 10, requesttimeoutseconds: 4 };
    expect(freshBlockLimit(imported({ ...measured, maxRequestTimeoutSeconds: 30 }))).toBe(2 + 4 + 8 + 16 + 30);
  });

  it("uses the settings in effect at the node's height", () => {
    const consortium = {
      ...demoConsortium(),
      status: {
        transitions: [{ block: 100, blockPeriodSeconds: 60, requestTimeoutSeconds: 90, maxRequestTimeoutSeconds: 450 }],
      },
    } as unknown as Consortium;
    const blockTime = NOW.getTime() / 1000 - 100;
    const at = (blockNumber: number) =>
      isFresh({ consortium, gateway: { status: nodeStatus({ blockNumber, blockTime }) } as never });
    expect([at(98), at(99)]).toEqual([false, true]);
  });
});
