import { CHAIN_ID, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import type { DifferenceId } from '@quorum-operator/tools/generate/method-differences.ts';
import { Interface, id, toQuantity, ZeroHash } from 'ethers';

/** Addresses and hashes on the test chain. The node and the gateway both have the key of `from`. */
export interface ChainFixture {
  from: string;
  token: string;
  privateToken: string;
  /** Hash of the token's deployment. `raw`, `block` and `blockHash` refer to it too. */
  hash: string;
  raw: string;
  block: string;
  blockHash: string;
  privateHash: string;
  /** Hash of a transaction that loops until it runs out of gas. */
  loopHash: string;
  /** Signed transactions that are never valid. */
  rawWithPrice: string;
  rawPrivate: string;
}

export interface Case {
  /** The request. A string is sent verbatim. */
  body: unknown;
  /** Each call has a new result, such as a hash or an id, so only the form of the result is compared. */
  fresh?: true;
  /** Send only as a single HTTP request, not in a batch or over a WebSocket. */
  alone?: true;
  /** A documented difference. `gives` must match the gateway's response as JSON. */
  differs?: { id: DifferenceId; gives: RegExp };
}

const erc20 = new Interface(['function balanceOf(address)', 'function transfer(address, uint256)']);
const NOBODY = `0x${'cc'.repeat(20)}`;
const MISTYPED = '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAee';
const UNKNOWN = id('unknown');
const error = (code: number) => new RegExp(`"error":{"code":${code},`);
const [INVALID, NOT_FOUND, MALFORMED] = [error(-32602), error(-32601), error(-32600)];
const HEX = /"result":"0x[0-9a-f]+"/;

const same = (method: string, ...params: unknown[]): Case => ({ body: rpc(method, params) });
const fresh = (method: string, ...params: unknown[]): Case => ({ ...same(method, ...params), fresh: true });
const differs = (difference: DifferenceId, gives: RegExp, one: Case): Case => ({
  ...one,
  differs: { id: difference, gives },
});
const alone = (body: unknown): Case => ({ body, alone: true });

const WITHOUT_PARAMS = [
  'eth_blockNumber eth_chainId eth_coinbase eth_gasPrice eth_getPSI eth_getPrivacyPrecompileAddress eth_hashrate',
  'eth_maxPriorityFeePerGas eth_mining eth_protocolVersion eth_syncing net_listening net_peerCount net_version rpc_modules',
  'istanbul_candidates istanbul_nodeAddress txpool_content txpool_inspect txpool_status web3_clientVersion',
  'quorumPermission_acctList quorumPermission_connectionAllowed quorumPermission_getOrgDetails quorumPermission_nodeList',
  'quorumPermission_orgList quorumPermission_roleList quorumPermission_transactionAllowed',
].flatMap((line) => line.split(' '));

function reads({ from, token, privateToken, hash, block, blockHash, privateHash }: ChainFixture): Case[] {
  const each = (methods: string, ...variants: unknown[][]) =>
    methods.split(' ').flatMap((method) => variants.map((params) => same(method, ...params)));
  return [
    ...WITHOUT_PARAMS.map((method) => same(method)),
    ...each(
      'eth_getBalance eth_getCode eth_getTransactionCount eth_storageRoot',
      [token, block],
      [privateToken, 'latest'],
      [from, '0xffffff'],
      ['0x1'],
      [],
    ),
    ...each('eth_getBlockByNumber', [block, true], ['earliest', false], ['0xffffff', false], [1, false]),
    ...each('eth_getBlockByHash', [blockHash, true], [UNKNOWN, false]),
    ...each(
      'eth_getBlockReceipts eth_getBlockTransactionCountByNumber eth_getHeaderByNumber eth_getUncleCountByBlockNumber',
      [block],
    ),
    ...each('istanbul_getSignersFromBlock istanbul_getSnapshot istanbul_getValidators istanbul_isValidator', [block]),
    ...each(
      'eth_getBlockTransactionCountByHash eth_getHeaderByHash eth_getUncleCountByBlockHash',
      [blockHash],
      [UNKNOWN],
    ),
    ...each(
      'istanbul_getSignersFromBlockByHash istanbul_getSnapshotAtHash istanbul_getValidatorsAtHash',
      [blockHash],
      [UNKNOWN],
    ),
    ...each(
      'eth_getRawTransactionByBlockHashAndIndex eth_getTransactionByBlockHashAndIndex eth_getUncleByBlockHashAndIndex',
      [blockHash, '0x0'],
    ),
    ...each(
      'eth_getRawTransactionByBlockNumberAndIndex eth_getTransactionByBlockNumberAndIndex eth_getUncleByBlockNumberAndIndex',
      [block, '0x0'],
    ),
    ...each(
      'eth_getRawTransactionByHash eth_getTransactionByHash eth_getTransactionReceipt',
      [hash],
      [privateHash],
      [UNKNOWN],
      ['0x1'],
    ),
    ...each('eth_getPrivateTransactionByHash eth_getPrivateTransactionReceipt', [UNKNOWN]),
    ...each(
      'eth_getLogs',
      [{ fromBlock: '0x0' }],
      [{ blockHash, address: token }],
      [{ blockHash: UNKNOWN }],
      [{ topics: [1] }],
    ),
    same('eth_getStorageAt', token, '0x1', block),
    same('eth_getProof', token, ['0x1'], block),
    same('eth_getContractPrivacyMetadata', privateToken),
    same('eth_getQuorumPayload', `0x${'00'.repeat(64)}`),
    same('eth_feeHistory', '0x1', block, []),
    same('istanbul_status', '0x1', block),
    same('web3_sha3', '0x01'),
  ];
}

function calls({ from, token, privateToken, block }: ChainFixture): Case[] {
  const balance = erc20.encodeFunctionData('balanceOf', [from]);
  const tooMuch = erc20.encodeFunctionData('transfer', [NOBODY, 10n ** 20n]);
  const both = (fields: object) => [same('eth_call', fields, 'latest'), same('eth_estimateGas', fields)];
  return [
    ...both({ to: token, data: balance }),
    ...both({ to: privateToken, data: balance }),
    ...both({ from, to: token, data: tooMuch }),
    ...both({ to: token, data: '0x12345678' }),
    ...both({ from, to: NOBODY, value: '0x1' }),
    ...both({ to: '0x1' }),
    same('eth_call', { to: token, data: balance }, '0xffffff'),
    same(
      'eth_createAccessList',
      { from, to: token, data: balance, gas: '0x20000', gasPrice: '0x0', nonce: '0x0' },
      block,
    ),
    ...both({ to: token, input: balance }).map((one) => differs('input', HEX, one)),
    ...both({ to: token, input: balance, data: tooMuch }).map((one) => differs('input', INVALID, one)),
    ...both({ data: '0x5f' }).map((one) => differs('evmVersion', /invalid opcode.*evmVersion/, one)),
    same('eth_call', { to: privateToken, data: balance, privateFor: [], overwrite: false }, 'latest'),
    differs('privateCall', INVALID, same('eth_call', { to: token, data: balance, privatefor: [] }, 'latest')),
    differs(
      'tokenEstimate',
      HEX,
      same('eth_estimateGas', { from, to: token, data: erc20.encodeFunctionData('transfer', [NOBODY, 0]) }),
    ),
    differs('privateEstimate', HEX, same('eth_estimateGas', { from, to: privateToken, data: balance, privateFor: [] })),
  ];
}

/** Parameters that GoQuorum ignores or misreads. */
function misread({ from, token, hash, block }: ChainFixture): Case[] {
  const call = { to: token, data: erc20.encodeFunctionData('balanceOf', [from]) };
  const logs = (criteria: object) => same('eth_getLogs', criteria);
  const trace = (options: object) => same('debug_traceTransaction', hash, { tracer: 'callTracer', ...options });
  return [
    differs('pendingBlock', /"logIndex"/, logs({ fromBlock: '0x0', toBlock: 'pending' })),
    differs('pendingBlock', HEX, same('eth_storageRoot', token, 'pending')),
    differs('pendingBlock', /"result":true/, same('istanbul_isValidator', 'pending')),
    differs('finalBlock', HEX, same('eth_call', call, 'safe')),
    differs('finalBlock', /"hash"/, same('eth_getBlockByNumber', 'finalized', false)),
    differs('futureBlock', error(-32000), logs({ fromBlock: '0x0', toBlock: '0xffffff' })),
    differs('futureBlock', /unknown block/, same('istanbul_isValidator', '0xffffff')),
    differs('noLogs', INVALID, logs({ toBlock: '0x0' })),
    differs('noLogs', INVALID, logs({ blockHash: ZeroHash })),
    differs('noLogs', INVALID, logs({ fromBlock: '0x0', topics: Array(5).fill(null) })),
    logs({ fromBlock: block, toBlock: '0x0' }),
    differs('unknownField', INVALID, logs({ from: '0x0' })),
    differs('unknownField', INVALID, same('eth_call', { ...call, form: from }, 'latest')),
    differs('unknownField', INVALID, trace({ overrides: {} })),
    differs('checksum', INVALID, same('eth_getBalance', MISTYPED, 'latest')),
    differs('override', INVALID, same('eth_call', call, 'latest', { [token]: { code: '0x' } })),
    same('eth_call', call, 'latest', {}),
    differs('callFields', INVALID, same('eth_call', { ...call, chainId: '0x1' }, 'latest')),
    differs('callFields', INVALID, same('eth_estimateGas', { ...call, maxFeePerGas: '0x1' })),
    differs('gasLimit', error(-32000), same('eth_call', { ...call, gasLimit: '0x1' }, 'latest')),
    differs('slot', INVALID, same('eth_getStorageAt', token, '10', block)),
    differs('tracerConfig', INVALID, trace({ tracerConfig: { withLog: true } })),
  ];
}

function signing({ from, token, privateToken, raw, rawWithPrice, rawPrivate }: ChainFixture): Case[] {
  const fields = { from, to: NOBODY, gas: '0x5208', gasPrice: '0x0', nonce: '0x63' };
  const sign = (changes: object) => same('eth_signTransaction', { ...fields, ...changes });
  const send = (changes: object) => same('eth_sendTransaction', { ...fields, ...changes });
  const signed = /"0xf8[0-9a-f]+"/;
  const typed = {
    types: { EIP712Domain: [{ name: 'chainId', type: 'uint256' }], A: [{ name: 'a', type: 'uint8' }] },
    primaryType: 'A',
    domain: { chainId: CHAIN_ID },
    message: { a: 1 },
  };
  return [
    same('eth_accounts'),
    same('eth_sign', from, '0x1234'),
    differs('signedShape', signed, sign({})),
    differs('signedShape', signed, sign({ to: undefined, data: '0x00', gas: '0x20000' })),
    differs('defaults', signed, sign({ gas: undefined, gasPrice: undefined })),
    differs('gasLimit', signed, sign({ gas: undefined, gasLimit: '0x5208' })),
    differs('gasLimit', INVALID, sign({ gasLimit: '0x6000' })),
    differs('unknownField', INVALID, sign({ colour: 'blue' })),
    differs('wording', INVALID, sign({ to: '0x1' })),
    differs('invalidTransaction', INVALID, sign({ nonce: undefined })),
    differs('invalidTransaction', INVALID, sign({ from: NOBODY })),
    differs('invalidTransaction', INVALID, same('eth_sign', NOBODY, '0x12')),
    differs('publicToPrivate', INVALID, sign({ to: privateToken })),
    differs(
      'privateSigned',
      /"0xf8(?![0-9a-f]*c0ffeec0ffee)/,
      sign({ to: undefined, data: '0xc0ffeec0ffee', gas: '0x20000', privateFor: [] }),
    ),
    differs('personalSign', HEX, same('personal_sign', '0x1234', from)),
    differs('gatewayMethod', HEX, same('eth_signTypedData_v4', from, typed)),
    differs('notOffered', NOT_FOUND, same('door_storePayload')),
    differs('notOffered', NOT_FOUND, same('door_holdsPayload')),
    differs('notOffered', NOT_FOUND, same('door_payloadParties')),
    send({ nonce: '0x0' }),
    send({
      nonce: undefined,
      gas: undefined,
      to: token,
      data: erc20.encodeFunctionData('transfer', [NOBODY, 10n ** 20n]),
    }),
    send({ nonce: undefined, gas: '0x1' }),
    send({ nonce: undefined, value: '0x1' }),
    differs('gasPrice', /price.* 0/i, send({ nonce: undefined, gasPrice: '0x1' })),
    same('eth_sendRawTransaction', raw),
    same('eth_sendRawTransaction', '0x1234'),
    differs('wording', INVALID, same('eth_sendRawTransaction', 'xyz')),
    differs('gasPrice', /price.* 0/i, same('eth_sendRawTransaction', rawWithPrice)),
    differs('rawPrivate', INVALID, same('eth_sendRawTransaction', rawPrivate)),
    differs('wording', INVALID, same('eth_sendRawPrivateTransaction', 'xyz', { privateFor: [] })),
    // These come last, because they change the transaction pool.
    { ...fresh('eth_sendTransaction', { from, to: NOBODY }), alone: true },
    differs('nonceAhead', /nonce too high/, { ...send({ nonce: toQuantity(999) }), alone: true }),
  ];
}

function filters({ token, blockHash }: ChainFixture): Case[] {
  return [
    fresh('eth_newBlockFilter'),
    fresh('eth_newPendingTransactionFilter'),
    fresh('eth_newFilter', { address: [token], fromBlock: '0x1', topics: [null, [UNKNOWN]] }),
    fresh('eth_newFilter', { blockHash }),
    fresh('eth_newFilter', { fromBlock: 'latest', toBlock: 'pending' }),
    same('eth_newFilter', { fromBlock: '0x2', toBlock: '0x1' }),
    same('eth_newFilter', { toBlock: '0x1' }),
    same('eth_newFilter', { address: '0x12' }),
    differs('wording', INVALID, same('eth_newFilter', { fromBlock: '0x01' })),
    ...['eth_getFilterChanges', 'eth_getFilterLogs', 'eth_uninstallFilter'].map((method) => same(method, '0x1')),
    differs('wording', INVALID, same('eth_getFilterChanges')),
    differs('subscribeOverHttp', NOT_FOUND, alone(rpc('eth_subscribe', ['newHeads']))),
    differs('subscribeOverHttp', NOT_FOUND, alone(rpc('eth_unsubscribe', ['0x1']))),
  ];
}

function traces({ hash, privateHash, loopHash }: ChainFixture): Case[] {
  const trace = (...params: unknown[]) => same('debug_traceTransaction', ...params);
  const tracers = ['call', 'prestate', '4byte', 'noop', 'opcount', 'unigram', 'bigram', 'trigram', 'evmdis'];
  return [
    ...tracers.map((name) => trace(hash, { tracer: `${name}Tracer`, timeout: '60s' })),
    trace(hash, { disableMemory: true }),
    trace(loopHash, { disableMemory: true, disableStack: true, limit: 5 }),
    trace(UNKNOWN),
    differs(
      'traceScript',
      INVALID,
      trace(hash, { tracer: '{step: function() {}, fault: function() {}, result: function() { return 1 }}' }),
    ),
    differs('traceMemory', /^(?!.*"memory").*"structLogs"/, trace(hash)),
    differs('traceMemory', INVALID, trace(hash, { disableMemory: false })),
    differs(
      'traceSize',
      error(-32005),
      alone(rpc('debug_traceTransaction', [loopHash, { disableMemory: true, disableStack: true }])),
    ),
    differs('tracePrivate', INVALID, trace(privateHash, { tracer: 'callTracer' })),
  ];
}

function envelopes({ block }: ChainFixture): Case[] {
  const call = rpc('eth_chainId');
  return [
    ...['text', null, -1].map((callId) => ({ body: { ...call, id: callId } })),
    alone('{"jsonrpc":"2.0","id":18446744073709551615,"method":"eth_chainId"}'),
    { body: { ...call, params: undefined } },
    { body: { ...call, params: { a: 1 } } },
    same('eth_chainId', 'more'),
    differs('wording', error(-32700), alone('{"a"}')),
    differs('wording', MALFORMED, alone([])),
    differs('wording', MALFORMED, alone({ jsonrpc: '2.0', id: 1 })),
    differs('strictEnvelope', MALFORMED, alone({ ...call, id: 1.5 })),
    differs('strictEnvelope', MALFORMED, alone({ ...call, jsonrpc: undefined })),
    differs('notification', MALFORMED, alone({ ...call, id: undefined })),
    differs('batchSize', MALFORMED, alone(Array.from({ length: 101 }, () => call))),
    ...[
      same('admin_peers'),
      same('debug_traceBlockByNumber', block),
      same('eth_pendingTransactions'),
      same('priv_findPrivacyGroup'),
      same('no_such'),
    ].map((one) => differs('notOffered', NOT_FOUND, one)),
  ];
}

export const casesOf = (fixture: ChainFixture): Case[] =>
  [reads, calls, misread, filters, traces, envelopes, signing].flatMap((group) => group(fixture));
