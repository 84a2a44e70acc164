/**
 * Quotes a printable cell (RFC 4180), and puts an apostrophe where a spreadsheet would begin a formula. That includes
 * the text after a semicolon, where Excel splits lines in locales with a decimal comma.
 */
export function csvCell(cell: string): string {
  const text = cell.replace(/(^|;)(?=[\s"]*[-=+@－＝＋＠])/g, "$1'");
  return /[",;]|^\s|\s$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
