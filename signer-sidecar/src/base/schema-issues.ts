import type { z } from 'zod';

const kinds: Record<string, string> = {
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'an array',
  object: 'an object',
  record: 'an object',
  null: 'null',
};

export const shortened = (text: string, length: number): string =>
  text.length > length ? `${text.slice(0, length).toWellFormed()}…` : text;

const BOUNDS: Record<string, string> = { '>=': 'at least', '<=': 'at most', '>': 'more than', '<': 'less than' };

/** Zod's default messages. A schema's own message matches none. */
const DEFAULTS: readonly (readonly [RegExp, (...parts: string[]) => string])[] = [
  [/^Invalid input: expected \w+, received undefined$/, () => 'must be given'],
  [
    /^Invalid input: expected (\w+), received (\S+)$/,
    (expected, received) => `must be ${kinds[expected] ?? expected}, not ${kinds[received] ?? received}`,
  ],
  [/^Too small: expected \w+ to have >=1 /, () => 'must not be empty'],
  [
    /^Too (?:small|big): expected \w+ to (have|be) ([<>]=?|)(.+)$/,
    (verb, sign, bound) => `must ${verb} ${sign && `${BOUNDS[sign]} `}${bound}`,
  ],
  [/^Invalid (?:input|option): expected (.+)$/, (values) => `must be ${values.replaceAll('"|"', '", "')}`],
  [/^Invalid (?:string|number): (must .+)$/, (rule) => rule],
  [
    /^Unrecognized key(s?): (.+)$/s,
    (plural, names) => `has ${plural ? 'unknown fields' : 'an unknown field'}: ${names}`,
  ],
  [/^Invalid (?:input|key in|value in)\b/, () => 'is not valid'],
  [/^Invalid ([\w -]+)$/, (format) => `must be a valid ${format}`],
];

/** Returns the words that follow a field's name. Never repeats a value, which may be a secret, or the whole of a long field name. */
export function describeIssue({ message }: Pick<z.core.$ZodIssue, 'message'>): string {
  const text = shortened(message, 300);
  for (const [pattern, words] of DEFAULTS) {
    const match = pattern.exec(text);
    if (match) return words(...match.slice(1));
  }
  return text;
}
