import type { CallFunds, CallView } from '@quorum-operator/common/contracts/call.ts';
import { withToken } from '@quorum-operator/common/ethereum/amounts.ts';
import { amountOf } from './amounts.ts';
import { withName } from './parties.ts';

export const fundsText = ({ amountText, token, parties }: CallFunds): string =>
  `${withToken(amountText, token)} ${parties}`.trimEnd();

/** Returns text such as "transfers 5.00 EURT and mints 1.00 EURT", or no text. */
export const totalsText = ({ funds = [] }: CallView): string =>
  funds.map(({ operation, amountText }) => `${operation}s ${amountText}`).join(' and ');

/** Returns a part of a sentence. */
export function describeCall(call: CallView): string {
  const { summary, to, toName, funds } = call;
  return `the ${summary}${to === undefined ? '' : ` at ${withName(to, toName)}`}${funds ? ` that ${totalsText(call)}` : ''}`;
}

/** Returns labels and values. The data is shown only if the arguments may not explain all of it. */
export function callRows(call: CallView, warnings: readonly { reason: string }[] = []): string[][] {
  const { to, toName, value, codeHash, contractAddress, data, dataBytes } = call;
  const isUndecoded = warnings.some(({ reason }) => reason === 'undecoded_call');
  const rows = [
    ...(call.funds ?? []).map((funds) => [`${funds.operation}s:`, fundsText(funds)]),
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
