/** Tells users why their password is refused, and who can replace a lost one. A caller learns only about their own user. */
import type { Queries } from '../../adapters/store/store.ts';
import type { RpcError } from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import { notEnrolled, userDeleted, userDisabled, wrongPassword } from './refusals.ts';
import { activeAdministrators, isDeletedUser, type UserRecord } from './rows.ts';

const ACTIONS = {
  invitation: 'If you have lost it, ask an administrator of the organization to invite you again.',
  recovery:
    'If you have lost it, too few other administrators are left to confirm a new invitation. One of them must first run kubectl quorum signer recover.',
  init: "If you have lost it, no other administrator can invite you again. Run kubectl quorum signer init --force with the account token's current PIN, and invite all users again. If that PIN is random, the HSM's security officer must first set a new one.",
} as const;

type PasswordReset = keyof typeof ACTIONS;

export async function passwordResetOf(queries: Queries, { user }: UserRecord): Promise<PasswordReset> {
  if (user.role !== 'administrator') return 'invitation';
  const others = (await activeAdministrators(queries, user.organization)).filter((id) => id !== user.id).length;
  const sql = "SELECT (record ->> 'required')::int AS required FROM administrator_quorums WHERE organization = $1";
  const [quorum] = await queries.query<{ required: number }>(sql, [user.organization]);
  if (quorum?.required) return others >= quorum.required ? 'invitation' : 'recovery';
  return others > 0 ? 'invitation' : 'init';
}

/** The reason is always `wrong_password`, by which programs know that they must not repeat the password. */
export async function passwordRefusal(
  queries: Queries,
  organization: string,
  identity: Identity,
  found: UserRecord | undefined,
): Promise<RpcError> {
  if (found?.state === 'active') {
    const passwordReset = await passwordResetOf(queries, found);
    return wrongPassword('the password is wrong', `Check the password. ${ACTIONS[passwordReset]}`, { passwordReset });
  }
  const isDeleted = found === undefined && (await isDeletedUser(queries, organization, identity));
  const { message, data } = found?.state === 'disabled' ? userDisabled() : isDeleted ? userDeleted() : notEnrolled();
  return wrongPassword(message, data.action, { userProblem: data.reason });
}
