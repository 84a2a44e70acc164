import { actor } from '@quorum-operator/common/contracts/actor.ts';
import { z } from 'zod';
import type { Caller } from './caller.ts';
import { invalidParams, type RpcError } from './errors.ts';
import { ADMIN_SCOPE } from './scopes.ts';

const DEFAULT_PAGE = 50;
const MAX_PAGE = 200;

/** The route guard removes the scope from a caller who is not an active administrator. */
export const isAdministrator = ({ identity }: Caller): boolean => identity.scopes.has(ADMIN_SCOPE);

export const reasonBody = z
  .strictObject({
    reason: z
      .string()
      .min(1)
      .max(500)
      .refine((text) => !/[\p{Cc}\p{Cs}]/u.test(text), 'must not contain control characters')
      .optional()
      .meta({ description: 'A note for the audit log.' }),
  })
  .prefault({});

export const requiredReason = reasonBody.unwrap().shape.reason.unwrap();

export function pageQuery(items: string) {
  return {
    limit: z.coerce
      .number()
      .int()
      .min(1)
      .max(MAX_PAGE)
      .default(DEFAULT_PAGE)
      .meta({ description: `The maximum number of ${items} to return.` }),
    before: z
      .uuid()
      .optional()
      .meta({
        description: `Return only ${items} older than the one with this id. Use \`next\` from the previous page.`,
      }),
  };
}

export const unknownCursor = (): RpcError =>
  invalidParams('before: is not an id of this list', { field: 'before', action: 'Use `next` from the previous page.' });

/** @param items read with a limit that is one higher, to show whether more follow */
export function nextPage(items: readonly { id: string }[], limit: number): string | undefined {
  return items.length > limit ? items[limit - 1]!.id : undefined;
}

export const userSchema = actor;

export const address = z.string().regex(/^0x[0-9a-fA-F]{40}$/, 'must be an address: 0x and 40 hex digits');
