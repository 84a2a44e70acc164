/** The responses for a payment file. Amounts are decimal strings in base units, and addresses are in lower case. */
import { z } from 'zod';
import { acceptedField } from './doubts.ts';
import { recipientFields, shownVersionField } from './payee-fields.ts';

export { MAX_FILE_BYTES } from './payment-file-size.ts';

export const MAX_FILE_ROWS = 10_000;

const token = z.string().optional().meta({ description: 'Absent for the native coin.' });

const term = z.string().optional().meta({ description: 'Absent if a private file is erased, and in its events.' });

export const fileProblem = z
  .strictObject({
    line: z.int().optional().meta({ description: 'Absent if the problem concerns the whole file.' }),
    column: z.string().optional(),
    reason: z.string(),
    message: z.string(),
    action: z.string().optional(),
    recipient: z
      .string()
      .optional()
      .meta({ description: "The row's recipient, if a token rule's recipients lack it." }),
    approvalId: z.uuid().optional().meta({
      description:
        'The pending approval request that has references of the file. `line` is then the first of its rows.',
    }),
    accepted: acceptedField,
  })
  .meta({ id: 'FileProblem' });
export type FileProblem = z.output<typeof fileProblem>;

const fileRow = z.strictObject({
  line: z.int().meta({ description: 'The line in `file`, or the position in `rows`, counted from 1.' }),
  recipient: term,
  ...recipientFields,
  token,
  amount: term,
  amountText: z.string(),
  reference: z.string().optional().meta({ description: 'Absent for an unsigned row of an erased private file.' }),
});

export const fileTotal = z.strictObject({ token, count: z.int(), amount: term, amountText: z.string() });
export type FileTotal = z.output<typeof fileTotal>;

const summary = {
  count: z.int().meta({ description: 'The number of rows.' }),
  signed: z.int().meta({ description: 'The number of rows that have a transaction.' }),
  totals: z.array(fileTotal).meta({ description: 'The total of all rows, per token.' }),
};

export const strandedStepField = z.string().optional().meta({
  description:
    'Set while the account is frozen, or validators leave its next transaction out of blocks that have room for it.',
});

const rowResult = fileRow.extend({
  state: z.enum(['unpaid', 'sent', 'paid', 'unknown']).meta({
    description: 'sent: not mined yet. unknown: the chain does not show whether the transaction paid.',
  }),
  transactionId: z.uuid().optional(),
  hash: z.string().optional().meta({ description: "Absent for another user's payment." }),
  received: z.string().optional().meta({ description: 'Set if the recipient received another amount.' }),
});
export type RowResult = z.output<typeof rowResult>;

export const fileOutcome = z.strictObject({
  progress: z.enum(['paying', 'paid', 'partly_paid', 'unpaid', 'unknown']).meta({
    description:
      'What has become of an approved file. partly_paid: paying has stopped with paid and unpaid rows. unknown: see `unconfirmed`. Absent until paying begins.',
  }),
  paid: z.array(fileTotal).meta({ description: 'What the chain shows as paid by this request, per token.' }),
  unconfirmed: z
    .array(fileTotal)
    .meta({ description: 'The total of the rows that are sent or unknown, per token. They may be paid too.' }),
});
export type FileOutcome = z.output<typeof fileOutcome>;

export const requestedFile = z
  .strictObject({
    name: z.string().optional().meta({ description: "The requester's name for the file, which nothing verifies." }),
    ...summary,
    ...fileOutcome.partial().shape,
    rows: z.array(rowResult.omit({ hash: true, received: true }).partial({ state: true })).optional(),
    warnings: z.array(fileProblem).optional(),
  })
  .meta({
    id: 'RequestedFile',
    description:
      'The payment file of an approval request. A list leaves out `rows` and `warnings`. Rows have a state once `progress` is set.',
  });
export type RequestedFile = z.output<typeof requestedFile>;

export const paymentFile = z
  .strictObject({
    state: z.enum(['allowed', 'needs_approval', 'awaiting_approval', 'paying', 'paid', 'incomplete']).meta({
      description:
        'allowed and needs_approval: only for a dry run. paying: repeat the request with `run`. paid: every row is paid. incomplete: see `errors`.',
    }),
    dryRun: z.literal(true).optional(),
    run: z.string().meta({ description: 'Send this with the next request, to continue with exactly these rows.' }),
    policyVersion: shownVersionField,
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
    unattended: z
      .literal(true)
      .optional()
      .meta({ description: 'Set while the gateway pays an approved file without further requests.' }),
    nextStep: strandedStepField,
    errors: z.array(fileProblem),
    warnings: z.array(fileProblem),
  })
  .meta({ id: 'PaymentFile' });
export type PaymentFile = z.output<typeof paymentFile>;
