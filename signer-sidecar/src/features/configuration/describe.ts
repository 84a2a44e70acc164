/** Describes an edit of the configuration: its effects, its warnings and each changed field. */
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { contentKey, type Description, type Group, isWarning, type Line } from '../../base/change-lines.ts';
import { type KnownAddresses, payeeKeyOf, payeeWarnings } from '../payees/edit-warnings.ts';
import { overlapLines } from '../payees/overlaps.ts';
import {
  type Configuration,
  hasSameSource,
  isSame,
  NO_CONFIGURATION,
  payeesIn,
  policiesIn,
  withOwnPayees,
  withPayees,
} from './configuration.ts';
import { type Difference, findDifferences, sentence } from './differences.ts';
import { describeEffects, type Units } from './effects.ts';

export interface DescriptionSources {
  readonly units: Units;
  gasHasPrice(): boolean;
  /** Returns the payees of all versions that gateways have enforced. */
  formerPayees(): Promise<readonly Payee[]>;
  /** Whether the signer knows an address as a token for another reason than its policies. */
  isToken(address: string): boolean;
}

export async function knownAddresses(
  { formerPayees, isToken }: Pick<DescriptionSources, 'formerPayees' | 'isToken'>,
  configuration: Configuration,
): Promise<KnownAddresses> {
  const tokens = policiesIn(configuration).policies.flatMap(({ tokens: ruled = [] }) =>
    ruled.map(({ address }) => address.toLowerCase()),
  );
  return {
    history: await formerPayees(),
    accounts: configuration.accounts ?? [],
    isToken: (address) => tokens.includes(address) || isToken(address),
  };
}

/** The group of an entry's lines, and its name in a summary, by the first word of its key. */
const ENTRIES: Record<string, readonly [Group, string, string]> = {
  Issuer: ['issuers', 'issuer', 'issuers'],
  Account: ['accounts', 'account', 'accounts'],
  Setting: ['settings', 'setting', 'settings'],
  Order: ['policies', 'order of policies', ''],
  Policy: ['policies', 'policy', 'policies'],
  Payee: ['payees', 'payee', 'payees'],
};

const entryOf = ({ path }: Difference): (typeof ENTRIES)[string] => ENTRIES[path[0]!.split(' ')[0]!]!;

/** The organization's own payees on both sides of an edit. */
export type OwnPayeeVersions = Record<'before' | 'after', readonly Payee[]>;

type Pair<Side> = readonly [before: Side, after: Side];

/** @param before `NO_CONFIGURATION` to describe all of `after` */
export async function describeDifference(
  sources: DescriptionSources,
  before: Configuration,
  after: Configuration,
  own: OwnPayeeVersions = { before: [], after: [] },
): Promise<Description> {
  const [earlier, later] = [payeesIn(before, own.before), payeesIn(after, own.after)];
  // Under the same rules, a payee that stays has no effect on the description, so the comparison leaves it out.
  const compared: Pair<Configuration> =
    before === after
      ? [
          withPayees(before, onlyIn(earlier.payees, later.payees)),
          withPayees(after, onlyIn(later.payees, earlier.payees)),
        ]
      : [withOwnPayees(before, own.before), withOwnPayees(after, own.after)];
  const { summary, lines } = await describeInForce(sources, compared, [earlier.payees, later.payees]);
  const overlaps = overlapLines(earlier, later);
  const isWarned = overlaps.some(({ group }) => isWarning(group));
  return {
    summary: isWarned ? `spec.payees overlaps with the organization's payees. ${summary}` : summary,
    lines: [...overlaps, ...lines],
  };
}

function onlyIn(payees: readonly Payee[], others: readonly Payee[]): Payee[] {
  const addresses = new Map(others.map(({ name, address }) => [name, address]));
  return payees.filter(({ name, address }) => addresses.get(name) !== address);
}

