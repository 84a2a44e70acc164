import { ISTANBUL_MIX_HASH } from '@quorum-operator/common/ethereum/genesis.ts';
import { CHAIN_ID } from '@quorum-operator/tools/goquorum/local-network.ts';
import { AbiCoder, dataSlice, encodeRlp, toBeHex, toQuantity, Wallet, ZeroHash } from 'ethers';

export const VALIDATOR_CONTRACT = '0x0000000000000000000000000000000000008888';

/** Room for an ABI-encoded list of eight addresses. */
const WORDS = 10;
/** Lets one transaction run for several seconds. */
const GAS_LIMIT = 300_000_000;
const FORKS = ['homestead', 'eip150', 'eip155', 'eip158', 'byzantium', 'constantinople', 'petersburg', 'istanbul'];

const encoded = (validators: readonly string[]): string =>
  AbiCoder.defaultAbiCoder().encode(['address[]'], [validators]);
const push = (value: number): string => `61${value.toString(16).padStart(4, '0')}`;
const eachWord = (code: (slot: string, offset: string) => string): string =>
  Array.from({ length: WORDS }, (_, index) => code(push(index), push(32 * index))).join('');

/** A call with a bare selector, such as `getValidators()`, returns the stored words. Any other call stores its data. */
function contractCode(): string {
  const store = `${eachWord((slot, offset) => `${offset}35${slot}55`)}00`;
  const load = `5b${eachWord((slot, offset) => `${slot}54${offset}52`)}${push(32 * WORDS)}6000f3`;
  return `0x36600414${push(8 + store.length / 2)}57${store}${load}`;
}

export interface ContractGenesis {
  /** The validators that the contract starts with. */
  readonly selected: readonly string[];
  /** The validators in extraData, for a chain that starts with votes. */
  readonly voted?: readonly string[] | undefined;
  /** Defaults to contract mode from block 0. */
  readonly transitions?: readonly object[] | undefined;
}

export const toContract = (block: number): object => ({
  block,
  validatorselectionmode: 'contract',
  validatorcontractaddress: VALIDATOR_CONTRACT,
});

/** A QBFT genesis with one block per second and a validator contract that anyone may change. */
export function contractGenesis({ selected, voted = [], transitions = [toContract(0)] }: ContractGenesis): string {
  const words = Array.from({ length: selected.length + 2 }, (_, index) => [
    toBeHex(index, 32),
    dataSlice(encoded(selected), 32 * index, 32 * index + 32),
  ]);
  return JSON.stringify({
    config: {
      chainId: CHAIN_ID,
      ...Object.fromEntries(FORKS.map((fork) => [`${fork}Block`, 0])),
      isQuorum: true,
      qbft: { blockperiodseconds: 1, requesttimeoutseconds: 3, maxRequestTimeoutSeconds: 15 },
      transitions,
    },
    extraData: encodeRlp([ZeroHash, [...voted], [], '0x', []]),
    gasLimit: toQuantity(GAS_LIMIT),
    difficulty: '0x1',
    mixHash: ISTANBUL_MIX_HASH,
    alloc: { [VALIDATOR_CONTRACT]: { balance: '0', code: contractCode(), storage: Object.fromEntries(words) } },
  });
}

/** Signs a transaction that replaces the contract's validators. */
export function selectValidators(validators: readonly string[]): Promise<string> {
  const call = { to: VALIDATOR_CONTRACT, data: encoded(validators), gasLimit: 500_000, gasPrice: 0 };
  return Wallet.createRandom().signTransaction({ ...call, type: 0, chainId: CHAIN_ID, nonce: 0 });
}

/**
 * Like `selectValidators`, but every node except `proposer` keeps the previous set in its consensus until it restarts.
 *
 * GoQuorum reads the contract only at the second request for a block's snapshot (consensus/istanbul/backend/engine.go).
 * The miner usually asks first, but not while it is still building its own version of that block. This transaction
 * keeps those miners busy: it loops until it runs out of gas, unless the block's coinbase is `proposer`.
 */
export function selectWhileMinersAreBusy(validators: readonly string[], proposer: string): Promise<string> {
  const list = encoded(validators).slice(2);
  const size = push(list.length / 2);
  // The loop starts at byte 27, the call of the contract at byte 37, and the list at byte 82.
  const loopUnlessProposer = `4173${proposer.slice(2)}14${push(37)}575b6000802050${push(27)}56`;
  const call = `5b${size}${push(82)}60003960006000${size}6000600073${VALIDATOR_CONTRACT.slice(2)}5af100`;
  const creation = { data: `0x${loopUnlessProposer}${call}${list}`, gasLimit: 0.9 * GAS_LIMIT, gasPrice: 0 };
  return Wallet.createRandom().signTransaction({ ...creation, type: 0, chainId: CHAIN_ID, nonce: 0 });
}
