/** The requests that the growth benchmark times. Their users are in organization.ts, and their values in history.ts. */
import { LEDGER_QUERIES } from '@quorum-operator/common/contracts/ledger-queries.ts';
import { ISSUER } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import type { Step } from './step.ts';

export const PASSWORD = 'correct horse battery staple';
const PIN = '48151623';
/** The note of a step that waits for a block, or only prepares another. */
export const UNTIMED = 'untimed';
/** The note of a report that sums up ten times as much in the same rows. */
export const WHOLE_HISTORY = 'whole history';
/** The note of a write that changes ten times as many rows. */
export const ALL_ROWS = 'all rows';

export const transfer = (changes: object = {}): object => ({
  ...{ token: '{token}', receiver: '{payee}', amount: '{small}', reference: 'INV-{unique}', wait: 0 },
  ...changes,
});

const file = (amount: string, changes: object = {}): object => ({
  token: '{token}',
  rows: Array.from({ length: 10 }, (_, row) => ({
    recipient: `{payees.${row}}`,
    amount: `${amount}${row}`,
    reference: `R${row}-{unique}`,
  })),
  wait: 0,
  ...changes,
});

const privately = { token: '{privateToken}', privateFor: [] };

const call = {
  to: '{oddToken}',
  signature: 'setDecimals(uint8)',
  arguments: ['6'],
  wait: 0,
  accept: ['repeated_request'],
};
const reason = { reason: 'benchmark' };
const confirm = (id: string): Step => [`adele POST /v1/changes/{${id}}/confirm`, {}];
const veto = (id: string): Step => [`adele POST /v1/changes/{${id}}/reject`, reason];

export const requestApproval: Step = [
  'paula POST /v1/transfers > asked (needs approval)',
  transfer({ amount: '{large}' }),
];
const invitation = { issuer: ISSUER, subject: 'guest-{unique}', name: 'Guest {unique}' };
export const invite: Step = ['alice POST /v1/users 409 > change', invitation];
export const propose = (user: string): Step => [
  `${user} POST /v1/payee-proposals > proposed`,
  { payees: [{ name: 'Supplier {unique}', address: '{newAddress}' }] },
];

/** Flows that also produce the rows from which the history is copied. */
export const FLOWS = {
  pay: [['paula POST /v1/transfers', transfer()]],
  mint: [['paula POST /v1/transfers (mint)', transfer({ operation: 'mint' })]],
  approve: [requestApproval, ['anna POST /v1/approvals/{asked.id}/approve', { wait: 0 }]],
  payPrivately: [['paula POST /v1/transfers (private)', transfer(privately)]],
  approvePrivately: [
    ['paula POST /v1/transfers > private (private, needs approval)', transfer({ ...privately, amount: '{large}' })],
    ['anna POST /v1/approvals/{private.id}/approve (private)', { wait: 0 }],
  ],
  reject: [requestApproval, ['anna POST /v1/approvals/{asked.id}/reject', reason]],
  withdraw: [requestApproval, ['paula POST /v1/approvals/{asked.id}/withdraw', reason]],
  approveFile: [
    ['paula POST /v1/payment-files > file (needs approval)', file('2000.{digits}')],
    ['anna POST /v1/approvals/{file.approval.id}/approve (file)', { wait: 0 }],
  ],
  approveCall: [
    ['paula POST /v1/calls > call', call],
    ['anna POST /v1/approvals/{call.id}/approve (call)', { wait: 0, callHash: '{call.call.hash}' }],
  ],
  vetoInvitation: [invite, veto('change.changeId')],
  vetoPayee: [propose('paula'), ['adele POST /v1/changes/{proposed.proposal.id}/reject (payees)', reason]],
  enrol: [
    invite,
    confirm('change.changeId'),
    ['alice POST /v1/users > invited (confirmed)', invitation],
    ['guest POST /v1/enrolments', { code: '{invited.code}', password: PASSWORD }],
    ['guest POST /v1/sessions > guest', { password: PASSWORD }],
  ],
} as const satisfies Record<string, readonly Step[]>;

export const confirmPayees: readonly Step[] = [
  ['alice POST /v1/changes/{proposed.proposal.id}/confirm (payees)', {}],
  ['adele POST /v1/changes/{proposed.proposal.id}/confirm (payees)', {}],
];

