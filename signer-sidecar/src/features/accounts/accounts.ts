import { successionOf } from '@quorum-operator/common/api/key-succession.ts';
import type { GatewayConfig, SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { refuseMistypedAddress } from '../../base/checksum.ts';
import { invalidParams, throwDatabaseError } from '../../base/errors.ts';
import { joinLineages, type RotatedKey, readRotatedKeys } from './lineages.ts';

export interface Account {
  name: string;
  /** Lower case. */
  address: string;
  /** CKA_ID, hex. */
  keyId: string;
  /** Name of the account whose key this one replaces. */
  succeeds?: string;
  /** A retired account accepts no new requests. Its pending transactions are still completed. */
  retired?: boolean;
  /** Copies of its key may exist outside the HSM. */
  imported?: boolean;
  /** The imported key may be exportable under a wrapping key. */
  exportable?: boolean;
  /** Other programs sign with its key, so a nonce that the records do not explain does not freeze it. */
  usedElsewhere?: boolean;
}

export class Accounts {
  readonly #byAddress: Map<string, Account>;
  #rotated: readonly RotatedKey[] = [];

  constructor(accounts: SignerConfig['accounts']) {
    const list = accounts.map(({ name, address, keyId, succeeds, retired, imported, exportable, usedElsewhere }) => {
      return {
        name,
        address: address.toLowerCase(),
        keyId,
        ...(succeeds ? { succeeds } : {}),
        ...(retired ? { retired } : {}),
        ...(imported ? { imported } : {}),
        ...(exportable ? { exportable } : {}),
        ...(usedElsewhere ? { usedElsewhere } : {}),
      };
    });
    this.#byAddress = new Map(list.map((account) => [account.address, account]));
  }

  /** Omits retired accounts. */
  list(): Account[] {
    return this.all().filter(({ retired }) => !retired);
  }

  all(): Account[] {
    return [...this.#byAddress.values()];
  }

  /** Adds the keys of rotated accounts that only the database knows. They count as retired, because this gateway cannot use them. */
  known(): Account[] {
    const others = this.#rotated.filter(({ address }) => !this.#byAddress.has(address));
    return [...this.all(), ...others.map(({ name, address, keyId }) => ({ name, address, keyId, retired: true }))];
  }

  /** Returns all known keys of the account, including its own. */
  lineage({ address }: Pick<Account, 'address'>): Account[] {
    const addresses = this.#rotated.find((key) => key.address === address)?.lineage ?? [address];
    return this.known().filter((key) => addresses.includes(key.address));
  }

  /**
   * Returns the keys that may pay for the account, oldest first. Two keys in use pay for each other only while the spec
   * says so, so that removing a mistaken `succeeds` stops it.
   */
  payers(account: Account): Account[] {
    const declared = (key: Account): Account[] => successionOf(this.all(), key).filter(({ retired }) => !retired);
    return [account, ...this.lineage(account)].map(declared).find((keys) => keys.length > 0) ?? [];
  }

  async readLineages(queries: Queries): Promise<void> {
    this.#rotated = await readRotatedKeys(queries, [...this.#byAddress.keys()]);
  }

  /** Finds the key of a stored record, which a gateway with a newer configuration may have written. Throws RpcError. */
  async find(queries: Queries, address: string): Promise<Account | undefined> {
    const lookUp = (): Account | undefined => this.known().find((key) => key.address === address);
    if (lookUp() === undefined) {
      await this.readLineages(queries).catch(throwDatabaseError);
    }
    return lookUp();
  }

  /** Throws RpcError -32602 naming the request's `field` and listing the available accounts. */
  get(address: string, field = 'from'): Account {
    const account = this.#byAddress.get(address.toLowerCase());
    if (account !== undefined && !account.retired) return account;
    const addresses = this.list().map((each) => each.address);
    const problem =
      account === undefined ? 'not an account of this signer' : 'a retired account and can no longer sign';
    throw invalidParams(`${field}: ${address} is ${problem}`, {
      reason: account === undefined ? 'unknown_account' : 'retired_account',
      account: address.toLowerCase(),
      field,
      accounts: addresses,
      action: `Use one of ${addresses.join(', ')} (eth_accounts lists them).`,
    });
  }
}

/** The database binds the account to another chain, where its signatures could be replayed. */
export class AccountBoundElsewhereError extends Error {
  override name = 'AccountBoundElsewhereError';
}

/** Registers the accounts and their lineages in the database, and checks that existing ones are bound to this chain. */
export async function bindAccounts(store: Store, accounts: Accounts, chain: GatewayConfig['chain']): Promise<void> {
  // An outdated gateway cannot write, but its reads must cover the rotated keys too.
  await accounts.readLineages(store);
  const configurations = [`${chain.genesisSha256}/${chain.configHash}`, ...(chain.earlier ?? [])];
  for (const account of accounts.all()) {
    await store.query(
      `INSERT INTO accounts (address, name, key_id, chain_id, genesis_sha256, config_hash)
       VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (address) DO NOTHING`,
      [account.address, account.name, account.keyId, chain.chainId, chain.genesisSha256, chain.configHash],
    );
    const [known] = await store.query<{ chain_id: string | number; genesis_sha256: string; config_hash: string }>(
      'SELECT chain_id, genesis_sha256, config_hash FROM accounts WHERE address = $1',
      [account.address],
    );
    const same =
      known !== undefined &&
      Number(known.chain_id) === chain.chainId &&
      configurations.includes(`${known.genesis_sha256}/${known.config_hash}`);
    if (!same) {
      throw new AccountBoundElsewhereError(
        `account ${account.address} belongs to chain ${known?.chain_id} (configuration ${known?.config_hash}), ` +
          `but this node is on chain ${chain.chainId} (configuration ${chain.configHash}). ` +
          'Add a new key for the new chain to spec.keys of the HsmSigner.',
      );
    }
  }
  for (const { address, succeeds } of accounts.all()) {
    const predecessor = accounts.all().find(({ name }) => name === succeeds);
    if (predecessor !== undefined) await joinLineages(store, predecessor.address, address);
  }
  await accounts.readLineages(store);
}

export function isNamed(account: Account, nameOrAddress: string | undefined): boolean {
  return account.name === nameOrAddress || account.address === nameOrAddress?.toLowerCase();
}

/** @throws RpcError that lists the accounts */
export function namedAccount(list: readonly Account[], nameOrAddress: string | undefined): Account {
  if (nameOrAddress === undefined && list.length === 1) return list[0]!;
  refuseMistypedAddress(nameOrAddress, 'account');
  const found = list.find((account) => isNamed(account, nameOrAddress));
  if (found !== undefined) return found;
  const names = list.map(({ name }) => name).join(', ');
  throw invalidParams(`account: ${nameOrAddress === undefined ? 'is required' : 'is not an account of this signer'}`, {
    field: 'account',
    accounts: list.map(({ name, address: own }) => ({ name, address: own })),
    action: `Use one of ${names} (GET /v1/accounts lists them).`,
  });
}
