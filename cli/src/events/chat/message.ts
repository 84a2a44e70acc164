/** Decides which events get a chat message, and what it says in every service. */
import type { EventType, SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import { withToken } from '@quorum-operator/common/ethereum/amounts.ts';
import { payeeLabel } from '@quorum-operator/common/formats/former-payee.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import { amountOf } from '../../payments/amounts.ts';
import { fundsText } from '../../payments/call-text.ts';
import { withName } from '../../payments/parties.ts';
import { inertText } from './text.ts';

/** These bounds keep every message within the size limits of both services. */
const MAX_TITLE = 100;
const MAX_VALUE = 300;
const MAX_TOTALS = 3;
const MAX_LINES = 8;
const MAX_LINE = 350;

export interface ChatMessage {
  /** Contains no text of a user. */
  readonly title: string;
  readonly facts: readonly { readonly label: string; readonly value: string }[];
  /** The lines of a change's description. */
  readonly description: readonly string[];
  readonly links: readonly { readonly label: string; readonly url: string }[];
}

export interface MessageOptions {
  /** Ends with a slash. */
  readonly pageUrl: string | undefined;
  readonly hasDetails: boolean;
}

type EventData = SignerEvent['data'];
type Fact = readonly [label: string, value: string | undefined];

/** Only the outcome of a payment or a file says whether it was paid. `%` stands for the kind of request or change. */
const TITLES: Readonly<Record<string, string>> = {
  'approval.requested': '% waits for approval',
  'approval.reopened': '% waits for approval again',
  'approval.rejected': '% request was rejected',
  'approval.withdrawn': '% request was withdrawn',
  'approval.expired': '% request has expired',
  'approval.partly_paid': 'Approved file is only partly paid',
  'file.paid': 'Approved file was paid',
  'file.not_paid': 'Approved file was not paid',
  'file.unconfirmed': 'Approved file has rows with an unconfirmed outcome',
  'payment.paid': 'Approved payment was paid',
  'payment.not_paid': 'Approved payment was not paid',
  'payment.unconfirmed': 'Approved payment has an unconfirmed outcome',
  'payment.reopened': 'Approved payment lost its block, so its outcome is open again',
  'call.requested': '% waits for approval',
  'call.reopened': '% waits for approval again',
  'call.signed': '% was approved and signed, and waits for a block',
  'call.executed': 'Approved contract call was executed',
  'call.reverted': 'Approved contract call was refused by the contract, and changed nothing',
  'call.unconfirmed': 'Approved contract call has an unconfirmed outcome',
  'call.rejected': '% request was rejected',
  'call.withdrawn': '% request was withdrawn',
  'call.expired': '% request has expired',
  'change.requested': '% waits for confirmation',
  'change.applied': '% was applied',
  'change.rejected': '% was rejected',
  'change.withdrawn': '% was withdrawn',
  'account.frozen': 'Account was frozen',
  'account.unfrozen': 'Account was unfrozen',
  'funds.unrecorded_debit': 'Funds left the account without a record in the signer',
} satisfies Partial<Record<EventType, string>>;

/** The default of --types for a chat. */
export const CHAT_TYPES: string = Object.keys(TITLES).join(',');

/** Returns nothing for a direct payment and for a row of a file. */
export function messageOf(event: SignerEvent, { pageUrl, hasDetails }: MessageOptions): ChatMessage | undefined {
  const { type, timestamp, data } = event;
  if (type.startsWith('payment.') && (data.approvalId === undefined || data.fileRow)) return undefined;
  const facts: Fact[] = [
    ...(hasDetails ? detailsOf(data.private ? withoutTerms(event) : event) : []),
    ['Terms', data.private && 'Private'],
    ['Time', `${timestamp.slice(0, 16).replace('T', ' ')} UTC`],
    ['ID', data.approvalId ?? data.changeId],
  ];
  return {
    title: titleOf(event),
    facts: facts.flatMap(([label, value]) => (value ? { label, value: inertText(value, MAX_VALUE) } : [])),
    description: hasDetails ? linesOf(data.description ?? []) : [],
    links: pageUrl === undefined ? [] : viewsOf(event).map(([label, view]) => ({ label, url: `${pageUrl}#/${view}` })),
  };
}

function titleOf(event: SignerEvent): string {
  const { type, data } = event;
  if (type === 'change.requested' && data.changeKind === 'recovery')
    return 'Recovery will turn off the administrator quorum unless an administrator rejects it';
  return TITLES[type]?.replace('%', kindOf(event)) ?? `Event ${type.replace(/\W/g, ' ')}`.slice(0, MAX_TITLE);
}

function kindOf({ type, data }: SignerEvent): string {
  if (type.startsWith('change.')) return data.changeKind === 'recovery' ? 'Recovery' : 'Change';
  if (type.startsWith('call.')) return 'Contract call';
  return data.totals ? 'Payment file' : 'Payment';
}

/** A channel is no party to a private contract, even if the signer records its terms. The chain shows the account and the hash. */
function withoutTerms(event: SignerEvent): SignerEvent {
  const { account, address, approvalId, user, by, hash } = event.data;
  return { ...event, data: { account, address, approvalId, user, by, hash } };
}

/** Free text is quoted and comes last, so that it cannot pass for another fact. */
function detailsOf({ type, data }: SignerEvent): Fact[] {
  const { user, by, direction } = data;
  const isRequest = (data.approvalId ?? data.changeId) !== undefined;
  return [
    [isRequest ? 'Requester' : 'User', user && personText(user)],
    ...(data.totals ? fileFacts(data) : amountFacts(data, type.startsWith('call.'))),
    ...fundsFacts(data),
    ['Payee', withName(data.recipient, payeeLabel(data))],
    [direction === 'credit' ? 'From' : 'To', withName(data.counterparty, data.counterpartyName)],
    ['Action', data.callSummary],
    ['Contract', withName(data.contract, data.contractName)],
    ['Warning', data.warning],
    ['Account', type.startsWith('change.') ? undefined : withName(data.address, data.account)],
    ['Transaction', data.hash],
    ['By', type === 'change.requested' ? undefined : by && personText(by)],
    ['File', quoted(data.fileName)],
    ['Reference', quoted(data.reference)],
    ['Reason', quoted(data.reason)],
  ];
}

const quoted = (text: string | undefined): string | undefined => text && JSON.stringify(text);

function amountFacts(data: EventData, isCall: boolean): Fact[] {
  const amount = amountOf(data);
  if (amount === undefined || (isCall && data.amount === '0')) return [];
  const label = isCall ? 'Coin sent' : data.operation === 'mint' ? 'Amount to mint' : 'Amount';
  const differs = data.received !== undefined && data.received !== data.amount;
  return [
    [label, withToken(amount, data.token)],
    ['Received', differs ? amountOf({ amount: data.received, token: data.token }) : undefined],
  ];
}

function fundsFacts({ funds = [] }: EventData): Fact[] {
  return [
    ...funds.slice(0, MAX_TOTALS).map((each): Fact => [`Amount to ${each.operation}`, fundsText(each)]),
    ['Totals not shown', funds.length > MAX_TOTALS ? String(funds.length - MAX_TOTALS) : undefined],
  ];
}

function fileFacts({ totals, paid, unconfirmed }: EventData): Fact[] {
  return Object.entries({ Total: totals, Paid: paid, Unconfirmed: unconfirmed }).flatMap(([label, list = []]) => [
    ...list.slice(0, MAX_TOTALS).map((total): Fact => {
      const rows = total.count === 1 ? '1 row' : `${total.count} rows`;
      return [label, `${withToken(amountOf(total)!, total.token)} in ${rows}`];
    }),
    [label, list.length > MAX_TOTALS ? `Tokens not shown: ${list.length - MAX_TOTALS}` : undefined] as const,
  ]);
}

/** A description begins with its worst warnings, so its end is cut. */
function linesOf(description: readonly string[]): string[] {
  const lines = description.slice(0, MAX_LINES).map((line) => `• ${inertText(line, MAX_LINE)}`);
  return description.length > MAX_LINES ? [...lines, 'Further lines are not shown.'] : lines;
}

/** Returns the labels and paths of the page's views. */
function viewsOf({ type, data }: SignerEvent): [label: string, view: string][] {
  const { approvalId, changeId, transactionId } = data;
  if (changeId !== undefined) return [['Open the change', `changes/${encodeURIComponent(changeId)}`]];
  if (type.startsWith('funds.')) return [['Open the statement', 'statement']];
  if (approvalId === undefined) return [['Open the accounts', 'accounts']];
  const request: [string, string] = ['Open the request', `approvals/${encodeURIComponent(approvalId)}`];
  if (!type.startsWith('payment.')) return [request];
  return [request, ['Open the payment', `payments/${encodeURIComponent(transactionId!)}`]];
}
