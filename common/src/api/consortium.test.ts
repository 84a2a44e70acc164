import { expect, it } from 'vitest';
import { tesseraUrl } from './consortium.ts';

it.each([
  ['https://tm.echo.example', undefined],
  ['https://tm_1.echo.example:65535/', undefined],
  ['https://198.51.100.4:9000/tessera:70000/', undefined],
  ['https://[2001:db8::4]', undefined],
  ['https://[2001:db8::4]:9000/', undefined],
  ['https://<host>:9000/', /\bhost\b/],
  ['https://tm.echo.example:/', /\bhost\b/],
  ['https://2001:db8::4/', /\bhost\b/],
  ['https://tm.echo.example:90800/', /port.*65535/],
  ['https://[2001:db8::4]:0', /port.*65535/],
])('validates the remote Tessera URL %s', (url, refusal) => {
  const { error } = tesseraUrl.safeParse(url);
  expect(error?.issues.map(({ message }) => message)).toEqual(refusal && [expect.stringMatching(refusal)]);
});
