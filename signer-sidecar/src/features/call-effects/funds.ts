/** Adds up the funds that a call and its nested calls move. */
import type { CallFunds } from '@quorum-operator/common/contracts/call.ts';
import { formatAmount, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { ZeroAddress } from 'ethers';
import type { DecodedCall, Step } from '../../adapters/geth/decode-call.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { Accounts } from '../accounts/accounts.ts';
import type { PayeeContext } from '../payees/names.ts';
import { payeeFields } from '../payees/past.ts';

export interface EffectContext extends PayeeContext {
  readonly accounts: Accounts;
  readonly units: TokenUnits;
}

/** Amounts of further tokens are shown in base units. */
const MAX_TOKENS = 8;
/** Some tokens store an allowance in 96 bits, and take the largest such number as unlimited. */
const UNLIMITED = 2n ** 96n - 1n;

/** The token of a step, as far as the contract describes itself. */
export interface Token {
  /** Absent if the step's contract is unknown. */
  readonly address: string | undefined;
  readonly unit?: Unit | undefined;
  /** The meaning of the argument `amount`. Absent if the contract says neither, or no node answers. */
  readonly counts?: 'amounts' | 'ids' | undefined;
}

export type TokenOf = (step: Step) => Token;

/** @param contract that of the outer call */
export const tokenAddress = (step: Step, contract: string | undefined): string | undefined =>
  step.arguments.token ?? (step.isOwn ? contract : undefined);

/** Reads the tokens of the steps that have an amount. Never rejects. */
export async function readTokens(
  { units }: Pick<EffectContext, 'units'>,
  contract: string | undefined,
  steps: readonly Step[],
): Promise<TokenOf> {
  const addressOf = (step: Step): string | undefined => tokenAddress(step, contract);
  const addresses = new Set(steps.flatMap((step) => (step.arguments.amount && addressOf(step)) || []));
  const read = async (address: string): Promise<Token> => {
    const [unit, isErc721] = await Promise.all([units.read(address), units.isErc721(address)]);
    if (isErc721) return { address, counts: 'ids' };
    return { address, unit, counts: isErc721 === false && unit?.decimals !== undefined ? 'amounts' : undefined };
  };
  const tokens = await Promise.all([...addresses].slice(0, MAX_TOKENS).map(read));
  return (step) => tokens.find(({ address }) => address === addressOf(step)) ?? { address: addressOf(step) };
}

export const isUnlimited = ({ effect, arguments: { amount } }: Step, { counts }: Token): boolean =>
  effect === 'allowance' && counts !== 'ids' && BigInt(amount!) >= UNLIMITED;

/** Returns the text for a step's argument `amount`. */
export function argumentText(step: Step, token: Token): string {
  const { amount } = step.arguments;
  if (token.counts === 'ids') return `item ${amount}`;
  return isUnlimited(step, token) ? 'practically unlimited' : formatAmount(BigInt(amount!), token.unit);
}

export function nameOf(context: EffectContext, address: string): string | undefined {
  const account = context.accounts.known().find((each) => each.address === address);
  if (account !== undefined) return `own account ${account.name}`;
  const { recipientName, formerPayee } = payeeFields(context, address);
  if (formerPayee !== undefined) return `former address of the payee ${JSON.stringify(formerPayee.name)}`;
  if (recipientName !== undefined) return `payee ${JSON.stringify(recipientName)}`;
  return address === ZeroAddress ? 'the zero address' : undefined;
}

export const partyText = (context: EffectContext, address: string): string =>
  `${address} (${nameOf(context, address) ?? 'neither a payee nor an own account'})`;

export interface Movement extends Pick<CallFunds, 'operation' | 'items'> {
  readonly token: Token;
  /** Absent if the step does not name the holder. */
  readonly from: string | undefined;
  /** Absent for a burn. */
  readonly to: string | undefined;
  /** In base units, or the number of items. */
  readonly amount: bigint;
}

export function movementsOf(steps: readonly Step[], tokenOf: TokenOf): Movement[] {
  return steps.flatMap((step): Movement | [] => {
    const { effect: operation } = step;
    if (operation !== 'transfer' && operation !== 'mint' && operation !== 'burn') return [];
    const { from, to, amount, count = '1' } = step.arguments;
    const token = tokenOf(step);
    if (amount !== undefined && token.counts !== 'ids') return { operation, token, from, to, amount: BigInt(amount) };
    return { operation, token, from, to, amount: sum(count.split(',').map(BigInt)), items: true };
  });
}

const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((total, amount) => total + amount, 0n);

/** Returns one total per operation and token. Funds of other holders are not added to the account's own. */
export function fundsOf(
  context: EffectContext,
  account: string,
  { steps, undecoded }: DecodedCall,
  tokenOf: TokenOf,
): CallFunds[] {
  const isComplete = undecoded.length === 0 && steps.every(({ effect }) => effect !== undefined);
  const isOthers = ({ from }: Movement): boolean => from !== undefined && from !== account;
  const groups = Map.groupBy(movementsOf(steps, tokenOf), (each) =>
    [each.operation, each.token.address, each.items, isOthers(each)].join(),
  );
  return [...groups.values()].map((group) => {
    const { operation, token, items } = group[0]!;
    const amount = sum(group.map((each) => each.amount));
    const side = (name: 'from' | 'to'): string => {
      const [first, ...rest] = new Set(group.map((each) => each[name]!));
      return `${name} ${rest.length === 0 ? partyText(context, first!) : `${rest.length + 1} addresses`}`;
    };
    const parties = [isOthers(group[0]!) && side('from'), operation !== 'burn' && side('to')].filter(Boolean).join(' ');
    const text = items ? `${amount} item${amount === 1n ? '' : 's'}` : formatAmount(amount, token.unit);
    const amountText = `${isComplete ? '' : 'at least '}${text}${token.address ? '' : ' of an unknown token'}`;
    return { operation, token: token.address, amount: String(amount), items, amountText, parties };
  });
}
