import { paidText } from '@quorum-operator/common/formats/file-outcome.ts';
import { payeeLabel } from '@quorum-operator/common/formats/former-payee.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import { command, type Runnable, type ValuesOf } from '../base/command-line.ts';
import { printable, printableJson } from '../base/printable.ts';
import { table } from '../base/table.ts';
import { type GatewayClient, GatewayError } from '../gateway/client.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { limitOf, limitOption, readPages } from '../gateway/pages.ts';
import { proofOptions, withProof } from '../gateway/proof.ts';
import type { Approval, RestrictedApproval, Transfer } from '../gateway/responses.ts';
import { amountColumns, amountOf, renderWarnings } from './amounts.ts';
import { callRows, totalsText } from './call-text.ts';
import { confirm } from './confirm.ts';
import { acceptingOf, acceptOption, DOUBT_HELP } from './doubts.ts';
import { FILE_EXIT_HELP, followFile, postFile, reportFile } from './file-run.ts';
import { renderRequestedFile, rowsText } from './file-text.ts';
import { partiesOf, withName } from './parties.ts';
import { nameColumns, peopleText } from './people.ts';
import { cellsOf, type Listing, listOutputOption, renderList } from './rows.ts';
import { EXIT_HELP, reportOutcome, untilSettled, waitOf, waitOption } from './send.ts';

const options = {
  '--state <STATE>': {
    help: 'For list: select requests in this state',
    choices: ['pending', 'signed', 'rejected', 'withdrawn', 'expired', 'any'],
  },
  '--kind <KIND>': {
    help: 'For list: select payments and files, contract calls, or both',
    choices: ['payment', 'call', 'any'],
  },
  '--all': 'For list: include the requests of all users. Needs the scope signer:payments:read or signer:admin',
  ...limitOption,
  '-y, --yes': 'Do not ask before approving, or before closing a partly paid file',
  ...acceptOption,
  ...waitOption,
  '--reason <TEXT>': 'For reject and withdraw: reason to record',
  ...listOutputOption,
  ...proofOptions,
  ...signerGatewayOptions,
} as const;

type Values = ValuesOf<typeof options>;

export const approvals: Runnable = command({
  name: 'approvals',
  usage: ['[list] [options]', 'show|approve|reject|withdraw ID [options]'],
  description: `Manage payments and contract calls that wait for approval by other users. See docs/payments.md.

${DOUBT_HELP} An approver accepts only the doubts that nobody has accepted yet.

Exit codes of approve: ${EXIT_HELP}. ${FILE_EXIT_HELP}. The command is safe to repeat.

Permissions: access to the gateway (docs/gateway-access.md). The JWT needs the scopes rpc://eth_getTransactionByHash and, except for list and show, rpc://eth_sendTransaction. For list and show, signer:payments:read is enough.`,
  examples: {
    'List the payments that wait for approval': '-n demo-alpha --token-file token.jwt',
    'Review a payment and approve it': 'approve "$ID" -n demo-alpha --token-file token.jwt',
  },
  arguments: '[action] [id]',
  actions: {
    list: 'List your own requests and those that you may approve, newest first.',
    'show ID': 'Show a request.',
    'approve ID': 'Show a request, and approve it with your password or session. The last approval signs it.',
    'reject ID': "Reject another user's request.",
    'withdraw ID': 'Withdraw your own request.',
  },
  options,
  once: ['state'],
  async run(values, [action = 'list', id]) {
    if (action === 'list' && id === undefined) return list(values);
    if (!['show', 'approve', 'reject', 'withdraw'].includes(action) || !/^[0-9a-f-]{36}$/i.test(id ?? ''))
      throw new Error(
        'usage: kubectl quorum approvals show|approve|reject|withdraw ID. List the IDs with kubectl quorum approvals',
      );
    const { output, reason } = values;
    if (output === 'csv') throw new Error('-o csv is only for approvals list');
    const path = `/v1/approvals/${id}`;
    if (action === 'approve') return approve(values, path, output);
    const approval = await withGateway(values, async (gateway) => {
      const reading = gateway.call<Approval | RestrictedApproval>('GET', path);
      if (action === 'show') return reading;
      // A failed read must not keep a user from stopping a payment.
      await reviewClosing(await reading.catch(() => undefined), action, values.yes);
      return gateway.call<Approval>('POST', `${path}/${action}`, { reason });
    });
    process.stdout.write(output === 'json' ? printableJson(approval) : renderApproval(approval));
    return 0;
  },
});

