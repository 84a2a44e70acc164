import { count, listed, oneLine, table } from '../base/table.ts';
import type { Report } from './report.ts';
import type { Result, Setting } from './result.ts';

/** A policy engine can list every violation in one message. JSON output has the whole text. */
const MESSAGE_LIMIT = 600;

export function renderReport({ results }: Report): string {
  const rows = results.flatMap((result) => [
    [result.check, result.status, oneLine(result.message, MESSAGE_LIMIT)],
    ...detailsOf(result).map((detail) => ['', '', `  ${detail}`]),
  ]);
  const total = (status: Result['status']): number => results.filter((result) => result.status === status).length;
  const summary = `${count(total('Problem'), 'problem')}, ${count(total('Warning'), 'warning')}, ${total('Unknown')} not checked.`;
  return `${table([['CHECK', 'STATUS', 'MESSAGE'], ...rows])}\n${summary}\n`;
}

function detailsOf({ objects = [], fields = [], remedy, settings = [] }: Result): string[] {
  const kinds = objects.map((object) => object.split('/')[0]!);
  const counted = [...new Set(kinds)].map((kind) => `${kind} (${kinds.filter((one) => one === kind).length})`);
  return [
    ...(objects.length > 0 ? [`Objects: ${(objects.length > 2 ? counted : objects).join(', ')}`] : []),
    ...(fields.length > 0 ? [`Fields: ${listed(fields)}`] : []),
    ...(remedy ? [remedy] : []),
    ...settings.map(formatSetting),
  ];
}

/** A Helm value has the syntax of `--set-json`. */
function formatSetting({ of, name, value, valuesFile }: Setting): string {
  const assignment = value === undefined ? name : `${name}=${JSON.stringify(value)}`;
  return `${of === 'Helm' ? 'Helm value' : `${of} field`}: ${assignment}${valuesFile ? ` (set by the chart's ${valuesFile})` : ''}`;
}
