/** The responses for a payment file. Amounts are decimal strings in base units, and addresses are in lower case. */
import { z } from 'zod';

export { MAX_FILE_BYTES } from './payment-file-size.ts';

export const MAX_FILE_ROWS = 10_000;

const token = z.string().optional().meta({ description: 'Absent for the native coin.' });

export const fileProblem = z
  .strictObject({
    line: z.int().optional().meta({ description: 'Absent if the problem concerns the whole file.' }),
    column: z.string().optional(),
    reason: z.string(),
    message: z.string(),
    action: z.string().optional(),
  })
  .meta({ id: 'FileProblem' });
export type FileProblem = z.output<typeof fileProblem>;

const fileRow = z.strictObject({
  line: z.int().meta({ description: 'The line in `file`, or the position in `rows`, counted from 1.' }),
  recipient: z.string(),
  recipientName: z.string().optional(),
  token,
  amount: z.string(),
  amountText: z.string(),
  reference: z.string(),
});

export const fileTotal = z.strictObject({ token, count: z.int(), amount: z.string(), amountText: z.string() });
export type FileTotal = z.output<typeof fileTotal>;

const summary = {
  count: z.int().meta({ description: 'The number of rows.' }),
  signed: z.int().meta({ description: 'The number of rows that have a transaction.' }),
  totals: z.array(fileTotal).meta({ description: 'The total of all rows, per token.' }),
};

export const requestedFile = z
  .strictObject({ ...summary, rows: z.array(fileRow).optional(), warnings: z.array(fileProblem).optional() })
  .meta({
    id: 'RequestedFile',
    description: 'The payment file of an approval request. A list leaves out `rows` and `warnings`.',
  });
export type RequestedFile = z.output<typeof requestedFile>;

const rowResult = fileRow.extend({
  state: z.enum(['unpaid', 'sent', 'paid', 'unknown']).meta({
    description: 'sent: not mined yet. unknown: the chain does not show whether the transaction paid.',
  }),
  transactionId: z.uuid().optional(),
  hash: z.string().optional().meta({ description: "Absent for another user's payment." }),
  received: z.string().optional().meta({ description: 'Set if the recipient received another amount.' }),
});
export type RowResult = z.output<typeof rowResult>;

export const paymentFile = z
  .strictObject({
    state: z.enum(['allowed', 'needs_approval', 'awaiting_approval', 'paying', 'paid', 'incomplete']).meta({
      description:
        'allowed and needs_approval: only for a dry run. paying: repeat the request with `run`. paid: every row is paid. incomplete: see `errors`.',
    }),
    dryRun: z.literal(true).optional(),
    run: z.string().meta({ description: 'Send this with the next request, to continue with exactly these rows.' }),
    account: z.string(),
    ...summary,
    unpaid: z.array(fileTotal).meta({ description: 'The total of the unpaid rows, per token.' }),
    approval: z
      .strictObject({
        id: z.uuid().optional().meta({ description: 'Absent until the request is made.' }),
        count: z.int(),
        roles: z.array(z.string()),
        approvals: z.int().meta({ description: 'How many of the `count` approvals the request has.' }),
      })
      .optional(),
    rows: z.array(rowResult).optional().meta({ description: 'Absent while rows are being signed.' }),
    errors: z.array(fileProblem),
    warnings: z.array(fileProblem),
  })
  .meta({ id: 'PaymentFile' });
export type PaymentFile = z.output<typeof paymentFile>;