async function list(values: Values): Promise<number> {
  const filters = { state: values.state === 'any' ? undefined : values.state, all: String(values.all) };
  const { kind } = values;
  const limit = limitOf(values.limit);
  const [found, calls] = await withGateway(
    values,
    async (gateway) =>
      [
        await readPages<Approval>(gateway, 'approvals', { ...filters, kind }, limit),
        kind === 'payment' && values.output === 'text' && (await hasPendingCall(gateway, filters.all)),
      ] as const,
  );
  process.stdout.write(renderList(approvalListing, found, values.output));
  if (values.output === 'text') process.stdout.write(found.map(renderNextStep).join(''));
  if (calls) process.stderr.write('Contract calls wait for approval. To list them, add --kind call.\n');
  return 0;
}

const hasPendingCall = (gateway: GatewayClient, all: string): Promise<boolean> =>
  gateway.call<{ approvals: Approval[] }>('GET', `/v1/approvals?kind=call&state=pending&limit=1&all=${all}`).then(
    (page) => page.approvals.length > 0,
    () => false,
  );

function approve(values: Values, path: string, output: 'text' | 'json'): Promise<number> {
  const wait = waitOf(values.wait);
  const accepting = acceptingOf(values);
  return withGateway(values, async (gateway) => {
    const reviewed = gateway
      .call<Approval | RestrictedApproval>('GET', path)
      .then((found) => review(found, values.yes));
    // reportOutcome reports a failed review.
    const { file, call, policyVersion: reviewedVersion } = (await reviewed.catch(() => undefined)) ?? {};
    const showAgain = async (error: unknown): Promise<never> => {
      if (error instanceof GatewayError && error.reason === 'review_outdated')
        process.stderr.write(`\nThe request now reads:\n${renderApproval(await gateway.call<Approval>('GET', path))}`);
      throw error;
    };
    if (file) {
      const paying = withProof(values, (proof) =>
        followFile(
          (step) =>
            accepting((accept) => postFile(gateway, `${path}/approve`, { wait: step, accept, reviewedVersion }, proof)),
          wait,
        ),
      );
      return reportFile(paying.catch(showAgain), output);
    }
    const send = (proof: Record<string, string>): Promise<Transfer> =>
      accepting((accept) =>
        untilSettled(() =>
          gateway.call<Transfer>(
            'POST',
            `${path}/approve`,
            { wait, callHash: call?.hash, accept, reviewedVersion },
            proof,
            wait,
          ),
        ),
      );
    return reportOutcome(reviewed.then(() => withProof(values, send)).catch(showAgain), {
      output,
      noun: call && 'call',
    });
  });
}

async function review(approval: Approval | RestrictedApproval, isConfirmed: boolean): Promise<Approval> {
  if ('restricted' in approval)
    throw new Error(`you are not an approver of this request, which is ${printable(approval.state)}`);
  const noun = approval.file ? 'file' : approval.call ? 'call' : (approval.operation ?? 'payment');
  process.stderr.write(renderApproval(approval));
  if (!isConfirmed) await confirm(`approve this ${noun}`, `the ${noun} was not approved`);
  return approval;
}

async function reviewClosing(
  approval: Partial<Approval> | undefined,
  action: string,
  isConfirmed: boolean,
): Promise<void> {
  const paid = approval?.state === 'pending' && approval.file && paidText(approval.file);
  if (!paid) return;
  process.stderr.write(`So far: ${printable(paid)}. To ${action} the request stops only the other rows.\n`);
  if (!isConfirmed && process.stdin.isTTY && process.stdout.isTTY)
    await confirm(`${action} the rest of this file`, 'the request is unchanged');
}

