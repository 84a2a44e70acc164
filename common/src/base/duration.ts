const UNIT_MS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };
const PART = /(\d+(?:\.\d*)?|\.\d+)(ms|[smhdw])/gy;
/** Larger offsets from today are outside the range of a Date. */
const LONGEST_MS = 8e15;

/**
 * Parses a duration such as `90s`, `1h30m`, `1.5h` or `1w`: Go's syntax from milliseconds up, plus days and weeks.
 * @returns seconds, possibly zero or fractional; undefined for any other text, including a sign
 */
export function parseDuration(text: string): number | undefined {
  if (text === '0') return 0;
  const parts = [...text.matchAll(PART)];
  if (text === '' || parts.map(([part]) => part).join('') !== text) return undefined;
  const ms = parts.reduce((sum, [, amount, unit]) => sum + Number(amount) * UNIT_MS[unit as keyof typeof UNIT_MS], 0);
  return ms <= LONGEST_MS ? ms / 1000 : undefined;
}
