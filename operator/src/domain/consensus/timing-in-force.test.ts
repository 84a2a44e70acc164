import type { ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { describe, expect, it } from 'vitest';
import { consortium } from '../../../test/consortium/testing.ts';
import { consensusSettings } from './import-settings.ts';
import { timingInForce } from './timing-in-force.ts';

const idle = { blockperiodseconds: 5, emptyblockperiodseconds: 60, requesttimeoutseconds: 10 };
const fork = { block: 500, blockPeriodSeconds: 2, requestTimeoutSeconds: 4, maxRequestTimeoutSeconds: 30 };

/** An imported network whose `spec.consensus` has only defaults. */
function imported(config: object, transitions: object[] = [], algorithm = 'QBFT') {
  const genesis = { consensus: consensusSettings(config as never) };
  return consortium({ genesis: { import: { genesis: '{}' } }, consensus: { algorithm } }, {
    genesis,
    transitions,
  } as unknown as ConsortiumStatus);
}

describe('the block timing of an imported network', () => {
  it('follows its genesis and the transitions in it, with no timeout cap by default', () => {
    const of = imported({ qbft: idle, transitions: [{ block: 100, blockperiodseconds: 1 }] });
    const times = { blockPeriodSeconds: 5, emptyBlockPeriodSeconds: 60, requestTimeoutSeconds: 10 };
    expect(timingInForce(of, 98)).toEqual(times);
    expect(timingInForce(of, 99)).toEqual({ ...times, blockPeriodSeconds: 1 });
    expect(timingInForce(of)).toEqual(times);
  });

  it('follows transitions in the spec, which keep the settings that they omit', () => {
    const of = imported({ qbft: idle }, [fork]);
    const { block: _, ...settings } = fork;
    expect(timingInForce(of, 499)).toEqual({ ...settings, emptyBlockPeriodSeconds: 60 });
    expect(timingInForce(of)).not.toHaveProperty('maxRequestTimeoutSeconds');
    const ended = imported({ qbft: idle }, [{ ...fork, emptyBlockPeriodSeconds: 1, passed: true }]);
    expect(timingInForce(ended)).toEqual(settings);
  });

  it('has no timeout cap or empty period under IBFT, until the switch to QBFT', () => {
    const of = imported({ ibft: idle }, [{ ...fork, algorithm: 'QBFT' }], 'IBFT');
    expect(timingInForce(of, 1)).toEqual({ blockPeriodSeconds: 5, requestTimeoutSeconds: 10 });
    expect(timingInForce(of, 499)).toMatchObject({ emptyBlockPeriodSeconds: 60, maxRequestTimeoutSeconds: 30 });
  });
});
