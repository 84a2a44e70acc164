/** The response of GET /v1/events. Amounts are decimal strings in base units, and addresses are in lower case. */

import { z } from 'zod';
import { actor } from './actor.ts';
import { callView } from './call.ts';
import { recipientFields } from './payee-fields.ts';
import { fileOutcome, fileTotal, requestedFile } from './payment-file.ts';
import { statementEntry } from './statement.ts';

export const EVENT_TYPES = [
  ...['payment.signed', 'payment.sent', 'payment.mined', 'payment.failed', 'payment.replaced'],
  ...['payment.repriced', 'payment.cancelling', 'payment.cancellation_refused', 'payment.reopened'],
  ...['payment.paid', 'payment.not_paid', 'payment.unconfirmed'],
  ...['approval.requested', 'approval.approved', 'approval.revoked', 'approval.changed', 'approval.signed'],
  ...['approval.reopened', 'approval.rejected', 'approval.withdrawn', 'approval.expired', 'approval.partly_paid'],
  ...['file.paid', 'file.not_paid', 'file.unconfirmed'],
  ...['call.requested', 'call.approved', 'call.revoked', 'call.changed', 'call.signed', 'call.reopened'],
  ...['call.rejected', 'call.withdrawn', 'call.expired', 'call.executed', 'call.reverted', 'call.unconfirmed'],
  ...['funds.received', 'funds.debited', 'funds.unrecorded_debit', 'funds.moved', 'funds.unexplained'],
  ...['funds.reversed', 'account.frozen', 'account.unfrozen', 'account.debit_acknowledged'],
  ...['configuration.changed', 'user.changed'],
  ...['change.requested', 'change.confirmed', 'change.applied', 'change.rejected', 'change.withdrawn'],
] as const;
export type EventType = (typeof EVENT_TYPES)[number];

const eventData = statementEntry
  .omit({ balanceAfter: true })
  .partial()
  .extend({
    account: z.string().meta({ description: 'The name of the key `address` in spec.keys.' }),
    address: z.string(),
    token: z.string().optional().meta({ description: 'Absent for the native coin.' }),
    amountText: z.string().optional().meta({ description: '`amount` for people.' }),
    recipient: z.string().optional(),
    ...recipientFields,
    operation: z.literal('mint').optional(),
    private: z.literal(true).optional().meta({
      description:
        'Set for a private payment, request or token. Amounts, recipients, references and reasons are then absent, unless spec.audit records them.',
    }),
    approvalId: z.uuid().optional(),
    contract: z.string().optional().meta({ description: 'The contract of a call. Absent for a creation.' }),
    contractName: z.string().optional().meta({ description: "The payee's name or token symbol of `contract`." }),
    callSummary: z.string().optional().meta({ description: 'What a call does, such as "call of approve".' }),
    funds: callView.shape.funds,
    warning: z.string().optional().meta({ description: "A call's worst warning, for people." }),
    fileName: requestedFile.shape.name,
    fileRow: z.literal(true).optional().meta({ description: 'Set if the payment is a row of an approved file.' }),
    totals: z
      .array(fileTotal.partial({ amountText: true }))
      .optional()
      .meta({ description: 'Set for the approval request of a payment file.' }),
    ...fileOutcome.partial().shape,
    expiresAt: z.iso.datetime().optional(),
    user: actor.optional().meta({ description: 'The user who requested the payment or change, or who was changed.' }),
    by: actor
      .optional()
      .meta({ description: 'The user who approved, rejected, withdrew, settled, froze, acknowledged or changed.' }),
    changeId: z.uuid().optional(),
    changeKind: z.string().optional().meta({ description: 'The `kind` of the change, such as recovery.' }),
    description: z.array(z.string()).optional().meta({ description: 'What a change does, for people.' }),
    reason: z.string().optional(),
    outcome: z.enum(['moved', 'not_moved', 'reverted', 'replaced', 'cancelled', 'unconfirmed']).optional(),
    received: z.string().optional().meta({ description: 'Base units that the recipient received.' }),
  });

export const signerEvent = z
  .strictObject({
    id: z.string().meta({ description: 'The same at every gateway and in every read.' }),
    cursor: z.string().meta({ description: 'Pass this as `after` to continue after this event.' }),
    type: z.string().meta({ description: `One of ${EVENT_TYPES.join(', ')}. Ignore a type that you do not know.` }),
    timestamp: z.iso.datetime().meta({ description: 'When the signer recorded the event.' }),
    data: eventData,
  })
  .meta({ id: 'Event' });
export type SignerEvent = z.output<typeof signerEvent>;

export const eventPage = z
  .strictObject({
    events: z.array(signerEvent),
    next: z.string().meta({ description: 'Pass this as `after` in the next request.' }),
    more: z.boolean().meta({ description: 'Whether later events may be ready now.' }),
  })
  .meta({ id: 'Events' });
export type EventPage = z.output<typeof eventPage>;
