/** A doubt is evidence that a payment is a mistake. The signer signs nothing until the request accepts its reason by name. */
import { z } from 'zod';

export const DOUBT_REASONS = [
  'token_contract',
  'zero_address',
  'own_account',
  'retired_account',
  'payee_changed',
  'former_address',
  'similar_address',
  'similar_reference',
  'unrecorded_debit',
  'repeated_request',
  'wrong_parties',
  'asset_mismatch',
  'wrong_total',
  'role_not_held',
  'unknown_role',
  'loses_control',
] as const;
export type DoubtReason = (typeof DOUBT_REASONS)[number];

/** The request that a `repeated_request` repeats. */
export const earlierFields = {
  transactionId: z.uuid().optional().meta({ description: 'For repeated_request: the earlier transaction.' }),
  approvalId: z.uuid().optional().meta({ description: 'For repeated_request: the earlier approval request.' }),
  outcome: z.enum(['awaiting_approval', 'pending', 'moved', 'succeeded', 'unconfirmed', 'unknown']).optional().meta({
    description: 'For repeated_request: what became of the earlier request. A call that was mined has `succeeded`.',
  }),
};

export const acceptedField = z.literal(true).optional().meta({ description: 'Set for a doubt that was accepted.' });

export const doubtSchema = z
  .strictObject({
    reason: z.enum(DOUBT_REASONS),
    message: z.string(),
    line: z.int().optional().meta({ description: "The line of a file's row." }),
    ...earlierFields,
  })
  .meta({ id: 'Doubt' });
export type Doubt = z.output<typeof doubtSchema>;

export const acceptField = z.array(z.enum(DOUBT_REASONS)).max(DOUBT_REASONS.length).optional().meta({
  description:
    'The reasons of the doubts that the caller has checked, and accepts. They are written to the audit log, and shown to approvers.',
});
