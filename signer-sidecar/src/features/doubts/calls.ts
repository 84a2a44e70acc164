/** Doubts about a contract call, from its nested payments and from what the contract says about its roles. */
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import { ZeroAddress } from 'ethers';
import { rolesById, type Step } from '../../adapters/geth/decode-call.ts';
import { allowanceCall, delegatedRecipient, tokenCall } from '../../adapters/geth/erc20.ts';
import { countHolders, declaredRole, holdsRole } from '../../adapters/geth/roles.ts';
import { movementsOf, partyText, tokenAddress } from '../call-effects/funds.ts';
import { isAdminRole, MAX_ROLE_CHANGES, roleChanges } from '../call-effects/warnings.ts';
import { decoded } from '../payments/call-view.ts';
import type { PaymentContext } from '../payments/context.ts';
import { type CallRequest, chainOf } from '../payments/transfer.ts';
import type { Detector, Payment } from './examined.ts';
import { changedAddresses, mistakenRecipients } from './recipients.ts';

const distinct = (doubts: readonly Doubt[]): Doubt[] => [...new Map(doubts.map((one) => [one.message, one])).values()];

/** Examines each recipient and spender in a call like that of a plain payment or allowance. */
export const nestedPayments: Detector = (context, requests) =>
  Promise.all(
    requests.map(async (request) => {
      const { to, data } = request.intent;
      // The other detectors read these functions themselves.
      if (to === undefined || data === '0x' || tokenCall(data) || delegatedRecipient(data) || allowanceCall(data))
        return [];
      const { steps } = decoded(context, { to, data });
      const examined = (payments: readonly Payment[]) => payments.map((payment) => ({ ...request, payment }));
      const paid = examined(paymentsIn(steps, to));
      const allowed = examined(allowancesIn(steps, to));
      if (paid.length + allowed.length === 0) return [];
      const found = [await mistakenRecipients(context, paid), await changedAddresses(context, [...paid, ...allowed])];
      return distinct(found.flat(2));
    }),
  );

function paymentsIn(steps: readonly Step[], contract: string): Payment[] {
  const movements = movementsOf(steps, (step) => ({ address: tokenAddress(step, contract) }));
  return movements.flatMap(({ operation, token: { address: token }, to: recipient, amount }) =>
    recipient === undefined
      ? []
      : { token, recipient, amount: String(amount), operation: operation === 'mint' ? operation : undefined },
  );
}

function allowancesIn(steps: readonly Step[], contract: string): Payment[] {
  return steps.flatMap((step) => {
    const { spender, amount } = step.arguments;
    if (step.effect !== 'allowance' || amount === '0') return [];
    return { token: tokenAddress(step, contract), recipient: spender!, amount: amount! };
  });
}

/**
 * Asks the contract about the roles that a call changes.
 * @throws RpcError if no node answers
 */
export async function doubtsOfCall(context: PaymentContext, request: CallRequest): Promise<Doubt[]> {
  const { steps } = decoded(context, request.call);
  const changes = roleChanges(steps);
  const ofChanges = changes.map((step, at) => {
    const { role, account } = step.arguments;
    if (step.effect === 'revoke' && account === request.account.address && isAdminRole(role!))
      return lostRole(context, request, step, changes.slice(0, at), at < MAX_ROLE_CHANGES);
    if (at >= MAX_ROLE_CHANGES) return undefined;
    return step.effect === 'grant'
      ? unknownRole(context, request, step)
      : roleNotHeld(context, request, step, changes.slice(0, at));
  });
  const doubts = (await Promise.all(ofChanges)).filter((doubt) => doubt !== undefined);
  return distinct([...doubts, ...steps.flatMap((step) => lostOwnership(request, step) ?? [])]);
}

function lostOwnership({ call }: CallRequest, { effect, isOwn, arguments: given }: Step): Doubt | undefined {
  if (isOwn && effect === 'renounce') {
    const message = "The calling account gives up the contract's ownership. No account can get it back.";
    return { reason: 'loses_control', message };
  }
  const heir = given.newOwner ?? given.newAdmin;
  if (!isOwn || (heir !== call.to && heir !== ZeroAddress)) return undefined;
  const message = `Control goes to ${heir === ZeroAddress ? 'the zero address' : 'the contract itself'}, which usually can never use it or give it back.`;
  return { reason: 'loses_control', message };
}

const roleText = ({ call }: CallRequest, role: string): string => rolesById(call.roleNames).get(role) ?? role;

const grantsOf = (role: string, steps: readonly Step[]): Step[] =>
  steps.filter((step) => step.effect === 'grant' && step.arguments.role === role);

/** Such a revocation succeeds, and the role that was meant stays. */
async function roleNotHeld(
  context: PaymentContext,
  request: CallRequest,
  { arguments: { role, account } }: Step,
  earlier: readonly Step[],
): Promise<Doubt | undefined> {
  if (grantsOf(role!, earlier).some((grant) => grant.arguments.account === account)) return undefined;
  if ((await holdsRole(chainOf(context, request.privacy), request.call.to!, role!, account!)) !== false)
    return undefined;
  const message = `The contract says that ${partyText(context, account!)} does not have the role ${roleText(request, role!)}, so this call takes nothing away. Check the role's spelling and the address.`;
  return { reason: 'role_not_held', message };
}

/** AccessControl grants any ID, also one that the contract never checks. */
async function unknownRole(
  context: PaymentContext,
  request: CallRequest,
  { arguments: { role, account } }: Step,
): Promise<Doubt | undefined> {
  const name = roleText(request, role!);
  if (!request.call.roleNames?.includes(name) || isAdminRole(role!)) return undefined;
  const [chain, contract] = [chainOf(context, request.privacy), request.call.to!];
  const declared = await declaredRole(chain, contract, name);
  if (declared === role) return undefined;
  // A contract without hasRole follows other conventions.
  if (declared === undefined && (await holdsRole(chain, contract, role!, account!)) === undefined) return undefined;
  const message =
    declared === undefined
      ? `The contract has no public constant ${name}, so this role may allow nothing. Check its spelling.`
      : `The contract's ${name} is ${declared}, and not the hash of that name. Give that value instead of the name.`;
  return { reason: 'unknown_role', message };
}

async function lostRole(
  context: PaymentContext,
  request: CallRequest,
  { arguments: { role } }: Step,
  earlier: readonly Step[],
  mayRead: boolean,
): Promise<Doubt> {
  // The count is that before the call.
  const isCurrent = mayRead && earlier.every((step) => step.arguments.role !== role);
  const count = isCurrent ? await countHolders(chainOf(context, request.privacy), request.call.to!, role!) : undefined;
  const others =
    count === undefined
      ? 'The signer cannot tell whether there is one. If not, this can never be undone.'
      : count > 1n
        ? `Other holders: ${count - 1n}.`
        : 'The contract has no other holder, so this can never be undone.';
  const message = `The calling account gives up the role ${roleText(request, role!)}, which controls all other roles. Only another holder can grant it again. ${others}`;
  return { reason: 'loses_control', message };
}
