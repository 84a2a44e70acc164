import { fieldOf } from '../log-criteria.ts';

export interface Call {
  method: string;
  params?: unknown;
}

export type Dependence =
  | { kind: 'none' }
  | { kind: 'always' }
  /** Private if the transaction is. */
  | { kind: 'receipt'; hash: unknown }
  /** Private if one of the emitters is. Even a public log differs: `logIndex` counts the private logs of its block. */
  | { kind: 'logs'; addresses: string[] }
  /** Private if the account is. `plain` marks calls that are also common for unused ordinary accounts. */
  | { kind: 'account'; addresses: string[]; plain: boolean };

const ADDRESS = /^0x[0-9a-f]{40}$/i;

export function dependenceOf({ method, params }: Call): Dependence {
  const [first, second] = Array.isArray(params) ? params : [];
  switch (method) {
    case 'eth_call':
    case 'eth_createAccessList':
      return account(fieldOf(first, 'to'), false);
    case 'eth_estimateGas': {
      const calldata = [...fieldOf(first, 'data'), ...fieldOf(first, 'input')];
      return account(
        fieldOf(first, 'to'),
        calldata.every((data) => !data || data === '0x'),
      );
    }
    case 'eth_getCode':
    case 'eth_getProof':
    case 'eth_getStorageAt':
    case 'eth_storageRoot':
      return account([first], false);
    case 'eth_getBalance':
      return account([first], true);
    case 'eth_getTransactionCount':
      // `pending` is served by the transaction pool, which has only the public state.
      return second === 'pending' ? { kind: 'none' } : account([first], true);
    case 'eth_getTransactionReceipt':
      return { kind: 'receipt', hash: first };
    case 'eth_getLogs':
    case 'eth_newFilter':
      return logs(first);
    case 'eth_subscribe':
      return first === 'logs' ? logs(second) : { kind: 'none' };
    case 'eth_getBlockReceipts':
    case 'eth_getContractPrivacyMetadata':
    case 'eth_getPrivateTransactionByHash':
    case 'eth_getPrivateTransactionReceipt':
    case 'eth_getQuorumPayload':
      return { kind: 'always' };
    default:
      return { kind: 'none' };
  }
}

/** Without an address, a call creates a contract in the public state or is refused by the node. */
function account(values: unknown[], plain: boolean): Dependence {
  const addresses = addressesIn(values);
  return addresses.length === 0 ? { kind: 'none' } : { kind: 'account', addresses, plain };
}

function logs(filter: unknown): Dependence {
  const lists = fieldOf(filter, 'address').map((value) => addressesIn([value].flat()));
  const matchesAny = lists.length === 0 || lists.some((list) => list.length === 0);
  return matchesAny ? { kind: 'always' } : { kind: 'logs', addresses: lists.flat() };
}

function addressesIn(values: unknown[]): string[] {
  return values.flatMap((value) => (typeof value === 'string' && ADDRESS.test(value) ? [value.toLowerCase()] : []));
}
