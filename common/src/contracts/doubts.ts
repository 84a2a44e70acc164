/** A doubt is evidence that a payment is a mistake. The signer signs nothing until the request accepts its reason by name. */
import { z } from 'zod';

export const DOUBT_REASONS = [
  'token_contract',
  'zero_address',
  'own_account',
  'retired_account',
  'payee_changed',
  'similar_reference',
  'unrecorded_debit',
  'repeated_request',
  'wrong_parties',
] as const;
export type DoubtReason = (typeof DOUBT_REASONS)[number];

export const doubtSchema = z
  .strictObject({
    reason: z.enum(DOUBT_REASONS),
    message: z.string(),
    line: z.int().optional().meta({ description: "The line of a file's row." }),
  })
  .meta({ id: 'Doubt' });
export type Doubt = z.output<typeof doubtSchema>;

export const acceptField = z.array(z.enum(DOUBT_REASONS)).max(DOUBT_REASONS.length).optional().meta({
  description:
    'The reasons of the doubts that the caller has checked, and accepts. They are written to the audit log, and shown to approvers.',
});
