/** The quorum's rules for the requests that give or take power. One administrator alone may stop something. */
import { inQuotes } from '@quorum-operator/common/base/printable.ts';
import { formatAmount, withToken } from '@quorum-operator/common/ethereum/amounts.ts';
import { tallyText } from '@quorum-operator/common/formats/tally.ts';
import { contentKey, type Line } from '../../base/change-lines.ts';
import { databaseNotAccepted } from '../../base/errors.ts';
import type { QuorumAction } from '../../base/quorum-check.ts';
import { quoted } from '../../base/quoted.ts';
import { namedAccount } from '../accounts/accounts.ts';
import { readFreezes, readLaterFreezes } from '../freezes/rows.ts';
import { withUnmined } from '../freezes/views.ts';
import { transactionById } from '../payments/history-rows.ts';
import { storedOutcomes } from '../payments/outcome-rows.ts';
import { namedText, reasonText, timeText } from '../users/people.ts';
import { type Rule, sentence } from './changes.ts';
import { enable, enrol, invite, removal, rename, revokeSession } from './user-actions.ts';

const pin: Rule<{ pin?: string; changedAtToken: boolean }> = async (transaction, { body }) => {
  // A new PIN that only this database has would lock the accepted one out of the token.
  if (transaction.status.kind === 'unaccepted') throw databaseNotAccepted();
  if (body.pin === undefined) return undefined;
  const { issuer, subject } = transaction.origin.who;
  return {
    kind: 'pin',
    terms: { state: [issuer, subject, body.changedAtToken] },
    async describe() {
      const user = await namedText(transaction, { issuer, subject });
      const text = `Until the PIN is rotated to a random one, ${user} can sign at the HSM without any policy.`;
      return sentence(`${body.changedAtToken ? 'Adopt' : 'Set'} a PIN that ${user} knows.`, contentKey('pin'), [
        { group: 'known_pin', text },
      ]);
    },
  };
};

const unfreeze: Rule<{ reason?: string }> = async (transaction, { params, body }) => {
  const { queries, accounts } = transaction;
  const account = namedAccount(accounts.known(), params.account);
  const freeze = (await readFreezes(queries)).get(account.address);
  if (freeze === undefined) return undefined;
  const later = await readLaterFreezes(queries, account.address);
  const keys = accounts
    .lineage(account)
    .map(({ name, address }) => `${name} (${address})`)
    .sort();
  return {
    kind: 'unfreeze',
    terms: { params: { account: account.address }, body, state: [freeze.since, keys, ...later] },
    async describe() {
      const warnings: Line[] = [];
      for (const { by, since, reason } of later) {
        const text = `The account was frozen again by ${await namedText(transaction, by)} ${timeText(since)}.${reasonText(reason)}`;
        warnings.push({ group: 'frozen_again', text });
      }
      if (freeze.missingTransactions) {
        const text = `The database lacks ${freeze.missingTransactions} of the account's transactions. Their references can be paid again.`;
        warnings.push({ group: 'may_pay_twice', text });
      }
      const { held } = await withUnmined(queries, account.address, freeze);
      return sentence(`Unfreeze account ${keys.join(', ')}.`, contentKey('unfreeze', freeze.since), warnings, [
        body.reason !== undefined && `The requester's reason: ${inQuotes(body.reason)}.`,
        held.count > 0 && `This sends the held ${tallyText(held)}, unless they are cancelled first.`,
        `It was frozen by ${await namedText(transaction, freeze.by)} ${timeText(freeze.since)}.${reasonText(freeze.reason)}`,
      ]);
    },
  };
};

const settle: Rule<{ paid: boolean; reason: string }> = async ({ queries, units }, { params, body }) => {
  const found = await transactionById(queries, params.id!);
  if (found === undefined || body.paid) return undefined;
  const { id, hash, token } = found;
  // A description goes to the audit log, the event feed and chat.
  const { amount, recipient, reference }: Partial<typeof found> = found.private ? {} : found;
  if ((await storedOutcomes(queries, [id])).get(id)?.settlement) return undefined;
  return {
    kind: 'settle',
    terms: { params: { id }, body },
    async describe() {
      const sum = amount && withToken(formatAmount(BigInt(amount), await units.read(token)), token);
      const facts = [
        id,
        sum && `of ${sum}`,
        recipient && `to ${recipient}`,
        reference && `with reference ${quoted(reference)}`,
      ];
      const text = 'The chain does not show whether the recipient was paid. Ask the recipient before you confirm.';
      return sentence(
        `Record ${found.private ? 'private ' : ''}payment ${facts.filter(Boolean).join(' ')} as not paid, so that it can be paid again.`,
        contentKey('settle', id),
        [{ group: 'may_pay_twice', text }],
        [`Its transaction is ${hash}.${reasonText(body.reason)}`],
      );
    },
  };
};

/** `outdates` is the reason that is recorded if the request makes a waiting change impossible. */
export const ACTIONS: Record<QuorumAction, { readonly rule: Rule; readonly outdates: string }> = {
  // An accepted database has administrators, so only another one gets this far.
  bootstrap: { rule: () => Promise.reject(databaseNotAccepted()), outdates: 'The signer was initialized again.' },
  enrol: { rule: enrol, outdates: 'The user has enrolled.' },
  invite: { rule: invite, outdates: 'The user was invited by another request.' },
  rename: { rule: rename, outdates: 'The user was renamed.' },
  enable: { rule: enable, outdates: 'The user was enabled.' },
  disable: { rule: removal('disable'), outdates: 'The user or the requester was disabled.' },
  delete: { rule: removal('delete'), outdates: 'The user or the requester was deleted.' },
  revokeSession: { rule: revokeSession, outdates: 'A session was revoked.' },
  pin: { rule: pin, outdates: 'The PIN was changed.' },
  freeze: { rule: async () => undefined, outdates: 'The account was frozen again.' },
  freezeAll: { rule: async () => undefined, outdates: 'The account was frozen again.' },
  unfreeze: { rule: unfreeze, outdates: 'The account was unfrozen.' },
  settle: { rule: settle, outdates: 'The payment was settled.' },
};
