import { expect, test } from 'vitest';
import { decodeSecret, decodeTrimmed, isText, rawSecret, rawTrimmed } from './secret-file.ts';

const SECRET = ' пароль wörd 🔑 ';
const le = (text: string): Buffer => Buffer.from(text, 'utf16le');

test.each([
  ['UTF-8', Buffer.from(SECRET)],
  ['UTF-8 with CRLF and a blank line', Buffer.from(`${SECRET}\r\n\r\n`)],
  ['UTF-8 with a last line of spaces', Buffer.from(`${SECRET}\n \t\n`)],
  ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${SECRET}\n`)],
  ['UTF-8 with two byte order marks', Buffer.from(`\uFEFF\uFEFF${SECRET}\r`)],
  ['UTF-16LE with a byte order mark', le(`\uFEFF${SECRET}\r\n`)],
  ['UTF-16BE with a byte order mark', le(`\uFEFF${SECRET}\r\n`).swap16()],
  ['UTF-16LE', le(SECRET)],
  ['UTF-16BE', le(SECRET).swap16()],
  ['UTF-16LE with a one-byte line feed', Buffer.concat([le(`\uFEFF${SECRET}`), Buffer.from('\n')])],
])('decodes a secret saved as %s', (_, file) => {
  expect([decodeSecret(file), decodeTrimmed(file), isText(decodeSecret(file))]).toEqual([SECRET, SECRET.trim(), true]);
});

test('a short PIN in UTF-16 needs no byte order mark, and invalid bytes keep their stored reading', () => {
  expect([le('1234'), Buffer.from('wörd', 'latin1')].map(decodeSecret)).toEqual(['1234', 'w\uFFFDrd']);
});

test.each([
  ['Windows-1252', Buffer.from('wörd', 'latin1')],
  ['UTF-32', Buffer.from('fffe00006100000062000000', 'hex')],
  ['a C string', Buffer.from('word\0')],
])('%s is not text', (_, file) => {
  expect(isText(decodeSecret(file))).toBe(false);
});

test('rawSecret and rawTrimmed read files as earlier versions did', () => {
  expect(rawSecret(Buffer.from('\uFEFF12\r\n\r\n'))).toBe('\uFEFF12\r\n');
  expect(rawTrimmed(Buffer.from('\uFEFF12\r\n'))).toBe('12');
  expect(rawTrimmed(le('\uFEFF12\n'))).toBe('\uFFFD\uFFFD1\u00002\u0000\n\u0000');
});
