import type { z } from 'zod';
import type { Caller } from './caller.ts';
import type { QuorumAction } from './quorum-check.ts';
import type { Stream } from './streamed-response.ts';

export type RestMethod = 'GET' | 'POST' | 'PUT' | 'DELETE';

export interface RestRequest<Body = unknown> {
  /** The decoded value of each `{name}` in the path. */
  params: Record<string, string>;
  query: URLSearchParams;
  body: Body;
  caller: Caller;
  /** The client's address, taken from the socket. */
  remoteAddress: string;
  /** The gateway's address as the client sees it. */
  host: string;
  /** Whether the gateway is moving its clients to others. A long poll then responds, so that it delays no restart. */
  isDraining?: () => boolean;
  /** Whether the client has disconnected. */
  hasLeft?: () => boolean;
}

export interface RestResponse {
  status: number;
  /** Absent for a response without content. */
  body?: unknown;
  /** Instead of `body`, for a response that is too large to hold in memory. */
  stream?: Stream;
  headers?: Record<string, string>;
}

/** A route that writes must declare its `quorum`: the action whose rule applies, or `vote` for the quorum's own decisions. */
export type RestRoute<Body = unknown> = RouteFields<Body> &
  (
    | { method: 'GET'; quorum?: undefined }
    | { method: Exclude<RestMethod, 'GET'>; quorum: QuorumAction | 'vote' | 'notNeeded' }
  );

interface RouteFields<Body> {
  /** e.g. `/v1/transactions/{id}` */
  path: string;
  /** The scope that a token must have, e.g. `rpc://eth_sendTransaction` or `signer:admin`. */
  scope: string;
  /** An alternative to `scope`, which reads the records of all users and needs no enrollment. */
  readerScope?: string;
  /** Refuses callers who are not enrolled, whatever roles their token has. */
  enrolledOnly?: true;
  /** Relaxes the rule that a `signer:admin` route also requires an active administrator. */
  administrator?: 'notRequired' | 'requiredIfAnyExists';
  /** Set if the handler verifies a password, session, invitation code or PIN, and refuses disabled users itself. */
  verifiesUser?: true | ((body: Body) => boolean);
  /** Set if the handler signs and stops nothing. It then needs no queries for a failover; see features/stops. */
  signs?: true;
  /** Accepts more issuers than other routes do. See `AcceptedIssuers`. */
  issuersFor?: 'votes' | 'recovery' | undefined;
  body?: z.ZodType<Body>;
  query?: z.ZodObject;
  handle(request: RestRequest<Body>): Promise<RestResponse>;

  // The remaining fields are for the OpenAPI document. The router does not enforce them.
  summary: string;
  /** Follows the required scope in the operation's description. */
  note?: string;
  /** The alternatives that must accompany the access token. Defaults to `['none']`. */
  credentials?: readonly ('session' | 'password' | 'none')[];
  /** Descriptions of the body's fields whose schema has none. */
  fields?: Partial<Record<keyof Body, string>>;
  /** The `{name}` parts of the path. */
  params?: z.ZodObject;
  headers?: z.ZodObject;
  /** The successful responses by HTTP status. `headers` has their descriptions. */
  responses?: Record<
    number,
    { description: string; body?: z.ZodType; mediaType?: string; headers?: Record<string, string> }
  >;
}

/** Type-checks a route against its body, then erases that type so that the router can hold all routes in one list. */
export function route<Body>(definition: RestRoute<Body>): RestRoute {
  return definition as unknown as RestRoute;
}
