import type { IncomingMessage } from 'node:http';
import { isWebSocketHandshake } from '@quorum-operator/common/base/http-upgrade.ts';
import type { DoubtReason } from '@quorum-operator/common/contracts/doubts.ts';
import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import { invalidRequest } from './errors.ts';
import type { Identity } from './identity.ts';
import type { Checkable } from './quorum-check.ts';
import type { Turn } from './turns.ts';

/** A secret that unlocks the account token's credential. It must never be logged, stored or put in an error. */
export type AccessProof = { kind: 'session'; secret: string } | { kind: 'password'; password: string };

/** Keeps the account unlocked for the rows of one approval request. It has no secret, and exists only in memory. */
export interface ApprovalHold {
  readonly approvalId: string;
  /** For the audit log: the session or password that opened the hold. */
  readonly rules: readonly string[];
  isOpen(): boolean;
  release(): void;
}

export interface Caller extends Checkable {
  identity: Identity;
  /** The rules that have allowed the call so far, for the audit log, such as `scope rpc://eth_sendTransaction`. */
  rules: readonly string[];
  /** Requests with the same key are executed only once. */
  idempotencyKey?: string | undefined;
  /** Set if the client generated the key for its own retries. The user's repetition of the request then has another. */
  isKeyGenerated?: boolean | undefined;
  /** The reasons of the doubts that the request accepts. */
  accept?: readonly DoubtReason[] | undefined;
  /** The policy version whose payees the user was shown. */
  reviewedVersion?: string | undefined;
  access?: AccessProof | undefined;
  /** Set while an approved request is signed: the user whose session unlocks the account instead of the requester's. */
  approver?: Caller | undefined;
  /** Set while an approved file is signed, instead of `access` and `approver`. */
  hold?: ApprovalHold | undefined;
  /** The policy version that resolved the request's payees and found its doubts. See `ConfirmedRules`. */
  rulesAtStart?: PolicySnapshot | undefined;
  /** The request's position among the transactions of one batch or WebSocket. */
  turn?: Turn | undefined;
  /** The client's address, taken from the socket. */
  remoteAddress?: string | undefined;
  /** Aborted when the gateway is about to exit. A request that waits for a receipt then responds without it. */
  stopWaiting?: AbortSignal | undefined;
}

export const MAX_PASSWORD_BYTES = 1024;

/**
 * Reads the proof from the header `Quorum-Session` or `Quorum-Password` (percent-encoded UTF-8), or from the WebSocket
 * subprotocol `session.<secret>`, since browsers cannot set headers there.
 * @throws RpcError 400 when both are given or one is malformed
 */
export function accessProof(request: IncomingMessage): AccessProof | undefined {
  const session = single(request, 'quorum-session') ?? offeredProtocol(request, 'session.');
  const password = single(request, 'quorum-password');
  if (session !== undefined && password !== undefined) {
    throw invalidRequest('send Quorum-Session or Quorum-Password, not both');
  }
  if (session !== undefined) {
    if (!/^[A-Za-z0-9_-]{20,200}$/.test(session))
      throw invalidRequest('the Quorum-Session header is not a valid session secret');
    return { kind: 'session', secret: session };
  }
  return password === undefined ? undefined : { kind: 'password', password: decoded(password) };
}

function single(request: IncomingMessage, name: string): string | undefined {
  const value = request.headers[name];
  if (Array.isArray(value)) throw invalidRequest(`the ${name} header must be sent only once`);
  return value;
}

function decoded(value: string): string {
  try {
    const password = decodeURIComponent(value);
    if (password !== '' && Buffer.byteLength(password) <= MAX_PASSWORD_BYTES) return password;
  } catch {
    // Fall through to the error below, which must not repeat the value.
  }
  throw invalidRequest(`Quorum-Password must be 1 to ${MAX_PASSWORD_BYTES} bytes of percent-encoded UTF-8`);
}

/** Returns the rest of the first WebSocket subprotocol that begins with `prefix`. */
export function offeredProtocol(request: IncomingMessage, prefix: string): string | undefined {
  if (!isWebSocketHandshake(request)) return undefined;
  const offered = request.headers['sec-websocket-protocol']?.split(',').map((name) => name.trim()) ?? [];
  return offered.find((name) => name.startsWith(prefix))?.slice(prefix.length);
}
