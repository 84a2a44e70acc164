/** Puts into words who can newly move which asset, how much, and with how many approvals. */
import { formatAmount, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { allBypasses, describeBypass, MOVES_TOKENS } from '@quorum-operator/common/policies/bypasses.ts';
import type { CompiledPolicy, TokenRules } from '@quorum-operator/common/policies/compile.ts';
import { ALL_PAYEES } from '@quorum-operator/common/policies/payees.ts';
import { contentKey, type Group, type Line } from '../../base/change-lines.ts';
import { quoted } from '../../base/quoted.ts';
import { type Configuration, compiledPolicies, policiesIn } from './configuration.ts';
import {
  ANY,
  findGains,
  type Gain,
  type Gains,
  MINT,
  OPEN,
  type Principal,
  rulesOf,
  TOKEN_CALLS,
  TRANSFER,
} from './permissions.ts';

export interface Units {
  /** @param token undefined for the coin */
  read(token: string | undefined): Promise<Unit | undefined>;
}

interface Vocabulary {
  /** The unit of each contract that is a token, and under `undefined`, that of the coin. */
  readonly units: ReadonlyMap<string | undefined, Unit | undefined>;
  /** By address. */
  readonly payees: ReadonlyMap<string, string>;
  /** By selector. */
  readonly signatures: ReadonlyMap<string, string>;
  /** Whether there is an earlier version to compare with. */
  readonly hasEarlier: boolean;
}

/** `ability` continues the sentence "Role payer can newly". */
interface Effect {
  readonly group: Group;
  readonly ability: string;
  readonly gains: readonly Gain[];
  readonly remark?: string;
}

const MAX_NAMED_RECIPIENTS = 10;

export async function describeEffects(
  { units, gasHasPrice }: { readonly units: Units; gasHasPrice(): boolean },
  before: Configuration,
  after: Configuration,
): Promise<Line[]> {
  const [earlier, later] = [before, after].map((configuration) => {
    const snapshot = compiledPolicies({ policies: '[]', ...configuration });
    return snapshot && configuration.accounts && { snapshot, accounts: configuration.accounts };
  });
  if (after.accounts === undefined) return [];
  if (later === undefined) {
    const text = 'This gateway cannot read the new policies, so their effect is unknown. Finish the upgrade first.';
    return [{ group: 'unconfirmed_edit', text }];
  }
  const found = findGains(earlier, later);
  const declared = [before, after].flatMap((configuration) => policiesIn(configuration).policies);
  const ruled = new Set(declared.flatMap(({ tokens = [] }) => tokens.map(({ address }) => address.toLowerCase())));
  const called = new Set(found.flatMap(({ gains }) => gains.filter(isTokenCall).map(({ contract }) => contract!)));
  called.delete(ANY);
  const read = await Promise.all([undefined, ...called].map(async (each) => [each, await units.read(each)] as const));
  const vocabulary: Vocabulary = {
    // A contract counts as a token unless a node has shown that it has no decimals.
    units: new Map(read.filter(([each, unit]) => ruled.has(each!) || !unit || unit.decimals !== undefined)),
    payees: later.snapshot.payees.names,
    signatures: later.snapshot.signatures,
    hasEarlier: earlier !== undefined,
  };
  const [known, bypasses] = [before, after].map(
    (configuration) => new Set(allBypasses(policiesIn(configuration).policies, gasHasPrice()).map(describeBypass)),
  );
  return [
    ...found.flatMap((gains) => linesOf(gains, vocabulary)),
    ...[...bypasses!].filter((text) => !known!.has(text)).map((text): Line => ({ group: 'policy_bypass', text })),
  ];
}

const isTokenCall = ({ kind, operation }: Gain): boolean => kind === 'call' && TOKEN_CALLS.includes(operation!);

function linesOf(found: Gains, vocabulary: Vocabulary): Line[] {
  const { policy, principals, accounts } = found;
  const who = principals
    .map(principalText)
    .join(', ')
    .replace(/^./, (first) => first.toUpperCase());
  const subject = `${who} can${vocabulary.hasEarlier ? ' newly' : ''}`;
  const account = `account ${accounts.join(', ')}`;
  const source =
    policy === OPEN
      ? `No policy names ${account}.`
      : `Policy ${policy.name} allows it for ${account}${conditionsOf(policy)}.`;
  return effectsOf(found, vocabulary).map(({ group, ability, gains, remark }) => ({
    group: group === 'new_permission' && !vocabulary.hasEarlier ? 'permissions' : group,
    text: [`${subject} ${ability}.`, source, remark].filter(Boolean).join(' '),
    // New recipients are content by their addresses, which the lines of the policies have.
    content: principals.flatMap((principal) =>
      [
        ...new Set(gains.filter(({ recipients }) => !recipients).map(({ kind, contract }) => `${kind} ${contract}`)),
      ].map((target) => contentKey('permission', principal, target)),
    ),
  }));
}

function principalText({ role, user }: Principal): string {
  if (role !== undefined) return `role ${quoted(role)}`;
  return user ? `user ${quoted(user.subject)} of ${user.issuer ? quoted(user.issuer) : 'any issuer'}` : 'every user';
}

function conditionsOf({ hours, hoursText, timeZone, privateTransactions, methods }: CompiledPolicy): string {
  return [
    hours && ` during ${hoursText} (${timeZone})`,
    privateTransactions && ', also in private transactions',
    methods.has('eth_signTransaction') && ', also for signatures that are sent later',
  ]
    .filter(Boolean)
    .join('');
}

function effectsOf({ policy, gains }: Gains, vocabulary: Vocabulary): Effect[] {
  if (policy === OPEN)
    return [{ group: 'unlimited_access', ability: 'sign anything, without a limit or approval', gains }];
  const byKind = Map.groupBy(gains, ({ kind }) => kind);
  const of = (kind: Gain['kind']): Gain[] => byKind.get(kind) ?? [];
  const movesToken = (gain: Gain): boolean =>
    isTokenCall(gain) && (gain.contract === ANY || vocabulary.units.has(gain.contract));
  const moving = of('call').filter(movesToken);
  const calls = of('call').filter((gain) => !movesToken(gain));
  const listed = (some: readonly Gain[], anyOperation: string, anyContract: string): string =>
    `${namesOf(
      some.map(({ operation }) => vocabulary.signatures.get(operation!) ?? operation!),
      anyOperation,
    )} of ${namesOf(
      some.map(({ contract }) => contract!),
      anyContract,
    )}`;
  const mayPermit = of('typedData').some(({ operation }) => operation === ANY || MOVES_TOKENS.test(operation!));
  const effects: Effect[] = [
    ...(policy.tokens
      ? moving.map((gain) => paymentEffect(policy, [gain], vocabulary))
      : unruledEffects(policy, moving, vocabulary)),
    // The coin that a call sends can need other approvals than a plain transfer.
    ...[...Map.groupBy(of('coin'), (gain) => rulesOf(policy, gain).approval === policy.valueApproval).values()].map(
      (same) => paymentEffect(policy, same, vocabulary),
    ),
    {
      group: 'new_permission',
      ability: `call ${listed(calls, 'any function', 'any contract')}, ${approvalText(policy.callApproval)}`,
      gains: calls,
    },
    {
      group: 'new_permission',
      ability: `create contracts, ${approvalText(policy.callApproval)}`,
      gains: of('creation'),
    },
    {
      group: mayPermit ? 'unlimited_access' : 'new_permission',
      ability: `sign typed data: ${listed(of('typedData'), 'any type', 'any contract')}`,
      gains: of('typedData'),
      ...(mayPermit && { remark: 'Such a signature can let others move any amount of a token, without approval.' }),
    },
    { group: 'new_permission', ability: 'sign messages', gains: of('message') },
  ];
  return effects.filter((effect) => effect.gains.length > 0);
}

const namesOf = (names: readonly string[], any: string): string =>
  names.includes(ANY)
    ? any
    : [...new Set(names)].map((name) => (/^\w+\([\w,[\]]*\)$/.test(name) ? name : quoted(name))).join(', ');

const tokenText = (token: string, { units }: Vocabulary): string =>
  token === ANY ? 'any other token' : `${units.get(token)?.symbol ?? 'the asset'} (token ${token})`;

/** Describes the calls of tokens under a policy without token rules. */
function unruledEffects({ callApproval }: CompiledPolicy, moving: readonly Gain[], vocabulary: Vocabulary): Effect[] {
  const byVerb = Map.groupBy(moving, ({ operation }) => (operation === MINT ? 'mint' : 'move'));
  return [...byVerb].map(([verb, gains]) => {
    const tokens = [...new Set(gains.map(({ contract }) => contract!))].sort().reverse();
    const names = tokens.map((token) => tokenText(token, vocabulary)).join(', ');
    const ability = `${verb} any amount of ${names.replace(/^any other/, 'any')}, to any recipient, ${approvalText(callApproval)}`;
    return { group: callApproval ? 'new_permission' : 'unlimited_access', ability, gains };
  });
}

/** @param gains one call of a token, or all payments of the coin */
function paymentEffect(policy: CompiledPolicy, gains: readonly Gain[], vocabulary: Vocabulary): Effect {
  const gain = gains[0]!;
  const isCoin = gain.kind === 'coin';
  const unit = vocabulary.units.get(isCoin ? undefined : gain.contract);
  const rules = rulesOf(policy, gain);
  const receivers = gains.map(({ contract }) => contract || ANY);
  const allowed = isCoin ? (receivers.includes(ANY) ? undefined : new Set(receivers)) : rules.recipients;
  const to =
    rules.hasAllPayees && !gain.recipients
      ? allPayeesText(allowed!, vocabulary)
      : recipientsText(gain.recipients ?? allowed, vocabulary);
  const asset = isCoin ? 'the coin' : tokenText(gain.contract!, vocabulary);
  const verb =
    isCoin || gain.operation === TRANSFER ? 'pay' : gain.operation === MINT ? 'mint' : 'give an allowance of';
  const ability = `${verb} ${asset} to ${to}: ${termsText(rules, unit)}`;
  if (gain.recipients) {
    // A spender can pay any recipient.
    const arePayees = !verb.startsWith('give') && gain.recipients.every((address) => vocabulary.payees.has(address));
    return { group: arePayees ? 'permissions' : 'new_permission', ability, gains };
  }
  const isUnlimited = (rules.approval ?? rules.maxPerDay ?? rules.maxPerUserAndDay ?? allowed) === undefined;
  const earlier = gain.earlier.map((each) => {
    const old = rulesOf(each, gain);
    const size = old.recipients?.size;
    const listed = size === undefined ? '' : ` to ${size} listed ${size === 1 ? 'recipient' : 'recipients'}`;
    const count = old.hasAllPayees ? ` to ${ALL_PAYEES}` : listed;
    return `Until now, policy ${each.name} allowed it${count}${conditionsOf(each)}: ${termsText(old, unit)}.`;
  });
  return { group: isUnlimited ? 'unlimited_access' : 'new_permission', ability, gains, remark: earlier.join(' ') };
}

/** Addresses that are no payee come first, because nothing else says whose they are. */
function recipientsText(recipients: Iterable<string> | undefined, { payees }: Vocabulary): string {
  if (recipients === undefined) return 'any recipient';
  const all = [...recipients].sort((one, other) => Number(payees.has(one)) - Number(payees.has(other)));
  const named = all
    .slice(0, MAX_NAMED_RECIPIENTS)
    .map((address) => (payees.has(address) ? `${JSON.stringify(payees.get(address))} (${address})` : address));
  return named.join(', ') + (all.length > named.length ? ` and ${all.length - named.length} more` : '');
}

function allPayeesText(recipients: ReadonlySet<string>, vocabulary: Vocabulary): string {
  const others = [...recipients].filter((address) => !vocabulary.payees.has(address));
  const all = `${ALL_PAYEES}, also later ones`;
  return others.length === 0 ? all : `${recipientsText(others, vocabulary)} and ${all}`;
}

function termsText(rules: TokenRules, unit: Unit | undefined): string {
  const { maxPerTransaction, maxPerDay, maxPerUserAndDay, approval, privateFor, privateFrom, refuseRecipients } = rules;
  const limits = Object.entries({ payment: maxPerTransaction, day: maxPerDay, 'user and day': maxPerUserAndDay })
    .filter(([, limit]) => limit !== undefined)
    .map(([period, limit]) => `${formatAmount(limit!, unit)} per ${period}`);
  return [
    limits.length === 0 ? 'any amount' : `up to ${limits.join(' and ')}`,
    approvalText(approval, unit),
    (privateFor ?? privateFrom) && 'with fixed private parties',
    refuseRecipients && `never to ${refuseRecipients.join(' or ')}`,
  ]
    .filter(Boolean)
    .join(', ');
}

function approvalText(approval: TokenRules['approval'], unit?: Unit): string {
  if (approval === undefined) return 'without approval';
  const { count, roles, above } = approval;
  const threshold = above > 0n ? ` above ${formatAmount(above, unit)}` : '';
  return `with ${count} ${count === 1 ? 'approval' : 'approvals'} by role ${roles.map(quoted).join(' or ')}${threshold}`;
}
