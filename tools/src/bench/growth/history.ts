/** Gives an organization its users, its history and its waiting work, and names the values that the cases use. */
import { hash } from 'node:crypto';
import { until } from '@quorum-operator/common/test/until.ts';
import { LedgerStore } from '@quorum-operator/signer-sidecar/features/ledger/store.ts';
import { ISSUER } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { storeAudit } from '../gateway/stored-history.ts';
import { INSERT_DAY, peerEvents } from '../ledger/reports.ts';
import { scaled } from '../scale.ts';
import { confirmPayees, FLOWS, invite, PASSWORD, propose, requestApproval, transfer } from './cases.ts';
import { copyRows } from './copy-rows.ts';
import { LEDGER_START, type Organization } from './organization.ts';

/** The real payments, of which the history has copies. */
export const PAYMENTS_PER_COPY = 30;
const CALLS_PER_COPY = 2;
const PAYEES_PER_VERSION = 60;
const DAY = 86_400;

const payeeAddress = (number: number): string => `0x${hash('sha256', String(number)).slice(0, 40)}`;
const daysAgo = (days: number): string => new Date(Date.now() - days * DAY * 1_000).toISOString();

async function column({ store }: Organization, sql: string): Promise<string[]> {
  return (await store.query<object>(sql)).map((row) => Object.values(row)[0]);
}

/** @param factor 1 for the usual size. It multiplies everything that can grow or wait. */
export async function grow(organization: Organization, factor: number, usualCopies: number): Promise<void> {
  const { store, values } = organization;
  const copies = usualCopies * factor;
  await enrolUsers(organization);
  await addPayees(organization, 0);
  await organization.run([...FLOWS.enrol, ...FLOWS.vetoInvitation, ...FLOWS.vetoPayee]);
  const changes = await column(organization, "SELECT id FROM changes WHERE kind <> 'quorum'");
  await copyRows(store, { count: 25 * factor, step: '3 days', ids: changes, where: { events: 'false' } });
  await copyUsers(organization, 30 * factor);
  await payOnce(organization);
  for (let version = 1; version < 3 * factor; version += 1) await addPayees(organization, version);
  await copyPayments(organization, copies, 3 * factor * PAYEES_PER_VERSION);
  await storeAudit(store, { address: payeeAddress(0), keyId: '01' }, copies * PAYMENTS_PER_COPY);
  await fillLedger(organization, 39 * factor);
  await organization.run([invite], 5 * factor);
  await organization.run([propose('rita')], 2 * factor);
  await settle(organization);
  await payRarely(organization);
  // Autovacuum would have done this. The embedded database is left to its gateway.
  if (store.kind === 'postgres') await store.query('VACUUM ANALYZE');
  const nth = async (select: string) => (await column(organization, `${select} OFFSET 60 LIMIT 1`))[0];
  const days = copies / 3;
  Object.assign(values, {
    oldPayment: await nth(
      'SELECT id FROM transactions JOIN payments ON id = transaction_id ORDER BY transactions.created_at',
    ),
    oldRequest: await nth('SELECT id FROM approval_requests ORDER BY created_at'),
    oldChange: await nth('SELECT id FROM changes ORDER BY created_at'),
    oldVersion: (await column(organization, 'SELECT policy_version FROM transactions ORDER BY created_at LIMIT 1'))[0],
    lateCheckpoint: (await column(organization, 'SELECT max(number) FROM audit_checkpoints'))[0],
    ...{ lastWeek: daysAgo(7), firstWeek: daysAgo(days - 7), secondWeek: daysAgo(days - 14), grown: daysAgo(0) },
    ...{ ledgerWeeks: [daysAgo(21), daysAgo(14)], rarePayee: payeeAddress(77) },
    largestFile: paymentFile(scaled(1_000) * factor, 3 * factor * PAYEES_PER_VERSION),
    // A file pauses at 3,500 unmined transactions.
    backlog: paymentFile(300 * factor, 3 * factor * PAYEES_PER_VERSION),
  });
}

/** Returns a CSV file in base64, whose rows need approval. */
function paymentFile(rows: number, payees: number): string {
  const row = (at: number): string =>
    `Payee ${at % payees} Ltd,${2_000 + at}.25,${hash('sha1', `${rows} ${at}`).slice(0, 12)}`;
  return btoa(['recipient,amount,reference', ...Array.from({ length: rows }, (_, at) => row(at))].join('\n'));
}

