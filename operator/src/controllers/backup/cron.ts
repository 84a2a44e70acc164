/** Five-field cron schedules (minute hour day month weekday) in UTC, interpreted as by cron(8). */
import { Cron } from 'croner';

const MACRO = /^@(hourly|daily|weekly|monthly)$/;
const FIELDS = [
  ['minute', 0, 59],
  ['hour', 0, 23],
  ['day', 1, 31],
  ['month', 1, 12],
  ['weekday', 0, 7],
] as const;

export type Schedule = Cron;

export function parseSchedule(text: string): Schedule {
  if (MACRO.test(text)) return new Cron(text, { utcOffset: 0 });
  const fields = text.split(' ');
  if (fields.length !== 5) throw new Error(`a cron schedule must have five fields, but "${text}" has ${fields.length}`);
  // cron matches either the day or the weekday, unless one of them begins with `*`. Croner does not apply this to
  // `*/2`.
  const domAndDow = fields[2]!.startsWith('*') || fields[4]!.startsWith('*');
  return new Cron(fields.map(explicitRanges).join(' '), { utcOffset: 0, domAndDow });
}

/** Rewrites a field as `a-b/n` ranges, because Croner rejects `5/10` and steps larger than the field's range. */
function explicitRanges(field: string, index: number): string {
  const [name, min, max] = FIELDS[index]!;
  const ranges = field.split(',').map((part) => {
    const match = /^(?:\*|(\d+)(?:-(\d+))?)(?:\/(\d+))?$/.exec(part);
    const [, first, last, every] = match ?? [];
    const [from, to, step] = [Number(first ?? min), Number(last ?? (every ? max : (first ?? max))), Number(every ?? 1)];
    if (match && step >= 1 && min <= from && from <= to && to <= max)
      return step > to - from ? `${from}` : `${from}-${to}/${step}`;
    throw new Error(
      `the ${name} "${field}" is invalid. Use *, numbers from ${min} to ${max}, a-b, */n or a list of these`,
    );
  });
  return ranges.join(',');
}

/** Returns the first scheduled minute after `from`, or undefined for a date that never occurs, such as 31 February. */
export function nextAfter(schedule: Schedule, from: Date): Date | undefined {
  return schedule.nextRun(from) ?? undefined;
}

export function lastUntil(schedule: Schedule, until: Date): Date | undefined {
  return schedule.previousRuns(1, new Date(until.getTime() + 1))[0];
}
