/** The response of GET /v1/statement. Amounts are decimal strings in base units, and addresses are in lower case. */

import { z } from 'zod';
import { payeeNameField } from './payees.ts';

const described = (description: string): z.ZodString => z.string().meta({ description });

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
    unrecorded: z.literal(true).optional().meta({ description: 'The signer has no record of this debit.' }),
  })
  .meta({ id: 'StatementEntry' });
export type StatementEntry = z.output<typeof statementEntry>;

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
    .array(z.strictObject({ reason: z.enum(['history_unread', 'recent_unread', 'period_open']), message: z.string() }))
    .meta({ description: 'Why the statement is not complete. It then covers `opening` to `closing`.' }),
  opening: statementBalance,
});
export type StatementHead = z.output<typeof statementHead>;

const statementSummary = z.strictObject({
  credits: z.string(),
  debits: z.string(),
  closing: statementBalance,
  difference: described('closing - (opening + credits - debits), with a sign.'),
  reconciled: z
    .boolean()
    .meta({ description: 'The statement is complete, the difference is 0, and neither balance is unproven.' }),
  unrecorded: z.int().meta({ description: 'The number of unrecorded debits.' }),
  hidden: z.int().meta({ description: 'The number of zero-value transfers that were left out.' }),
});
export type StatementSummary = z.output<typeof statementSummary>;

export const statement = z
  .strictObject({ ...statementHead.shape, entries: z.array(statementEntry), ...statementSummary.shape })
  .meta({ id: 'Statement' });
export type Statement = z.output<typeof statement>;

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
