import { describe, expect, it } from 'vitest';
import { effectiveConfiguration } from './effective-configuration.ts';
import { extraData, ISTANBUL_MIX_HASH } from './genesis.ts';
import { type ImportedGenesis, parseImportedGenesis } from './import.ts';
import type { GenesisFlags } from './import-verdicts.ts';

const validator = `0x${'11'.repeat(20)}`;
const contract = `0x${'88'.repeat(20)}`;
const byContract = { validatorselectionmode: 'contract', validatorcontractaddress: contract };
const qbft = { blockperiodseconds: 2, requesttimeoutseconds: 4, maxRequestTimeoutSeconds: 30 };
const ibftHeader = { extraData: extraData('IBFT', [validator]) };
const istanbul = (settings: object = {}) => ({ qbft: undefined, istanbul: { epoch: 30000, policy: 0, ...settings } });

function file(config: object, header: object = {}): string {
  return JSON.stringify({
    config: { chainId: 4242, isQuorum: true, txnSizeLimit: 64, qbft, ...config },
    gasLimit: '0x47b760',
    difficulty: '0x1',
    mixHash: ISTANBUL_MIX_HASH,
    extraData: extraData('QBFT', [validator]),
    alloc: {},
    ...header,
  });
}

function read(text: string, flags?: GenesisFlags): ImportedGenesis {
  const genesis = parseImportedGenesis(text, flags);
  if (genesis.kind !== 'genesis') throw new Error(genesis.message);
  return genesis;
}

const findings = ({ verdicts }: ImportedGenesis): string[] =>
  verdicts.flatMap(({ verdict, setting, message }) => (verdict === 'Safe' ? [] : `${verdict} ${setting}: ${message}`));

describe('the effective configuration', () => {
  it.each<[string, object]>([
    ['no txnSizeLimit', { txnSizeLimit: undefined }],
    ['no isQuorum', { isQuorum: undefined }],
    ['the ignored key qbft.epoch', { qbft: { ...qbft, epoch: 100 } }],
    ['defaults written out', { maxCodeSize: 0, isMPS: false, transitions: [], qbft: { ...qbft, epochlength: 30000 } }],
    ['keys in another case', { qbft: undefined, QBFT: qbft }],
  ])('gives the same configuration with %s', (_, config) => {
    expect(read(file(config)).effective).toEqual(read(file({})).effective);
  });

  it('ignores a byte order mark in the configuration and the genesis hash', () => {
    expect(read(`\uFEFF${file({})}`)).toEqual(read(file({})));
  });

  it.each<[string, object, object, string, object[]]>([
    ['testQBFTBlock 0', istanbul({ testQBFTBlock: 0 }), {}, 'QBFT', [{ block: 0, algorithm: 'QBFT' }]],
    [
      'a later testQBFTBlock',
      istanbul({ testQBFTBlock: 70 }),
      ibftHeader,
      'IBFT',
      [{ block: 0 }, { block: 70, algorithm: 'QBFT' }],
    ],
    [
      'a transition alone',
      { qbft: undefined, transitions: [{ block: 0, algorithm: 'qbft', ...qbft }] },
      {},
      'QBFT',
      [{ block: 0, blockPeriodSeconds: 2, requestTimeoutSeconds: 4, maxRequestTimeoutSeconds: 30 }],
    ],
    ['the istanbul section', istanbul(), ibftHeader, 'IBFT', [{ block: 0, blockPeriodSeconds: 5 }]],
  ])('takes its algorithm from %s', (_, config, header, algorithm, consensus) => {
    const genesis = read(file(config, header));
    expect(genesis).toMatchObject({ algorithm, consensus, validators: [validator] });
    expect(findings(genesis).join()).not.toContain('Fatal');
  });

  it('takes period and timeout from flags only where the genesis sets none', () => {
    const flags = { blockPeriodSeconds: 1, requestTimeoutSeconds: 3 };
    expect(effectiveConfiguration({ istanbul: {} }, flags)).toMatchObject({
      consensus: [flags],
      fromFlags: ['blockPeriodSeconds', 'requestTimeoutSeconds'],
    });
    expect(effectiveConfiguration({ qbft: { blockperiodseconds: 2 } }, flags)).toMatchObject({
      consensus: [{ blockPeriodSeconds: 2, requestTimeoutSeconds: 3 }],
      fromFlags: ['requestTimeoutSeconds'],
    });
  });

  it('has no validators when a contract selects them', () => {
    const alloc = { [contract]: { balance: '0', code: '0x60' } };
    expect(read(file({ transitions: [{ block: 0, ...byContract }] }, { alloc })).validators).toEqual([]);
  });
});