async function describeInForce(
  sources: DescriptionSources,
  [before, after]: Pair<Configuration>,
  [earlier, later]: Pair<readonly Payee[]>,
): Promise<Description> {
  const found = findDifferences(before, after);
  if (found.length === 0) {
    const summary = 'Only the order or the spelling of entries changes.';
    return { summary, lines: isSame(before, after) ? [] : [{ group: 'action', text: summary }] };
  }
  const hasNewAddress = found.some((each) => entryOf(each)[0] === 'payees' && each.after !== undefined);
  const payees = hasNewAddress ? payeeWarnings(earlier, later, await knownAddresses(sources, after)) : [];
  const remarks = new Map([...payees].map(([name, warning]) => [payeeKeyOf(name), warning]));
  const known = new Set(addressesIn(before));
  const lines = await Promise.all(
    found.map(async (difference): Promise<Line> => {
      const remark = remarks.get(difference.path[0]!);
      const [group, advice] = remark ? [remark.reason, remark.text] : classify(difference, before, after);
      const text = [await sentence(sources.units, difference), advice].filter(Boolean).join(' ');
      return { group, text, content: contentOf(difference, known) };
    }),
  );
  return { summary: summaryOf(found), lines: [...(await describeEffects(sources, before, after)), ...lines] };
}

/** Returns the group of a difference that is not a warning about a payee, and the reason for a warning. */
function classify(difference: Difference, before: Configuration, after: Configuration): [Group, string?] {
  const [group] = entryOf(difference);
  const [key, field] = difference.path as [string, string?];
  if (before === NO_CONFIGURATION || (field === undefined && difference.after === undefined)) return [group];
  if (key === 'Setting self service payees')
    return ['new_permission', 'Users who may pay can then propose payees, which need no edit of the resources.'];
  if (group === 'accounts' && (field === 'address' || field === 'succeeds'))
    return ['account_changed', 'Another key then pays under this account.'];
  if (group === 'accounts' && field === 'usedElsewhere' && difference.after !== undefined)
    return ['account_changed', 'A database that has lost payments can then pay them again.'];
  if (group !== 'issuers') return [group];
  if (field !== undefined && field !== 'keys' && field !== 'source of keys')
    return ['issuer_changed', 'This decides who can sign in, as which user, and with which roles and scopes.'];
  const [old, current] = [before, after].map(({ issuers }) => issuers[key.slice('Issuer '.length)]);
  // A confirmed provider rotates its own keys, and the removal of a key gives nothing.
  const isHarmless = field === 'keys' && (hasSameSource(old!, current) || isSame(difference.after, []));
  return isHarmless ? [group] : ['issuer_changed', "The holder of an issuer's key can sign in as any of its users."];
}

const addressesIn = (value: unknown): string[] =>
  (JSON.stringify(value) ?? '').toLowerCase().match(/0x[0-9a-f]{40}/g) ?? [];

/** A new address or key is content by itself, so that another name or place for it keeps the veto. */
function contentOf({ path, before, after }: Difference, known: ReadonlySet<string>): string[] {
  const parts = Array.isArray(after)
    ? [...after, ...(Array.isArray(before) ? before.map((item) => ['removed', item]) : [])]
    : [after ?? null];
  const addresses = addressesIn(after).filter((address) => !known.has(address));
  const keys = JSON.stringify(after)?.match(/"sha256":"\w+"/g) ?? [];
  return [...parts.map((part) => contentKey(path, part)), ...[...addresses, ...keys].map((each) => contentKey(each))];
}

/** Returns text such as "Changes 1 payee, adds 500 payees." */
function summaryOf(found: readonly Difference[]): string {
  const verbOf = ({ path, before, after }: Difference): string =>
    path.length > 1 || (before !== undefined && after !== undefined)
      ? 'changes'
      : after === undefined
        ? 'removes'
        : 'adds';
  const parts = ['changes', 'adds', 'removes'].flatMap((verb) => {
    const entries = Map.groupBy(
      found.filter((each) => verbOf(each) === verb),
      entryOf,
    );
    const counts = [...entries].map(([[, one, many], same]) => {
      const { size } = new Set(same.map(({ path }) => path[0]));
      return many === '' ? `the ${one}` : `${size} ${size === 1 ? one : many}`;
    });
    return counts.length === 0 ? [] : `${verb} ${counts.join(' and ')}`;
  });
  return `${parts.join(', ').replace(/^./, (first) => first.toUpperCase())}.`;
}
