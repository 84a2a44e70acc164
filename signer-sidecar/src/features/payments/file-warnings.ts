/** The warnings of a payment file, for its payer and its approvers. */
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { SimilarReferences } from '../../base/similar-references.ts';
import { inLineage } from '../accounts/lineages.ts';
import { changedPayees } from '../payees/changed-addresses.ts';
import type { Reviewer } from '../payees/history.ts';
import type { OutcomeContext, ViewContext } from './context.ts';
import type { FileRow } from './file.ts';
import { termsText } from './holder.ts';
import { review } from './readable.ts';
import { similarPayments } from './similar-payments.ts';

const termsKey = ({ token = '', recipient, amount }: FileRow): string => `${token} ${recipient} ${amount}`;

/**
 * Returns the warnings by line. That of a row begins with its amount and payee. Call `totalViews` first.
 * @param file all rows, and the warnings about how their text was read
 * @param unpaid the rows that would be paid. Other rows get no warning.
 */
export async function fileWarnings(
  context: OutcomeContext & ViewContext,
  file: { readonly rows: readonly FileRow[]; readonly warnings: readonly FileProblem[] },
  unpaid: readonly FileRow[],
  reviewer?: Reviewer,
): Promise<FileProblem[]> {
  const lines = new Set<number | undefined>(file.rows.map(({ line }) => line));
  const found = file.warnings.filter(({ line }) => !lines.has(line));
  if (unpaid.length === 0) return found;
  const { address } = unpaid[0]!.account;
  const terms = unpaid.map(({ token, recipient, amount, reference, privacy }) => ({
    address,
    token,
    recipient,
    amount: String(amount),
    reference,
    isPrivate: privacy !== undefined,
  }));
  const similar = await similarPayments(context, terms);
  const changed = await changedPayees(context, unpaid, reviewer);
  const others = [...file.warnings, ...similarRows(unpaid), ...(await mayBePaid(context.store, address, unpaid))];
  const byLine = Map.groupBy(others, ({ line }) => line);
  for (const [at, { line, token, recipient }] of unpaid.entries()) {
    const { warnings } = await review(context, {
      ...terms[at]!,
      account: address,
      unit: context.units.known(token) ?? {},
    });
    if (changed.has(recipient)) warnings.push(changed.get(recipient)!);
    for (const warning of [...(byLine.get(line) ?? []), ...similar[at]!, ...warnings])
      found.push({ line, ...warning, message: `${termsText(context, terms[at]!)}: ${warning.message}` });
  }
  return found.sort((a, b) => (a.line ?? 0) - (b.line ?? 0));
}

function similarRows(rows: readonly FileRow[]): FileProblem[] {
  const groups = [...Map.groupBy(rows, termsKey).values()].filter((same) => same.length > 1);
  return groups.flatMap((same) => {
    const above = new SimilarReferences<FileRow>();
    return same.flatMap((row) => {
      const [other] = above.find(row.reference);
      above.add(row);
      if (other === undefined) return [];
      const message = `This may pay an invoice twice. Line ${other.line} pays the same, and its reference "${other.reference}" is similar to "${row.reference}".`;
      return { line: row.line, reason: 'similar_reference', message };
    });
  });
}

/** A restored database lacks the references that were paid after its backup, but the chain has their transfers. */
async function mayBePaid(queries: Queries, address: string, rows: readonly FileRow[]): Promise<FileProblem[]> {
  const debits = await unrecordedDebits(queries, address);
  return rows.flatMap((row) => {
    const hash = debits.get(termsKey(row));
    const message = `The row may be paid already. Transaction ${hash} paid this amount to this recipient, and the signer has no record of it.`;
    return hash === undefined ? [] : { line: row.line, reason: 'unrecorded_debit', message };
  });
}

/** Returns the hashes of recent debits that the chain has and the database lacks, by `termsKey`. */
async function unrecordedDebits(queries: Queries, address: string): Promise<Map<string, string>> {
  const rows = await queries.query<{ terms: string; hash: string }>(
    `SELECT concat(token, ' ', counterparty, ' ', amount) AS terms, hash FROM statement_entries
     WHERE alerted_at > now() - interval '30 days' AND ${inLineage('address', '$1')} AND counterparty IS NOT NULL
     ORDER BY alerted_at DESC LIMIT 20000`,
    [address],
  );
  return new Map(rows.map(({ terms, hash }) => [terms, hash]));
}
