import { z } from 'zod';

export const partyFields = {
  privateFor: z.array(z.string()).optional().meta({
    description: 'Set for a private payment: the Tessera public keys of the other parties. [] means no other party.',
  }),
  privateFrom: z.string().optional(),
  privacyFlag: z.int().optional(),
  mandatoryFor: z.array(z.string()).optional(),
};

/** Response fields that accompany a payment's recipient. */
export const paymentFields = {
  operation: z.literal('mint').optional().meta({ description: 'Set for a mint. Absent for a transfer.' }),
  ...partyFields,
};

export const matchesField = z
  .strictObject({
    recipient: z.boolean().optional(),
    token: z.boolean(),
    amount: z.boolean().optional(),
    operation: z.boolean(),
  })
  .optional()
  .meta({
    description:
      "Set for reference_conflict: whether each term of the reference's payment equals that of the request. A private payment may lack recipient and amount.",
  });

const DEFAULT_WAIT_SECONDS = 10;

const MAX_WAIT_SECONDS = 60;

export const waitSeconds = z.int().min(0).max(MAX_WAIT_SECONDS).default(DEFAULT_WAIT_SECONDS).meta({
  description: 'Seconds to wait for the receipt. If none arrives in time, the response is 202 with an id to poll.',
});
