import { describe, expect, it } from 'vitest';
import { configurationDifferences } from './configuration-differences.ts';

const qbft = {
  blockperiodseconds: 2,
  ceil2Nby3Block: 0,
  epochlength: 30000,
  maxRequestTimeoutSeconds: 30,
  policy: 0,
  requesttimeoutseconds: 4,
};
const declared = {
  chainId: 83210,
  istanbulBlock: 0,
  isQuorum: true,
  txnSizeLimit: 128,
  maxCodeSizeConfig: [{ block: 0, size: 64 }],
  qbft,
};
/** What GoQuorum 24.4.1 reports for it: it adds what is not set. */
const reported = {
  ...declared,
  maxCodeSize: 0,
  isMPS: false,
  maxCodeSizeConfig: [{ size: 64, block: 0 }],
  qbft: { ...qbft, validators: null, validatorcontractaddress: `0x${'0'.repeat(40)}` },
};

describe('the configuration that a node reports', () => {
  it.each<[string, object, object, string[]]>([
    ['as declared', {}, {}, []],
    ['another block period', {}, { qbft: { ...reported.qbft, blockperiodseconds: 3 } }, ['qbft.blockperiodseconds']],
    [
      'no cap of the time-outs',
      {},
      { qbft: { ...reported.qbft, maxRequestTimeoutSeconds: undefined } },
      ['qbft.maxRequestTimeoutSeconds'],
    ],
    ['a fork more, from the start', {}, { berlinBlock: 0 }, ['berlinBlock']],
    ['a fork less', { berlinBlock: 0 }, {}, ['berlinBlock']],
    ['another chain', {}, { chainId: 1337 }, ['chainId']],
    [
      'a transition that it does not know',
      { transitions: [{ block: 100, blockperiodseconds: 3 }] },
      {},
      ['transitions'],
    ],
    ['the same in another notation', { chainId: '0x1450a', TxnSizeLimit: 128, txnSizeLimit: 128 }, {}, []],
    ['a key that GoQuorum ignores', { londonBlock: 0 }, {}, []],
  ])('%s', (_, ours, theirs, differences) => {
    const one = JSON.parse(JSON.stringify({ ...declared, ...ours }));
    const other = JSON.parse(JSON.stringify({ ...reported, ...theirs }));
    expect(configurationDifferences(one, other)).toEqual(differences);
  });

  it('reads transitions as GoQuorum writes them out', () => {
    const zero = `0x${'00'.repeat(20)}`;
    const declared = { transitions: [{ block: 9, blockperiodseconds: 3, epochlength: 0 }] };
    const written = (change: object) => ({
      transitions: [{ block: 9, blockperiodseconds: 3, validatorcontractaddress: zero, validators: null, ...change }],
    });
    expect(configurationDifferences(declared, written({}))).toEqual([]);
    for (const change of [
      { block: 8 },
      { blockperiodseconds: 4 },
      { emptyblockperiodseconds: 0 },
      { algorithm: 'qbft' },
    ])
      expect(configurationDifferences(declared, written(change) as never), JSON.stringify(change)).toEqual([
        'transitions',
      ]);
  });
});
