/**
 * A known difference between GoQuorum's JSON-RPC API and the gateway's. e2e/src/signer/differential.integration.test.ts
 * checks the list against both.
 */

export interface Difference {
  readonly request: string;
  readonly goquorum: string;
  readonly gateway: string;
  /** If absent, the difference applies at both paths. */
  readonly only?: '/';
}

const row = (request: string, goquorum: string, gateway: string, only?: '/'): Difference => ({
  request,
  goquorum,
  gateway,
  ...(only && { only }),
});

export const DIFFERENCES = {
  errorData: row(
    'Any error except a revert with data',
    'No `data`.',
    '`data` is an object with `reason`, `action` and `retryable`.',
    '/',
  ),
  httpStatus: row(
    'A request that the gateway refuses',
    'HTTP 200.',
    'HTTP 4xx or 5xx for some reasons, such as 400 for a malformed request.',
    '/',
  ),
  signedShape: row('`eth_signTransaction`', '`{raw, tx}`.', 'The string `raw`.', '/'),
  wording: row(
    'A request that the gateway finds invalid before a node sees it',
    "Go's wording.",
    'The same code, with a message that names the fault.',
  ),
  invalidTransaction: row(
    'Signing for an unknown `from`, or `eth_signTransaction` without `nonce`',
    'Error -32000.',
    'Error -32602.',
  ),
  notOffered: row(
    'A method that is not listed on this page, or is for gateways only',
    'Answers if its API is enabled.',
    'Error -32601, with the reason.',
  ),
  strictEnvelope: row('A fractional `id`, or no `jsonrpc`', 'Answers.', 'Error -32600.'),
  notification: row('A request without `id`', 'Runs it and sends no response.', 'Error -32600. It is not run.'),
  batchSize: row('A batch above `spec.rpc.limits.maxBatch`', 'Answers.', 'Error -32600, HTTP 413.'),
  subscribeOverHttp: row(
    '`eth_subscribe` and `eth_unsubscribe` over HTTP',
    'An error.',
    'Error -32601, naming the alternatives.',
  ),
  gatewayMethod: row('`eth_signTypedData_v4`', 'Error -32601.', 'Offered.'),
  personalSign: row(
    '`personal_sign`',
    'Takes the password of a keystore, if `personal` is enabled.',
    "Signs with the caller's session.",
  ),
  input: row(
    '`input` without `data` in `eth_call` and `eth_estimateGas`',
    'Ignored.',
    'Read as `data`. If both are given and differ, error -32602.',
  ),
  defaults: row('`eth_signTransaction` without `gas` or `gasPrice`', 'An error.', 'Fills them in.'),
  gasLimit: row(
    '`gasLimit` in a transaction or a call',
    'Ignored.',
    'Read as `gas`. If both are given and differ, error -32602.',
  ),
  unknownField: row(
    'An unknown field in a transaction, a call, a filter or the options of a trace',
    'Ignored.',
    'Error -32602.',
  ),
  checksum: row('A mixed-case address with a wrong EIP-55 checksum', 'Accepted.', 'Error -32602.'),
  finalBlock: row('`safe` or `finalized` as a block', 'Error -32602.', 'Read as `latest`.'),
  pendingBlock: row(
    '`pending` as a block of logs, `eth_storageRoot` or `istanbul_*`',
    'Omits logs, or finds no block.',
    'Read as `latest`.',
  ),
  futureBlock: row(
    '`eth_getLogs` up to a block that the node lacks, or `istanbul_isValidator` at one',
    'The logs so far, or false.',
    'Error -32000.',
  ),
  noLogs: row(
    'Log criteria with more than four topics or a `blockHash` of zeros, or a past `toBlock` without `fromBlock`',
    'No logs.',
    'Error -32602.',
  ),
  override: row('A state override in `eth_call`', 'Ignored.', 'Error -32602.'),
  callFields: row(
    "Another chain's `chainId`, or `maxFeePerGas` above 0, in `eth_call` or `eth_estimateGas`",
    'Ignored.',
    'Error -32602, as in a send.',
  ),
  slot: row('A storage slot such as `"10"`, or one that is not hex', 'Reads another slot.', 'Error -32602.'),
  tracerConfig: row(
    '`tracerConfig` in `debug_traceTransaction`',
    'Ignored.',
    'Applies `onlyTopCall`. Any other setting returns error -32602.',
  ),
  nonceAhead: row(
    '`eth_sendTransaction` with a nonce above the next one',
    'Queues it.',
    'Waits briefly for the earlier nonces, then "nonce too high".',
  ),
  evmVersion: row(
    'Code with an opcode that the chain lacks',
    '"invalid opcode".',
    'The message also names the `evmVersion` to compile for.',
  ),
  gasPrice: row('A gas price above 0 on a chain with free gas', 'An error.', 'The error also advises price 0.'),
  privateCall: row('A malformed or miscapitalized private field in `eth_call`', 'Ignored.', 'Error -32602.'),
  tokenEstimate: row(
    "`eth_estimateGas` for a token's `transfer`, `transferFrom` or `mint`",
    'The gas needed now.',
    'More, in case the recipient empties its account first.',
  ),
  privateEstimate: row('`privateFor` in `eth_estimateGas`', 'Ignored.', 'A fixed allowance. No node sees the payload.'),
  privateSigned: row(
    '`privateFor` in `eth_signTransaction`',
    'Signs the payload as it is.',
    'Stores the payload in Tessera, and signs its hash.',
  ),
  publicToPrivate: row(
    'A public transaction to a private contract',
    'Publishes its arguments, and changes nothing.',
    'Error -32602.',
  ),
  rawPrivate: row('`v` 37 or 38 in `eth_sendRawTransaction`', 'Treats it as a private transaction.', 'Error -32602.'),
  traceScript: row('`debug_traceTransaction` with JavaScript as `tracer`', 'Runs it.', 'Error -32602.'),
  traceMemory: row(
    '`debug_traceTransaction` without `tracer`',
    'Each step has `memory`.',
    'Steps have no `memory`. Requesting it returns error -32602.',
  ),
  traceSize: row('`debug_traceTransaction` of very many steps', 'Answers, or runs out of memory.', 'Error -32005.'),
  tracePrivate: row(
    '`debug_traceTransaction` of a private transaction',
    'A node that is party to it returns the payload.',
    'Error -32602.',
  ),
} as const satisfies Record<string, Difference>;

export type DifferenceId = keyof typeof DIFFERENCES;