describe('the verdict list', () => {
  it.each<[string, object, object, RegExp]>([
    ['multiple private states', { isMPS: true }, {}, /^Fatal config.isMPS: /],
    ['a quoted chain ID', { chainId: '4242' }, {}, /^Fatal config.chainId: .*quotes/],
    ['no alloc', {}, { alloc: undefined }, /^Fatal alloc: .*"alloc": \{\}/],
    ['an unquoted gas limit', {}, { gasLimit: 8000000 }, /^Fatal gasLimit: .*quotes/],
    ['a timestamp in milliseconds', {}, { timestamp: '1700000000000' }, /^Fatal timestamp: .*milliseconds/],
    ['a gap in the forks', { eip150Block: 0 }, {}, /^Fatal config.eip150Block: .*homesteadBlock/],
    ['maxCodeSize', { maxCodeSize: 35 }, {}, /^Fatal config.maxCodeSize: .*\[\{"block":0,"size":35\}\]/],
    ['the default maxCodeSize', { maxCodeSize: 24 }, {}, /^Fatal config.maxCodeSize: .*remove/],
    ['a missing contract', { transitions: [{ block: 0, ...byContract }] }, {}, /^Fatal alloc: .*contract.*no code/],
    ['Raft', { qbft: undefined }, {}, /^Fatal config: .*Raft\b/],
    ['Raft with an ethash section', { qbft: undefined, ethash: {} }, {}, /^Fatal config: .*Raft\b/],
    ['Clique', { qbft: undefined, clique: { period: 5 } }, {}, /^Fatal config: Clique\b/],
    ['Clique beside qbft', { clique: {} }, {}, /^Fatal config: Clique\b/],
    ['IBFT 2.0', { qbft: undefined, ibft2: {} }, {}, /^Fatal config: IBFT 2.0.*Besu/],
    [
      'a validator contract by transition',
      { transitions: [{ block: 100, ...byContract }] },
      {},
      /^Risky config.transitions: contract 0x88/,
    ],
    ['an ignored key', { qbft: { ...qbft, epoch: 100 } }, {}, /^Risky config.qbft.epoch: .*ignores/],
    ['privacy markers', { privacyPrecompileBlock: 0 }, {}, /^Risky config.privacyPrecompileBlock: /],
    [
      'privacyEnhancementsBlock 0',
      { privacyEnhancementsBlock: 0 },
      {},
      /^Risky config.privacyEnhancementsBlock: .*"privacyEnhancementsEnabled":true/,
    ],
    [
      'a later privacyEnhancementsBlock',
      { privacyEnhancementsBlock: 9 },
      {},
      /^Risky config.privacyEnhancementsBlock: .*members/,
    ],
    ['contract permissions', { qip714Block: 0 }, {}, /^Risky config.qip714Block: /],
    ['2FPlus1Enabled', { transitions: [{ block: 0, '2FPlus1Enabled': true }] }, {}, /^Risky config.transitions: /],
    [
      'an unknown beneficiary mode',
      { qbft: { ...qbft, beneficiaryMode: 'list' } },
      {},
      /^Risky config.qbft.beneficiaryMode: /,
    ],
    ['isQuorum false', { isQuorum: false }, {}, /^Risky config.isQuorum: /],
  ])('reports exactly one finding for %s', (_, config, header, finding) => {
    expect(findings(read(file(config, header)))).toEqual([expect.stringMatching(finding)]);
  });

  describe('a fixed beneficiary with a gas price', () => {
    const paid = { miningBeneficiary: contract };
    const priced = (...transitions: object[]) => ({ enableGasPriceBlock: 5, transitions });
    const price = (block: number, gasPriceEnabled: boolean) => ({ block, gasPriceEnabled });
    const toProposer = (block: number) => ({ block, beneficiaryMode: 'validators' });
    const found = (section: object, config: object) =>
      findings(read(file({ qbft: { ...qbft, ...section }, ...config })));

    it.each<[object, object, string]>([
      [paid, priced(), 'qbft.miningBeneficiary: from block 5 on'],
      [{ beneficiaryMode: 'Fixed' }, priced(), 'qbft.beneficiaryMode: from block 5 on'],
      [paid, { transitions: [price(7, true)] }, 'qbft.miningBeneficiary: from block 7 on'],
      [paid, { transitions: [price(7, true), price(9, false)] }, 'qbft.miningBeneficiary: from block 7 to block 8'],
      [paid, priced(price(9, false)), 'qbft.miningBeneficiary: from block 5 on'],
      [paid, priced(toProposer(9)), 'qbft.miningBeneficiary: from block 5 to block 8'],
      [paid, priced(toProposer(9), { block: 20, ...paid }), 'qbft.miningBeneficiary: from block 5 on'],
      [{}, priced({ block: 9, ...paid }), 'transitions: from block 9 on'],
      [{}, priced({ block: 2, beneficiaryMode: 'fixed', ...paid }), 'transitions: from block 5 on'],
      [{}, { transitions: [{ ...price(3, true), ...paid }] }, 'transitions: from block 3 on'],
    ])('is risky with qbft %j and %j', (section, config, finding) => {
      expect(found(section, config)).toEqual([expect.stringContaining(`Risky config.${finding}, `)]);
    });

    it.each<[object, object]>([
      [paid, {}],
      [{}, priced()],
      [{ ...paid, beneficiaryMode: 'validator' }, priced()],
      [paid, priced(toProposer(5))],
      [{}, { transitions: [price(1, true), { ...price(9, false), ...paid }] }],
      [{}, priced({ block: 9, beneficiaryMode: 'fixed' })],
      [{}, priced({ block: 9, beneficiaryMode: 'list', ...paid })],
      [{}, priced({ block: 9, beneficiaryMode: '', ...paid })],
    ])('is not found with qbft %j and %j', (section, config) => {
      expect(found(section, config)).toEqual([]);
    });
  });

  it('asks for the block period that a flag used to set, until it is declared', () => {
    const text = file(istanbul(), ibftHeader);
    expect(findings(read(text)).join()).toMatch(/"invalid timestamp".*spec.geth.blockPeriodSeconds/);
    expect(findings(read(text, { blockPeriodSeconds: 5 })).join()).not.toContain('blockperiodseconds');
  });

  it('assesses the declared gas limit instead of that of block 0', () => {
    const text = file({}, { gasLimit: '0xE0000000' });
    expect(findings(read(text))).toEqual([expect.stringMatching(/^Risky gasLimit/)]);
    expect(findings(read(text, { gasLimit: '10000000' }))).toEqual([]);
  });

  it('caps the verdicts when a mistake repeats in every account', () => {
    const accounts = Array.from({ length: 500 }, (_, index) => [String(index).padStart(40, '0'), { balance: 1 }]);
    expect(findings(read(file({}, { alloc: Object.fromEntries(accounts) })))).toHaveLength(20);
  });
});
