/** Generates genesis files for a single validator: mostly valid ones in many spellings, some with a mistake. */
import { extraData, ISTANBUL_MIX_HASH } from '@quorum-operator/common/ethereum/genesis.ts';
import { nodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import fc from 'fast-check';

export const VALIDATOR_KEY = '11'.repeat(32);
const { address } = nodeIdentity(VALIDATOR_KEY);
const OTHER = `0x${'Ab'.repeat(20)}`;

/** A contract that returns the single validator's address list for every call. */
const CONTRACT = { [OTHER]: { balance: '0', code: `0x6020600052600160205273${address.slice(2)}60405260606000f3` } };
const BY_CONTRACT = { validatorcontractaddress: OTHER, validatorselectionmode: 'contract' };
const NO_VALIDATORS = { QBFT: `0xe5a0${'00'.repeat(32)}c0c080c0`, IBFT: `0x${'00'.repeat(32)}c3c080c0` };
const NO_ENGINE = { qbft: undefined, ibft: undefined, istanbul: undefined, transitions: undefined };

type Fields = Record<string, unknown>;
type Choices = Record<string, readonly unknown[]>;

/** Each key is present in about one of `rarity` objects. */
function some(choices: Choices, rarity: number): fc.Arbitrary<Fields> {
  const entries = Object.entries(choices).map(([key, values]) =>
    fc.oneof(
      { weight: rarity - 1, arbitrary: fc.constant({}) },
      { weight: 1, arbitrary: fc.constantFrom(...values).map((value) => ({ [key]: value })) },
    ),
  );
  return fc.tuple(...entries).map((parts) => Object.assign({}, ...parts) as Fields);
}

const TIMING: Choices = {
  epochlength: [0, 100, 30000],
  epoch: [0, 500],
  blockperiodseconds: [0, 1, 2],
  blockPeriodSeconds: [1, 2],
  emptyBlockPeriodSeconds: [0, 1],
  requesttimeoutseconds: [0, 4, null],
  maxRequestTimeoutSeconds: [0, 60, null],
  ceil2Nby3Block: [0, 7],
  blockReward: ['0', '1000', '0xFF'],
  miningBeneficiary: [OTHER],
  validatorContractAddress: [`0x${'00'.repeat(20)}`],
  validatorSelectionMode: ['blockheader'],
};

const TRANSITION: Choices = {
  ...TIMING,
  transactionSizeLimit: [0, 64],
  contractSizeLimit: [0, 48],
  privacyEnhancementsEnabled: [true, false],
  gasPriceEnabled: [true, false],
  'miner.gaslimit': [0, 20_000_000],
  '2FPlus1Enabled': [true],
  validators: [[], [address]],
  comment: ['planned'],
};

const CONFIG: Choices = {
  isQuorum: [true, true, null, false],
  txnSizeLimit: [0, 32, 64, 128],
  maxCodeSize: [0],
  maxCodeSizeConfig: [[], [{ block: 0, size: 35 }], [{ Block: 0, Size: 24, note: '' }]],
  eip150Hash: [`0x${'00'.repeat(32)}`, `0x${'Cd'.repeat(32)}`],
  muirglacierblock: [0],
  berlinBlock: [0, 10_000_000, null, 1e19],
  londonBlock: [0],
  zeroBaseFee: [true],
  gasPriceEnabled: [true],
  isMPS: [false],
  qip714Block: [50],
  privacyPrecompileBlock: [0],
  enableGasPriceBlock: [0, 9],
  ethash: [{}],
};

const HEADER: Choices = {
  gasLimit: ['0x0', '10000000', '0XE0000000', '0x1fffffffffffff'],
  difficulty: ['1', '0x01'],
  nonce: ['0x0', '0x0000000000000000', ''],
  timestamp: ['0x58ee40ba', '0'],
  coinbase: [OTHER],
  gasUsed: ['0x5'],
  alloc: [
    { [OTHER]: { balance: '1000000000000000000000000000', comment: '' } },
    { [OTHER.slice(2)]: { balance: '0' }, [address]: { Balance: '0x1', nonce: '2' } },
    { [OTHER]: { balance: '0x0', code: '0x60FF', storage: { '0x01': '02', '0x02': '0x00' } } },
  ],
};

/** Mistakes and rare forms, applied in turn to every second file. `#…#` is written without quotes. */
const MISTAKES: readonly { header?: Fields; config?: Fields; transition?: Fields }[] = [
  ...[
    { alloc: undefined },
    { alloc: { [OTHER]: {} } },
    { alloc: { [OTHER]: { balance: 5 } } },
    { alloc: { '0x12': { balance: '5' } } },
    { alloc: { [OTHER]: { balance: '5', storage: { '0x1': '0x01' } } } },
    { gasLimit: 8_000_000 },
    { gasLimit: '0x' },
    { difficulty: '0x0' },
    { number: '0x1' },
    { nonce: '0x42' },
    { timestamp: '1700000000000' },
    { mixHash: undefined },
    { extraData: '0x00' },
  ].map((header) => ({ header })),
  ...[
    { chainId: '4242' },
    { chainId: 1 },
    { berlinBlock: '#1e7#' },
    { eip155Block: undefined },
    { byzantiumBlock: 5 },
    { isQuorum: 'true' },
    { txnSizeLimit: 16 },
    { maxCodeSize: 35 },
    { maxCodeSizeChangeBlock: 0 },
    { maxCodeSizeConfig: [{ block: 0, size: 200 }] },
    { isMPS: true },
    { privacyEnhancementsBlock: 0 },
    { istanbul: {}, qbft: { policy: 0 } },
    { qbft: { epoch: 5 }, ibft: undefined, istanbul: undefined },
    { qbft: { validatorcontractaddress: OTHER }, ibft: undefined, istanbul: undefined },
    NO_ENGINE,
    { ...NO_ENGINE, ibft2: { blockperiodseconds: 2 } },
    { qbft: {}, ibft: undefined, istanbul: undefined },
    { petersburgBlock: undefined, istanbulBlock: undefined, muirglacierblock: undefined, berlinBlock: undefined },
    { txnSizeLimit: -1 },
    { txnSizeLimit: '#64.0#' },
    { maxCodeSizeConfig: [{ size: 32 }] },
    { maxCodeSizeConfig: [null] },
    { transitions: [null] },
    { transitions: { qbft: [] } },
    { transitions: [{ block: 9 }, { block: 8 }] },
  ].map((config) => ({ config })),
  ...[
    { block: undefined },
    { algorithm: 'raft' },
    { algorithm: 'ibft' },
    { privacyPrecompileEnabled: false },
    { privacyPrecompileEnabled: true, privacyEnhancementsEnabled: false },
    { privacyPrecompileEnabled: true, privacyEnhancementsEnabled: true },
    { validatorcontractaddress: OTHER },
    { validatorcontractaddress: OTHER, validatorselectionmode: 'contract' },
    { validatorselectionmode: 'Contract' },
    { beneficiaryMode: 'validator' },
    { contractsizelimit: 8 },
    { transactionSizeLimit: 256 },
  ].map((transition) => ({ transition })),
  ...(
    [
      ['QBFT', [], { qbft: { policy: 0 } }, {}],
      ['QBFT', [], { qbft: { policy: 0, validators: [address] } }, {}],
      ['QBFT', [], { qbft: BY_CONTRACT }, { alloc: CONTRACT }],
      ['QBFT', [], { qbft: BY_CONTRACT }, { alloc: {} }],
      ['QBFT', [OTHER], { transitions: [{ block: 0, algorithm: 'qbft', ...BY_CONTRACT }] }, { alloc: CONTRACT }],
      ['QBFT', [OTHER], { qbft: { policy: 0 }, transitions: [{ block: 0, validators: [address] }] }, {}],
      [
        'QBFT',
        [address],
        { qbft: { policy: 0 }, transitions: [{ block: 0 }, { block: 1, validators: [address] }] },
        {},
      ],
      ['QBFT', [address], { qbft: { policy: 0, beneficiaryMode: 'list' } }, { nonce: '0x42' }],
      ['QBFT', [address], { transitions: [{ block: 0, algorithm: 'qbft' }, { block: 0 }] }, {}],
      ['QBFT', [address], { istanbul: {} }, {}],
      ['IBFT', [address], { qbft: { policy: 0 } }, {}],
      ['IBFT', [address], { istanbul: {} }, { nonce: '0x42' }],
      ['IBFT', [address], { istanbul: {} }, { nonce: '0xffffffffffffffff' }],
      ['IBFT', [], { ibft: BY_CONTRACT }, { alloc: CONTRACT }],
    ] as const
  ).map(([format, validators, config, header]) => ({
    config: { ...NO_ENGINE, ...config },
    header: { extraData: validators.length > 0 ? extraData(format, validators) : NO_VALIDATORS[format], ...header },
  })),
];

/** Ways to select a consensus algorithm, each with its extraData format. */
const ENGINES: readonly ((section: Fields) => ['QBFT' | 'IBFT', Fields, Fields?])[] = [
  (qbft) => ['QBFT', { qbft }],
  (QBFT) => ['QBFT', { qbft: { ...QBFT, validators: [address] } }],
  (ibft) => ['IBFT', { ibft }],
  (istanbul) => ['IBFT', { istanbul }],
  (section) => ['QBFT', { istanbul: { ...section, testQBFTBlock: 0 } }],
  (section) => ['IBFT', { istanbul: { ...section, testQBFTBlock: 2 } }],
  (section) => ['QBFT', {}, { ...section, block: 0, algorithm: 'QBFT' }],
  (section) => ['IBFT', {}, { ...section, block: 0, algorithm: 'ibft' }],
  (ibft) => ['QBFT', { ibft }, { block: 0, algorithm: 'qbft' }],
  (ibft) => ['IBFT', { ibft }, { block: 2, algorithm: 'qbft' }],
];

const FORKS = ['homestead', 'eip150', 'eip155', 'eip158', 'byzantium', 'constantinople', 'petersburg', 'istanbul'];

export function generateGenesisFiles(seed: number): string[] {
  const parts = fc.record({
    engine: fc.constantFrom(...ENGINES),
    section: some(TIMING, 3),
    later: fc.array(some(TRANSITION, 5), { maxLength: 2 }),
    config: some(CONFIG, 4),
    header: some(HEADER, 3),
  });
  return fc.sample(parts, { seed, numRuns: 2 * MISTAKES.length, unbiased: true }).map((part, index) => {
    const mistake = index % 2 === 1 ? MISTAKES[index >> 1]! : {};
    const [format, sections, first] = part.engine({ policy: 0, ...part.section });
    const transitions = [
      ...(first ? [first] : []),
      ...part.later.map((transition, order) => ({ ...transition, block: 2 + 100 * order })),
      ...(mistake.transition ? [{ block: 500, ...mistake.transition }] : []),
    ];
    const forks = Object.fromEntries(FORKS.map((fork) => [`${fork}Block`, 0]));
    return JSON.stringify({
      [index % 10 === 0 ? 'Config' : 'config']: {
        chainId: 4242,
        ...forks,
        ...sections,
        transitions,
        ...part.config,
        ...mistake.config,
      },
      gasLimit: '0x47b760',
      difficulty: '0x1',
      mixHash: ISTANBUL_MIX_HASH,
      extraData: extraData(format, [address]),
      alloc: {},
      ...part.header,
      ...mistake.header,
    }).replace(/"#|#"/g, '');
  });
}
