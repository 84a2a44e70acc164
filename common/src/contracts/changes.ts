/** The administrator quorum, and the changes that wait for it. See docs/adr/0074-git-proposes-and-administrators-confirm.md. */
import { z } from 'zod';
import { actor } from './actor.ts';

export const RECOVERY_HOURS = 72;

export const quorumSize = z
  .int()
  .min(0)
  .max(16)
  .refine((count) => count !== 1, 'must be at least 2, or 0 to turn the quorum off')
  .meta({ description: 'The number of administrators who must confirm a change. 0 means that the quorum is off.' });

/** The part of the quorum that the operator also keeps outside the database. */
export const quorumRecord = z.object({
  /** Chosen when the quorum is first turned on. Revisions of different ids cannot be compared. */
  id: z.string(),
  required: quorumSize,
  /** Rises with every write, so that an older copy of the database can be recognized. */
  revision: z.int(),
  /** Hash of the confirmed configuration. */
  version: z.string(),
  /** Hashes of each administrator's issuer and subject, and of their wrapped key. */
  administrators: z.array(z.object({ identity: z.string(), credential: z.string() })),
});
export type QuorumRecord = z.output<typeof quorumRecord>;

export const MAX_WAITING_PAYMENTS = 100;

const waitingPayment = z
  .strictObject({
    approvalId: z.uuid(),
    recipient: z.string(),
    recipientName: z.string(),
    count: z.int().meta({ description: "The number of a file's rows, or 1." }),
    amountText: z
      .string()
      .optional()
      .meta({ description: 'Absent for a call, and unless the caller made the request or reads all payments.' }),
    reference: z.string().optional(),
  })
  .meta({ id: 'WaitingPayment' });
export type WaitingPayment = z.output<typeof waitingPayment>;

export const change = z
  .strictObject({
    id: z.uuid(),
    kind: z.enum([
      ...['configuration', 'database', 'quorum', 'recovery'],
      ...['invite', 'rename', 'enable', 'disable', 'delete', 'pin', 'unfreeze', 'settle', 'payees'],
    ] as const),
    state: z.enum(['pending', 'applied', 'rejected', 'withdrawn', 'expired']),
    summary: z.string().meta({ description: 'One line for a list of changes.' }),
    warnings: z
      .array(z.strictObject({ reason: z.string(), message: z.string() }))
      .meta({ description: 'All that speaks against the change, worst first. They also begin `description`.' }),
    waitingPayments: z
      .array(waitingPayment)
      .optional()
      .meta({
        description: `The oldest ${MAX_WAITING_PAYMENTS} approval requests that now wait to pay an address which the change takes from its payee.`,
      }),
    description: z.array(z.string()).meta({ description: 'All that the change does, for people. It never changes.' }),
    groups: z
      .array(z.strictObject({ title: z.string(), count: z.int() }))
      .meta({ description: 'Divides `description` into consecutive groups of lines.' }),
    descriptionSha256: z
      .string()
      .meta({ description: "SHA-256 of `description` as JSON without spaces. The change's audit entries have it." }),
    user: actor.optional().meta({ description: 'The requester. Absent if the change comes from the resources.' }),
    requestedAt: z.iso.datetime(),
    expiresAt: z.iso.datetime(),
    dueAt: z.iso.datetime().optional().meta({ description: 'When a recovery can be completed.' }),
    required: z.int(),
    confirmations: z.array(actor),
    closedBy: actor.optional(),
    closedAt: z.iso.datetime().optional(),
    reason: z.string().optional(),
    nextStep: z.string().optional().meta({ description: 'Set while the change waits.' }),
    removes: actor
      .optional()
      .meta({ description: 'The user whom a waiting change removes or demotes. They cannot reject it.' }),
    demoted: z.literal(true).optional().meta({
      description: 'Set once an invitation has made an administrator a user. `state` then concerns only its code.',
    }),
    // The invitee is a field of its own, because responses give each user their current name.
    invitation: z
      .strictObject({
        user: actor,
        name: z.string().optional(),
        role: z.enum(['user', 'administrator']),
        seconds: z.int(),
      })
      .optional()
      .meta({ description: 'The request of a waiting invitation, which its requester repeats at POST /v1/users.' }),
  })
  .meta({ id: 'Change' });
export type ChangeView = z.output<typeof change>;
export type ChangeKind = ChangeView['kind'];

export const changeList = z.strictObject({
  required: quorumSize,
  administrators: z.array(actor).meta({ description: 'The users who can confirm.' }),
  withoutAdminScope: z.array(actor).optional().meta({
    description:
      'The other administrators. They last signed in without signer:admin, so the quorum cannot rely on them.',
  }),
  unchecked: z.array(actor).optional().meta({
    description: 'Those of `administrators` whose token has not been seen since an upgrade or a failover.',
  }),
  changes: z.array(change).meta({ description: 'The changes that wait, oldest first. Decided ones are newest first.' }),
  rejected: z.array(change).optional().meta({
    description: "With the waiting changes: the rejected edit or database that the signer's resources still have.",
  }),
  next: z.uuid().optional().meta({ description: 'Set if more decided changes follow. Pass it as `before`.' }),
});
export type ChangeList = z.output<typeof changeList>;

/** A gateway's report to the operator. */
export const quorumObservationSchema = z.object({
  required: z.number(),
  /** False while nothing is signed, because the quorum has not accepted the database. */
  accepted: z.boolean(),
  /** Absent for a database that is not accepted, or has never had a quorum. */
  record: quorumRecord.optional(),
  /** Set unless the account token's PIN is random. Says who knows the PIN. */
  knownPin: z.string().optional(),
  waiting: z.array(change.pick({ id: true, kind: true, dueAt: true }).strip()).readonly(),
});
export type QuorumObservation = z.output<typeof quorumObservationSchema>;
