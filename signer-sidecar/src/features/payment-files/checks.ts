/** Checks the unpaid rows before any is signed. Nothing is reserved: signing checks each row again. */
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Caller } from '../../base/caller.ts';
import { type ApprovalRule, RpcError } from '../../base/errors.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { checkFunds } from '../approvals/file-funds.ts';
import { strictest } from '../approvals/requirement.ts';
import { succeedsWithin } from '../gas/gas-bounds.ts';
import { unlockedAccount } from '../nonces/locked.ts';
import { asTransfer, type FileRow, policyGroups, type Totals, totalsOf } from '../payments/file.ts';
import { candidateKeys } from '../payments/paying-key.ts';
import { chainOf, requestOf, type Transfer, transferIntent } from '../payments/transfer.ts';
import type { TransferContext } from '../transfers/request.ts';
import { problemOf, refusal } from './problems.ts';

const CALLS_IN_FLIGHT = 100;
const ESTIMATES_IN_FLIGHT = 8;

/** The rows that a run has yet to sign. */
export interface Due {
  readonly rows: readonly FileRow[];
  /** Those of the approval request, or else of `rows`. */
  readonly totals: Totals;
  /** The user whose policies apply. */
  readonly payer: Caller;
  readonly approval: TransactionIntent['approval'];
}

export type FileRule = ApprovalRule & Pick<Transfer, 'token'>;

export interface Verdict {
  readonly errors: FileProblem[];
  /** Set while approvals are missing. */
  readonly rule?: FileRule | undefined;
}

/** Wei per row, by token. */
type GasCosts = Map<string | undefined, bigint>;

interface Options {
  readonly simulate: boolean;
  /** Writes refusals to the audit log. */
  readonly audit: boolean;
}

export async function checkRows(context: TransferContext, due: Due, { simulate, audit }: Options): Promise<Verdict> {
  if (due.rows.length === 0) return { errors: [] };
  const gasCosts: GasCosts = new Map();
  const { allowed, ...screened } = await checkPolicies(context, due, gasCosts, audit);
  // As for a single transfer, a user learns nothing about the funds of a token that the policies refuse.
  const tokens = Map.groupBy(allowed, ({ token }) => token);
  let errors: FileProblem[] = [];
  if (simulate) for (const rows of tokens.values()) errors = errors.concat(await simulateRows(context, rows, gasCosts));
  const shortages = await checkFunds(context, allowed, gasCosts);
  const isPriced = screened.errors.length === 0 && [...gasCosts.values()].some(Boolean);
  const verdict = isPriced ? await checkPolicies(context, due, gasCosts, audit) : screened;
  return { rule: verdict.rule, errors: [...verdict.errors, ...shortages.map(refusal).map(ofTotal), ...errors] };
}

const ofTotal = (error: RpcError): FileProblem => ({
  ...problemOf(error),
  message: `the file's total: ${error.message}`,
});

/** Returns the column that a policy's rule refuses, or undefined for a rule such as `hours`. */
function columnOf({ data }: RpcError): string | undefined {
  const rule = String(data.rule);
  if (rule.startsWith('max')) return 'amount';
  return /recipients|receivers/i.test(rule) ? 'recipient' : undefined;
}

/** Checks each group as one transfer. Only the rows of a refused group are checked singly, to name their lines. */
async function checkPolicies(
  context: TransferContext,
  { rows, totals, payer, approval }: Due,
  gasCosts: GasCosts,
  audit: boolean,
): Promise<Verdict & { allowed: FileRow[] }> {
  const { policies, freezes, authorization } = context;
  const [account] = candidateKeys(context, rows[0]!) as [Account];
  const unlocked = unlockedAccount(context, account);
  const intentOf = (transfer: Transfer): TransactionIntent => {
    const intent = transferIntent(transfer);
    return {
      ...intent,
      approval,
      cost: intent.value + (gasCosts.get(transfer.token) ?? 0n) * BigInt(transfer.share?.rows ?? 1),
    };
  };
  const errors: FileProblem[] = [];
  const rules: FileRule[] = [];
  const allowed: FileRow[] = [];
  for (const group of policyGroups(context, rows)) {
    const intent = intentOf(asTransfer(group, totals));
    const check = async (): Promise<void> => {
      const granted = await policies?.choose(unlocked, payer, account, intent);
      await freezes.check(account);
      if (granted) unlocked.spending.charge(String(group[0]!.line), granted);
      if (granted?.approval) rules.push({ ...granted.approval, token: group[0]!.token });
    };
    const refused = await (audit
      ? authorization.auditingRefusals(payer, account, intentOf(group[0]!), check)
      : check()
    ).catch(refusal);
    const column = refused && columnOf(refused);
    if (refused && column !== 'recipient') errors.push(column ? ofTotal(refused) : problemOf(refused));
    if (refused && !column) continue;
    for (const row of group) {
      const own = refused && (await policies!.choose(unlocked, payer, account, intentOf(row)).catch(refusal));
      if (own instanceof RpcError) {
        const unlisted = own.data.rule === 'recipients' && { recipient: row.recipient };
        errors.push({ ...problemOf(own, row.line, columnOf(own)), ...unlisted });
      } else allowed.push(row);
    }
  }
  try {
    const rule = strictest(rules);
    const expiresAfterMinutes = Math.min(...rules.map((each) => each.expiresAfterMinutes));
    return { errors, allowed, rule: rule && { ...rule, expiresAfterMinutes } };
  } catch (error) {
    return { errors: [...errors, problemOf(refusal(error))], allowed };
  }
}

/** Simulates the rows of one token. A row needs its own estimate only if it fails with the most gas of any row so far. */
async function simulateRows(
  context: TransferContext,
  rows: readonly FileRow[],
  gasCosts: GasCosts,
): Promise<FileProblem[]> {
  const errors: FileProblem[] = [];
  const account = await context.payments.payingKey(asTransfer(rows, totalsOf(rows)), AbortSignal.abort());
  let bound: bigint | undefined;
  const isProven = async (row: FileRow): Promise<boolean> =>
    bound !== undefined && succeedsWithin(chainOf(context, row.privacy), requestOf({ ...row, account }), bound);
  const estimate = async (row: FileRow): Promise<void> => {
    if (await isProven(row)) return;
    const priced = await context.payments.simulate({ ...row, account }).catch(refusal);
    if (priced instanceof RpcError)
      errors.push(problemOf(priced, row.line, priced.data.reason === 'insufficient_funds' ? 'amount' : undefined));
    else if (priced.gas > (bound ?? 0n)) {
      bound = priced.gas;
      gasCosts.set(row.token, priced.cost - priced.value);
    }
  };
  await estimate(rows[0]!);
  for (let start = 1; start < rows.length; start += CALLS_IN_FLIGHT) {
    const part = rows.slice(start, start + CALLS_IN_FLIGHT);
    const proven = await Promise.all(part.map(isProven));
    const open = part.filter((_, at) => !proven[at]);
    await inParallel(open.length, ESTIMATES_IN_FLIGHT, (at) => estimate(open[at]!));
  }
  return errors;
}
