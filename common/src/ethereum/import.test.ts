import { describe, expect, it } from 'vitest';
import { createGenesis, extraData } from './genesis.ts';
import { type ImportedGenesis, parseImportedGenesis } from './import.ts';

const addresses = ['11', '22', '33', '44'].map((byte) => `0x${byte.repeat(20)}`);
const created = createGenesis({
  chainId: 83210,
  algorithm: 'QBFT',
  blockPeriodSeconds: 2,
  requestTimeoutSeconds: 4,
  maxRequestTimeoutSeconds: 30,
  epochLength: 30000,
  gasLimit: '60000000',
  alloc: {},
  privacy: true,
  validators: addresses,
  createdAt: '2026-01-02T03:04:05Z',
});

type Patch = { [key: string]: Patch | unknown };

/** JSON merge patch: null removes. */
function merge(target: Patch, patch: Patch): Patch {
  const result = { ...target };
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else if (typeof value === 'object' && !Array.isArray(value))
      result[key] = merge((result[key] ?? {}) as Patch, value as Patch);
    else result[key] = value;
  }
  return result;
}

function qbft(settings: Patch): Patch {
  return { config: { qbft: settings } };
}

function imported(patch: Patch): ImportedGenesis {
  const result = parseImportedGenesis(JSON.stringify(merge(JSON.parse(created.json), patch)));
  if (result.kind !== 'genesis') throw new Error(result.message);
  return result;
}

function verdict(genesis: ImportedGenesis, setting: string): string | undefined {
  return genesis.verdicts.find((candidate) => candidate.setting === setting)?.verdict;
}

