/** Lists the differences between two configurations. It walks every field, so that a new field cannot go unmentioned. */

import { hash } from 'node:crypto';
import type { Policy } from '@quorum-operator/common/api/policies.ts';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { LoadedIssuer } from '@quorum-operator/common/contracts/issuers-file.ts';
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { accountAccess, effectiveDefault } from '@quorum-operator/common/policies/access.ts';
import { recipientsOf } from '@quorum-operator/common/policies/payees.ts';
import { quoted } from '../../base/quoted.ts';
import { payeeKeyOf } from '../payees/edit-warnings.ts';
import { type Configuration, isSame, issuerName, policiesIn } from './configuration.ts';
import type { Units } from './effects.ts';

type Tree = Record<string, unknown>;

export interface Difference {
  readonly path: readonly string[];
  readonly before: unknown;
  readonly after: unknown;
}

const TOKEN = 'token ';
const AMOUNT_FIELD = /^(above$|max(Value)?Per)/;
/** Lists without which everything is allowed. */
const ALLOW_LIST = /^(recipients|receivers|selectors|verifyingContracts|primaryTypes|hours|privateFor)$/;

const ACCESS = { open: 'every user can sign anything', named: 'limited by policies', closed: 'no user can sign' };

/** Writes a field's name as words. Other keys contain a space, and stay as they are. */
const inWords = (key: string): string => (key.includes(' ') ? key : key.replace(/[A-Z]/g, ' $&').toLowerCase());

export function findDifferences(before: Configuration, after: Configuration): Difference[] {
  return [...differences([], treeOf(before), treeOf(after)), ...orderDifference(before, after)];
}

function treeOf(configuration: Configuration): Tree {
  const { policies, payees = [], ...settings } = policiesIn(configuration);
  const policyDefault = effectiveDefault({ policies, ...settings });
  return Object.fromEntries([
    ...Object.values(configuration.issuers).map((entry) => [`Issuer ${issuerName(entry)}`, issuerTree(entry)]),
    ...(configuration.accounts ?? []).map(({ name, ...account }) => [
      `Account ${name}`,
      { ...account, access: ACCESS[accountAccess({ policies, policyDefault }, name)] },
    ]),
    ...Object.entries({ ...settings, policyDefault }).map(([name, value]) => [`Setting ${inWords(name)}`, value]),
    ...policies.map((policy) => [`Policy ${policy.name}`, policyTree(policy)]),
    ...payees.map(({ name, ...payee }) => [payeeKeyOf(name), payee]),
  ]);
}

/** Removing the last token rule reads like a restriction, but lifts them all. */
function policyTree({ name: _name, tokens, roles, users, everyone, ...rules }: Policy): Tree {
  const otherwise =
    rules.receivers || rules.selectors ? 'limited only by receivers and selectors' : 'without limits or approval';
  const unruled = rules.callApproval ? 'without limits, with the approval of a call' : otherwise;
  return {
    ...{ roles, users, everyone },
    tokenPayments: tokens ? 'only listed tokens' : unruled,
    ...Object.fromEntries(
      (tokens ?? []).map(({ address, confirmedPayees, ...own }) => [
        TOKEN + address.toLowerCase(),
        { ...own, recipients: recipientsOf({ ...own, confirmedPayees }) },
      ]),
    ),
    ...rules,
  };
}

/** A key's `kid` is only a label, so its hash is shown too. */
function issuerTree({
  issuer: _issuer,
  node: _node,
  fetched: _fetched,
  jwks,
  keySource,
  ...rules
}: LoadedIssuer): Tree {
  return {
    ...rules,
    'source of keys': keySource && { from: keySource.from, 'hash of URL and CA': keySource.sha256 },
    keys: jwks.keys.map((key) => ({ kid: key.kid, sha256: hash('sha256', sortedJson(key)).slice(0, 32) })),
  };
}

/** The order decides which policy's daily limit a payment uses first. */
function orderDifference(one: Configuration, other: Configuration): Difference[] {
  const [earlier = [], later = []] = [one, other].map((each) => policiesIn(each).policies.map(({ name }) => name));
  const before = earlier.filter((name) => later.includes(name)).join(', ');
  const after = later.filter((name) => earlier.includes(name)).join(', ');
  return differences(['Order of policies'], before, after);
}

const isTree = (value: unknown): value is Tree => typeof value === 'object' && value !== null && !Array.isArray(value);

function differences(path: readonly string[], before: unknown, after: unknown): Difference[] {
  if (isSame(before, after)) return [];
  if (isTree(before) && isTree(after))
    return Object.keys({ ...after, ...before }).flatMap((key) => differences([...path, key], before[key], after[key]));
  if (!Array.isArray(before) || !Array.isArray(after)) return [{ path, before, after }];
  const [removed, added] = [without(before, after), without(after, before)];
  return removed.length + added.length === 0 ? [] : [{ path, before: removed, after: added }];
}

function without(list: readonly unknown[], others: readonly unknown[]): unknown[] {
  const known = new Set(others.map(sortedJson));
  return list.filter((item) => !known.has(sortedJson(item)));
}

export async function sentence(units: Units, { path, before, after }: Difference): Promise<string> {
  const subject = path.map(inWords).join(', ');
  const [earlier, later] = await Promise.all([before, after].map((value) => textOf(units, path, value)));
  if (before === undefined) return `${subject}: added${later && `, with ${later}`}.`;
  const removed = ALLOW_LIST.test(path.at(-1)!) ? 'no longer restricted' : 'removed';
  if (after === undefined) return `${subject}: ${removed}${earlier && `. It had ${earlier}`}.`;
  if (!Array.isArray(before)) return `${subject}: changes from ${earlier} to ${later}.`;
  return `${subject}: ${[later && `adds ${later}`, earlier && `removes ${earlier}`].filter(Boolean).join(', and ')}.`;
}

async function textOf(units: Units, path: readonly string[], value: unknown): Promise<string> {
  const nested = async (inner: readonly string[], item: unknown): Promise<string> => {
    const text = await textOf(units, inner, item);
    return isTree(item) ? `(${text || 'no rules'})` : text || 'none';
  };
  if (Array.isArray(value)) return (await Promise.all(value.map((item) => nested(path, item)))).join(', ');
  if (isTree(value)) {
    const hasPayments = path.at(-1) === 'mint' || path.at(-1)!.startsWith(TOKEN);
    const fields = Object.entries({ ...(hasPayments && { approval: 'none' }), ...value }).filter(
      ([, field]) => field !== undefined,
    );
    return (
      await Promise.all(fields.map(async ([key, field]) => `${inWords(key)} ${await nested([...path, key], field)}`))
    ).join('; ');
  }
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (typeof value !== 'string') return String(value ?? '');
  if (!AMOUNT_FIELD.test(path.at(-1)!)) return quoted(value);
  return formatAmount(BigInt(value), await units.read(path.find((key) => key.startsWith(TOKEN))?.slice(TOKEN.length)));
}
