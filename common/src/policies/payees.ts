/** The names that `spec.payees` gives to addresses. */
import { isAddress } from 'ethers';
import { ADDRESS_LIKE, type Payee } from '../api/payees.ts';
import type { Policy } from '../api/policies.ts';
import type { PolicyToken } from '../api/policy-tokens.ts';

/** Addresses are in lower case. */
export interface PayeeBook {
  /** By normalized name. See `payeeAddress`. */
  readonly addresses: ReadonlyMap<string, string>;
  /** By address. */
  readonly names: ReadonlyMap<string, string>;
}

/** Returns the same text for spellings that differ only in letter case, spacing or Unicode form. */
export const payeeKey = (name: string): string => name.normalize('NFKC').toLowerCase().replace(/\s+/g, ' ').trim();

/** Like `payeeKey`, and undoes the quotation marks and dashes of autocorrection. */
const typedKey = (name: string): string =>
  payeeKey(
    name
      .replace(/[‘’‚‛ʼ′´`]/g, "'")
      .replace(/[“”„«»]/g, '"')
      .replace(/[\p{Pd}−]/gu, '-'),
  );

export function payeeBook(payees: readonly Payee[] = []): PayeeBook {
  const unique = [...Map.groupBy(payees, ({ name }) => typedKey(name))].filter(([, same]) => same.length === 1);
  return {
    addresses: new Map([
      ...unique.map(([key, [payee]]) => [key, payee!.address.toLowerCase()] as const),
      ...payees.map(({ name, address }) => [payeeKey(name), address.toLowerCase()] as const),
    ]),
    names: new Map(payees.map(({ name, address }) => [address.toLowerCase(), name])),
  };
}

export const payeeAddress = ({ addresses }: PayeeBook, name: string): string | undefined =>
  addresses.get(payeeKey(name)) ?? addresses.get(typedKey(name));

/** Digits, and Latin, Cyrillic and Greek letters, each followed by the Latin letter that it resembles. */
const RESEMBLES = new Map(
  [
    '0o 1l Il ıi',
    'Аa аa Вb Сc сc ԁd Еe еe Нh һh Іl іi Јj јj Кk Мm Оo оo Рp рp Ѕs ѕs Тt Хx хx Уy уy',
    'Αa αa Βb Εe Ηh Ιl ιi Κk Μm Νn Οo οo Ρp ρp Τt νv Χx Υy Ζz',
  ].flatMap((pairs) => pairs.split(' ').map((pair) => [pair[0]!, pair[1]!] as const)),
);

/** Removes accents, spaces and punctuation. A separator between digits stays, because 1-12 is not 11-2. */
const bare = (name: string): string =>
  name.normalize('NFKD').replace(/[\u0300-\u036f]|(?<!\d)[^\p{L}\p{M}\p{N}]|[^\p{L}\p{M}\p{N}](?!\d)/gu, '');

/** Two names look alike if one of these functions gives both the same result. */
const APPEARANCES: readonly ((name: string) => string)[] = [
  (name) => bare(payeeKey(name)),
  (name) => payeeKey(bare(name).replace(/./gu, (each) => RESEMBLES.get(each) ?? each)).replaceAll('rn', 'm'),
];

/** Returns keys of which two names share at least one if they look alike, or if one typed name finds both. */
export const appearancesOf = (name: string): string[] =>
  [...APPEARANCES, typedKey].map((appearance, kind) => `${kind}${appearance(name)}`);

/** Finds the first mistake that the schema cannot detect. */
export function payeesProblem(payees: readonly Payee[] = []): string | undefined {
  for (const { name, address } of payees) {
    if (/\p{Default_Ignorable_Code_Point}/u.test(name)) return `"${name}" has an invisible character; type it again`;
    if (!/[\p{L}\p{N}]/u.test(name)) return `"${name}" has no letter or digit; choose another name`;
    if (ADDRESS_LIKE.test(payeeKey(name))) return `"${name}" looks like an address; choose another name`;
    if (!isAddress(address)) return `the address of "${name}" has an invalid EIP-55 checksum; check it for typos`;
  }
  for (const appearance of APPEARANCES) {
    const alike = firstPair(payees, ({ name }) => appearance(name));
    if (alike !== undefined) return `${alike} look alike; rename or remove one`;
  }
  const same = firstPair(payees, ({ address }) => address.toLowerCase());
  return same && `${same} have the same address; remove one`;
}

/** Names the first two payees that have the same key. */
function firstPair(payees: readonly Payee[], keyOf: (payee: Payee) => string): string | undefined {
  const pair = [...Map.groupBy(payees, keyOf).values()].find((group) => group.length > 1);
  return pair && `"${pair[0]!.name}" and "${pair[1]!.name}"`;
}

export const ALL_PAYEES = 'every confirmed payee';

/** Returns a token rule's `recipients`, with `ALL_PAYEES` in place of its `confirmedPayees`. */
export const recipientsOf = ({
  recipients,
  confirmedPayees,
}: Pick<PolicyToken, 'recipients' | 'confirmedPayees'>): string[] | undefined =>
  confirmedPayees ? [...(recipients ?? []), ALL_PAYEES] : recipients;

/** Replaces the payees' names in `recipients` and `spenders` with addresses, which gateways of every release can read. An unknown name stays. */
export function withAddresses(list: readonly Policy[], payees: readonly Payee[] | undefined): readonly Policy[] {
  if (payees === undefined) return list;
  let book: PayeeBook | undefined;
  const addressOf = (name: string): string => {
    book ??= payeeBook(payees);
    return payeeAddress(book, name) ?? name;
  };
  const resolved = <Rules extends { recipients?: string[] | undefined }>(rules: Rules): Rules => ({
    ...rules,
    recipients: rules.recipients && [...new Set(rules.recipients.map(addressOf))],
  });
  return list.map((policy) => ({
    ...policy,
    tokens: policy.tokens?.map((token) => ({
      ...resolved(token),
      spenders: token.spenders && resolved({ recipients: token.spenders }).recipients,
      mint: token.mint && resolved(token.mint),
    })),
  }));
}
