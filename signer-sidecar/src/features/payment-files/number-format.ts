/** Decides once per file whether the point or the comma separates decimal places. */
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { type DecimalMark, readingsOf, twoReadings } from '@quorum-operator/common/formats/decimal-mark.ts';
import { quoted } from '../../base/file-problems.ts';

export interface NumberFormat {
  /** Converts any of the amounts for `parseAmount`, or explains why it cannot. */
  read(text: string): string | FileProblem;
  /** Returns the warning for an amount that `read` converted only by the example of other amounts. */
  doubt(text: string): FileProblem | undefined;
}

/** Spreadsheets separate cells with semicolons where the comma is the decimal mark. */
const MARK_OF_SEPARATOR: Record<string, DecimalMark> = { ',': 'point', ';': 'comma' };
const OTHER = { point: 'comma', comma: 'point' } as const;

export function numberFormat(amounts: readonly string[], separator: string, stated?: DecimalMark): NumberFormat {
  const examples = Object.groupBy(amounts, (text) => {
    const { point, comma } = readingsOf(text);
    if ((point === undefined) === (comma === undefined)) return 'either';
    return point === undefined ? 'comma' : 'point';
  });
  const mark = stated ?? ((examples.comma?.length ?? 0) > (examples.point?.length ?? 0) ? 'comma' : 'point');
  const source = stated ? `the stated decimal ${mark}` : `the decimal ${mark} of ${quoted(examples[mark]?.[0] ?? '')}`;
  const objection =
    (!examples[mark] && 'no other amount shows the decimal mark') ||
    (examples[OTHER[mark]] && 'the other amounts have both decimal marks') ||
    (MARK_OF_SEPARATOR[separator] === OTHER[mark] && `${source} is unusual with the separator ${quoted(separator)}`);
  const doubt = (text: string): FileProblem | undefined => {
    const both = stated ? undefined : twoReadings(text);
    if (both === undefined) return undefined;
    const problem = `${quoted(text)} can be ${both.point} or ${both.comma}`;
    return {
      reason: 'ambiguous_amount',
      message: objection ? `${problem}, and ${objection}` : `${problem}. It was read as ${both[mark]}, by ${source}`,
      action: "Write one of these, or state the file's decimal mark (kubectl quorum: --decimal-mark).",
    };
  };
  const read = (text: string): string | FileProblem => {
    const readings = readingsOf(text);
    if ((readings.point ?? readings.comma) === undefined) return notANumber(text);
    return (
      (objection && doubt(text)) ||
      readings[mark] || {
        reason: 'mixed_formats',
        message: `${quoted(text)} does not fit ${source}`,
        action: 'Use one number format in the whole file.',
      }
    );
  };
  return { read, doubt };
}

function notANumber(text: string): FileProblem {
  const hasExponent = /\de[+-]?\d/i.test(text);
  return {
    reason: 'invalid_amount',
    message: `${quoted(text)} ${hasExponent ? 'has an exponent, so the spreadsheet may have rounded it' : 'is not a positive number'}`,
    action: 'Write all digits of the amount in token units, without a currency sign.',
  };
}
