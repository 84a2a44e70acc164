/** The requests that give or take power, and so need the administrator quorum. Requests that stop something are not here. */
import { formatAmount, withToken } from '@quorum-operator/common/ethereum/amounts.ts';
import { secretHash } from '../../adapters/sealing/sealing.ts';
import type { UserRole } from '../../adapters/sealing/types.ts';
import { databaseNotAccepted, tooFewAdministrators } from '../../base/errors.ts';
import type { RestRequest } from '../../base/rest-route.ts';
import { namedAccount } from '../accounts/accounts.ts';
import { quoted } from '../configuration/describe.ts';
import { readFreezes } from '../freezes/rows.ts';
import { transactionById } from '../payments/history-rows.ts';
import { storedOutcomes } from '../payments/outcome-rows.ts';
import { withNames } from '../users/names.ts';
import { findInvitation, findUser, type UserRecord, userById } from '../users/rows.ts';
import type { Proposal } from './changes.ts';
import { userText } from './decisions.ts';
import type { QuorumTransaction } from './state.ts';

/** `params` and `body` are those of the request that the last confirmation makes. `state` is what that request expects to find. */
export interface ActionTerms {
  readonly params?: Record<string, string>;
  readonly body?: object;
  readonly state?: unknown;
}

/** Returns undefined if the request needs no confirmation. Throws RpcError if none would allow it. */
type Rule<Body = never> = (
  transaction: QuorumTransaction,
  request: RestRequest<Body>,
) => Promise<(Proposal & { terms: ActionTerms }) | undefined>;

const named = async ({ queries: store, organization }: QuorumTransaction, { user }: UserRecord): Promise<string> =>
  `${user.role} ${userText(await withNames({ store, organization }, user))}`;

function keepQuorumWithout({ administrators, status: { record } }: QuorumTransaction, id: string): void {
  const { length } = administrators.filter((each) => each.id !== id);
  if (length < administrators.length && length < record.required) throw tooFewAdministrators(record.required, length);
}

const invite: Rule<{ issuer: string; subject: string; name?: string; role: UserRole; seconds: number }> = async (
  transaction,
  { body },
) => {
  const known = await findUser(transaction.queries, transaction.organization, body);
  if (known && body.role === 'user') keepQuorumWithout(transaction, known.user.id);
  const { issuer, subject } = transaction.origin.who;
  return {
    kind: 'invite',
    terms: { body, state: [issuer, subject, known?.changedAt] },
    describe: async () => [
      `Invite ${userText(body)} as ${body.role}. The requester gets a code that is valid for ${Math.ceil(body.seconds / 3_600)} h.`,
      known?.enrolled
        ? `This replaces the password of ${await named(transaction, known)}. Check that they asked for it.`
        : 'Check that this is not a second login of a person who already has one.',
    ],
  };
};

const enrol: Rule<{ code: string }> = async (transaction, { body }) => {
  if (transaction.status.kind === 'unaccepted') throw databaseNotAccepted();
  const found = await findInvitation(
    transaction.queries,
    transaction.organization,
    secretHash('invitation', body.code),
  );
  if (found?.user.role === 'user') keepQuorumWithout(transaction, found.user.id);
  return undefined;
};

const userChange =
  (kind: 'enable' | 'disable' | 'delete', verb: string, isNeeded: (found: UserRecord) => boolean): Rule =>
  async (transaction, { params }) => {
    const found = await userById(transaction.queries, transaction.organization, params.id!);
    if (found === undefined || !isNeeded(found)) return undefined;
    const { id } = found.user;
    keepQuorumWithout(transaction, id);
    return {
      kind,
      terms: { params: { id }, state: found.changedAt },
      describe: async () => [`${verb} ${await named(transaction, found)}.`],
    };
  };

const isAdministrator = ({ user, enrolled }: UserRecord): boolean => user.role === 'administrator' && enrolled;

const pin: Rule<{ pin?: string; changedAtToken: boolean }> = async ({ origin, status }, { body }) => {
  // A new PIN that only this database has would lock the accepted one out of the token.
  if (status.kind === 'unaccepted') throw databaseNotAccepted();
  if (body.pin === undefined) return undefined;
  const { issuer, subject } = origin.who;
  return {
    kind: 'pin',
    terms: { state: [issuer, subject, body.changedAtToken] },
    describe: () => [
      `${body.changedAtToken ? 'Adopt' : 'Set'} a PIN that ${userText({ issuer, subject })} knows.`,
      'Until the PIN is rotated to a random one, that person can sign at the HSM without any policy.',
    ],
  };
};

const reasonText = (reason: string | undefined): string =>
  reason === undefined ? '' : ` Reason: ${JSON.stringify(reason)}.`;

const unfreeze: Rule<{ reason?: string }> = async ({ queries, accounts }, { params, body }) => {
  const account = namedAccount(accounts.known(), params.account);
  const freeze = (await readFreezes(queries)).get(account.address);
  const keys = accounts
    .lineage(account)
    .map(({ name, address }) => `${name} (${address})`)
    .sort();
  return (
    freeze && {
      kind: 'unfreeze',
      terms: { params: { account: account.address }, body, state: [freeze.since, keys] },
      describe: () => [
        `Unfreeze account ${keys.join(', ')}.${reasonText(body.reason)}`,
        `It was frozen by ${userText(freeze.by)}.${reasonText(freeze.reason)}`,
      ],
    }
  );
};

const settle: Rule<{ paid: boolean; reason: string }> = async ({ queries, units }, { params, body }) => {
  const { id, hash, token, amount, recipient, reference } = (await transactionById(queries, params.id!))!;
  if (body.paid || (await storedOutcomes(queries, [id])).get(id)?.settlement) return undefined;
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
      return [
        `Record payment ${facts.filter(Boolean).join(' ')} as not paid, so that it can be paid again.`,
        `Its transaction is ${hash}.${reasonText(body.reason)}`,
      ];
    },
  };
};

/** By the kind of change. The handler of each route awaits `checkQuorum`. */
export const ACTIONS: Record<string, { readonly route: string; readonly rule: Rule }> = {
  // An accepted database has administrators, so only another one gets this far.
  bootstrap: { route: 'POST /v1/bootstrap', rule: () => Promise.reject(databaseNotAccepted()) },
  enrol: { route: 'POST /v1/enrolments', rule: enrol },
  invite: { route: 'POST /v1/users', rule: invite },
  enable: {
    route: 'POST /v1/users/{id}/enable',
    rule: userChange('enable', 'Enable', ({ state }) => state === 'disabled'),
  },
  disable: {
    route: 'POST /v1/users/{id}/disable',
    rule: userChange('disable', 'Disable', (found) => isAdministrator(found) && found.state !== 'disabled'),
  },
  delete: { route: 'DELETE /v1/users/{id}', rule: userChange('delete', 'Delete', isAdministrator) },
  pin: { route: 'POST /v1/pin', rule: pin },
  unfreeze: { route: 'POST /v1/accounts/{account}/unfreeze', rule: unfreeze },
  settle: { route: 'POST /v1/transactions/{id}/settle', rule: settle },
};
