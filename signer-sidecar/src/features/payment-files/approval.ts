/** Stores a file's approval request, and finds it again by the file's references. */
import { randomUUID } from 'node:crypto';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { DoubtReason } from '@quorum-operator/common/contracts/doubts.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { linesText } from '@quorum-operator/common/formats/line-ranges.ts';
import type { Caller } from '../../base/caller.ts';
import { noSuchApproval, tooManyApprovals } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import { shortened } from '../../base/schema-issues.ts';
import type { FileApproval } from '../approvals/approval.ts';
import { insertFile, rowsOfRequest } from '../approvals/file-rows.ts';
import { approvalEntry, MAX_PENDING_PER_USER, participantOf } from '../approvals/request.ts';
import { requestedTransfer } from '../approvals/requested.ts';
import { approvalById, countPending, insertApproval } from '../approvals/rows.ts';
import { findApproval } from '../approvals/state.ts';
import { insertWarnings } from '../approvals/warning-rows.ts';
import { lockedChange } from '../nonces/locked.ts';
import { acceptanceRules } from '../payments/acceptance.ts';
import { digestOf, type FileRow, termsOf } from '../payments/file.ts';
import { transferIntent } from '../payments/transfer.ts';
import type { TransferContext } from '../transfers/request.ts';
import type { Due, FileRule } from './checks.ts';
import { closureOf } from './problems.ts';
import type { ParsedFile } from './request.ts';
import { attemptsOf, requestsOf } from './rows.ts';

/** Per user. A list of requests reads the rows of every pending file. */
const MAX_PENDING_FILES = 20;

/** @returns undefined if a concurrent request has taken one of the references */
export async function requestApproval(
  context: TransferContext,
  { rows, totals, payer }: Due,
  rule: FileRule,
  file: ParsedFile,
  { accepted, policyVersion }: { accepted: readonly DoubtReason[]; policyVersion: string | undefined },
): Promise<FileApproval | undefined> {
  const { account, privacy, sendReference } = rows[0]!;
  const { address } = account;
  const { token, expiresAfterMinutes, ...required } = rule;
  const amount = BigInt(totals.find((total) => total.token === token)!.amount);
  const terms = { kind: 'file' as const, address, token, amount, privacy, sendReference };
  const approval = {
    ...terms,
    id: randomUUID(),
    requester: participantOf(payer),
    required,
    accepted,
    file: { sha256: digestOf(rows), totals, name: file.name },
  };
  const rules = await context.authorization.authenticate(payer, account, transferIntent(rows[0]!));
  return lockedChange(context, account, async ({ queries }, record) => {
    const isPaid = [...(await attemptsOf(queries, address, rows)).values()].some(({ holds }) => holds);
    if (isPaid || (await requestsOf(queries, address, rows)).size > 0) return undefined;
    if ((await countPending(queries, payer.identity)) >= MAX_PENDING_PER_USER)
      throw tooManyApprovals(MAX_PENDING_PER_USER);
    if ((await countPending(queries, payer.identity, 'file')) >= MAX_PENDING_FILES)
      throw tooManyApprovals(MAX_PENDING_FILES, 'payment files');
    await insertApproval(queries, context, {
      ...approval,
      idempotencyKey: undefined,
      expiresAfterMinutes,
      policyVersion,
    });
    await insertFile(queries, approval, rows);
    const due = new Set(rows);
    const paid = new Set(file.rows.filter((row) => !due.has(row)).map(({ line }) => line));
    await insertWarnings(
      queries,
      approval.id,
      file.warnings.filter(({ line }) => !paid.has(line!)),
    );
    const verdict = {
      policyVersion,
      result: 'allowed' as const,
      rules: [...rules, `policy ${rule.policy}`, ...acceptanceRules(accepted)],
    };
    await record(approvalEntry(context, 'request', approval, account, payer, verdict));
    return (await approvalById(queries, approval.id)) as FileApproval;
  });
}

export interface Coverage {
  /** The caller's request for exactly this file. */
  readonly request?: FileApproval;
  /** The rows to sign. */
  readonly rows: readonly FileRow[];
  readonly errors: readonly FileProblem[];
}

/**
 * Finds the request that has every unpaid row of the file, and no other unsigned one. The order of rows does not matter.
 * @param approvalId the request that the run began with, which may have been closed since
 */
export async function coverageOf(
  context: TransferContext,
  caller: Caller,
  file: ParsedFile,
  unpaid: readonly FileRow[],
  approvalId: string | undefined,
): Promise<Coverage> {
  const holders = await requestsOf(context.store, file.account.address, approvalId ? [] : unpaid);
  const id = approvalId ?? holders.values().next().value;
  if (id === undefined) return { rows: unpaid, errors: [] };
  const request = await findApproval(context, id);
  const isOwn = isSameUser(request.requester, caller.identity);
  // Nothing more is signed, and the report compares each row with its own payment.
  if (request.kind === 'erased' && isOwn) return { rows: [], errors: closureOf(request) };
  if (request.kind === 'file' && isOwn && hasSameOptions(context, request, file)) {
    const stored = await rowsOfRequest(context.store, id, requestedTransfer(context, request));
    // The request was erased since it was read.
    if (stored.length === 0) return coverageOf(context, caller, file, unpaid, id);
    const isSigned = new Map(stored.map((row) => [termsOf(row), row.signed]));
    const given = new Set(file.rows.map(termsOf));
    if (
      unpaid.every((row) => isSigned.has(termsOf(row))) &&
      [...isSigned].every(([terms, signed]) => signed || given.has(terms))
    )
      return { request, rows: unpaid.filter((row) => !isSigned.get(termsOf(row))), errors: [] };
  }
  if (approvalId !== undefined) throw noSuchApproval();
  const { held = [], free = [] } = Object.groupBy(unpaid, ({ reference }) =>
    holders.has(reference) ? 'held' : 'free',
  );
  const byRequest = Map.groupBy(held, ({ reference }) => holders.get(reference)!);
  return { rows: free, errors: [...byRequest].map(([holder, rows]) => alreadyWaiting(file, holder, rows)) };
}

/** Returns one error for all rows whose references a pending request has. */
function alreadyWaiting(file: ParsedFile, approvalId: string, rows: readonly FileRow[]): FileProblem {
  const lines = rows.map(({ line }) => line);
  const which = rows.length === file.rows.length ? 'this file' : shortened(linesText(lines), 200);
  return {
    line: lines[0],
    column: 'reference',
    reason: 'reference_conflict',
    approvalId,
    message: `the references of ${which} already wait for approval, in a request of another user or with other rows or options`,
    action: `Wait for that request, or have it withdrawn and send the file again. To see it, run \`kubectl quorum approvals show ${approvalId}\`.`,
  };
}

function hasSameOptions(
  { accounts }: TransferContext,
  request: FileApproval,
  { account, rows: [first] }: ParsedFile,
): boolean {
  const [stored, given] = [request, first].map((each) =>
    canonicalJson({ privacy: each?.privacy, sendReference: each?.sendReference }),
  );
  return stored === given && accounts.lineage(account).some(({ address }) => address === request.address);
}
