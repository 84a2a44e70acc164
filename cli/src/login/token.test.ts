import { expect, test, vi } from 'vitest';
import { unsignedToken } from '../../test/proxy/clients.ts';
import { passwordSpellings } from '../base/secrets.ts';
import { cachedTokens, RETRY_MS, tokenIn } from './token.ts';
import { splitCommand } from './token-command.ts';

test.each([
  ['a.b.c', 'a.b.c'],
  ['Bearer a.b.c', 'a.b.c'],
  ['Authorization: Bearer a.b.c', 'a.b.c'],
  ['"a.b.c"', 'a.b.c'],
  ['a.b\r\nb.c', 'a.bb.c'],
  ['{"kind":"ExecCredential","status":{"token":"a.b.c"}}', 'a.b.c'],
  ['{"access_token":"a.b.c","token_type":"Bearer"}', 'a.b.c'],
  ['null', undefined],
  ['', undefined],
  ['Please log in.', undefined],
  ['a.b.c\nx-header: 1', undefined],
])('parses %j as the token %s', (text, token) => {
  expect(tokenIn(text)).toBe(token);
});

test.each([
  [' kubectl  create token x ', ['kubectl', 'create', 'token', 'x']],
  [`sh -c 'a | b' "c \\"d\\" $e" f\\ g ''`, ['sh', '-c', 'a | b', 'c "d" $e', 'f g', '']],
  ['C:\\bin\\token.exe --scope=rpc://*_*', ['C:\\bin\\token.exe', '--scope=rpc://*_*']],
])('splits the command %s into arguments', (line, words) => {
  expect(splitCommand(line)).toEqual(words);
});

test.each([
  ['a | b', /shell.* \| /],
  ['a; b', /shell.* ; /],
  ['a $(b)', /shell.* \$/],
  ["a 'b", 'not closed'],
  [' ', 'empty'],
])('the command %j is refused', (line, problem) => {
  expect(() => splitCommand(line)).toThrow(problem);
});

test.each([
  [Buffer.from(' pass wörd \r\n'), [' pass wörd ']],
  [Buffer.from('\uFEFFword\n\n'), ['word', '\uFEFFword\n']],
  [Buffer.from('\uFEFFwörd\r\n', 'utf16le'), ['wörd', expect.any(String)]],
])('decodes the password file %j into its possible spellings', (bytes, spellings) => {
  expect(passwordSpellings(bytes)).toEqual(spellings);
});

function cache() {
  const clock = { ms: 0 };
  const fetchToken = vi.fn(async () => unsignedToken(clock.ms / 1000 + 600));
  return {
    clock,
    fetchToken,
    token: cachedTokens(
      fetchToken,
      () => {},
      () => clock.ms,
    ),
  };
}

test('a token is fetched once, and replaced in the background a minute before it expires', async () => {
  const { clock, fetchToken, token } = cache();
  const [first] = await Promise.all([token(), token()]);
  clock.ms = 539_000;
  expect([await token(), fetchToken.mock.calls.length]).toEqual([first, 1]);
  clock.ms = 541_000;
  expect(await token()).toBe(first);
  await expect.poll(() => token()).toBe(unsignedToken(1141));
  expect(fetchToken).toHaveBeenCalledTimes(2);
});

test('a refused token is replaced once for all requests that used it', async () => {
  const { clock, fetchToken, token } = cache();
  const first = await token();
  clock.ms = 1_000;
  expect([await token(first), await token(first)]).toEqual([unsignedToken(601), unsignedToken(601)]);
  expect(fetchToken).toHaveBeenCalledTimes(2);
});

test('keeps a valid token when its source fails, and delays the retry', async () => {
  const { clock, fetchToken, token } = cache();
  const first = await token();
  fetchToken.mockRejectedValueOnce(new Error('down'));
  clock.ms = 599_000;
  expect(await token()).toBe(first);
  await new Promise(setImmediate);
  clock.ms = 600_000;
  await expect(token()).rejects.toThrow('down');
  expect(fetchToken).toHaveBeenCalledTimes(2);
  clock.ms += RETRY_MS;
  expect(await token()).toBe(unsignedToken(clock.ms / 1000 + 600));
});