/** Stops sealing, and waits until the head is so old that the gateway holds all but 64 transactions. */
export async function halt(organization: Organization): Promise<void> {
  const { chain } = organization;
  await settle(organization);
  await chain.call('miner_stop');
  const head = () => chain.call<{ timestamp: string }>('eth_getBlockByNumber', 'latest', false);
  await until(async () => Date.now() / 1_000 - Number((await head()).timestamp) > 12);
}

/** Waits for the rows of an approved file, which are signed after the approval's response. */
export function untilSigned(organization: Organization): Promise<unknown> {
  const { id } = (organization.values.file as { approval: { id: string } }).approval;
  const sql = `SELECT 1 FROM approval_rows WHERE approval_id = '${id}' AND NOT signed LIMIT 1`;
  return until(async () => (await column(organization, sql)).length === 0, 'the rows of the file', 600_000, 1_000);
}

/** Ends with an administrator quorum of two. */
async function enrolUsers(organization: Organization): Promise<void> {
  const ids: Record<string, string> = {};
  organization.values.ids = ids;
  for (const subject of ['adele', 'aaron', 'paula', 'anna', 'rita']) {
    const role = ['adele', 'aaron'].includes(subject) ? 'administrator' : 'user';
    await organization.run([
      ['alice POST /v1/users > invited', { issuer: ISSUER, subject, role, name: `${subject} of accounting` }],
      [`${subject} POST /v1/enrolments`, { code: '{invited.code}', password: PASSWORD }],
      [`${subject} POST /v1/sessions > ${subject}`, { password: PASSWORD, seconds: 3_600 }],
    ]);
    ids[subject] = (organization.values.invited as { user: { id: string } }).user.id;
  }
  await organization.run([
    ['alice POST /v1/pin', {}],
    ['alice POST /v1/quorum > change', { required: 2 }],
    ['adele POST /v1/changes/{change.id}/confirm', {}],
  ]);
}

async function addPayees(organization: Organization, version: number): Promise<void> {
  const numbers = Array.from({ length: PAYEES_PER_VERSION }, (_, index) => version * PAYEES_PER_VERSION + index);
  const payees = numbers.map((number) => ({ name: `Payee ${number} Ltd`, address: payeeAddress(number) }));
  organization.values.payees ??= payees.map(({ address }) => address);
  await organization.run([['paula POST /v1/payee-proposals > proposed', { payees }], ...confirmPayees]);
}

/** Adds users with a name and an open session, and as many deleted ones. */
async function copyUsers(organization: Organization, count: number): Promise<void> {
  const isGuest = "subject LIKE 'guest-%'";
  const ids = await column(
    organization,
    `SELECT unnest(ARRAY[u.id, s.id]) FROM users u JOIN sessions s ON user_id = u.id WHERE ${isGuest}`,
  );
  const values = { subject: "subject || '-' || age", name: "name || ' ' || age" };
  await copyRows(organization.store, {
    count,
    step: '1 day',
    ids,
    values,
    where: { user_names: isGuest, events: 'false' },
  });
  await organization.store.query(
    `INSERT INTO deleted_users SELECT organization, issuer, 'former-' || subject FROM users WHERE ${isGuest}`,
  );
}

async function payOnce(organization: Organization): Promise<void> {
  const { pay, mint, approve, reject, withdraw, approveFile, approveCall } = FLOWS;
  await organization.run(pay, 9);
  await organization.run(approve, 5);
  await organization.run(FLOWS.payPrivately, 4);
  await organization.run(FLOWS.approvePrivately);
  for (const flow of [mint, reject, withdraw, approveFile, approveCall, [requestApproval]])
    await organization.run(flow);
  await settle(organization);
}

/** Waits until all payments are mined and in the statement, and a checkpoint covers the generated audit entries. */
function settle(organization: Organization): Promise<unknown> {
  const open = `SELECT 'a transaction' FROM transactions WHERE status <> 'mined'
    UNION ALL SELECT 'a file' FROM approval_rows WHERE NOT signed
    UNION ALL SELECT 'an event' FROM event_outbox UNION ALL SELECT 'a check' FROM event_checks WHERE due_at < now()
    UNION ALL SELECT 'the statement' FROM statement_scans WHERE (range #>> '{to,block}')::bigint < (SELECT max(block_number) FROM transactions)
    UNION ALL SELECT 'a checkpoint' WHERE (SELECT sum(sequence) FROM audit_heads) > 1000 +
      (SELECT (checkpoint::json ->> 'entries')::bigint FROM audit_checkpoints ORDER BY number DESC LIMIT 1) LIMIT 1`;
  let waiting: string[] = [];
  const isSettled = async () => {
    waiting = await column(organization, open);
    return waiting.length === 0;
  };
  return until(isSettled, () => `${waiting}`, 120_000, 500);
}

