/** The step of an account rotation in which the assets move to the new key. */
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { printable } from '../../base/printable.ts';
import type { Fund, Holdings } from './holdings.ts';
import { isGoverned, isMovePolicy, movePolicies, tokensToMove } from './policies.ts';
import { account, isFrozen, isRetired, type Rotation, type SpecPatch, type StepResult } from './state.ts';

export function moved(signer: HsmSigner, rotation: Rotation): StepResult {
  const { from, to, moved: confirmed, holdings } = rotation;
  const freeze = isFrozen(signer, from, rotation)
    ? [`The account is frozen, so neither key signs. To resume signing, run kubectl quorum unfreeze ${to}.`]
    : [];
  if (isRetired(signer, from)) {
    const tokens = holdings?.funds.filter(({ token }) => token !== undefined).map(describeFund) ?? [];
    const left =
      tokens.length === 0
        ? []
        : [`The retired key still has ${tokens.join(', ')}. To move the funds, remove retired: true from key ${from}.`];
    const problems = [...left, ...unreadable(holdings)];
    return result(problems.length === 0, [...problems, ...freeze]);
  }
  const problems = obstacles(signer, rotation);
  const waiting = holdings?.waiting.length ?? 0;
  const notes = [
    ...freeze,
    ...(waiting === 0 ? [] : [`Requests that wait for approval: ${waiting}. The key that has the funds pays them.`]),
  ];
  if (confirmed && problems.length === 0) return result(true, notes);
  const patch = moverPatch(signer, rotation);
  const advice = patch === undefined ? instructions(signer, rotation) : [];
  return { ...result(false, [...problems, ...notes, ...advice]), patch };
}

const result = (done: boolean, lines: readonly string[]): StepResult => ({
  done,
  detail: lines.join('\n') || undefined,
});

/** Lists the reasons why --moved does not pass. */
function obstacles(signer: HsmSigner, { from, to, holdings, erc20 }: Rotation): string[] {
  if (holdings === undefined) {
    return tokensToMove(signer.spec, erc20).length === 0
      ? []
      : ["The token balances were not checked. Add --token-file with an administrator's JWT."];
  }
  const { funds, open, waiting } = holdings;
  const left = [
    ...funds.map(describeFund),
    ...(open > 0 ? [`${open} pending transaction${open === 1 ? '' : 's'}`] : []),
  ];
  const moves = waiting.filter(({ recipient }) => recipient === account(signer, to)?.address.toLowerCase());
  return [
    ...(left.length === 0 ? [] : [`${account(signer, from)?.address} still has ${left.join(', ')}`]),
    ...moves.map(({ id }) => `Only the old key can pay request ${id} to the new address. Approve or reject it.`),
    ...unreadable(holdings),
  ];
}

function unreadable(holdings: Holdings | undefined): string[] {
  if (!holdings?.unreadable.length) return [];
  return [
    ...holdings.unreadable.map((what) => `Could not read ${what}.`),
    "Use an administrator's JWT. For a private token, a node that is a party must be up. Remove an address that is no token from spec.policies and --erc20.",
  ];
}

function describeFund({ token, balance, balanceText }: Fund): string {
  return token === undefined
    ? formatAmount(BigInt(balance), COIN)
    : `${printable(balanceText ?? balance)} of token ${token}`;
}

function moverPatch(signer: HsmSigner, { from, to, mover, erc20 }: Rotation): SpecPatch | undefined {
  const { spec } = signer;
  if (mover === undefined || !isGoverned(signer, from)) return undefined;
  const recipient = account(signer, to)!.address;
  const wanted = movePolicies(spec, { from, to, recipient, mover, tokens: tokensToMove(spec, erc20) });
  const present = spec.policies.filter((policy) => isMovePolicy(policy, from));
  if (canonicalJson(present) === canonicalJson(wanted)) return undefined;
  return { spec: { policies: [...spec.policies.filter((policy) => !present.includes(policy)), ...wanted] } };
}

function instructions(signer: HsmSigner, rotation: Rotation): string[] {
  const { from, holdings } = rotation;
  const rest =
    'Use the old account to transfer tokens, contract ownership and contract roles to the new address. Have the new address added to any allowlists. Then run this command with --moved.';
  if (holdings?.funds.length === 0) return [rest];
  const mover = signer.spec.policies.find((policy) => isMovePolicy(policy, from))?.users?.[0]?.subject;
  if (mover === undefined && isGoverned(signer, from)) {
    return ['To let a user move the funds outside the limits of the policies, add --mover SUBJECT.', rest];
  }
  if (holdings === undefined) return [rest];
  const tokens = holdings.funds.filter(({ token }) => token !== undefined);
  const coin = holdings.funds.find(({ token }) => token === undefined);
  const commands = (...funds: Fund[]): string[] => [
    `Run with the JWT of ${mover ?? 'a user'}:`,
    ...funds.map((fund) => `  ${payCommand(signer, rotation, fund)}`),
  ];
  if (coin?.fee === undefined) return [...commands(...tokens, ...(coin ? [coin] : [])), rest];
  const spare = BigInt(coin.balance) - BigInt(coin.fee);
  if (tokens.length === 0)
    return [
      rest,
      'Move the coin last, because it pays for the gas. The amount holds until the old key sends anything else.',
      ...commands({ balance: String(spare) }),
    ];
  // Both keys pay for gas while the tokens move.
  return [
    ...commands({ balance: String((spare + 1n) / 2n) }, ...tokens),
    'Then run this command again. It prints the command for the coin that the gas has left.',
  ];
}

function payCommand(signer: HsmSigner, { from, to }: Rotation, fund: Fund): string {
  const { name, namespace } = signer.metadata;
  return [
    `kubectl quorum pay ${fund.balance} ${account(signer, to)!.address} --units base --account ${from}`,
    `--token ${fund.token ?? 'native'}`,
    ...(fund.private ? partyOptions(signer, from, fund) : []),
    `--signer ${name} -n ${namespace}`,
  ].join(' ');
}

function partyOptions({ spec }: HsmSigner, from: string, { token }: Fund): string[] {
  const rules = spec.policies.filter((policy) => isMovePolicy(policy, from)).flatMap(({ tokens = [] }) => tokens);
  const { privateFor = ['KEY_OF_EACH_OTHER_PARTY'], privateFrom } =
    rules.find(({ address }) => address === token) ?? {};
  return [
    ...(privateFor.length === 0 ? ['--private'] : privateFor.map((key) => `--private-for ${key}`)),
    ...(privateFrom === undefined ? [] : [`--private-from ${privateFrom}`]),
  ];
}
