/** Finds references that a spreadsheet or a person could have made from one another. Another number is never similar. */

import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';

/** Two references are similar if a form of one is a variant of the other. */
interface Spellings {
  readonly forms: string[];
  /** Altered and shortened spellings. A shared variant is not a match, as with 4711-1 and 4711-2. */
  readonly variants: string[];
}

const LABEL = /^(inv|invoice|bill|no|nr|num|number|ref|re|rg|rechnung|facture|factura|fattura)$/;
const MONTHS =
  'jan|ene|gen fe[bv] mar|mrz apr|avr|abr ma[yig] jun|juin|giu jul|juil|lug aug|aou|ago se[pt] o[ckt]t nov d[ei][cz]'
    .split(' ')
    .map((starts) => new RegExp(`^(${starts})`));
const DATE_STYLES = ['serial', 'named', 'year first', '.', '/', '-'];
/** The significant digits that a spreadsheet keeps. */
const PRECISION = 15;

const isNumber = (token: string): boolean => token <= ':';

/** Drops leading zeros. Only numbers stay apart, because 1-12 is not 11-2. */
const normal = (token: string): string => (isNumber(token) ? `${token.replace(/^0+(?=\d)/, '')}.` : token);

/** Consecutive payments with the same terms are compared with mostly the same earlier references. */
const recent = new BoundedMap<string, Spellings>(500);

function spellingsOf(reference: string): Spellings {
  const spellings = recent.get(reference) ?? findSpellings(reference);
  recent.set(reference, spellings);
  return spellings;
}

function findSpellings(reference: string): Spellings {
  const text = reference
    .normalize('NFKD')
    .toLowerCase()
    .replace(/[\u0300-\u036f\p{Default_Ignorable_Code_Point}]|(?<=[aou])e/gu, '')
    .replaceAll('ß', 'ss')
    .replace(/(?<![a-z])o+(?=\d)|(?<=\d)o+(?![a-z])/g, (letters) => '0'.repeat(letters.length));
  const tokens = tokensOf(text);
  if (tokens.length === 0) return { forms: [text], variants: [text] };
  const parts = tokens.map(normal);
  const forms = [parts.join('')];
  // Without separators, such as those of the number format 1,234.00.
  const joined = (/[.,]00$/.test(text) ? tokens.slice(0, -1) : tokens).join('');
  const variants = [...forms, tokensOf(joined).map(normal).join('')];
  // A supplier's name in front, or a mark such as "-2" or "copy" behind.
  for (let start = 0; start <= 3; start += 1) {
    for (let end = parts.length; end > start && end >= parts.length - (start === 0 ? 2 : 0); end -= 1) {
      const rest = parts.slice(start, end);
      if (rest.length < parts.length && rest.some(isNumber)) variants.push(rest.join(''));
    }
  }
  if (/^\D{3}/.test(parts[0]!)) variants.push(parts.slice(1).join('') + parts[0]);
  const [number, date] = [asNumber(text), asDate(text, tokens)];
  return {
    forms: forms.concat(number.forms, date.forms),
    variants: variants.concat(number.forms, number.variants, date.variants),
  };
}

const tokensOf = (text: string): string[] =>
  (text.match(/\d+|(?:(?!\d)[\p{L}\p{M}\p{N}])+/gu) ?? []).filter((token) => !LABEL.test(token));

const NONE: Spellings = { forms: [], variants: [] };

/** A spreadsheet saves 1.10 as 1.1 and 12E3 as 12000, and cuts or rounds a long number. */
function asNumber(text: string): Spellings {
  const digits = text.replace(/^0+(?=\d)/, '');
  if (digits.length <= PRECISION)
    return /^\d+([.,]\d+)?(e\+?\d\d?)?$/.test(digits)
      ? { ...NONE, forms: [`=${Number(digits.replace(',', '.'))}`] }
      : NONE;
  if (/\D/.test(digits)) return NONE;
  const kept = Number(digits.slice(0, PRECISION));
  return { ...NONE, variants: [kept, kept + 1].map((start) => normal(String(start).padEnd(digits.length, '0'))) };
}

/** A spreadsheet saves 2026-12 as Dec-26, 01.12.2026 or 46357. Dates in one style are not similar, such as 1/2 and 2/1. */
function asDate(text: string, tokens: readonly string[]): Spellings {
  const isSerial = /^[45]\d{4}$/.test(text);
  const fields = isSerial ? new Date(Date.UTC(1899, 11, 30 + Number(text))).toISOString().split(/\D/, 3) : tokens;
  if (fields.length < 2 || fields.length > 3) return NONE;
  const numbers = fields.map((field) =>
    isNumber(field) ? Number(field.replace(/^20(?=\d\d$)/, '')) : MONTHS.findIndex((month) => month.test(field)) + 1,
  );
  if (numbers.some((number) => number < 1 || number > 99)) return NONE;
  const isYearFirst = fields[0]!.length === 4;
  const style = isSerial
    ? 'serial'
    : !fields.every(isNumber)
      ? 'named'
      : isYearFirst
        ? 'year first'
        : (/[./]/.exec(text)?.[0] ?? '-');
  // The spreadsheet adds the current year, or the first day of the month.
  const added = fields.length === 3 ? [isYearFirst ? 0 : 2, numbers.indexOf(1)].filter((at) => at >= 0) : [];
  const keys = [numbers, ...added.map((at) => numbers.toSpliced(at, 1))].map((each) => each.toSorted().join());
  const variants = DATE_STYLES.flatMap((other) => keys.slice(other === style ? 1 : 0).map((key) => `${other} ${key}`));
  const withShortYear = numbers.map(String).map(normal).join('');
  return { forms: [`${style} ${keys[0]}`], variants: [...variants, withShortYear] };
}

/** Keeps a lookup fast if thousands of references have one spelling. */
const MAX_PER_SPELLING = 5;

export class SimilarReferences<Item extends { readonly reference: string }> {
  readonly #byForm = new Map<string, Item[]>();
  readonly #byVariant = new Map<string, Item[]>();

  add(item: Item): void {
    const { forms, variants } = spellingsOf(item.reference);
    const put = (index: Map<string, Item[]>, key: string): unknown =>
      index.set(key, index.get(key)?.concat(item).slice(-MAX_PER_SPELLING) ?? [item]);
    for (const form of forms) put(this.#byForm, form);
    for (const variant of new Set(variants)) put(this.#byVariant, variant);
  }

  /** Leaves out the items with exactly this reference. */
  find(reference: string): Item[] {
    if (this.#byForm.size === 0) return [];
    const { forms, variants } = spellingsOf(reference);
    return [
      ...variants.flatMap((key) => this.#byForm.get(key) ?? []),
      ...forms.flatMap((key) => this.#byVariant.get(key) ?? []),
    ].filter((item) => item.reference !== reference);
  }
}
