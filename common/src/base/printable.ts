/** Control characters, line separators, and invisible characters such as those that reverse the direction of text. */
const UNPRINTABLE = /[\p{C}\p{Zl}\p{Zp}]/gu;

function escaped(character: string): string {
  const units = character.split('').map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  return units.join('');
}

/** Escapes the unprintable characters of a user's text as JSON does. Dropping them would make two texts look equal. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, escaped);
}

/**
 * Quotes a user's text within a message, so that the text cannot end the quotation. Text that JSON would give
 * backslashes gets typographic marks instead, so straight marks always enclose a JSON string.
 */
export function inQuotes(text: string): string {
  return /["\\]/.test(text) ? `“${printable(text).replaceAll('”', escaped)}”` : `"${printable(text)}"`;
}
