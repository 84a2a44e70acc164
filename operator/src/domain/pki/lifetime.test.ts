import { expect, it } from 'vitest';
import { LIFETIME_ANNOTATION, requestedLifetime } from './lifetime.ts';

const requested = (text?: string) =>
  requestedLifetime({
    metadata: { name: 'a', ...(text === undefined ? {} : { annotations: { [LIFETIME_ANNOTATION]: text } }) },
  });

it.each([
  ['5m', 300 / 86_400],
  ['24h', 1],
  ['1h30m', 1 / 16],
  ['1w', 7],
  ['30d', 30],
  ['365d', 365],
])('accepts the lifetime %s', (text, days) => {
  expect(requested(text)).toEqual({ kind: 'days', days });
});

it('uses the default lifetime when the annotation is missing or empty', () => {
  expect(requested()).toEqual({ kind: 'default' });
  expect(requested('')).toEqual({ kind: 'default' });
});

it.each(['4m', '366d', '1', 'h', '-1h', '299s', '53w', '99999999h'])(
  'refuses %s and states the allowed range',
  (text) => {
    expect(requested(text)).toMatchObject({ kind: 'invalid', message: expect.stringContaining('from 5m to 365d') });
  },
);
