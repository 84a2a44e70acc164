import { WEEKDAYS } from '../api/policies.ts';

export type Weekday = (typeof WEEKDAYS)[number];

export interface LocalTime {
  readonly weekday: Weekday;
  /** Wall-clock minutes since midnight, 0 to 1439. */
  readonly minute: number;
  /** yyyy-mm-dd. */
  readonly day: string;
}

/** A weekly window in minutes since midnight. `to` can be 1440, and is on the next day unless after `from`. */
export interface Window {
  days: ReadonlySet<Weekday>;
  from: number;
  to: number;
}

interface Zone {
  format: Intl.DateTimeFormat;
  /**
   * The last result and its Unix minute. Cached because every transaction needs it, and Intl costs as much as all the
   * rules together.
   */
  last?: { minute: number; time: LocalTime };
}

const zones = new Map<string, Zone>();

/** @throws RangeError for an unknown time zone */
export function localTime(at: Date, timeZone: string): LocalTime {
  let zone = zones.get(timeZone);
  if (zone === undefined) {
    zone = { format: formatOf(timeZone) };
    zones.set(timeZone, zone);
  }
  const minute = Math.floor(at.getTime() / 60_000);
  if (zone.last?.minute !== minute) zone.last = { minute, time: read(zone.format, at) };
  return zone.last.time;
}

function formatOf(timeZone: string): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat('en-GB', {
    timeZone,
    weekday: 'short',
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
  });
}

function read(format: Intl.DateTimeFormat, at: Date): LocalTime {
  const parts = Object.fromEntries(format.formatToParts(at).map(({ type, value }) => [type, value]));
  return {
    weekday: parts.weekday as Weekday,
    minute: Number(parts.hour) * 60 + Number(parts.minute),
    day: `${parts.year}-${parts.month}-${parts.day}`,
  };
}

export function minutes(text: string): number {
  const [hours, rest] = text.split(':');
  return Number(hours) * 60 + Number(rest);
}

export function within({ days, from, to }: Window, { weekday, minute }: LocalTime): boolean {
  if (from < to) return days.has(weekday) && minute >= from && minute < to;
  const yesterday = WEEKDAYS[(WEEKDAYS.indexOf(weekday) + 6) % 7]!;
  return (days.has(weekday) && minute >= from) || (days.has(yesterday) && minute < to);
}
