/** The checks of `geth init` and of geth's startup in GoQuorum 24.4.1, beyond those of JSON types. */
import { DEFAULT_CODE_KB, selects } from './effective-configuration.ts';
import { ISTANBUL_MIX_HASH } from './genesis.ts';
import { bftFields, type ChainConfig, forkFields, type GenesisDocument, type Transition } from './genesis-schema.ts';
import { validatorsInExtraData } from './genesis-validators.ts';
import type { Rejection } from './go-json.ts';

type Check = readonly [failed: unknown, setting: string, message: string];

/** As seconds, this is in the year 5138. As milliseconds, it is in 1973. */
const MILLISECONDS_FROM = 1e11;

/** The nonces that IBFT reads as votes. */
const IBFT_NONCES = ['0x0', '0xffffffffffffffff'];

/** Settings with which a QBFT or IBFT node does not start or never seals a block. */
export function genesisRejections(genesis: GenesisDocument, algorithm: 'QBFT' | 'IBFT'): Rejection[] {
  const { config = {} } = genesis;
  const checks: Check[] = [
    [genesis.mixHash !== ISTANBUL_MIX_HASH, 'mixHash', `must be ${ISTANBUL_MIX_HASH}; otherwise nodes never seal`],
    [(genesis.difficulty ?? '0x1') !== '0x1', 'difficulty', 'must be "0x1"; otherwise nodes never seal'],
    [
      algorithm === 'IBFT' && !IBFT_NONCES.includes(genesis.nonce ?? '0x0'),
      'nonce',
      'must be "0x0" with IBFT; otherwise nodes never seal',
    ],
    [
      Number(genesis.timestamp) >= MILLISECONDS_FROM,
      'timestamp',
      'looks like milliseconds, but GoQuorum reads seconds; nodes never seal on a block from the future',
    ],
    [genesis.number, 'number', 'must be "0x0"'],
    ...sectionChecks(config),
    ...contractChecks(config, genesis.extraData ?? ''),
    ...forkChecks(config),
    ...sizeChecks(config),
    ...transitionChecks(config),
  ];
  return checks.flatMap(([failed, setting, message]) => (failed ? { setting, message } : []));
}

const outside = (value: number | undefined, min: number, max: number): boolean =>
  value !== undefined && (value < min || value > max);

const descends = (entries: readonly Pick<Transition, 'block'>[]): boolean =>
  entries.some(({ block = 0 }, index) => block < (entries[index - 1]?.block ?? 0));

function sectionChecks(config: ChainConfig): Check[] {
  const sections = (['qbft', 'ibft', 'istanbul'] as const).filter((name) => config[name]);
  const quorum = config.isQuorum !== false;
  return [
    [quorum && config.chainId === 1, 'config.chainId', 'GoQuorum does not start with chain ID 1'],
    [quorum && sections.length > 1, 'config', `sections ${sections.join(', ')} exclude each other; keep one`],
    ...(['qbft', 'ibft'] as const).map(
      (name): Check => [
        config[name] && !Object.keys(bftFields).some((key) => key in config[name]!),
        `config.${name}`,
        'GoQuorum crashes when this section has no basic setting; add "policy": 0',
      ],
    ),
  ];
}

function contractChecks({ isQuorum = true, ibft, qbft }: ChainConfig, extraData: string): Check[] {
  return [
    [
      isQuorum && qbft?.validatorcontractaddress && validatorsInExtraData('QBFT', extraData)?.length !== 0,
      'extraData',
      'with qbft.validatorcontractaddress, geth init requires QBFT extraData with an empty list of validators',
    ],
    [
      isQuorum && ibft?.validatorcontractaddress,
      'config.ibft.validatorcontractaddress',
      'geth init rejects this key with every valid IBFT extraData; set the contract in a transition',
    ],
  ];
}