const WRITES: readonly (readonly Step[])[] = [
  ...Object.values(FLOWS).filter((flow) => flow !== FLOWS.enrol),
  [['paula POST /v1/transfers (dry run)', transfer({ dryRun: true })]],
  [['paula POST /v1/transfers (no reference)', transfer({ reference: undefined })]],
  [['paula POST /v1/transfers (private, dry run)', transfer({ ...privately, dryRun: true })]],
  [
    [
      'paula POST /v1/transfers (private, no reference)',
      transfer({ ...privately, reference: undefined, accept: ['repeated_request'] }),
    ],
  ],
  [['paula POST /v1/payment-files (private)', file('1.{digits}', privately)]],
  [['paula POST /v1/payment-files (dry run)', file('1.{digits}', { dryRun: true })]],
  [['paula POST /v1/payment-files', file('1.{digits}')]],
  [['paula POST /v1/calls (dry run)', { ...call, dryRun: true }]],
  [
    [`paula POST /v1/transfers 500 > unproven (${UNTIMED})`, transfer({ token: '{oddToken}', wait: 30 })],
    ['alice POST /v1/transactions/{unproven.transactionId}/settle', { paid: true, ...reason }],
  ],
  [['alice POST /v1/statement/acknowledge', { token: '{token}', hash: '{unrecordedDebit}', ...reason }]],
  [
    ['alice POST /v1/accounts/default/freeze', reason],
    ['alice POST /v1/accounts/freeze', reason],
    ['alice POST /v1/accounts/default/cancel-held', reason],
    ['alice POST /v1/accounts/default/unfreeze 409 > change', reason],
    ['adele POST /v1/changes/{change.changeId}/confirm (unfreeze)', {}],
  ],
  [propose('paula'), ...confirmPayees],
  [propose('paula'), ['paula POST /v1/payee-proposals/{proposed.proposal.id}/withdraw']],
  [['paula POST /v1/payee-proposals (dry run)', { ...propose('paula')[1], dryRun: true }]],
  [
    ...FLOWS.enrol,
    ['guest POST /v1/websocket-tickets'],
    ['guest DELETE /v1/websocket-tickets'],
    ['alice DELETE /v1/sessions/{guest.id}'],
    ['guest POST /v1/password', { password: PASSWORD, newPassword: `${PASSWORD}!` }],
    ['guest POST /v1/sessions > guest', { password: `${PASSWORD}!` }],
    ['guest DELETE /v1/sessions/current'],
    ['alice POST /v1/users/{invited.user.id}/rename 409 > change', { name: 'Visitor {unique}' }],
    ['adele POST /v1/changes/{change.changeId}/confirm (rename)', {}],
    ['alice POST /v1/users/{invited.user.id}/disable'],
    ['alice POST /v1/users/{invited.user.id}/enable 409'],
    ['alice DELETE /v1/users/{invited.user.id}'],
  ],
  [['alice POST /v1/quorum > change', { required: 3 }], veto('change.id')],
  [['alice POST /v1/quorum/recovery > change', {}], veto('change.id')],
  [['alice POST /v1/pin', {}]],
  [['erp POST /v1/reports/sign', { sha256: '0'.repeat(64) }]],
  [['erp POST /v1/ledger/rescans', { from: 2e9, to: 2e9 }]],
];

/** A frequent and a rare value of each filter. A rare one never fills a page. */
const PAYMENT_FILTERS = `before={oldPayment} limit=200 account=default state=mined state=failed state=signed state=sent
  token={token} token={rareToken} token={privateToken} token=native operation=mint recipient={payees.0} recipient={rarePayee} recipient=Payee%2077%20Ltd
  search=inv search=no-such-text search=Payee%2077 reference={rare.reference} token={token}&amountUnits=base&amount=7
  token={token}&minAmount=1000000000 token={token}&maxAmount=7 approver=anna approver=rita policyVersion={oldVersion}
  since={lastWeek} until={firstWeek} since={firstWeek}&until={secondWeek} search=no-such-text&since={lastWeek}`.split(
  /\s+/,
);

const APPROVAL_FILTERS =
  `kind=any kind=any&before={oldRequest} kind=any&state=pending kind=call&state=pending&limit=1 kind=call
  state=signed state=rejected state=withdrawn state=expired`.split(/\s+/);

