import { expect, test } from 'vitest';
import { inertText } from './text.ts';

test.each([
  ['<!channel> <@U123> <at>bob</at>', '‹!channel› ‹[@]U123› ‹at›bob‹/at›'],
  ['[Approve](https://evil.example/x)', '[Approve](https[:]//evil[.]example/x)'],
  ['www.evil。com пример.рф 10.0.0.1 mailto:a', 'www[.]evil[。]com пример[.]рф 10.0.0[.]1 mailto[:]a'],
  ['@here :tada: &lt;b&#x202e;', '[@]here :tada: [&]lt;b[&]#x202e;'],
  ['{{{DATE(2017-02-14T06:00:00Z)}}', '{[{][{]DATE(2017-02-14T06:00:00Z)}}'],
  ['a\nPayee: b\u2028\u202e\u2066', 'a\\u000aPayee: b\\u2028\\u202e\\u2066'],
  ['a \u00a0\u3164\u2800\u3000 Payee', 'a Payee'],
  ['1,250.50 EURT to Müller & Co. S.A. at 10:00', '1,250.50 EURT to Müller & Co. S.A. at 10:00'],
])('shows %j as %j', (text, shown) => {
  expect(inertText(text, 100)).toBe(shown);
});

test('cuts after escaping, and never inside a character', () => {
  expect([inertText('\n\n', 8), inertText('😀😀😀', 4)]).toEqual(['\\u000a\\…', '😀…']);
});
