/** Finds ways to move tokens that a policy's `selectors` or `tokens` are meant to prevent. */
import type { Policy } from '../api/policies.ts';
import { selectorOf } from './compile.ts';

/** Typed data that authorizes a transfer: EIP-2612 and Permit2, EIP-3009, and meta-transactions (EIP-2771). */
const MOVES_TOKENS = /Permit|WithAuthorization|ForwardRequest|MetaTransaction/;

const PAYMENT_SELECTORS = ['transfer(address,uint256)', 'mint(address,uint256)'].map(selectorOf);

export interface Bypass {
  /** The policy that sets the limits. */
  readonly policy: string;
  readonly kind: 'typedData' | 'contractCreation' | 'offlineSigning' | 'unlimitedCalls' | 'anyParties' | 'unlimitedGas';
  /** The policy that allows the bypass. Often the same one. */
  readonly through: string;
}

export function findBypasses(policies: readonly Policy[]): Bypass[] {
  return policies
    .filter(({ selectors, tokens }) => selectors !== undefined || tokens !== undefined)
    .flatMap((limited) =>
      policies
        .filter((other) => sharesAccount(limited, other) && sharesUsers(limited, other))
        .flatMap((other) =>
          kindsOf(limited, other).map((kind) => ({ policy: limited.name, kind, through: other.name })),
        ),
    );
}

/** Finds policies that restrict calls, but let their users spend all of the coin on gas. */
export function findUnlimitedGas(policies: readonly Policy[]): Bypass[] {
  return policies
    .filter(
      ({ selectors, tokens, methods }) => (selectors ?? tokens) && methods.some((one) => one.endsWith('Transaction')),
    )
    .filter((one) => (one.maxValuePerTransaction ?? one.maxValuePerDay ?? one.maxValuePerUserAndDay) === undefined)
    .map(({ name }) => ({ policy: name, kind: 'unlimitedGas', through: name }));
}

const REMEDIES: Record<Bypass['kind'], string> = {
  typedData:
    'allows typed data that can authorize a transfer, such as a permit; set primaryTypes or verifyingContracts',
  contractCreation: 'allows contract creation, whose code can call any function; remove contractCreation',
  offlineSigning:
    'allows eth_signTransaction, whose result can be sent later, despite hours, daily limits and a freeze; remove it from methods',
  unlimitedGas:
    'allows any gas price, so a user can spend all of the coin on gas; set maxValuePerTransaction and maxValuePerDay',
  unlimitedCalls: 'lets the same users call the token without token rules; set its receivers',
  anyParties:
    'allows private payments with any parties, so the payee may never see a payment; set tokens[].privateFor, and keep public tokens in a policy without privateTransactions',
};

export function describeBypass({ policy, kind, through }: Bypass): string {
  return `Policy ${through} ${REMEDIES[kind]}${through === policy ? '' : ` (it weakens policy ${policy})`}.`;
}

function kindsOf(limited: Policy, other: Policy): Bypass['kind'][] {
  const contracts = limited.tokens?.map(({ address }) => address) ?? limited.receivers;
  const found: Partial<Record<Bypass['kind'], boolean>> = {
    typedData: allowsPermits(other, contracts),
    contractCreation: other.contractCreation,
    offlineSigning: other.methods.includes('eth_signTransaction') && overlap(callable(other), contracts),
    unlimitedCalls:
      limited.tokens !== undefined &&
      other.tokens === undefined &&
      other.methods.some((method) => method.endsWith('Transaction')) &&
      other.selectors?.join() !== '0x' &&
      overlap(other.receivers, contracts),
    anyParties: other === limited && allowsAnyParties(limited),
  };
  return (Object.keys(found) as Bypass['kind'][]).filter((kind) => found[kind]);
}

function allowsAnyParties({ privateTransactions, tokens, selectors = [] }: Policy): boolean {
  if (!privateTransactions) return false;
  if (tokens !== undefined) return tokens.some(({ privateFor }) => privateFor === undefined);
  return selectors.some((selector) => PAYMENT_SELECTORS.includes(selectorOf(selector)));
}

function allowsPermits(policy: Policy, contracts: readonly string[] | undefined): boolean {
  const { methods, primaryTypes, verifyingContracts, tokens } = policy;
  if (!methods.includes('eth_signTypedData_v4')) return false;
  if (primaryTypes !== undefined) return primaryTypes.some((type) => MOVES_TOKENS.test(type));
  return tokens === undefined && overlap(verifyingContracts, contracts);
}

function callable({ tokens, receivers }: Policy): readonly string[] | undefined {
  return tokens?.map(({ address }) => address) ?? receivers;
}

/** An absent list contains every address. */
function overlap(one: readonly string[] | undefined, other: readonly string[] | undefined): boolean {
  if (one === undefined || other === undefined) return true;
  const lowered = new Set(one.map((address) => address.toLowerCase()));
  return other.some((address) => lowered.has(address.toLowerCase()));
}

function sharesAccount({ accounts: one }: Policy, { accounts: other }: Policy): boolean {
  return one.includes('*') || other.includes('*') || one.some((name) => other.includes(name));
}

/** A policy for some users is a deliberate exception from a policy for everyone. */
function sharesUsers(limited: Policy, { everyone, roles = [], users = [] }: Policy): boolean {
  return (
    everyone === true ||
    roles.some((role) => limited.roles?.includes(role)) ||
    users.some(({ subject }) => limited.users?.some((user) => user.subject === subject))
  );
}
