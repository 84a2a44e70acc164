import { MAX_BODY_COST } from '@quorum-operator/common/contracts/gateway-config.ts';
import { busy, forbidden, invalid, oversized, throttled, unauthenticated, unavailable } from './kinds.ts';
import { codes, RpcError } from './rpc-error.ts';

const OF_GATEWAY = 'of the QuorumNode (or of the HsmSigner with placement Deployment)';

// --- authentication and authorization

export const missingToken = () =>
  unauthenticated(
    'missing_token',
    'missing access token',
    'Send the header "Authorization: Bearer <JWT>", or use a client certificate.',
  );

export const badToken = (why: string, action: string) =>
  unauthenticated('invalid_token', `invalid access token: ${why}`, action);

export const keyPending = () =>
  busy(
    'key_pending',
    "the token's signing key is not known yet, and too many requests are waiting for new keys",
    'Retry after a second with the same token.',
  );

export const badTicket = (why: string, action: string) =>
  unauthenticated('invalid_ticket', `invalid ticket: ${why}`, action);

/** Tickets are read-only, so that a URL leaked to a log cannot spend funds. */
export const ticketReads = (method: string) =>
  forbidden(
    'ticket_reads',
    `access denied: this WebSocket was opened with a read-only ticket, which does not allow ${method}`,
    'Send the request over HTTP with the Authorization header. To sign, also send the Quorum-Session header.',
    { method },
  );

export const tooManyTickets = (limit: number) =>
  throttled(
    'too_many_tickets',
    `too many tickets: you have ${limit}`,
    'Reuse one ticket for several connections, wait for a ticket to expire, or revoke all your tickets with DELETE /v1/websocket-tickets.',
  );

export const badCertificate = (why: string) =>
  unauthenticated(
    'invalid_certificate',
    `client certificate not accepted: ${why}`,
    "Use a valid certificate issued by this organization's CA, or use an access token.",
  );

export const GROUPS_OMITTED =
  'The issuer omitted your groups from the token because there are too many. Configure the issuer to include only the groups assigned to the application, or use roles.';

export const accessDenied = (method: string, scope: string, user: { groupsOmitted?: true } = {}) =>
  forbidden(
    'missing_scope',
    `access denied: token needs scope ${scope}`,
    user.groupsOmitted
      ? GROUPS_OMITTED
      : `Request the scope ${scope} from your token issuer, or ask an administrator to add it to the issuer's grants.`,
    { method, scope },
  );

export const originDenied = (origin: string) =>
  forbidden(
    'origin',
    'access denied: this origin is not allowed',
    `Add the exact origin to spec.rpc.cors ${OF_GATEWAY}.`,
    { origin },
  );

export const sourceDenied = (address: string) =>
  forbidden(
    'source_denied',
    `access denied: the address ${address} is not allowed`,
    'Add the address to spec.rpc.exposure.sourceRanges of the HsmSigner or QuorumNode, or to proxy.cidrs if it belongs to the load balancer.',
  );

export const clientUnnamed = () =>
  forbidden(
    'source_denied',
    'access denied: the proxy sent no valid client address',
    "Make the proxy append the client's address to X-Forwarded-For. With TLS passthrough, enable the PROXY protocol in the proxy and set spec.rpc.exposure.proxy.clientAddress to ProxyProtocol.",
  );

// --- malformed requests

export const parseError = (why: string) =>
  new RpcError(
    codes.parse,
    `parse error: ${why}`,
    { reason: 'parse_error', action: 'Send one JSON-RPC 2.0 request or an array of requests, as UTF-8 JSON.' },
    { httpStatus: 400 },
  );

export const invalidRequest = (why: string) =>
  new RpcError(
    codes.invalidRequest,
    `invalid request: ${why}`,
    {
      reason: 'invalid_request',
      action: 'Send {"jsonrpc":"2.0","id":1,"method":"…","params":[…]}. Each request needs an id.',
    },
    { httpStatus: 400 },
  );

/** @param isSetting whether `limit` comes from `maxBodyBytes` */
export const bodyTooLarge = (limit: number, isSetting = false) =>
  oversized(
    'too_large',
    `request too large: the limit is ${limit} bytes`,
    isSetting && limit < MAX_BODY_COST
      ? `Send smaller batches, or raise spec.rpc.limits.maxBodyBytes ${OF_GATEWAY} to at most ${MAX_BODY_COST}.`
      : 'Send smaller requests. This limit cannot be raised.',
    { limit },
  );

export const bodyTooComplex = (limit: number) =>
  oversized(
    'too_large',
    `request too large: its JSON values would take more than ${limit} bytes of memory`,
    'Send smaller batches, or shorter arrays.',
    { limit },
  );

export const batchTooLarge = (count: number, limit: number) =>
  oversized(
    'batch_too_large',
    `batch too large: ${count} requests, the limit is ${limit}`,
    `Send smaller batches, or raise spec.rpc.limits.maxBatch ${OF_GATEWAY}.`,
    { limit },
  );

export const unsupportedMedia = (subject: string) =>
  new RpcError(
    codes.invalidRequest,
    `unsupported ${subject}`,
    { reason: 'media_type', action: 'Send the body as uncompressed application/json.' },
    { httpStatus: 415 },
  );

/** @param allow for a 405, the path's methods for the `Allow` header */
export const wrongHttp = (status: 404 | 405, allow = 'POST') =>
  new RpcError(
    codes.invalidRequest,
    status === 404 ? 'no such path' : 'HTTP method not allowed for this path',
    {
      reason: 'http',
      ...(status === 405 ? { allow } : {}),
      action: 'For JSON-RPC, use POST or a WebSocket at / or /geth. The REST API is under /v1 (see /v1/openapi.json).',
    },
    { httpStatus: status },
  );

