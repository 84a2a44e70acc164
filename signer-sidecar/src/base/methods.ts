/** The allowlist of JSON-RPC methods. Scopes select from this list and cannot grant a method outside it. */
import { methodNotExposed, type RpcError } from './errors.ts';
import { REFUSALS } from './method-refusals.ts';

const reads: Record<string, readonly string[]> = {
  eth: [
    'blockNumber',
    'call',
    'chainId',
    'coinbase',
    'createAccessList',
    'estimateGas',
    'feeHistory',
    'gasPrice',
    'getBalance',
    'getBlockByHash',
    'getBlockByNumber',
    'getBlockReceipts',
    'getBlockTransactionCountByHash',
    'getBlockTransactionCountByNumber',
    'getCode',
    'getContractPrivacyMetadata',
    'getFilterChanges',
    'getFilterLogs',
    'getHeaderByHash',
    'getHeaderByNumber',
    'getLogs',
    'getPSI',
    'getPrivacyPrecompileAddress',
    'getPrivateTransactionByHash',
    'getPrivateTransactionReceipt',
    'getProof',
    'getQuorumPayload',
    'getRawTransactionByBlockHashAndIndex',
    'getRawTransactionByBlockNumberAndIndex',
    'getRawTransactionByHash',
    'getStorageAt',
    'getTransactionByBlockHashAndIndex',
    'getTransactionByBlockNumberAndIndex',
    'getTransactionByHash',
    'getTransactionCount',
    'getTransactionReceipt',
    'getUncleByBlockHashAndIndex',
    'getUncleByBlockNumberAndIndex',
    'getUncleCountByBlockHash',
    'getUncleCountByBlockNumber',
    'hashrate',
    'maxPriorityFeePerGas',
    'mining',
    'newBlockFilter',
    'newFilter',
    'newPendingTransactionFilter',
    'protocolVersion',
    'sendRawTransaction',
    'storageRoot',
    'subscribe',
    'syncing',
    'uninstallFilter',
    'unsubscribe',
  ],
  net: ['listening', 'peerCount', 'version'],
  web3: ['clientVersion', 'sha3'],
  txpool: ['content', 'inspect', 'status'],
  istanbul: [
    'candidates',
    'getSignersFromBlock',
    'getSignersFromBlockByHash',
    'getSnapshot',
    'getSnapshotAtHash',
    'getValidators',
    'getValidatorsAtHash',
    'isValidator',
    'nodeAddress',
    'status',
  ],
  quorumPermission: [
    'acctList',
    'connectionAllowed',
    'getOrgDetails',
    'nodeList',
    'orgList',
    'roleList',
    'transactionAllowed',
  ],
  rpc: ['modules'],
};

/** Handled by the gateway and never by geth, which has no accounts or keys. */
export const LOCAL_METHODS = [
  'eth_accounts',
  'eth_sendTransaction',
  'eth_signTransaction',
  'eth_sign',
  'personal_sign',
  'eth_signTypedData_v4',
] as const;
export type LocalMethod = (typeof LOCAL_METHODS)[number];

/** Handled together with Tessera. See forward/private-route.ts. */
export const PRIVATE_METHODS = [
  'eth_sendRawPrivateTransaction',
  'door_storePayload',
  'door_holdsPayload',
  'door_payloadParties',
] as const;
export type PrivateMethod = (typeof PRIVATE_METHODS)[number];

const passed = new Set(Object.entries(reads).flatMap(([module, names]) => names.map((name) => `${module}_${name}`)));
const local = new Set<string>(LOCAL_METHODS);
const privates = new Set<string>(PRIVATE_METHODS);

/** Served by this pod's node if `spec.rpc.tracing` enables it, and never forwarded unchanged. */
export const TRACE_METHOD = 'debug_traceTransaction';

/** The page that tools/src/generate/methods.ts writes from this file. */
export const METHODS_PAGE = 'docs/reference/methods.md';

/** Over HTTP the gateway keeps these filters, see filters/filters.ts. Over a WebSocket the node does. */
const filterMethods = new Set([
  'eth_getFilterChanges',
  'eth_getFilterLogs',
  'eth_newBlockFilter',
  'eth_newFilter',
  'eth_newPendingTransactionFilter',
  'eth_uninstallFilter',
]);

export function isFilterMethod(method: string): boolean {
  return filterMethods.has(method);
}

export function needsWebSocket(method: string): boolean {
  return method === 'eth_subscribe' || method === 'eth_unsubscribe';
}

export function refuseOverHttp(method: string): RpcError {
  return methodNotExposed(
    method,
    'subscriptions require a WebSocket',
    'Poll with eth_newFilter or eth_getLogs, or connect to the same address with wss://.',
  );
}

export const PASSED_METHODS: readonly string[] = [...passed];

/** Reads of public state, and public transactions. A tenant's gateway keeps its users' filters itself. */
export const TENANT_METHODS: readonly string[] = PASSED_METHODS.filter(
  (method) =>
    /^(eth_|web3_|net_(version|listening))/.test(method) &&
    !/Priva|PSI|QuorumPayload|coinbase|mining|hashrate/.test(method) &&
    !isFilterMethod(method),
);

export type MethodKind =
  | { kind: 'local'; method: LocalMethod }
  | { kind: 'private'; method: PrivateMethod }
  | { kind: 'passed' }
  | { kind: 'trace' }
  | { kind: 'refused'; error: RpcError };

/** Whether a method neither changes state nor signs. A ticket allows only such methods. */
export function isReadOnly(method: string): boolean {
  return method === 'eth_accounts' || (passed.has(method) && method !== 'eth_sendRawTransaction');
}

export function methodKind(method: string): MethodKind {
  if (local.has(method)) return { kind: 'local', method: method as LocalMethod };
  if (privates.has(method)) return { kind: 'private', method: method as PrivateMethod };
  if (passed.has(method)) return { kind: 'passed' };
  if (method === TRACE_METHOD) return { kind: 'trace' };
  return { kind: 'refused', error: refusal(method) };
}

function refusal(method: string): RpcError {
  const known = REFUSALS.find(({ methods }) => methods.test(method));
  if (known !== undefined) return methodNotExposed(method, known.why, known.action);
  const module = method.slice(0, Math.max(method.indexOf('_'), 0));
  if (module === 'debug' || module === 'trace') {
    return methodNotExposed(
      method,
      `the only tracing or debugging method is ${TRACE_METHOD}`,
      `Trace one transaction at a time, on a member with spec.rpc.tracing.enabled. See ${METHODS_PAGE}.`,
    );
  }
  if (!Object.hasOwn(reads, module)) {
    return methodNotExposed(method, 'unknown namespace', `Use one of ${Object.keys(reads).join(', ')}.`);
  }
  return methodNotExposed(
    method,
    'it is not on the list of exposed methods',
    `See ${METHODS_PAGE} in quorum-operator for the exposed methods.`,
  );
}

/** Unknown methods become `other`, so that clients cannot create metric series. */
export function methodLabel(method: string): string {
  return passed.has(method) || local.has(method) || privates.has(method) || method === TRACE_METHOD ? method : 'other';
}
