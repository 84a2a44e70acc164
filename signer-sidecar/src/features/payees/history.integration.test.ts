import { randomBytes, randomUUID } from 'node:crypto';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import pino from 'pino';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { PolicyHistory } from '../policies/history.ts';

const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));

beforeAll(() => store.whenReady());
afterAll(() => store.close());

interface Paid {
  by?: string;
  approved?: true;
  status?: string;
  receipt?: number;
  outcome?: 'not_moved';
}
/** Declares the only payee, or pays an address. Addresses are single letters. */
type Step = [address: string, nameOrPayment: string | Paid];

/** Returns a function that asks a gateway about the payee that the steps declare last. */
async function afterSteps(steps: readonly Step[]) {
  const run = `0x${randomBytes(20).toString('hex')}`;
  const history = new PolicyHistory(store, run, { snapshot: () => undefined });
  let snapshot = compilePolicies([]);
  const former = async (subject?: string) => {
    const payer = subject === undefined ? undefined : { issuer: 'i', subject };
    await history.payees.load(snapshot);
    const tenure = history.payees.timeline.lastAt([...snapshot.payees.names.keys()][0]!, Infinity)!;
    return (await history.payees.formerAddress(tenure, payer))?.at(-1);
  };
  await store.query("INSERT INTO accounts VALUES ($1, $1, '01', 1, '', '')", [run]);
  for (const [nonce, [address, step]] of steps.entries()) {
    if (typeof step === 'string') {
      snapshot = compilePolicies([], { payees: [{ name: step, address: run + address }] });
      await history.store(snapshot);
    } else {
      const { by = 'clerk', approved, status = 'mined', receipt = 1, outcome = null } = step;
      await store.query(
        `WITH p AS (INSERT INTO payments (transaction_id, recipient, approval_id) VALUES ($1, $2, $3)),
           o AS (INSERT INTO payment_outcomes (transaction_id, outcome) SELECT $1, $10 WHERE $10::text IS NOT NULL)
         INSERT INTO transactions (id, address, nonce, status, receipt_status, subject, policy_version, created_at, ended_at,
           issuer, node, purpose, raw, hash, request_hash)
         VALUES ($1, $4, $5::int, $6, $7, $8, $9, to_timestamp($5::int), CASE WHEN $6 <> 'sent' THEN now() END, 'i', 'n', 'request', '', '', '')`,
        [
          randomUUID(),
          run + address,
          approved ? randomUUID() : null,
          run,
          nonce,
          status,
          receipt,
          by,
          snapshot.hash,
          outcome,
        ],
      );
    }
    // Fills the caches, which must not outlive a change.
    if (steps[nonce] !== steps[nonce + 1]) await Promise.all([former('clerk'), former()]);
  }
  return former;
}

const declared = (address: string, name = 'Acme'): Step => [address, name];
const paid = (address: string, payment: Paid = {}): Step => [address, payment];
const approved = (address: string, payment: Paid = {}) => paid(address, { by: 'editor', approved: true, ...payment });
const usual = [declared('a'), approved('a')];
const changed = [...usual, declared('b')];

test.each<[string, Step[], clerk?: string, approver?: string]>([
  ['no change', usual],
  ['a change before any payment', [declared('a'), paid('a', { status: 'failed' }), declared('b')]],
  ['another payee', [...usual, declared('b', 'Globex')]],
  ['a change', changed, 'a', 'a'],
  ['a Cyrillic respelling', [...usual, declared('b', '\u0410cme.')], 'a', 'a'],
  ['another apostrophe', [declared('a', "O'Neil"), paid('a'), declared('b', 'O\u02bcNeil')], 'a', 'a'],
  [
    'a removal and many edits',
    [...usual, ...Array.from({ length: 120 }, (_, n) => declared('c', `${n}`)), declared('b')],
    'a',
    'a',
  ],
  ['a new name, then a change', [declared('a', 'Globex'), paid('a'), declared('a'), declared('b')], 'a', 'a'],
  ["the editor's payment", [...changed, paid('b', { by: 'editor' })], 'a', 'a'],
  [
    "the clerk's payment behind 1,000 others",
    [...changed, ...Array(1_000).fill(paid('b', { by: 'editor' })), paid('b')],
    undefined,
    'a',
  ],
  ["the clerk's payment", [...changed, paid('b')], undefined, 'a'],
  [
    'approved payments that did not pay',
    [
      ...changed,
      approved('b', { receipt: 0 }),
      approved('b', { outcome: 'not_moved' }),
      approved('b', { status: 'sent' }),
      approved('b', { status: 'replaced' }),
    ],
    'a',
    'a',
  ],
  [
    'an approved payment under another name',
    [...usual, declared('b', 'Globex'), approved('b'), declared('b')],
    'a',
    'a',
  ],
  ['an approved payment', [...changed, approved('b')]],
  ['a change, then a new name', [...changed, declared('b', 'Globex')], 'a', 'a'],
  ['an approved payment, then a new name', [...changed, approved('b'), declared('b', 'Globex')]],
  [
    "a payment to the old address's new owner",
    [...changed, approved('b'), declared('a', 'Globex'), paid('a'), declared('b')],
  ],
  ['a change back', [...changed, paid('b'), declared('a')], 'b', 'b'],
  ['the same change again', [...changed, approved('b'), ...changed], 'a', 'a'],
])(
  "names a payee's former address to those who have not accepted the current one, after %s",
  async (_, steps, ...[clerk, approver]) => {
    const former = await afterSteps(steps);
    expect([await former('clerk'), await former()]).toEqual([clerk, approver]);
  },
);

test('needs no query for an unchanged payee, or for an accepted change', async () => {
  for (const steps of [usual, [...changed, paid('b')]]) {
    const former = await afterSteps(steps);
    using query = vi.spyOn(store, 'query');
    await former('clerk');
    expect(query).not.toHaveBeenCalled();
  }
});
