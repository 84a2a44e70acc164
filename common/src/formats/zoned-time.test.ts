import { expect, test } from 'vitest';
import { instantOf, zonedTimes } from './zoned-time.ts';

test.each([
  ['UTC', '2026-01-01', '2026-01-01T00:00:00Z'],
  ['Europe/Berlin', '2026-01-01', '2026-01-01T00:00:00+01:00'],
  ['Europe/Berlin', '2026-03-29T12:00', '2026-03-29T12:00:00+02:00'],
  ['Europe/Berlin', '2026-10-25T02:30', '2026-10-25T02:30:00+02:00'],
  ['Asia/Kathmandu', '2026-01-01', '2026-01-01T00:00:00+05:45'],
  ['Pacific/Auckland', '2026-04-05', '2026-04-05T00:00:00+13:00'],
  // This day has no midnight.
  ['America/Santiago', '2026-09-06', '2026-09-06T01:00:00-03:00'],
])('in %s, %s begins at %s', (zone, clock, expected) => {
  expect(zonedTimes(zone)(instantOf(clock, zone).toISOString())).toBe(expected);
});