describe('an imported genesis', () => {
  it('has only Safe verdicts and the same hashes if this operator created it', () => {
    const genesis = parseImportedGenesis(created.json);
    if (genesis.kind !== 'genesis') throw new Error(genesis.message);
    expect(genesis).toMatchObject({
      ...created,
      kind: 'genesis',
      chainId: 83210,
      algorithm: 'QBFT',
      validators: addresses,
    });
    expect(genesis.verdicts.filter((candidate) => candidate.verdict !== 'Safe')).toEqual([]);
  });

  it('keeps the file byte for byte, white space included', () => {
    const text = JSON.stringify(JSON.parse(created.json), null, 4);
    const genesis = parseImportedGenesis(text);
    if (genesis.kind !== 'genesis') throw new Error(genesis.message);
    expect(genesis.json).toBe(text);
    expect(genesis.sha256).not.toBe(created.sha256);
    expect(genesis.configHash).toBe(created.configHash);
  });

  it.each([
    ['not JSON', '{'],
    ['not an object', '[]'],
    ['missing config', '{"alloc":{}}'],
    ['missing a chain ID', '{"config":{"qbft":{}}}'],
  ])('refuses a genesis that is %s', (_, text) => {
    expect(parseImportedGenesis(text).kind).toBe('invalid');
  });

  it.each<[string, Patch, string, string]>([
    ['chain ID 1', { config: { chainId: 1 } }, 'config.chainId', 'Fatal'],
    ['no consensus', { config: { qbft: null } }, 'config', 'Fatal'],
    ['two consensus sections', { config: { istanbul: {} } }, 'config', 'Fatal'],
    ['another mixHash', { mixHash: `0x${'00'.repeat(32)}` }, 'mixHash', 'Fatal'],
    ['IBFT extraData under QBFT', { extraData: extraData('IBFT', addresses) }, 'extraData', 'Fatal'],
    ['a validator contract beside validators', qbft({ validatorcontractaddress: addresses[0]! }), 'extraData', 'Fatal'],
    ['a block period of 1 s', qbft({ blockperiodseconds: 1 }), 'config.qbft.blockperiodseconds', 'Risky'],
    ['an empty block period', qbft({ emptyblockperiodseconds: 60 }), 'config.qbft.emptyblockperiodseconds', 'Risky'],
    ['milliseconds', qbft({ requesttimeoutseconds: 10000 }), 'config.qbft.requesttimeoutseconds', 'Risky'],
    ['a timeout of one block period', qbft({ requesttimeoutseconds: 2 }), 'config.qbft.requesttimeoutseconds', 'Risky'],
    ['no cap', qbft({ maxRequestTimeoutSeconds: null }), 'config.qbft.maxRequestTimeoutSeconds', 'Risky'],
    ['a low cap', qbft({ maxRequestTimeoutSeconds: 19 }), 'config.qbft.maxRequestTimeoutSeconds', 'Risky'],
    ['Berlin', { config: { berlinBlock: 0 } }, 'config.berlinBlock', 'Risky'],
    ['privacy enhancements', { config: { privacyEnhancementsBlock: 0 } }, 'config.privacyEnhancementsBlock', 'Risky'],
    [
      'a privacy precompile without privacy enhancements',
      { config: { transitions: [{ block: 5, privacyPrecompileEnabled: true }] } },
      'config.transitions',
      'Fatal',
    ],
    ['the old code size key', { config: { maxCodeSize: 64 } }, 'config.maxCodeSize', 'Fatal'],
    ['a large transaction size', { config: { txnSizeLimit: 256 } }, 'config.txnSizeLimit', 'Fatal'],
    ['a large gas limit', { gasLimit: '0xE0000000' }, 'gasLimit', 'Risky'],
    ['a fork GoQuorum does not have', { config: { londonBlock: 0 } }, 'config.londonBlock', 'Risky'],
  ])('gives a verdict instead of refusing a genesis with %s', (_, patch, setting, expected) => {
    expect(verdict(imported(patch), setting)).toBe(expected);
  });

  it.each<[string, Patch, string, string]>([
    ['no cap', qbft({ maxRequestTimeoutSeconds: null }), 'maxRequestTimeoutSeconds', 'maxRequestTimeoutSeconds: 30'],
    [
      'a low cap',
      qbft({ requesttimeoutseconds: 10, maxRequestTimeoutSeconds: 40 }),
      'maxRequestTimeoutSeconds',
      'maxRequestTimeoutSeconds: 50',
    ],
    ['a block period of 1 s', qbft({ blockperiodseconds: 1 }), 'blockperiodseconds', 'blockPeriodSeconds: 2'],
    ['an empty period', qbft({ emptyblockperiodseconds: 60 }), 'emptyblockperiodseconds', 'emptyBlockPeriodSeconds: 1'],
    ['milliseconds', qbft({ requesttimeoutseconds: 10000 }), 'requesttimeoutseconds', 'requestTimeoutSeconds: 10'],
    ['a short timeout', qbft({ requesttimeoutseconds: 2 }), 'requesttimeoutseconds', 'requestTimeoutSeconds: 4'],
  ])(
    'with %s names the transition field that fixes it, and is Safe with that transition',
    (_, patch, setting, field) => {
      const found = (genesis: ImportedGenesis) =>
        genesis.verdicts.find((candidate) => candidate.setting === `config.qbft.${setting}`);
      expect(found(imported(patch))?.message).toContain('spec.transitions');
      expect(found(imported(patch))?.message).toContain(field);
      const [name, value] = field.split(': ');
      const later = {
        ...patch,
        config: { ...(patch.config as Patch), transitions: [{ block: 9, [name!]: Number(value) }] },
      };
      expect(found(imported(later))?.verdict ?? 'Safe').toBe('Safe');
    },
  );

  it('has no timeout cap under IBFT until a transition to QBFT', () => {
    const ibft = { qbft: null, ibft: { maxRequestTimeoutSeconds: 30 } };
    const [cap, data] = ['config.ibft.maxRequestTimeoutSeconds', extraData('IBFT', addresses)];
    expect(verdict(imported({ extraData: data, config: ibft }), cap)).toBe('Risky');
    const transitions = [{ block: 9, algorithm: 'qbft', requesttimeoutseconds: 4, maxRequestTimeoutSeconds: 30 }];
    expect(verdict(imported({ extraData: data, config: { ...ibft, transitions } }), cap)).toBe('Safe');
  });

  it.each([
    ['QBFT', 'Risky'],
    ['IBFT', 'Safe'],
  ] as const)('under %s, with validators whose proposer order changes on restart, is %s', (algorithm, expected) => {
    const validators = ['0xc39677f5f47d5fe65ab24e66750e8fca127c15be', '0xdbc23ae43a150ff8884b02cea117b22d1c3b9796'];
    const genesis = imported({
      config: algorithm === 'IBFT' ? { qbft: null, istanbul: { epoch: 30000, policy: 0 } } : {},
      extraData: extraData(algorithm, [addresses[0]!, ...validators]),
    });
    expect(verdict(genesis, 'extraData')).toBe(expected);
  });

  it('reads keys case-insensitively, as GoQuorum does', () => {
    const genesis = imported(qbft({ maxRequestTimeoutSeconds: null, MaxRequestTimeoutSeconds: 30 }));
    expect(verdict(genesis, 'config.qbft.maxRequestTimeoutSeconds')).toBe('Safe');
  });

  it('yields its validators when IBFT uses the istanbul section', () => {
    const genesis = imported({
      config: { qbft: null, istanbul: { epoch: 30000, policy: 0 } },
      extraData: extraData('IBFT', addresses),
    });
    expect(genesis).toMatchObject({ algorithm: 'IBFT', validators: addresses });
  });
});
