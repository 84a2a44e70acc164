/** Schedules of five fields (minute hour day month weekday) in UTC, as cron(8) reads them. */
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

/** @throws Error that names the field and what it may be */
export function parseSchedule(text: string): Schedule {
  if (MACRO.test(text)) return new Cron(text, { utcOffset: 0 });
  const fields = text.split(' ');
  if (fields.length !== 5) throw new Error(`a cron schedule must have five fields, but "${text}" has ${fields.length}`);
  // One of day and weekday is enough, unless either begins with `*`. Croner does not count `*/2` as such.
  const domAndDow = fields[2]!.startsWith('*') || fields[4]!.startsWith('*');
  return new Cron(fields.map(explicitRanges).join(' '), { utcOffset: 0, domAndDow });
}

/** Rewrites a field as `a-b/n` ranges: croner refuses `5/10`, and steps that are longer than the field. */
function explicitRanges(field: string, index: number): string {
  const [name, least, most] = FIELDS[index]!;
  const ranges = field.split(',').map((part) => {
    const match = /^(?:\*|(\d+)(?:-(\d+))?)(?:\/(\d+))?$/.exec(part);
    const [, first, last, every] = match ?? [];
    const [from, to, step] = [
      Number(first ?? least),
      Number(last ?? (every ? most : (first ?? most))),
      Number(every ?? 1),
    ];
    if (match && step >= 1 && least <= from && from <= to && to <= most)
      return step > to - from ? `${from}` : `${from}-${to}/${step}`;
    throw new Error(
      `the ${name} "${field}" is invalid. Use *, numbers from ${least} to ${most}, a-b, */n or a list of these`,
    );
  });
  return ranges.join(',');
}

/** The first due minute after `from`; undefined for a day that never comes, such as the 31st of February. */
export function nextAfter(schedule: Schedule, from: Date): Date | undefined {
  return schedule.nextRun(from) ?? undefined;
}

/** The last due minute up to and including `until`. */
export function lastUntil(schedule: Schedule, until: Date): Date | undefined {
  return schedule.previousRuns(1, new Date(until.getTime() + 1))[0];
}