const approvalListing: Listing<Approval> = {
  name: 'approvals',
  columns: {
    id: ({ id }) => id,
    state: ({ state }) => state,
    user: ({ user }) => user.subject,
    issuer: ({ user }) => user.issuer,
    account: ({ account }) => account,
    token: ({ token }) => token,
    recipient: ({ recipient }) => recipient,
    amount: ({ amount }) => amount,
    reference: ({ reference }) => reference,
    private: (approval) => approval.private,
    private_for: ({ privateFor }) => privateFor?.join(', '),
    private_from: ({ privateFrom }) => privateFrom,
    privacy_flag: ({ privacyFlag }) => privacyFlag,
    mandatory_for: ({ mandatoryFor }) => mandatoryFor?.join(', '),
    requested: ({ requestedAt }) => requestedAt,
    expires: ({ expiresAt }) => expiresAt,
    policy: ({ policy }) => policy,
    approvals: ({ approvers, required }) => `${approvers.length} of ${required.count}`,
    approver_roles: ({ required }) => required.roles.join(', '),
    approvers: ({ approvers }) => approvers.map(({ subject }) => subject).join(', '),
    transaction_id: ({ transactionId }) => transactionId,
    closed_by: ({ closedBy }) => closedBy?.subject,
    reason: ({ reason }) => reason,
    ...amountColumns,
    operation: ({ operation, call }) => (call ? 'call' : (operation ?? 'transfer')),
    warnings: ({ warnings }) => warnings?.map(({ reason }) => reason).join(', '),
    blocked: ({ blocked }) => blocked?.reason,
    blocked_message: ({ blocked }) => blocked?.message,
    next_step: ({ nextStep }) => nextStep,
    reference_sent_to: (approval) => approval.sendReference && (approval.private ? 'parties' : 'all members'),
    recipient_name: ({ recipientName }) => recipientName,
    file: ({ file }) => file && `${rowsText(file.count)}, ${file.signed} signed`,
    progress: ({ file }) => file?.progress,
    paid: ({ file }) => file && paidText(file),
    ...nameColumns,
    closed_by_name: ({ closedBy }) => closedBy?.name,
    file_name: ({ file }) => file?.name,
    contract: ({ call }) => call?.contractAddress ?? call?.to,
    terms: ({ erased }) => erased && 'erased',
  },
  text: {
    ...peopleText,
    closed_by: ({ closedBy }) => closedBy && personText(closedBy),
    state: ({ state, file }) => (file?.progress ? `${state}, ${file.progress.replace('_', ' ')}` : state),
    amount: (approval) =>
      approval.call?.funds ? `${amountOf(approval)} that ${totalsText(approval.call)}` : amountOf(approval),
    recipient: (approval) => withName(approval.recipient, payeeLabel(approval)),
    operation: ({ operation }) => operation,
    private_for: partiesOf,
    token: ({ token, call }) => (call ? undefined : token),
    contract: ({ call }) => withName(call?.contractAddress ?? call?.to, call?.toName),
  },
  occasional: ['contract', 'file', 'paid', 'reference_sent_to', 'operation', 'private_for', 'warnings', 'blocked'],
  brief: ['id', 'state', 'approvals', 'user', 'amount', 'token', 'recipient', 'reference'],
};

/** Explains a request that further approvals alone will not sign. */
function renderNextStep({ id, blocked, nextStep, approvers, required, file }: Approval): string {
  if (nextStep === undefined || (!blocked && !file?.progress && approvers.length < required.count)) return '';
  return `\n${printable(`${id}: ${blocked === undefined ? '' : `${blocked.message}. `}${nextStep}`)}\n`;
}

function renderApproval(approval: Approval | RestrictedApproval): string {
  if ('restricted' in approval) {
    return `${printable(`Request ${approval.id} is ${approval.state}.`)} Its details are for its requester and approvers.\n`;
  }
  const { amount, decimals, operation, warnings, file, call } = approval;
  // The decimals are only the token's claim. The base units are what is signed.
  const signed = decimals && !file ? ` (${amount} base units)` : '';
  const columns = {
    ...approvalListing.columns,
    ...approvalListing.text,
    amount: () => (call ? '' : `${operation === 'mint' ? 'mint of ' : ''}${amountOf(approval)}${signed}`),
  };
  const names = Object.keys(columns).filter(
    (name) =>
      !(name in amountColumns || name in nameColumns) &&
      !['warnings', 'recipient_name', 'closed_by_name', 'progress', 'contract'].includes(name),
  );
  const cells = cellsOf<Approval>(columns, approval, names);
  const rows = names.map((name, index) => [`${name.replaceAll('_', ' ')}:`, cells[index]!]);
  return (
    (file ? renderRequestedFile(file) : '') +
    table([...rows.filter(([, cell]) => cell !== ''), ...(call ? callRows(call, warnings) : [])]) +
    renderWarnings(warnings)
  );
}
