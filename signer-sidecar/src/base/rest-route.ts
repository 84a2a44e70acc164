/** A REST route, as the features define it and the gateway serves it. */
import type { z } from 'zod';
import type { Caller } from './caller.ts';

export type RestMethod = 'GET' | 'POST' | 'PUT' | 'DELETE';

export interface RestRequest<Body = unknown> {
  /** What stands in the place of each `{name}` of the path, decoded. */
  params: Record<string, string>;
  query: URLSearchParams;
  body: Body;
  caller: Caller;
  /** Address of the client, as the connection shows it. */
  remoteAddress: string;
  /** Of the header `Host`: where the client finds this door. */
  host: string;
}

export interface RestAnswer {
  status: number;
  /** Absent: no content. */
  body?: unknown;
  headers?: Record<string, string>;
}

export interface RestRoute<Body = unknown> {
  method: RestMethod;
  /** e.g. `/v1/transactions/{id}` */
  path: string;
  /** The scope that a token must have, e.g. `rpc://eth_sendTransaction` or `signer:admin`. */
  scope: string;
  /** Absent: the route takes no body. */
  body?: z.ZodType<Body>;
  /** For the API's description: one sentence. */
  summary: string;
  /** For the API's description: what may stand in the query, and what is answered beside errors, by HTTP status. */
  query?: z.ZodObject;
  answers?: Record<number, { description: string; body?: z.ZodType }>;
  handle(request: RestRequest<Body>): Promise<RestAnswer>;
}

/** A route with its body's type checked; the router keeps routes of all bodies. */
export function route<Body>(definition: RestRoute<Body>): RestRoute {
  return definition as unknown as RestRoute;
}