/** @param code error code of Node's HTTP parser */
export const malformedHttp = (code: string | undefined) => {
  const [httpStatus, why] =
    code === 'HPE_HEADER_OVERFLOW'
      ? [431, 'the headers are too large']
      : code === 'ERR_HTTP_REQUEST_TIMEOUT'
        ? [408, 'the request was not received in time']
        : [400, 'malformed HTTP'];
  const action = 'Send HTTP/1.1 with a Content-Length or chunked encoding, and at most 48 KiB of headers.';
  return new RpcError(
    codes.invalidRequest,
    `invalid request: ${why}`,
    // A request that timed out was never processed.
    { reason: 'http', action, retryable: httpStatus === 408 },
    { httpStatus: httpStatus as number },
  );
};

export const invalidParams = (message: string, data: { action: string; [more: string]: unknown }) =>
  new RpcError(codes.invalidParams, message, { reason: 'invalid_params', ...data });

// --- unsupported methods and fields

export const methodNotExposed = (method: string, why: string, action: string) =>
  new RpcError(codes.methodNotFound, `the method ${method} is not available at this gateway: ${why}`, {
    reason: 'method_not_exposed',
    method,
    action,
  });

/** Private fields in a method that does not support them, or a private transaction that would carry plaintext. */
export const privateRefused = (message: string, action: string) => invalid('private_refused', message, action);

/** @param host set at a tenant's gateway */
export const privateNotAvailable = (host?: string) =>
  invalid(
    'private_not_available',
    host === undefined
      ? "no Tessera is configured for this organization's gateways"
      : `this organization is a tenant of ${host}, and tenants cannot send private transactions`,
    `Remove privateFor, privateFrom, mandatoryFor and privacyFlag, or ${
      host === undefined
        ? "attach a TesseraNode to one of the organization's QuorumNodes (spec.tesseraRef)."
        : 'ask your provider for a node of your own with Tessera.'
    }`,
  );

export const notForTenants = (method: string) =>
  methodNotExposed(
    method,
    'a host serves its tenants only public reads and signed public transactions',
    'Ask your provider for a node of your own.',
  );

// --- policies

/** `message` and `data` name the first policy and rule. `refusals` lists the objections of the user's policies. */
export const policyRefused = (
  refusals: readonly { policy?: string | undefined; rule: string; message: string; action: string }[],
) => {
  const { policy, rule, message, action } = refusals[0]!;
  const all = refusals.slice(0, 8).map((refusal) => refusal.message);
  return new RpcError(
    codes.access,
    `refused by policy: ${message}`,
    { reason: 'policy_refused', ...(policy === undefined ? {} : { policy }), rule, refusals: all, action },
    { httpStatus: 403 },
  );
};

export const policiesNotLoaded = () =>
  unavailable(
    'policies_not_loaded',
    'the policies of this signer are not loaded; nothing was signed',
    'Retry. If the error persists, check the PoliciesLoaded condition of the HsmSigner (kubectl describe hsmsigner).',
  );

export const rulesChanged = () =>
  unavailable(
    'rules_changed',
    'a payee of this request, or the issuer of its token, changed while it was being checked; nothing was signed',
    'Repeat the request.',
  );

// --- limits

export const rateLimited = (retryAfterSeconds: number, limitedBy: 'subject' | 'address') =>
  throttled(
    'rate_limited',
    'rate limit exceeded',
    limitedBy === 'subject'
      ? `Wait and retry, or raise spec.rpc.limits ${OF_GATEWAY}.`
      : 'This address sent too many requests without a valid token. Wait, then send a valid token.',
    { retryAfterSeconds },
  );

export const overloaded = (limit: number) =>
  busy(
    'overloaded',
    `too many requests in flight: the limit is ${limit}`,
    'Retry after a second, or raise spec.rpc.limits.concurrency.',
  );

export const overShare = (subject: 'requests in flight' | 'WebSockets', limit: number) =>
  throttled(
    'over_share',
    `too many ${subject} for this user: the limit of ${limit} is shared with other users`,
    'Wait for some of your requests to finish, or close some of your WebSockets, then retry.',
  );

export const poolShareFull = () =>
  throttled(
    'over_share',
    "the organization's share of its host's transaction pool is full",
    'Send the same transaction again when earlier ones are mined.',
  );

/** Not `overloaded`: a gateway that forwarded the request would count this node as down, and abort its other requests. */
export const memoryExhausted = () =>
  busy(
    'memory_exhausted',
    'the gateway has no memory for this request or its response now: too many large ones are in flight',
    'Retry after a second. Send fewer large requests at a time, or request fewer blocks.',
  );

/** Not `node_unavailable`: one user's slow query must not mark the node as down, or be repeated at the next node. */
export const nodeBusy = () =>
  busy(
    'node_busy',
    'the node did not finish this query in time: it is too large, or too many such queries are waiting',
    'Retry with fewer blocks, or with fewer queries at a time.',
  );

export const tooManySubscriptions = (per: 'WebSocket' | 'gateway', limit: number) =>
  new RpcError(codes.limit, `too many subscriptions: the limit per ${per} is ${limit}`, {
    reason: 'too_many_subscriptions',
    retryable: true,
    limit,
    action: 'End subscriptions with eth_unsubscribe, or combine them. One subscription can name many addresses.',
  });

export const draining = () =>
  busy(
    'draining',
    'this gateway is shutting down',
    'Retry. The Service routes the request to another gateway, or to this one after it restarts.',
  );
