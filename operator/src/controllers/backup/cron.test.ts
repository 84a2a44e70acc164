import { describe, expect, it } from 'vitest';
import { lastUntil, nextAfter, parseSchedule } from './cron.ts';

const from = new Date('2026-03-10T12:34:56Z'); // a Tuesday

describe('a cron schedule', () => {
  it.each([
    ['0 3 * * *', '2026-03-11T03:00', '2026-03-10T03:00'],
    ['@daily', '2026-03-11T00:00', '2026-03-10T00:00'],
    ['@hourly', '2026-03-10T13:00', '2026-03-10T12:00'],
    ['@weekly', '2026-03-15T00:00', '2026-03-08T00:00'],
    ['@monthly', '2026-04-01T00:00', '2026-03-01T00:00'],
    ['*/15 * * * *', '2026-03-10T12:45', '2026-03-10T12:30'],
    ['34 12 * * *', '2026-03-11T12:34', '2026-03-10T12:34'],
    ['0 0 29 2 *', '2028-02-29T00:00', '2024-02-29T00:00'],
    ['0 0 * * 7', '2026-03-15T00:00', '2026-03-08T00:00'],
    ['0 0 13 * 5', '2026-03-13T00:00', '2026-03-06T00:00'],
    ['0 0 */2 * 4', '2026-03-19T00:00', '2026-03-05T00:00'],
    ['*/90 0 * * 5/2', '2026-03-13T00:00', '2026-03-08T00:00'],
    ['5,10-12 8-18/5 1-7 */2 *', '2026-05-01T08:05', '2026-03-07T18:12'],
  ])('finds the next and previous run of %s', (text, next, last) => {
    const schedule = parseSchedule(text);
    expect(nextAfter(schedule, from)?.toISOString().slice(0, 16)).toBe(next);
    expect(lastUntil(schedule, from)?.toISOString().slice(0, 16)).toBe(last);
  });

  it('finds no next run for a date that never occurs', () => {
    expect(nextAfter(parseSchedule('0 0 31 2 *'), from)).toBeUndefined();
  });
});

describe('an invalid schedule', () => {
  it.each([
    ['60 * * * *', 'minute'],
    ['* 24 * * *', 'hour'],
    ['* * 0 * *', 'day'],
    ['* * * 13 *', 'month'],
    ['* * * * 8', 'weekday'],
    ['5-1 * * * *', 'minute'],
    ['*/0 * * * *', 'minute'],
    ['1,,2 * * * *', 'minute'],
    ['* * * *', 'fields'],
  ])('%s is rejected with an error that names the invalid part', (text, invalidPart) =>
    expect(() => parseSchedule(text)).toThrow(invalidPart),
  );
});
