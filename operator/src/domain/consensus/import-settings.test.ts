import type { Json } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { expect, it } from 'vitest';
import { consensusSettings } from './import-settings.ts';

const defaults = { block: 0, blockPeriodSeconds: 5, requestTimeoutSeconds: 10, epochLength: 30_000 };
const qbft = { blockperiodseconds: 2, requesttimeoutseconds: 4, maxRequestTimeoutSeconds: 30, epochlength: 100 };
const settings = { blockPeriodSeconds: 2, requestTimeoutSeconds: 4, maxRequestTimeoutSeconds: 30, epochLength: 100 };

it.each<[string, Record<string, Json>, object[]]>([
  ['the values of the qbft section', { qbft }, [{ block: 0, ...settings }]],
  ['defaults for absent or zero values, and no timeout cap', { qbft: { blockperiodseconds: 0 } }, [defaults]],
  ['no timeout cap in IBFT', { ibft: { ...qbft } }, [{ block: 0, ...settings, maxRequestTimeoutSeconds: undefined }]],
  [
    'only the epoch of the legacy istanbul section',
    { istanbul: { epoch: 50, blockperiodseconds: 1 } },
    [{ ...defaults, epochLength: 50 }],
  ],
  [
    'transitions that override some settings and keep the rest',
    {
      qbft: { ...qbft, emptyblockperiodseconds: 60 },
      transitions: [
        { block: 0, blockperiodseconds: 3 },
        { block: 10, contractsizelimit: 64 },
        { block: 20, emptyblockperiodseconds: 0, maxRequestTimeoutSeconds: 0 },
        { block: 30, BlockPeriodSeconds: 1 },
      ],
    },
    [
      { block: 0, ...settings, blockPeriodSeconds: 3, emptyBlockPeriodSeconds: 60 },
      { block: 20, ...settings, blockPeriodSeconds: 3, maxRequestTimeoutSeconds: undefined },
      { block: 30, ...settings, blockPeriodSeconds: 1, maxRequestTimeoutSeconds: undefined },
    ],
  ],
  [
    'a transition to QBFT',
    { ibft: qbft, transitions: [{ block: 9, algorithm: 'qbft', maxRequestTimeoutSeconds: 30 }] },
    [
      { block: 0, ...settings, maxRequestTimeoutSeconds: undefined },
      { block: 9, algorithm: 'QBFT', ...settings },
    ],
  ],
])('reads genesis settings as GoQuorum does: %s', (_, config, expected) => {
  expect(consensusSettings(config)).toEqual(expected);
});
