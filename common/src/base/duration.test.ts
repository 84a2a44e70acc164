import { expect, test } from 'vitest';
import { parseDuration } from './duration.ts';

const SECONDS = { 0: 0, '0s': 0, '1100ms': 1.1, '.5s': 0.5, '1.5m': 90, '1h30m': 5_400, '2d': 172_800, '1w': 604_800 };
const JUNK = ['', '5', 'h', '.s', '-1h', '1.2.3s', '1h30', '1h 30m', ' 1h', '1h\n', '1H', '1y', '1e3s', '99999999w'];

test.each(Object.entries(SECONDS))('%s is %d seconds', (text, seconds) => expect(parseDuration(text)).toBe(seconds));

test.each(JUNK)('refuses %j', (text) => expect(parseDuration(text)).toBeUndefined());
