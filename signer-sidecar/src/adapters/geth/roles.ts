/** Plain reads of a contract's roles. Each returns undefined if the contract lacks the getter, and throws RpcError. */
import { Interface, id, toBeHex } from 'ethers';
import type { ChainClient } from './chain.ts';
import { readWord } from './token-units.ts';

const getters = new Interface([
  'function hasRole(bytes32,address)',
  'function getRoleMemberCount(bytes32)',
  'function getAccess(uint64,address)',
]);

/** AccessControl's roles are hex with 0x, and those of AccessManager are decimal. */
const isHex = (role: string): boolean => role.startsWith('0x');

/** A grant of AccessManager counts during its delay too, which its `hasRole` would deny. */
export async function holdsRole(
  chain: ChainClient,
  contract: string,
  role: string,
  account: string,
): Promise<boolean | undefined> {
  const data = getters.encodeFunctionData(isHex(role) ? 'hasRole' : 'getAccess', [role, account]);
  const word = await readWord(chain, contract, data);
  return word === undefined ? undefined : word !== 0n;
}

/** Only AccessControlEnumerable counts a role's holders. */
export async function countHolders(chain: ChainClient, contract: string, role: string): Promise<bigint | undefined> {
  return isHex(role) ? readWord(chain, contract, getters.encodeFunctionData('getRoleMemberCount', [role])) : undefined;
}

/** Returns the ID in the contract's public constant with this name. */
export async function declaredRole(chain: ChainClient, contract: string, name: string): Promise<string | undefined> {
  const word = await readWord(chain, contract, id(`${name}()`).slice(0, 10));
  return word === undefined ? undefined : toBeHex(word, 32);
}
