import { printable } from '@quorum-operator/common/base/printable.ts';

export { printable };

/** Like `printable`, but keeps line breaks. A value that must stay on one line needs `printable` first. */
export function printableLines(text: string): string {
  return text.split('\n').map(printable).join('\n');
}

/** Indented JSON with a final newline. JSON.stringify alone escapes only the ASCII control characters. */
export function printableJson(value: unknown): string {
  return `${printableLines(JSON.stringify(value, null, 2))}\n`;
}

/** Writes one line to standard error. */
export function report(line: string): void {
  console.error(printable(line));
}
