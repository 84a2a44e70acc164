/** Shows a call to its requester and its approvers, from the bytes that are signed. */
import { hash } from 'node:crypto';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { CallView } from '@quorum-operator/common/contracts/call.ts';
import { formatAmount, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { keccak256, ZeroAddress } from 'ethers';
import {
  codeOf,
  type DecodedCall,
  type DecodedValue,
  decodeCall,
  decodeConstructor,
  fragmentOf,
  ROLE_NAMES,
} from '../../adapters/geth/decode-call.ts';
import { payeeName } from '../payees/names.ts';
import type { ViewContext } from './context.ts';
import type { Call, CallRequest } from './transfer.ts';
import type { Warning } from './warnings.ts';

/** A call of which a list has read only the start. It has no `data`, so it cannot be signed, hashed or reviewed. */
export interface ListedCall extends Omit<Call, 'data'> {
  readonly dataStart: string;
  readonly dataBytes: number;
}

/** Some tokens store an allowance in 96 bits, and take the largest such number as unlimited. */
const UNLIMITED = 2n ** 96n - 1n;

const signaturesOf = ({ policies }: Pick<ViewContext, 'policies'>): ReadonlyMap<string, string> =>
  policies?.engine.snapshot()?.signatures ?? new Map();

export const callHash = ({ call, amount, privacy }: Pick<CallRequest, 'call' | 'amount' | 'privacy'>): string =>
  hash('sha256', canonicalJson({ to: call.to, data: call.data, value: String(amount), privacy }));

function decoded(context: Pick<ViewContext, 'policies'>, { to, data, creation }: Call): DecodedCall {
  return to === undefined
    ? decodeConstructor(data, creation!, signaturesOf(context))
    : decodeCall(data, signaturesOf(context));
}

/** Returns what a rejection of the call stays with: the first address among its arguments, or else its hash. */
export function rejectionKey(context: Pick<ViewContext, 'policies'>, request: CallRequest): string {
  return decoded(context, request.call).values.find(({ type }) => type === 'address')?.value ?? callHash(request);
}

function nameOf(context: ViewContext, address: string): string | undefined {
  const account = context.accounts.known().find((each) => each.address === address);
  if (account !== undefined) return `own account ${account.name}`;
  const payee = payeeName(context, address);
  return payee === undefined
    ? address === ZeroAddress
      ? 'the zero address'
      : undefined
    : `payee ${JSON.stringify(payee)}`;
}

export async function callSummary(
  context: ViewContext,
  { call, amount }: { readonly call: Call | ListedCall; readonly amount: bigint },
): Promise<CallView> {
  const { to } = call;
  const [data, dataBytes] = 'data' in call ? [call.data, call.data.length / 2 - 1] : [call.dataStart, call.dataBytes];
  const terms = { value: String(amount), dataBytes };
  if (to === undefined) return { summary: 'creation of a contract', ...terms };
  const name = fragmentOf(data, signaturesOf(context))?.name ?? `unknown function ${data.slice(0, 10)}`;
  const toName = payeeName(context, to) ?? (await context.units.read(to))?.symbol;
  return { summary: `call of ${name}`, to, toName, ...terms };
}

/** Never rejects. */
export async function reviewCall(
  context: ViewContext,
  request: Pick<CallRequest, 'call' | 'amount' | 'privacy'>,
): Promise<{ call: CallView; warnings: Warning[] }> {
  const { to, data, creation } = request.call;
  const found = decoded(context, request.call);
  const unit = to === undefined ? undefined : await context.units.read(to);
  const textOf = ({ type, value, isAmount }: DecodedValue): string | undefined => {
    if (isAmount) return amountText(value, unit);
    return type === 'address' ? nameOf(context, value) : type === 'bytes32' ? roleName(found, value) : undefined;
  };
  const call: CallView = {
    ...(await callSummary(context, request)),
    function: found.signature,
    arguments: found.values.map((each) => ({
      name: each.name,
      type: each.type,
      value: each.value,
      text: textOf(each),
    })),
    data,
    codeHash: creation && keccak256(codeOf(data, creation)),
    hash: callHash(request),
  };
  return { call, warnings: warningsOf(context, call, found) };
}

/** Zero is the administrator's role only where a role is expected. */
const roleName = ({ common }: DecodedCall, value: string): string | undefined =>
  common.some((each) => each.arguments.role === value) ? ROLE_NAMES.get(value) : undefined;

const amountText = (amount: string, unit: Unit | undefined): string =>
  BigInt(amount) >= UNLIMITED ? 'practically unlimited' : formatAmount(BigInt(amount), unit);

function warningsOf(context: ViewContext, { to, codeHash }: CallView, { common, undecoded }: DecodedCall): Warning[] {
  const warnings = common.flatMap((call) => warningOf(call, (address) => who(context, address)) ?? []);
  if (undecoded.length > 0) {
    const part = undecoded[0] === '' ? 'this call' : `argument ${undecoded.slice(0, 10).join(', ')}`;
    const message = `The signer cannot decode ${part}, which could do anything. Approve it only if you have decoded the data yourself.`;
    warnings.unshift({ reason: 'undecoded_call', message });
  }
  if (to === undefined) {
    const message = `The signer cannot tell what this code does. Compile its source yourself, and check that the code's hash is ${codeHash}. The types of the arguments come from the requester.`;
    warnings.unshift({ reason: 'contract_creation', message });
  }
  // A batch can repeat a call.
  return [...new Map(warnings.map((warning) => [warning.message, warning])).values()];
}

function who(context: ViewContext, address: string): string {
  return `${address} (${nameOf(context, address) ?? 'neither a payee nor an own account'})`;
}

function warningOf(
  { name, arguments: given }: DecodedCall['common'][number],
  named: (address: string) => string,
): Warning | undefined {
  const { spender, amount, approved, role, account, newOwner, newAdmin, implementation } = given;
  if (spender !== undefined && name !== 'decreaseAllowance' && amount !== '0' && approved !== 'false') {
    const isUnlimited = amount === undefined || BigInt(amount) >= UNLIMITED;
    const message = `The spender ${named(spender)} can then take ${isUnlimited ? 'the whole balance, now and in future' : 'up to the amount of this allowance'}, at any time and for any recipient. Neither a policy's recipients and hours nor a freeze stops the spender.`;
    return { reason: isUnlimited ? 'unlimited_allowance' : 'allowance', message };
  }
  if (role !== undefined) {
    const control = ROLE_NAMES.get(role) === 'DEFAULT_ADMIN_ROLE' ? ' That role controls all other roles.' : '';
    const message = `The address ${named(account!)} ${name === 'grantRole' ? 'gets' : 'loses'} the role ${ROLE_NAMES.get(role) ?? role}.${control}`;
    return { reason: 'role_change', message };
  }
  if ((newOwner ?? newAdmin) !== undefined)
    return {
      reason: 'new_owner',
      message: `The address ${named((newOwner ?? newAdmin)!)} takes control of the contract.`,
    };
  if (name === 'renounceOwnership')
    return { reason: 'new_owner', message: 'The contract loses its owner. This cannot be undone.' };
  if (implementation === undefined) return undefined;
  const message = `The contract's code is replaced by that of ${named(implementation)}, which can then change every balance and role.`;
  return { reason: 'upgrade', message };
}
