import type { CallView } from '@quorum-operator/common/contracts/call.ts';
import { amountOf } from './amounts.ts';
import { withName } from './parties.ts';

/** Returns a part of a sentence. */
export const describeCall = ({ summary, to, toName }: CallView): string =>
  `the ${summary}${to === undefined ? '' : ` at ${withName(to, toName)}`}`;

/** Returns labels and values. The data is shown only if the arguments may not explain all of it. */
export function callRows(call: CallView, warnings: readonly { reason: string }[] = []): string[][] {
  const { to, toName, value, codeHash, contractAddress, data, dataBytes } = call;
  const isUndecoded = warnings.some(({ reason }) => reason === 'undecoded_call');
  const rows = [
    ['contract:', to === undefined ? (contractAddress ?? 'new') : withName(to, toName)],
    ['function:', call.function],
    ['code hash:', codeHash && `${codeHash} (${dataBytes} bytes with the arguments)`],
    ...(call.arguments ?? []).map(({ name, type, value: given, text }) => [
      `  ${name} (${type}):`,
      withName(type === 'string' ? JSON.stringify(given) : given, text),
    ]),
    ['data:', isUndecoded ? data : undefined],
    ['coin sent:', value === '0' ? 'none' : amountOf({ amount: value })],
  ];
  return rows.filter((row): row is string[] => row[1] !== undefined);
}