function forkChecks(config: ChainConfig): Check[] {
  const forks = (Object.keys(forkFields) as (keyof typeof forkFields)[]).filter(
    (name) => config[name] !== undefined || (name !== 'daoForkBlock' && name !== 'muirGlacierBlock'),
  );
  return forks
    .slice(1)
    .map((name, index) => [
      (config[name] ?? Infinity) < (config[forks[index]!] ?? Infinity),
      `config.${name}`,
      `geth init requires ${forks[index]} at the same block or an earlier one`,
    ]);
}

function sizeChecks(config: ChainConfig): Check[] {
  const { maxCodeSize, maxCodeSizeChangeBlock, maxCodeSizeConfig: sizes = [] } = config;
  const replacement = JSON.stringify([{ block: maxCodeSizeChangeBlock ?? 0, size: maxCodeSize }]);
  const remedy =
    (maxCodeSize ?? DEFAULT_CODE_KB) === DEFAULT_CODE_KB || sizes.length > 0
      ? 'remove them, since they have no effect here'
      : `replace them with "maxCodeSizeConfig": ${replacement}`;
  return [
    [outside(config.txnSizeLimit, 32, 128), 'config.txnSizeLimit', 'must be between 32 and 128 (KB)'],
    [
      maxCodeSize || maxCodeSizeChangeBlock !== undefined,
      'config.maxCodeSize',
      `geth init rejects maxCodeSize and maxCodeSizeChangeBlock; ${remedy}`,
    ],
    [
      descends(sizes) || sizes.some(({ size = 0 }) => outside(size, 24, 128)),
      'config.maxCodeSizeConfig',
      'entries must be ordered by block, each with a size between 24 and 128 (KB)',
    ],
  ];
}

function transitionChecks(config: ChainConfig): Check[] {
  const { transitions = [] } = config;
  const check = (failed: (transition: Transition, index: number) => unknown, message: string): Check => {
    const index = transitions.findIndex(failed);
    return [index >= 0, 'config.transitions', `transition at block ${transitions[index]?.block}: ${message}`];
  };
  const earlier = (index: number) => transitions.slice(0, index);
  const crash = check(
    (one, index) =>
      one.privacyPrecompileEnabled !== undefined &&
      one.privacyEnhancementsEnabled === undefined &&
      !earlier(index).some((other) => other.privacyPrecompileEnabled !== undefined && other.privacyEnhancementsEnabled),
    'nodes crash at startup when privacyPrecompileEnabled is set without privacyEnhancementsEnabled; set both',
  );
  if (config.isQuorum === false) return [crash];
  const toQbft = transitions.findIndex((one) => selects(one, 'qbft'));
  return [
    crash,
    [descends(transitions), 'config.transitions', 'transitions must be ordered by block'],
    check((one) => !/^[iq]bft$/i.test(one.algorithm ?? 'qbft'), 'algorithm must be ibft or qbft'),
    check(
      (one) => one.algorithm && config.istanbul?.testQBFTBlock !== undefined,
      'algorithm and istanbul.testQBFTBlock exclude each other; keep one',
    ),
    check(
      (one, index) => selects(one, 'ibft') && (config.qbft || (toQbft >= 0 && toQbft < index)),
      'a QBFT network cannot change to IBFT',
    ),
    check(
      (one) => !['contract', 'blockheader', undefined].includes(one.validatorselectionmode),
      'validatorselectionmode must be contract or blockheader',
    ),
    check(
      (one) => one.validatorcontractaddress && one.validatorselectionmode !== 'contract',
      'validatorcontractaddress requires "validatorselectionmode": "contract"',
    ),
    check(
      (one) => one.contractsizelimit && config.maxCodeSizeConfig,
      'contractsizelimit and maxCodeSizeConfig exclude each other; keep one',
    ),
    check((one) => outside(one.contractsizelimit, 24, 128), 'contractsizelimit must be between 24 and 128 (KB)'),
    check((one) => outside(one.transactionSizeLimit, 32, 128), 'transactionSizeLimit must be between 32 and 128 (KB)'),
    check(
      (one) => !['fixed', 'validators', 'list', '', undefined].includes(one.beneficiaryMode),
      'beneficiaryMode must be fixed, validators or list',
    ),
  ];
}
