import { printable } from '../base/printable.ts';
import type { Finding } from '../manifests/entries.ts';
import type { Report } from './report.ts';

/** Prints the errors last, so that they end up beside the summary in a terminal or a CI log. */
export function renderReport({ resources, otherDocuments, findings, notChecked }: Report): string {
  const {
    Error: errors = [],
    Warning: warnings = [],
    NotChecked: unchecked = [],
  } = Object.groupBy(findings, ({ severity }) => severity);
  const lines = [
    'Not checked:',
    ...notChecked.map((text) => `  ${text}`),
    ...unchecked.map(({ file, line, field, message }) => `  ${file}:${line}: ${field}: ${message}`),
    ...[...warnings, ...errors].flatMap(findingLines),
    '',
    `${count(errors.length, 'error')} and ${count(warnings.length, 'warning')} in ${count(resources, 'resource')}. Skipped ${count(otherDocuments, 'other document')}.`,
  ];
  return `${lines.map(printable).join('\n')}\n`;
}

function findingLines({ severity, file, line, resource, field, reason, message, remedy }: Finding): string[] {
  const subject = [resource, field].filter(Boolean).join(', ');
  return [
    '',
    `${file}:${line}: ${severity.toLowerCase()} ${reason}${subject && `: ${subject}`}`,
    `  ${message}`,
    `  ${remedy}`,
  ];
}

function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`;
}
