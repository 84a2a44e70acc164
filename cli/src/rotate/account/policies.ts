/**
 * Temporary policies that let one user move an old key's funds to its successor, and nowhere else. Under the usual
 * policies, the move would be refused by their recipients and limits, or would use up the day's limit.
 */

import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { type Policy, policy } from '@quorum-operator/common/api/policies.ts';
import type { PolicyToken } from '@quorum-operator/common/api/policy-tokens.ts';
import { accountAccess, asWritten } from '@quorum-operator/common/policies/access.ts';

const TOKENS_PER_POLICY = 16;
const TRANSFER = ['transfer(address,uint256)', '0xa9059cbb'];

type Spec = Pick<HsmSigner['spec'], 'policies'>;

/** Whether policies limit the key. The first policy that named an unlimited key would lock out its other users. */
export const isGoverned = (signer: HsmSigner, key: string): boolean =>
  accountAccess(asWritten(signer).spec, key) !== 'open';

export const isMovePolicy = ({ name }: Policy, from: string): boolean =>
  new RegExp(`^rotate-${from}-(coin|tokens-\\d+)$`).test(name);

/** A policy without token rules names its tokens as the receivers of `transfer`. */
function tokensOf({ tokens, receivers = [], selectors }: Policy): PolicyToken[] {
  const isForTokens = selectors?.every((selector) => TRANSFER.includes(selector));
  const rules = tokens ?? (isForTokens ? receivers.map((address) => ({ address })) : []);
  return rules.map((rule) => ({ ...rule, address: rule.address.toLowerCase() }));
}

/** Returns the tokens of all policies and `extra`, as distinct addresses in lower case. */
export function tokensToMove({ policies }: Spec, extra: readonly string[] = []): string[] {
  const addresses = [...policies.flatMap(tokensOf).map(({ address }) => address), ...extra];
  return [...new Set(addresses.map((address) => address.toLowerCase()))].sort();
}

export interface Move {
  /** Names in spec.keys. */
  readonly from: string;
  readonly to: string;
  /** Address of `to`. */
  readonly recipient: string;
  /** Subject of the user who moves the funds. */
  readonly mover: string;
  readonly tokens: readonly string[];
}

export function movePolicies({ policies }: Spec, { from, to, recipient, mover, tokens }: Move): Policy[] {
  const shared = { accounts: [from, to], users: [{ subject: mover }] };
  const result = [policy.parse({ name: `rotate-${from}-coin`, ...shared, receivers: [recipient] })];
  const privateRules = policies.filter(({ privateTransactions }) => privateTransactions).flatMap(tokensOf);
  for (const privateTransactions of [false, true]) {
    const rules = tokens.flatMap((address) => {
      const own = privateRules.filter((rule) => rule.address === address);
      const { privateFor, privateFrom } = own.find((rule) => rule.privateFor !== undefined) ?? own[0] ?? {};
      const isPrivate = own.length > 0;
      return isPrivate === privateTransactions ? [{ address, recipients: [recipient], privateFor, privateFrom }] : [];
    });
    while (rules.length > 0) {
      const name = `rotate-${from}-tokens-${result.length}`;
      result.push(policy.parse({ name, ...shared, privateTransactions, tokens: rules.splice(0, TOKENS_PER_POLICY) }));
    }
  }
  return result;
}
