/** Warnings about what a call gives away, and about what the signer does not know of it. */
import type { CallView } from '@quorum-operator/common/contracts/call.ts';
import { ZeroAddress, ZeroHash } from 'ethers';
import type { DecodedCall, Step } from '../../adapters/geth/decode-call.ts';
import { tokenCall } from '../../adapters/geth/erc20.ts';
import { knownPayees } from '../payees/names.ts';
import { payeeFields } from '../payees/past.ts';
import {
  argumentText,
  type EffectContext,
  isUnlimited,
  movementsOf,
  nameOf,
  partyText,
  type Token,
  type TokenOf,
} from './funds.ts';

const WORST_FIRST = [
  ...(['contract_creation', 'undecoded_call', 'upgrade', 'new_owner', 'unlimited_allowance', 'role_change'] as const),
  ...(['unknown_payee', 'unknown_effect', 'allowance', 'moves_funds'] as const),
];

interface Warning {
  readonly reason: (typeof WORST_FIRST)[number];
  readonly message: string;
}

const MAX_PER_REASON = 10;
/** The changes that the contract is asked about, with at most two reads each. */
export const MAX_ROLE_CHANGES = 16;

interface Facts {
  readonly tokenOf: TokenOf;
  /** Names by role ID. */
  readonly roles: ReadonlyMap<string, string>;
}

/** Whether a role is DEFAULT_ADMIN_ROLE of AccessControl, or ADMIN_ROLE of AccessManager. */
export const isAdminRole = (role: string): boolean => role === ZeroHash || role === '0';

/** Returns the grants and revocations whose contract is known. */
export const roleChanges = (steps: readonly Step[]): Step[] =>
  steps.filter(({ effect, isOwn }) => isOwn && (effect === 'grant' || effect === 'revoke'));

/** Returns the warnings with the worst first. */
export function callWarnings(context: EffectContext, call: CallView, found: DecodedCall, facts: Facts): Warning[] {
  const warnings = [
    ...unreadable(call, found),
    ...fundsWarnings(context, call, found.steps, facts.tokenOf),
    ...found.steps.flatMap((step) => stepWarning(context, step, facts) ?? []),
  ];
  return WORST_FIRST.flatMap((reason) => {
    // A batch can repeat a call.
    const messages = [...new Set(warnings.flatMap((each) => (each.reason === reason ? each.message : [])))];
    const rest = messages.splice(MAX_PER_REASON).length;
    if (rest > 0) messages.push(`Further warnings of this kind: ${rest}. Check every argument.`);
    return messages.map((message) => ({ reason, message }));
  });
}

function unreadable({ to, codeHash }: CallView, { undecoded, steps }: DecodedCall): Warning[] {
  const warnings: Warning[] = [];
  if (undecoded.length > 0) {
    const part = undecoded[0] === '' ? 'this call' : `argument ${undecoded.slice(0, 10).join(', ')}`;
    const message = `The signer cannot decode ${part}, which could do anything. Approve it only if you have decoded the data yourself.`;
    warnings.push({ reason: 'undecoded_call', message });
  }
  if (roleChanges(steps).length > MAX_ROLE_CHANGES) {
    const message = `The signer has checked only the first ${MAX_ROLE_CHANGES} changes of roles against the contract. Split the call to have all of them checked.`;
    warnings.push({ reason: 'unknown_effect', message });
  }
  if (to === undefined) {
    const message = `The signer cannot tell what this code does. Compile its source yourself, and check that the code's hash is ${codeHash}. The types of the arguments come from the requester.`;
    warnings.push({ reason: 'contract_creation', message });
  }
  return warnings;
}

function fundsWarnings(context: EffectContext, call: CallView, steps: readonly Step[], tokenOf: TokenOf): Warning[] {
  const recipients = knownPayees(context) ? movementsOf(steps, tokenOf).flatMap(({ to }) => to ?? []) : [];
  const warnings = recipients
    .filter((to) => nameOf(context, to) === undefined || payeeFields(context, to).formerPayee !== undefined)
    .map(
      (to): Warning => ({
        reason: 'unknown_payee',
        message: `The recipient ${to} is not a declared payee. Check the whole address.`,
      }),
    );
  // A plain transfer or mint is recorded as a payment.
  if (call.funds === undefined || tokenCall(call.data!) !== undefined) return warnings;
  const totals = call.funds.slice(0, MAX_PER_REASON).map(({ operation, amountText }) => `${operation}s ${amountText}`);
  const message = `This call ${totals.join(', and ')}. It does not count as a payment, so no token rule checks its amounts or recipients.`;
  return [...warnings, { reason: 'moves_funds', message }];
}

function stepWarning(context: EffectContext, step: Step, { tokenOf, roles }: Facts): Warning | undefined {
  const { approved, role, account, newOwner, newAdmin, implementation } = step.arguments;
  const named = (address: string | undefined): string => partyText(context, address!);
  switch (step.effect) {
    case 'allowance':
    case 'operator':
      return approved === 'false' ? undefined : allowanceWarning(context, step, tokenOf(step));
    case 'grant':
    case 'revoke': {
      const control = isAdminRole(role!) ? ' That role controls all other roles.' : '';
      const message = `The address ${named(account)} ${step.effect === 'grant' ? 'gets' : 'loses'} the role ${roles.get(role!) ?? role}.${control}`;
      return { reason: 'role_change', message };
    }
    case 'owner':
      return {
        reason: 'new_owner',
        message: `The address ${named(newOwner ?? newAdmin)} takes control of the contract.`,
      };
    case 'renounce':
      return { reason: 'new_owner', message: 'The contract loses its owner. This cannot be undone.' };
    case 'upgrade': {
      const message = `The contract's code is replaced by that of ${named(implementation)}, which can then change every balance and role.`;
      return { reason: 'upgrade', message };
    }
    case undefined: {
      const message = `The signer can decode ${step.name}, but does not know its effect. It could move funds or give away control. Check it in the contract's source.`;
      return { reason: 'unknown_effect', message };
    }
    default:
      return undefined;
  }
}

function allowanceWarning(context: EffectContext, step: Step, token: Token): Warning | undefined {
  const { spender, amount } = step.arguments;
  // The standards of ERC-20 and ERC-721 share only this function.
  const mayBeId = step.name === 'approve' && step.arguments.token === undefined && token.counts === undefined;
  if (token.counts === 'ids' ? spender === ZeroAddress : amount === '0' && !mayBeId) return undefined;
  const taker = `The spender ${partyText(context, spender!)}`;
  if (amount === '0' && mayBeId) {
    const message = `The signer cannot tell whether this token has amounts or items. ${taker} either loses its allowance, or can then take item 0.`;
    return { reason: 'allowance', message };
  }
  const isWhole = step.effect === 'operator' || isUnlimited(step, token);
  const limit = (): string => {
    if (token.counts === 'ids') return argumentText(step, token);
    const more = step.name.startsWith('increase') ? ' more than before' : '';
    return `up to ${argumentText(step, token)}${more}${mayBeId ? `, or item ${amount} if the token has items` : ''}`;
  };
  const ofToken = step.arguments.token === undefined ? '' : ` of the token ${token.address}`;
  const share = isWhole ? `the whole balance${ofToken}, now and in future` : `${limit()}${ofToken}`;
  const message = `${taker} can then take ${share}, at any time and for any recipient. Neither a policy's recipients and hours nor a freeze stops the spender.`;
  return { reason: isWhole ? 'unlimited_allowance' : 'allowance', message };
}
