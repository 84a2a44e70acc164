/** The response of GET /v1/statement. Amounts are decimal strings in base units, and addresses are in lower case. */

import { z } from 'zod';
import { actor } from './actor.ts';
import { payeeNameField } from './payee-fields.ts';

const described = (description: string): z.ZodString => z.string().meta({ description });

const acknowledgement = z
  .strictObject({
    by: actor,
    at: z.iso.datetime(),
    reason: z.string(),
  })
  .meta({ id: 'Acknowledgement', description: "An administrator's explanation of a debit." });

const authorization = z
  .strictObject({
    kind: z.enum(['allowance', 'permit', 'transfer']).meta({ description: 'A transaction, EIP-2612 or EIP-3009.' }),
    spender: described('For a transfer, the recipient.'),
    amount: described('The base units that were authorized in total.'),
    hash: described('The transaction that set the allowance.').optional(),
    transactionId: z.uuid().optional(),
    digest: described('The digest of the typed data, as in the audit log.').optional(),
  })
  .meta({ id: 'DebitAuthorization', description: "The signer's authorization that a debit used." });

export const statementEntry = z
  .strictObject({
    time: z.iso.datetime().meta({ description: 'The time of the block.' }),
    block: z.int(),
    hash: described('Hash of the transaction. With `logIndex`, or with `kind` for the coin, it identifies the entry.'),
    logIndex: z.int().optional(),
    kind: z.enum(['transfer', 'mint', 'burn', 'gas']),
    direction: z
      .enum(['credit', 'debit', 'internal'])
      .meta({ description: '"internal" is a transfer among the keys of the account, which leaves its balance alone.' }),
    address: described('The key of the account that paid or was paid.'),
    counterparty: z.string().optional(),
    counterpartyName: payeeNameField,
    amount: described('Base units, without a sign.'),
    reference: described(
      "Of a credit, the payer's text, which nothing verifies. Of a debit, the payment's.",
    ).optional(),
    transactionId: z.uuid().optional().meta({ description: "The signer's payment or other transaction." }),
    unrecorded: z
      .literal(true)
      .optional()
      .meta({ description: 'The signer neither made nor authorized this debit, and it is not acknowledged.' }),
    count: z
      .int()
      .optional()
      .meta({ description: 'Set if the entry adds up this many transfers. `hash` is that of one of them.' }),
    authorization: authorization.optional(),
    acknowledgement: acknowledgement.optional(),
    balanceAfter: described("The account's base units after the entry and all earlier `differences`.").optional(),
  })
  .meta({ id: 'StatementEntry' });
export type StatementEntry = z.output<typeof statementEntry>;

const statementDifference = statementEntry
  .pick({ time: true, block: true, amount: true, acknowledgement: true })
  .extend({
    direction: z.enum(['credit', 'debit']),
    firstBlock: z.int(),
    lastBlock: z.int().meta({ description: 'The change happened from `firstBlock` to this block.' }),
  })
  .meta({
    id: 'StatementDifference',
    description: 'A change of the balance without an entry. It follows the entries of `block`.',
  });
export type StatementDifference = z.output<typeof statementDifference>;

const statementBalance = z
  .strictObject({
    block: z.int(),
    time: z.iso.datetime(),
    balance: described('Base units after the block.'),
    source: z.enum(['chain', 'derived', 'unproven']).meta({
      description:
        '"chain": a node reported it. "derived": computed from the entries between two balances that a node reported, and that they add up to. "unproven": computed without such a match.',
    }),
  })
  .meta({ id: 'StatementBalance' });
export type StatementBalance = z.output<typeof statementBalance>;

const statementHead = z.strictObject({
  account: z.string(),
  addresses: z.array(z.string()).meta({ description: 'All keys of the account.' }),
  token: described('Absent for the native coin.').optional(),
  decimals: z.int().optional(),
  symbol: z.string().optional(),
  since: z.string().optional(),
  until: z.string().optional(),
  complete: z.boolean().meta({ description: 'Whether the entries cover the whole period.' }),
  gaps: z
    .array(
      z.strictObject({
        reason: z.enum(['history_unread', 'recent_unread', 'period_open', 'entries_combined']),
        message: z.string(),
      }),
    )
    .meta({ description: 'Why the statement is not complete. It then covers `opening` to `closing`.' }),
  opening: statementBalance,
  period: z.strictObject({ since: z.string(), until: z.string() }).optional().meta({
    description: 'The bounds in UTC, also where the request left one open. The next period begins with `until`.',
  }),
  differences: z.array(statementDifference).optional(),
});
export type StatementHead = z.output<typeof statementHead>;

const statementSummary = z.strictObject({
  credits: z.string(),
  debits: z.string(),
  closing: statementBalance,
  difference: described('closing - (opening + credits - debits), with a sign.'),
  reconciled: z.boolean().meta({
    description:
      'The statement is complete, has no `differences`, its difference is 0, and neither balance is unproven.',
  }),
  reconciledUpTo: z.iso
    .datetime()
    .optional()
    .meta({ description: 'Set if the statement would be reconciled, but its period has not ended.' }),
  unrecorded: z.int().meta({ description: 'The number of unrecorded debits.' }),
  hidden: z.int().meta({ description: 'The number of zero-value transfers that were left out.' }),
});
export type StatementSummary = z.output<typeof statementSummary>;

export const statement = z
  .strictObject({ ...statementHead.shape, entries: z.array(statementEntry), ...statementSummary.shape })
  .meta({ id: 'Statement' });
export type Statement = z.output<typeof statement>;

export const acknowledged = z.strictObject({
  count: z.int().meta({ description: 'The number of debits.' }),
  amount: described('Their total in base units.'),
  amountText: z.string(),
  acknowledgement,
});
export type Acknowledged = z.output<typeof acknowledged>;

/** Renders a statement in pieces, so that no writer holds all entries. */
export interface StatementFormat {
  readonly start: string;
  entry(entry: StatementEntry): string;
  end(summary: StatementSummary): string;
}

/** One JSON document, in which the head, each entry and the summary have a line of their own. */
export function statementJson(head: StatementHead): StatementFormat {
  let count = 0;
  return {
    start: `${JSON.stringify(head).slice(0, -1)},"entries":[`,
    entry: (entry) => `${count++ === 0 ? '' : ','}\n${JSON.stringify(entry)}`,
    end: (summary) => `\n],${JSON.stringify(summary).slice(1)}\n`,
  };
}
