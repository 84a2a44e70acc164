/** Shows a call to its requester and its approvers, from the bytes that are signed. */
import { hash } from 'node:crypto';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { CallView } from '@quorum-operator/common/contracts/call.ts';
import { keccak256, ZeroHash } from 'ethers';
import {
  codeOf,
  type DecodedCall,
  type DecodedValue,
  decodeCall,
  decodeConstructor,
  fragmentOf,
  rolesById,
} from '../../adapters/geth/decode-call.ts';
import { argumentText, fundsOf, nameOf, readTokens } from '../call-effects/funds.ts';
import { callWarnings } from '../call-effects/warnings.ts';
import { payeeFields } from '../payees/past.ts';
import type { ViewContext } from './context.ts';
import type { Call, CallRequest } from './transfer.ts';
import type { Warning } from './warnings.ts';

/** A call of which a list has read only the start. It has no `data`, so it cannot be signed, hashed or reviewed. */
export interface ListedCall extends Omit<Call, 'data'> {
  readonly dataStart: string;
  readonly dataBytes: number;
}

const signaturesOf = ({ policies }: Pick<ViewContext, 'policies'>): ReadonlyMap<string, string> =>
  policies?.engine.snapshot()?.signatures ?? new Map();

export const callHash = ({ call, amount, privacy }: Pick<CallRequest, 'call' | 'amount' | 'privacy'>): string =>
  hash('sha256', canonicalJson({ to: call.to, data: call.data, value: String(amount), privacy }));

export function decoded(context: Pick<ViewContext, 'policies'>, { to, data, creation }: Call): DecodedCall {
  return to === undefined
    ? decodeConstructor(data, creation!, signaturesOf(context))
    : decodeCall(data, signaturesOf(context));
}

/** Returns what a rejection of the call stays with: the first address among its arguments, or else its hash. */
export function rejectionKey(context: Pick<ViewContext, 'policies'>, request: CallRequest): string {
  return decoded(context, request.call).values.find(({ type }) => type === 'address')?.value ?? callHash(request);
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
  const toName = payeeFields(context, to).recipientName ?? (await context.units.read(to))?.symbol;
  return { summary: `call of ${name}`, to, toName, ...terms };
}

export interface CallReview {
  readonly call: CallView;
  /** The worst comes first. */
  readonly warnings: Warning[];
}

/** Never rejects. */
export async function reviewCall(
  context: ViewContext,
  request: Pick<CallRequest, 'call' | 'amount' | 'privacy'> & { readonly account: { readonly address: string } },
): Promise<CallReview> {
  const { to, data, creation, roleNames } = request.call;
  const found = decoded(context, request.call);
  const [summary, tokenOf] = await Promise.all([callSummary(context, request), readTokens(context, to, found.steps)]);
  const roles = rolesById(roleNames);
  const textOf = ({ type, value, of }: DecodedValue): string | undefined => {
    if (of?.parameter === 'amount') return argumentText(of.step, tokenOf(of.step));
    if (type === 'address') return nameOf(context, value);
    // Zero is the administrator's role only where a role is expected.
    return type === 'bytes32' && (value !== ZeroHash || of?.parameter === 'role') ? roles.get(value) : undefined;
  };
  const funds = fundsOf(context, request.account.address, found, tokenOf);
  const call: CallView = {
    ...summary,
    function: found.signature,
    funds: funds.length > 0 ? funds : undefined,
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
  return { call, warnings: callWarnings(context, call, found, { tokenOf, roles }) };
}

/** Reviews a call for a list or an event, which get its funds and its worst warning. Never rejects. */
export async function outlineCall(
  context: ViewContext,
  { address, call, amount }: { readonly address: string; readonly call: Call | ListedCall; readonly amount: bigint },
): Promise<CallReview> {
  if (!('data' in call)) {
    const message = 'This call is too long to be decoded in a list. Open the request.';
    return { call: await callSummary(context, { call, amount }), warnings: [{ reason: 'undecoded_call', message }] };
  }
  const review = await reviewCall(context, { account: { address }, call, amount, privacy: undefined });
  const { summary, to, toName, value, dataBytes, funds } = review.call;
  return { call: { summary, to, toName, value, dataBytes, funds }, warnings: review.warnings.slice(0, 1) };
}
