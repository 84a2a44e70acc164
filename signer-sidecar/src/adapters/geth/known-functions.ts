/** The functions whose effect a standard defines. A contract can give any of these names another meaning. */
import { FunctionFragment } from 'ethers';

export type Effect =
  | 'transfer'
  | 'mint'
  | 'burn'
  | 'allowance'
  | 'operator'
  | 'grant'
  | 'revoke'
  | 'owner'
  | 'renounce'
  | 'upgrade'
  /** The function gives nothing away, apart from the calls in its arguments. */
  | 'none';

/**
 * ERC-20, ERC-721, ERC-777, ERC-1155, ERC-1363, Permit2, AccessControl, AccessManager, Ownable, Pausable and the common
 * proxies. Readers rely on the parameters' names. `amount` is a token ID where the contract is an ERC-721 token.
 */
const SIGNATURES: Record<Effect, readonly string[]> = {
  transfer: [
    'transfer(address to, uint256 amount)',
    'transferFrom(address from, address to, uint256 amount)',
    'transferAndCall(address to, uint256 amount)',
    'transferAndCall(address to, uint256 amount, bytes data)',
    'transferFromAndCall(address from, address to, uint256 amount)',
    'transferFromAndCall(address from, address to, uint256 amount, bytes data)',
    'send(address to, uint256 amount, bytes data)',
    'operatorSend(address from, address to, uint256 amount, bytes data, bytes operatorData)',
    'transferFrom(address from, address to, uint160 amount, address token)',
    'safeTransferFrom(address from, address to, uint256 id)',
    'safeTransferFrom(address from, address to, uint256 id, bytes data)',
    'safeTransferFrom(address from, address to, uint256 id, uint256 count, bytes data)',
    'safeBatchTransferFrom(address from, address to, uint256[] id, uint256[] count, bytes data)',
  ],
  mint: ['mint(address to, uint256 amount)'],
  burn: ['burn(uint256 amount)', 'burn(uint256 amount, bytes data)', 'burnFrom(address from, uint256 amount)'],
  allowance: [
    'approve(address spender, uint256 amount)',
    'increaseAllowance(address spender, uint256 amount)',
    'increaseApproval(address spender, uint256 amount)',
    'approveAndCall(address spender, uint256 amount)',
    'approveAndCall(address spender, uint256 amount, bytes data)',
    'approve(address token, address spender, uint160 amount, uint48 expiration)',
    'permit(address owner, address spender, uint256 amount, uint256 deadline, uint8 v, bytes32 r, bytes32 s)',
  ],
  operator: [
    'setApprovalForAll(address spender, bool approved)',
    'setOperator(address spender, bool approved)',
    'authorizeOperator(address spender)',
  ],
  grant: ['grantRole(bytes32 role, address account)', 'grantRole(uint64 role, address account, uint32 executionDelay)'],
  revoke: [
    'revokeRole(bytes32 role, address account)',
    'renounceRole(bytes32 role, address account)',
    'revokeRole(uint64 role, address account)',
    'renounceRole(uint64 role, address account)',
  ],
  owner: [
    'transferOwnership(address newOwner)',
    'beginDefaultAdminTransfer(address newAdmin)',
    'changeAdmin(address newAdmin)',
    'changeProxyAdmin(address proxy, address newAdmin)',
  ],
  renounce: ['renounceOwnership()'],
  upgrade: [
    'upgradeTo(address implementation)',
    'upgradeToAndCall(address implementation, bytes data)',
    'upgrade(address proxy, address implementation)',
    'upgradeAndCall(address proxy, address implementation, bytes data)',
  ],
  none: [
    'multicall(bytes[] data)',
    'decreaseAllowance(address spender, uint256 amount)',
    'decreaseApproval(address spender, uint256 amount)',
    'revokeOperator(address spender)',
    ...['pause()', 'unpause()', 'acceptOwnership()', 'acceptDefaultAdminTransfer()'],
  ],
};

/** By selector. */
export const KNOWN_FUNCTIONS: ReadonlyMap<string, { fragment: FunctionFragment; effect: Effect }> = new Map(
  Object.entries(SIGNATURES).flatMap(([effect, signatures]) =>
    signatures
      .map((signature) => FunctionFragment.from(signature))
      .map((fragment) => [fragment.selector, { fragment, effect: effect as Effect }] as const),
  ),
);
