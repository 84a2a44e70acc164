import { actor } from '@quorum-operator/common/contracts/actor.ts';
import { z } from 'zod';
import { MAX_PASSWORD_BYTES } from '../../base/caller.ts';
import { invalidParams } from '../../base/errors.ts';
import type { RestRequest } from '../../base/rest-route.ts';
import type { Requester } from './organization.ts';

/** Scope that every user who may sign has. */
export const USER_SCOPE = 'rpc://eth_accounts';

export const DAY_SECONDS = 86_400;

export const password = z
  .string()
  .min(1)
  .refine((text) => Buffer.byteLength(text) <= MAX_PASSWORD_BYTES, `must be at most ${MAX_PASSWORD_BYTES} bytes`);
export const time = z.iso.datetime();
export const issuer = z.string().meta({ description: "The issuer of the user's access tokens." });
export const subject = z.string().meta({ description: "The user's ID at that issuer." });
export const userName = actor.shape.name;

export const flagSchema = (description: string) => z.enum(['true', 'false']).default('false').meta({ description });
export const hasFlag = (request: RestRequest, name: string) => request.query.get(name) === 'true';

/** @param method the route's name in the audit log */
export function requesterOf(method: string, { caller, remoteAddress }: RestRequest): Requester {
  return { identity: caller.identity, rules: caller.rules, method, remoteAddress, checkQuorum: caller.checkQuorum };
}

/** @throws RpcError if the `{id}` path parameter is not a UUID */
export function pathId({ params: { id } }: RestRequest): string {
  if (id !== undefined && z.uuid().safeParse(id).success) return id;
  throw invalidParams('id: must be a UUID', {
    field: 'id',
    action: 'Use an id from GET /v1/users or GET /v1/sessions.',
  });
}