const READS: readonly string[] = [
  ...['', '&user=paula', '&user=rita'].map((filter) => `erp GET /v1/transactions?payments=true&all=true${filter}`),
  ...PAYMENT_FILTERS.map((filter) => `erp GET /v1/transactions?payments=true&all=true&${filter}`),
  ...['', ...PAYMENT_FILTERS.map((filter) => `&${filter}`)].map(
    (rest) => `paula GET /v1/transactions?payments=true${rest}`,
  ),
  ...['anna', 'rita'].map((user) => `${user} GET /v1/transactions?payments=true&approver=${user}`),
  ...['', '&limit=200&state=signed', '&limit=200&state=sent'].map(
    (rest) => `alice GET /v1/transactions?all=true${rest}`,
  ),
  'paula GET /v1/transactions/{oldPayment}',
  ...APPROVAL_FILTERS.flatMap((filter) => [
    `erp GET /v1/approvals?all=true&${filter}`,
    ...['paula', 'anna', 'rita'].map((user) => `${user} GET /v1/approvals?${filter}`),
  ]),
  'anna GET /v1/approvals/{oldRequest}',
  ...['paula', 'anna', 'rita'].map((user) => `${user} GET /v1/me/approvals`),
  ...['', '&format=csv&timeZone=Europe/Berlin&zero=true', '&since={recently}', '&since={recently}&until={grown}'].map(
    (rest) => `erp GET /v1/statement?account=default&token={token}${rest}`,
  ),
  ...['', '?after={lateCursor.next}', '?after=now&wait=0', '?types=payment.paid,funds&limit=100', '?types=call'].map(
    (query) => `erp GET /v1/events${query}`,
  ),
  ...LEDGER_QUERIES.flatMap((report) => [
    `erp GET /v1/ledger/${report}?since={lastWeek}`,
    `erp GET /v1/ledger/${report}?since={ledgerWeeks.0}&until={ledgerWeeks.1}`,
    `erp GET /v1/ledger/${report}?limit=10000 (${WHOLE_HISTORY})`,
  ]),
  'erp GET /v1/audit?tail=true',
  'erp GET /v1/audit?after={lateCheckpoint}&limit=1',
  'erp GET /v1/policies/{oldVersion}',
  ...['', '?state=decided&limit=50', '?state=decided&before={oldChange}', '/{oldChange}'].map(
    (rest) => `alice GET /v1/changes${rest}`,
  ),
  ...['users', 'setup', 'sessions?all=true', 'accounts/default/missing-transactions?block=1'].map(
    (path) => `alice GET /v1/${path}`,
  ),
  ...'accounts assets balances balances?account=default&token={token} balances?token={privateToken} me openapi.json payees payee-proposals sessions'
    .split(' ')
    .map((path) => `paula GET /v1/${path}`),
];

export type Case = readonly Step[];

/** Each case is repeated as a whole, so it leaves the organization able to run it again. */
export const CASES: readonly Case[] = [...READS.map((line): Case => [[line]]), ...WRITES];

/** Runs once. The last step lasts until every row is signed. */
export const payFile = (name: 'largestFile' | 'backlog'): Case => [
  [
    `paula POST /v1/payment-files (${name}, ${ALL_ROWS}, dry run)`,
    { token: '{token}', file: `{${name}}`, dryRun: true },
  ],
  [`paula POST /v1/payment-files > file (${name}, ${ALL_ROWS})`, { token: '{token}', file: `{${name}}`, wait: 0 }],
  [`anna POST /v1/approvals/{file.approval.id}/approve (${name}, ${ALL_ROWS})`, { wait: 0 }],
];

const READS_PAYMENTS =
  /v1\/(transactions|transfers|payment-files|calls|approvals|balances|statement|events|accounts)\b/;
const NEEDS_BLOCKS = new RegExp(`${UNTIMED}|cancel-held`);

/** The cases that are repeated behind the unmined transactions. */
export const UNMINED_CASES: readonly Case[] = [
  ...CASES.filter(
    (steps) => steps.some(([line]) => READS_PAYMENTS.test(line)) && !steps.some(([line]) => NEEDS_BLOCKS.test(line)),
  ),
  [
    ['paula POST /v1/transfers > unmined (to be replaced)', transfer()],
    ['paula POST /v1/transactions/{unmined.id}/replace', { gasPrice: '1000' }],
    ['paula POST /v1/transactions/{unmined.id}/replace (cancel)', { gasPrice: '2000', cancel: true }],
  ],
];

/** Runs once, at the end, because it cancels the unmined transactions and locks out all other users. */
export const LAST: Case = [
  ['alice POST /v1/accounts/default/freeze', reason],
  [`alice POST /v1/accounts/default/cancel-held (${ALL_ROWS})`, reason],
  [`alice POST /v1/quorum > change (${UNTIMED})`, { required: 0 }],
  [`adele POST /v1/changes/{change.id}/confirm (${UNTIMED})`, {}],
  ...['adele', 'aaron'].map((user): Step => [`alice DELETE /v1/users/{ids.${user}} (${UNTIMED})`]),
  [`alice POST /v1/pin (${UNTIMED})`, { pin: PIN }],
  [`alice POST /v1/bootstrap (${ALL_ROWS})`, { pin: PIN, password: PASSWORD, force: true }],
];
