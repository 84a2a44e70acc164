import { expect, test } from 'vitest';
import { ageSeconds, timeoutSeconds, timeRange, wholeSeconds } from './durations.ts';

const now = new Date('2026-01-31T12:00:00Z');
const parsers: ((text: string) => number)[] = [
  (text) => timeoutSeconds('since', text),
  (text) => wholeSeconds('since', text),
  ageSeconds,
  (text) => (now.getTime() - Date.parse(timeRange({ since: text }, now).since!)) / 1000,
];

test.each(Object.entries({ '90s': 90, '1h30m': 5_400, '1.5h': 5_400, '2d': 172_800, '1w': 604_800 }))(
  'every option reads %s as %d seconds',
  (text, seconds) => {
    expect(parsers.map((parse) => parse(text))).toEqual(parsers.map(() => seconds));
  },
);

test.each(['', 'yesterday', '-5', '-5s', '1h30', '1 h', '5y'])('every option refuses "%s" by name', (text) => {
  for (const parse of parsers) expect(() => parse(text)).toThrow(`--since ${text}: expected`);
});

test('a timeout may be a bare or fractional number of seconds, but not zero', () => {
  expect(['600', '0.1', '1e3'].map((text) => timeoutSeconds('wait', text))).toEqual([600, 0.1, 1_000]);
  expect(() => timeoutSeconds('wait', '0s')).toThrow('--wait 0s:');
});

test('whole seconds must be within their range', () => {
  expect(['1', '1m', '1.1h'].map((text) => wholeSeconds('wait', text, 1, 3_960))).toEqual([1, 60, 3_960]);
  for (const text of ['0', '61', '1m1s', '1.5', '1500ms'])
    expect(() => wholeSeconds('wait', text, 1, 60)).toThrow(`--wait ${text}:`);
});

test('a time may be RFC 3339 or a date, but not a bare number', () => {
  expect(timeRange({ since: '2026-01-01', until: '2026-01-31T13:00:00+02:00' }, now)).toEqual({
    since: '2026-01-01T00:00:00.000Z',
    until: '2026-01-31T11:00:00.000Z',
  });
  expect(() => timeRange({ until: '2026' }, now)).toThrow('--until 2026:');
});

test.each(['2026-02-30', '2026-04-31T00:00:00Z', '2026-02-29', '0000-01-01', '99999999w'])(
  'refuses the time %s',
  (until) => {
    expect(() => timeRange({ until }, now)).toThrow(`--until ${until}:`);
  },
);
