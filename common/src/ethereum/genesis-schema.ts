/** The keys of genesis.json that GoQuorum 24.4.1 reads, with their Go types (core/genesis.go, params/config.go). */
import {
  boolean,
  type Decoded,
  type Decoder,
  integer,
  list,
  map,
  matching,
  nonZero,
  quantity,
  string,
  struct,
} from './go-json.ts';

const count = nonZero(integer);
const address = matching(/^0x[\da-f]{40}$/i, 'an address: 0x and 40 hex digits');
const hash = matching(/^0x[\da-f]{64}$/i, '0x and 64 hex digits');
const bytes = matching(/^(0x(?:[\da-f][\da-f])*)?$/i, '0x and an even number of hex digits');

/** Hex with or without 0x, returned with 0x and padded to `digits`. */
function padded(decode: Decoder<string>, digits: number): Decoder<string> {
  return (value, path, notes) => {
    const decoded = decode(value, path, notes);
    return decoded === undefined ? undefined : `0x${decoded.replace('0x', '').padStart(digits, '0')}`;
  };
}

const timingFields = {
  epochlength: count,
  blockperiodseconds: count,
  emptyblockperiodseconds: integer,
  requesttimeoutseconds: count,
  validatorcontractaddress: nonZero(address),
};

export const bftFields = { ...timingFields, policy: count, ceil2Nby3Block: integer };

const qbftFields = {
  blockReward: quantity(256n),
  beneficiaryMode: string,
  miningBeneficiary: address,
  validatorselectionmode: nonZero(string),
  validators: list(address),
  maxRequestTimeoutSeconds: integer,
};

const transition = struct(
  {
    block: integer,
    algorithm: nonZero(string),
    ...timingFields,
    ...qbftFields,
    contractsizelimit: count,
    transactionSizeLimit: count,
    'miner.gaslimit': count,
    enhancedPermissioningEnabled: boolean,
    privacyEnhancementsEnabled: boolean,
    privacyPrecompileEnabled: boolean,
    gasPriceEnabled: boolean,
    '2FPlus1Enabled': boolean,
  },
  { block: '0' },
);

/** Ethereum forks in the order in which they must activate. */
export const forkFields = {
  homesteadBlock: integer,
  daoForkBlock: integer,
  eip150Block: integer,
  eip155Block: integer,
  eip158Block: integer,
  byzantiumBlock: integer,
  constantinopleBlock: integer,
  petersburgBlock: integer,
  istanbulBlock: integer,
  muirGlacierBlock: integer,
  berlinBlock: integer,
};

export const configFields = {
  chainId: integer,
  ...forkFields,
  daoForkSupport: nonZero(boolean),
  eip150Hash: nonZero(hash),
  yoloV3Block: integer,
  ewasmBlock: integer,
  catalystBlock: integer,
  ethash: struct({}),
  clique: struct({ period: count, epoch: count, allowedFutureBlockTime: count }),
  istanbul: struct({ epoch: count, policy: count, ceil2Nby3Block: integer, testQBFTBlock: integer }),
  ibft: struct(bftFields),
  qbft: struct({ ...bftFields, ...qbftFields }),
  transitions: list(transition),
  isQuorum: boolean,
  txnSizeLimit: count,
  maxCodeSize: count,
  maxCodeSizeChangeBlock: integer,
  maxCodeSizeConfig: list(struct({ block: integer, size: count }, { block: '0' })),
  qip714Block: integer,
  privacyEnhancementsBlock: integer,
  isMPS: nonZero(boolean),
  privacyPrecompileBlock: integer,
  enableGasPriceBlock: integer,
};

const word = padded(matching(/^(0x)?([\da-fA-F]{2}){0,32}$/, 'an even number of hex digits, at most 64'), 64);
const account = struct(
  { balance: quantity(256n), nonce: quantity(64n), code: bytes, storage: map(word, word), secretKey: bytes },
  { balance: '"0"' },
);

export const decodeConfig = struct(configFields);

export const decodeGenesis = struct(
  {
    config: decodeConfig,
    nonce: quantity(64n),
    timestamp: quantity(64n),
    extraData: bytes,
    gasLimit: nonZero(quantity(64n)),
    difficulty: quantity(256n),
    mixHash: hash,
    coinbase: address,
    alloc: map(padded(matching(/^(0x)?[\da-f]{40}$/i, 'an address of 40 hex digits as the key'), 40), account),
    number: nonZero(quantity(64n)),
    gasUsed: quantity(64n),
    parentHash: hash,
  },
  { gasLimit: '"0x47b760"', difficulty: '"0x1"', alloc: '{}' },
);

/** The gas limit of block 0 when genesis.json has 0, and the default of `--miner.gaslimit`. */
export const DEFAULT_GAS_LIMIT = 800_000_000;

export type ChainConfig = Decoded<typeof decodeConfig>;
export type Transition = Decoded<typeof transition>;
export type GenesisDocument = Decoded<typeof decodeGenesis>;
