/** The number and the sums of an account's transactions that are held, beyond recall or cancelled. */
import { z } from 'zod';

export const tally = z
  .strictObject({
    count: z.int().meta({ description: 'All transactions of users, including private ones and contract calls.' }),
    private: z.int().meta({ description: 'Private transactions. They are in no total.' }),
    totals: z
      .array(
        z.strictObject({
          token: z.string().optional().meta({ description: 'Absent for the native coin.' }),
          operation: z.literal('mint').optional(),
          count: z.int(),
          amount: z.string().meta({ description: 'Base units.' }),
          amountText: z.string(),
        }),
      )
      .meta({ description: 'The public payments, per asset.' }),
    unproven: z.literal(true).optional().meta({
      description:
        'Set if the database was restarted, replaced or restored while they were held, so that a node may have them. Once cancelled, each keeps its reference until a block decides its nonce.',
    }),
  })
  .meta({ id: 'Tally' });
export type Tally = z.output<typeof tally>;
