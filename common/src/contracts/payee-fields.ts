/** The fields with which payments, files and approval requests name their payees. */
import { z } from 'zod';

export const payeeNameField = z.string().optional().meta({
  description:
    'The name of the payee. A signed or closed payment keeps the name that it had then. Show the address too.',
});

const formerPayee = z
  .strictObject({
    name: z.string(),
    until: z.iso.datetime().meta({ description: 'When the address was replaced, or the payee was removed.' }),
    newAddress: z.string().optional().meta({ description: 'Absent if the payee was removed.' }),
  })
  .meta({ id: 'FormerPayee' });
export type FormerPayee = z.output<typeof formerPayee>;

export const recipientFields = {
  recipientName: payeeNameField,
  formerPayee: formerPayee.optional().meta({
    description: 'The payee that has lost this address. For a signed payment, set only if that was before its signing.',
  }),
};

export const shownVersionField = z.string().optional().meta({
  description: 'The policy version whose payees this review shows. Send it as `reviewedVersion`.',
});

export const reviewedVersionField = z
  .string()
  .regex(/^[0-9a-f]{64}$/, 'must be `policyVersion` of an earlier response')
  .optional()
  .meta({
    description:
      '`policyVersion` of the dry run or the approval request that the user has read. If an address of the request has another payee since, nothing is signed, and the error is review_outdated.',
  });
