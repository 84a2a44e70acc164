import { z } from 'zod';
import { change } from './changes.ts';

const payee = z.strictObject({ name: z.string(), address: z.string() });

export const payeeList = z
  .strictObject({
    payees: z.array(
      payee.extend({
        source: z
          .enum(['spec', 'organization'])
          .optional()
          .meta({ description: 'Set with `selfService`. A proposal cannot change a payee of `spec.payees`.' }),
      }),
    ),
    selfService: z.literal(true).optional().meta({ description: 'Set if users can propose payees.' }),
    conflicts: z
      .array(z.strictObject({ organization: payee, spec: payee }))
      .optional()
      .meta({
        description: 'Entries with the same address or similar names. Neither is a payee until one is removed.',
      }),
  })
  .meta({ id: 'Payees' });
export type PayeeList = z.output<typeof payeeList>;

const payeeEdit = z
  .strictObject({
    name: z.string(),
    address: z.string().optional().meta({ description: 'Absent for a removal.' }),
    formerAddress: z.string().optional().meta({ description: 'Absent for a new payee.' }),
  })
  .meta({ id: 'PayeeEdit' });
export type PayeeEdit = z.output<typeof payeeEdit>;

/** A list of proposals has at most this many edits of each. */
export const MAX_LISTED_EDITS = 20;

export const payeeProposal = change
  .pick({
    id: true,
    state: true,
    summary: true,
    user: true,
    requestedAt: true,
    expiresAt: true,
    nextStep: true,
    required: true,
    confirmations: true,
    closedBy: true,
    closedAt: true,
    reason: true,
  })
  .extend({
    edits: z.array(payeeEdit).meta({ description: `The first ${MAX_LISTED_EDITS} edits.` }),
    count: z.int().meta({ description: 'The number of all edits.' }),
  })
  .meta({ id: 'PayeeProposal', description: 'A change of the kind `payees`, as users who may pay see it.' });
export type PayeeProposal = z.output<typeof payeeProposal>;

export const payeeProposalList = z.strictObject({
  proposals: z
    .array(payeeProposal)
    .meta({ description: "All waiting proposals, and the caller's latest decided ones. The newest is first." }),
});
export type PayeeProposalList = z.output<typeof payeeProposalList>;

export const payeeReview = z
  .strictObject({
    edits: z.array(payeeEdit),
    unchanged: z.int().meta({ description: 'The number of entries that are payees already.' }),
    warnings: change.shape.warnings.meta({ description: 'Reasons to check an address with the payee.' }),
    waitingPayments: change.shape.waitingPayments,
    proposal: payeeProposal.optional().meta({ description: 'Absent after a dry run, and if there are no edits.' }),
  })
  .meta({ id: 'PayeeReview' });
export type PayeeReview = z.output<typeof payeeReview>;
