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
/** The configuration as GoQuorum 24.4.1 reports it, with defaults added. */
const reported = {
  ...declared,
  maxCodeSize: 0,
  isMPS: false,
  maxCodeSizeConfig: [{ size: 64, block: 0 }],
  qbft: { ...qbft, validators: null, validatorcontractaddress: `0x${'0'.repeat(40)}` },
};

describe('configurationDifferences', () => {
  it.each<[string, object, object, string[]]>([
    ['finds no difference when the node runs the declared configuration', {}, {}, []],
    [
      'finds a different block period',
      {},
      { qbft: { ...reported.qbft, blockperiodseconds: 3 } },
      ['qbft.blockperiodseconds'],
    ],
    [
      'finds a missing timeout cap',
      {},
      { qbft: { ...reported.qbft, maxRequestTimeoutSeconds: undefined } },
      ['qbft.maxRequestTimeoutSeconds'],
    ],
    ['finds an extra fork at block 0', {}, { berlinBlock: 0 }, ['berlinBlock']],
    ['finds a missing fork', { berlinBlock: 0 }, {}, ['berlinBlock']],
    ['finds a different chain ID', {}, { chainId: 1337 }, ['chainId']],
    [
      'finds a transition that the node lacks',
      { transitions: [{ block: 100, blockperiodseconds: 3 }] },
      {},
      ['transitions'],
    ],
    [
      'ignores a different notation of the same values',
      { chainId: '0x1450a', TxnSizeLimit: 128, txnSizeLimit: 128 },
      {},
      [],
    ],
    ['ignores a key that GoQuorum ignores', { londonBlock: 0 }, {}, []],
  ])('%s', (_, declaredChanges, reportedChanges, differences) => {
    const one = JSON.parse(JSON.stringify({ ...declared, ...declaredChanges }));
    const other = JSON.parse(JSON.stringify({ ...reported, ...reportedChanges }));
    expect(configurationDifferences(one, other)).toEqual(differences);
  });

  it('compares transitions in the form that GoQuorum reports them', () => {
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
