/** Parses the options that take a duration. All accept the units of `parseDuration`, and name the option in errors. */

import { parseDuration } from '@quorum-operator/common/base/duration.ts';
import { instantOf } from '@quorum-operator/common/formats/zoned-time.ts';

const EXAMPLES = 'such as 90s, 1h30m or 1w';

/** Ends the help of an option that also accepts a bare number. */
export const IN_SECONDS = 'in seconds or with units such as 1h30m';

/** Parses a time to wait. A bare number is in seconds. */
export function timeoutSeconds(option: string, text: string): number {
  const seconds = parseDuration(text) ?? Number(text);
  if (seconds > 0) return seconds;
  throw new Error(`--${option} ${text}: expected a positive number of seconds, or a duration ${EXAMPLES}`);
}

/** Parses a duration for an API that counts whole seconds. A bare number is in seconds. */
export function wholeSeconds(option: string, text: string, least = 0, most = Number.POSITIVE_INFINITY): number {
  // Round to milliseconds, because 1.1h is not exact in binary.
  const seconds = Math.round((parseDuration(/^\d+$/.test(text) ? `${text}s` : text) ?? Number.NaN) * 1000) / 1000;
  if (Number.isInteger(seconds) && seconds >= least && seconds <= most) return seconds;
  const range = Number.isFinite(most) ? ` from ${least} to ${most}` : '';
  throw new Error(`--${option} ${text}: expected whole seconds${range}, as a number or a duration such as 30s or 1m`);
}

/** Parses `--since` for logs. An age needs a unit, as with kubectl. */
export function ageSeconds(text: string): number {
  const seconds = parseDuration(text);
  if (seconds === undefined) throw new Error(`--since ${text}: expected a duration ${EXAMPLES}`);
  return Math.ceil(seconds);
}

type TimeRange = Readonly<Partial<Record<'since' | 'until', string>>>;

/**
 * Converts times, dates and ages to RFC 3339. An age needs a unit, because a bare number could be a year.
 * @param timeZone the zone of a date, and of a time without an offset
 */
export function timeRange({ since, until }: TimeRange, now: Date, timeZone?: string): TimeRange {
  return { since: timeOf('since', since, now, timeZone), until: timeOf('until', until, now, timeZone) };
}

function timeOf(option: string, text: string | undefined, now: Date, timeZone?: string): string | undefined {
  if (text === undefined) return undefined;
  const age = parseDuration(text);
  const time =
    timeZone !== undefined && /^\d{4}-\d\d-\d\d(T[\d:.]+)?$/.test(text)
      ? instantOf(text, timeZone)
      : new Date(age === undefined ? text : now.getTime() - Math.round(age * 1000));
  // Date reads 30 February as 2 March.
  const [, day = ''] = /^(\d{4}-\d{2}-\d{2})(T|$)/.exec(text) ?? [];
  const isValid = age !== undefined || new Date(day).toJSON()?.startsWith(day);
  if (isValid && time.getUTCFullYear() > 0) return time.toISOString();
  throw new Error(`--${option} ${text}: expected a time such as 2026-01-31T12:00:00Z, or an age ${EXAMPLES}`);
}