/** Three copies per day. The copy of a pending request has expired, and further copies of it wait. */
async function copyPayments(organization: Organization, count: number, payees: number): Promise<void> {
  const { store, values: named } = organization;
  const ids = await column(organization, 'SELECT id FROM transactions UNION ALL SELECT id FROM approval_requests');
  const versions = await column(organization, 'SELECT hash FROM policy_versions ORDER BY number DESC');
  const anyPayee = `'0x' || left(encode(sha256((abs(hashtext(recipient || age)) % ${payees})::text::bytea), 'hex'), 40)`;
  const values = {
    // The chain knows nothing of the copies, so they take the nonces below 0.
    nonce: `nonce - age * ${PAYMENTS_PER_COPY + CALLS_PER_COPY}`,
    ordinal: 'ordinal + age * 1000',
    position: '(SELECT max(position) FROM events) + row_number() OVER (ORDER BY age DESC, position)',
    recipient: `CASE WHEN age % 2 = 0 THEN recipient ELSE ${anyPayee} END`,
    policy_version: `('{${versions}}'::text[])[1 + (age - 1) * ${versions.length} / ${count}]`,
  };
  const isDebit = `token = '${named.token}' AND direction = 'debit'`;
  // Events are kept for only 30 days.
  await copyRows(store, {
    count,
    step: '8 hours',
    ids,
    values,
    where: { statement_entries: isDebit, events: 'age % 4 = 0' },
  });
  const { id } = named.asked as { id: string };
  await copyRows(store, {
    count: Math.min(count / 4, 900),
    step: '1 second',
    ids: [id],
    values: { position: values.position },
  });
  named.unrecordedDebit = `0x${'1'.padStart(64, '0')}`;
  await copyRows(store, {
    ...{ count: count / 10, step: '1 hour' },
    where: {
      statement_entries: `(block, ordinal) = (SELECT block, ordinal FROM statement_entries WHERE ${isDebit} ORDER BY 1, 2 LIMIT 1) AND ${isDebit}`,
    },
    values: { ordinal: '1000000000 + age', hash: "'0x' || lpad(age::text, 64, '0')", alerted_at: 'time' },
  });
}

/** The same few payments in both organizations: what a rare filter, a recent statement and the last page of events find. */
async function payRarely(organization: Organization): Promise<void> {
  await organization.run([['erp GET /v1/events?after=now > lateCursor']]);
  organization.values.recently = daysAgo(0);
  await organization.run([['rita POST /v1/transfers > rare', transfer({ amount: '7' })]]);
  await organization.run([
    ['paula POST /v1/transfers > asked', transfer({ token: '{rareToken}', amount: '{large}' })],
    ['rita POST /v1/approvals/{asked.id}/approve', { wait: 0 }],
  ]);
  await settle(organization);
}

/** Yesterday has a block per minute. Earlier days have copies of its sums, and a block per hour. */
async function fillLedger({ store }: Organization, days: number): Promise<void> {
  const ledger = new LedgerStore(store);
  const yesterday = (Math.floor(Date.now() / 1_000 / DAY) - 1) * DAY;
  for (let day = days; day >= 0; day -= 1) await ledger.events(peerEvents(yesterday - day * DAY).slice(0, 60));
  await store.query(INSERT_DAY, [LEDGER_START + days * 1_440, yesterday, 60]);
  for (let hour = 0; hour < 24; hour += 1) await ledger.sums.summarize(yesterday + hour * 3_600);
  const [hourly, isFew] = ['extract(minute FROM time) = 0', "hours = 24 AND account < '0x2'"];
  await copyRows(store, {
    ...{ count: days, step: '24 hours' },
    where: {
      ledger_blocks: hourly,
      ledger_transactions: hourly,
      ledger_validator_sums: 'true',
      ledger_account_sums: isFew,
    },
    values: { block: 'block - age * 1440', last_block: 'last_block - age * 1440' },
  });
}
