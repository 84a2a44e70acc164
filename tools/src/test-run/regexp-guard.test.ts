import { expect, test } from 'vitest';

test.each(['text', undefined])('a bare RegExp in toMatchObject is refused when the value is %s', (message) => {
  expect(() => expect([{ message }]).toMatchObject([{ message: /other/ }])).toThrow('expect.stringMatching(/other/)');
});

test('stringMatching and the comparison of two RegExps still work', () => {
  expect({ message: 'text' }).toMatchObject({ message: expect.stringMatching(/^t/) });
  expect({ pattern: /a/ }).toEqual({ pattern: /a/ });
  expect({ pattern: /a/ }).not.toEqual({ pattern: /b/ });
});
