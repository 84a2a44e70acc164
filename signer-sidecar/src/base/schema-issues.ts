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

/** Never repeats a value, which may be a secret, or the whole of a long field name. */
export function describeIssue({ message }: Pick<z.core.$ZodIssue, 'message'>): string {
  const wrongType = /^Invalid input: expected (\w+), received (\w+)$/.exec(message);
  if (wrongType === null) return shortened(message, 300);
  const [, expected, received] = wrongType as unknown as [string, string, string];
  if (received === 'undefined') return 'must be given';
  return `must be ${kinds[expected] ?? expected}, not ${kinds[received] ?? received}`;
}
