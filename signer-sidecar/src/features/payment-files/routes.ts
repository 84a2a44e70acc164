import { MAX_FILE_ROWS, type PaymentFile, paymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import { approvalClosed, fileRefused, RpcError, throwDatabaseError, tooManyFiles } from '../../base/errors.ts';
import { inOrder } from '../../base/file-problems.ts';
import { type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import type { ErasedApproval, FileApproval } from '../approvals/approval.ts';
import { asRequester, vote } from '../approvals/approvals.ts';
import { rowsOfRequest } from '../approvals/file-rows.ts';
import { requestedTransfer } from '../approvals/requested.ts';
import type { ApproveFile } from '../approvals/routes.ts';
import { findApproval, isFullyApproved, refreshed } from '../approvals/state.ts';
import { storedWarnings } from '../approvals/warning-rows.ts';
import { mayLearnState } from '../payments/access.ts';
import { countOf, totalsOf } from '../payments/file.ts';
import { transferIntent } from '../payments/transfer.ts';
import type { FileContext } from './approved-runs.ts';
import { checkRows } from './checks.ts';
import { type Options, payFile, timerOf } from './pay.ts';
import { fileBody, parseFile, sheetOf } from './request.ts';
import { RowBudget } from './row-budget.ts';
import { databaseTime } from './rows.ts';
import { parseRun } from './run-id.ts';
import { erasedView, unattendedView } from './views.ts';

const STATUS = { allowed: 200, needs_approval: 200, paid: 200, awaiting_approval: 202, paying: 202, incomplete: 207 };

const requestRows = new RowBudget(2 * MAX_FILE_ROWS);

async function respond(count: number, pay: () => Promise<PaymentFile>): Promise<RestResponse> {
  using room = requestRows.take(count);
  if (room === undefined) throw tooManyFiles();
  const body = await pay().catch(throwDatabaseError);
  return { status: STATUS[body.state], body };
}

export function paymentFileRoutes(context: FileContext): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/payment-files',
      signs: true,
      quorum: 'notNeeded',
      scope: 'rpc://eth_sendTransaction',
      summary: 'Checks up to 10,000 payments, and pays those that are unpaid.',
      note: "Also requires the user's session or password, except for a dry run. The request is always safe to repeat. After a lost response or a server error, some rows may be paid.",
      credentials: ['session', 'password', 'none'],
      body: fileBody,
      responses: {
        200: { description: 'Every row is paid, or the result of a dry run.', body: paymentFile },
        202: {
          description: 'The file waits for approval, or is being paid: repeat the request with `run`.',
          body: paymentFile,
        },
        207: { description: 'The run has ended, and not every row is paid.', body: paymentFile },
      },
      async handle({ body, caller: sender, isDraining }) {
        context.assertUsable();
        await context.policies?.confirmed.load();
        const caller = context.policies?.confirmed.begin(sender) ?? sender;
        const { dryRun, wait, run } = body;
        const sheet = await sheetOf(body, BigInt(context.chainConfig.chainId));
        return respond(sheet.rows.length, async () => {
          const file = await parseFile(context, body, sheet);
          const { account, rows } = file;
          const [first] = rows;
          if (first === undefined) throw fileRefused(inOrder(file.errors));
          if (!dryRun || caller.access !== undefined)
            await context.authorization.authenticate(caller, account, transferIntent(first));
          // Only a user of the account may learn which references are paid.
          if (!mayLearnState(context, caller, { address: account.address, reference: first.reference })) {
            const due = { rows, totals: totalsOf(rows), payer: caller, approval: undefined };
            throw fileRefused(inOrder((await checkRows(context, due, { simulate: false, audit: !dryRun })).errors));
          }
          return payFile(context, file, {
            caller: { ...caller, accept: body.accept, reviewedVersion: body.reviewedVersion },
            dryRun,
            wait,
            isDraining,
            runId: run && !dryRun ? parseRun(run) : undefined,
          });
        });
      },
    }),
  ];
}

/** Records the caller's approval of a file. Once there are enough, starts its run and follows it. */
export function fileApprover(context: FileContext): ApproveFile {
  const approve: ApproveFile = async (found, { caller, body: { wait }, isDraining }) => {
    const options = { caller, wait, isDraining };
    if (found.kind === 'erased') {
      await vote(context, found, caller);
      return respond(countOf(found.remains.totals), () => erasedView(context, found));
    }
    const { totals, sha256 } = found.file;
    const report = (request: FileApproval, followed?: Options['followed']): Promise<RestResponse> =>
      respond(countOf(totals), () => approverView(context, request, { ...options, followed }));
    const request = await vote(context, found, caller);
    if (request.state !== 'pending' || !isFullyApproved(request)) return report(request);
    const isOver = timerOf(options);
    const result = await context.approvedRuns.follow(request, asRequester(request, caller), isOver);
    if (result !== undefined) return report(await refreshed(context, request), { result, isOver });
    const id = { digest: sha256.slice(0, 32), since: await databaseTime(context.store) };
    const account = requestedTransfer(context, request).account.address;
    return { status: STATUS.paying, body: await unattendedView(context, id, request, { account, totals }) };
  };
  return (found, request) => approve(found, request).catch(throwDatabaseError);
}

async function approverView(context: FileContext, request: FileApproval, options: Options): Promise<PaymentFile> {
  const shared = requestedTransfer(context, request);
  const rows = await rowsOfRequest(context.store, request.id, shared);
  if (rows.length === 0) return erasedView(context, (await findApproval(context, request.id)) as ErasedApproval);
  const unsigned = rows.filter(({ signed }) => !signed);
  if (request.state !== 'pending' && unsigned.length === rows.length) throw approvalClosed(request.id, request.state);
  const file = { account: shared.account, rows, errors: [], warnings: await storedWarnings(context.store, request.id) };
  return payFile(context, file, { ...options, approved: { request, rows: unsigned, errors: [] } }).catch((error) => {
    if (error instanceof RpcError && error.data.reason === 'file_refused')
      error.data.action =
        'Your approval is recorded. Approve again once the errors are resolved, or reject the request.';
    throw error;
  });
}
