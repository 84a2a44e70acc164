/** Reads an amount on the command line. Its unit, its asset and its decimal mark have no defaults. */
import { type DecimalMark, readingsOf, twoReadings } from '@quorum-operator/common/formats/decimal-mark.ts';
import { oneOf } from '../base/command-line.ts';
import { printable } from '../base/printable.ts';
import { answerTo, canAsk } from './confirm.ts';

export const NATIVE = 'native';
export const UNITS = ['token', 'base'] as const;

const REQUIRED = {
  token: {
    noun: 'asset',
    question: `Which asset? Enter the token's address, or ${NATIVE} for the chain's coin:`,
    advice: `--token ADDRESS for an ERC-20 token, or --token ${NATIVE} for the chain's coin`,
  },
  units: {
    noun: 'unit',
    question: 'Which unit? Enter token for whole tokens or coins, as in 12.50, or base for the smallest unit:',
    advice: '--units token for whole tokens or coins, as in 12.50, or --units base for the smallest unit',
  },
};
type Option = keyof typeof REQUIRED;

/**
 * Returns the given options, and asks at a terminal for those that are undefined.
 * @param subject names the amount in the error, such as "AMOUNT"
 * @throws Error that names every option to add
 */
export async function stated<Name extends Option>(
  subject: string,
  given: Record<Name, string | undefined>,
): Promise<Record<Name, string>> {
  const values = { ...given };
  const missing = () => (Object.keys(values) as Name[]).filter((name) => values[name] === undefined);
  for (const name of missing()) if (canAsk()) values[name] = (await answerTo(REQUIRED[name].question)) || undefined;
  const lacking = missing().map((name) => REQUIRED[name]);
  if (lacking.length > 0) {
    const advice = lacking.map((each) => `Add ${each.advice}`).join('. ');
    throw new Error(`${subject} has no ${lacking.map(({ noun }) => noun).join(' and no ')}. ${advice}`);
  }
  if ('units' in values) oneOf('units', values.units as string, UNITS);
  return values as Record<Name, string>;
}

/**
 * Returns text with one reading, for the gateway to parse.
 * @throws Error for text such as 1.250, unless `mark` settles it
 */
export function numberOf(subject: string, text: string, mark?: DecimalMark): string {
  const both = mark === undefined && twoReadings(text);
  if (both) throw new Error(printable(`${subject} ${text} can be ${both.point} or ${both.comma}. Write one of these`));
  const number = mark === undefined ? text : readingsOf(text)[mark];
  if (number === undefined)
    throw new Error(`${subject} is not a number with a decimal ${mark}. Correct it, or --decimal-mark`);
  return number;
}
