import { expect, test } from 'vitest';
import { admit, originOf } from './guard.ts';

const access = { port: 8545, secret: 's3cret', origins: ['https://app.example'] };
const host = '127.0.0.1:8545';

test.each([
  ['/s3cret', { host }, ''],
  ['/s3cret/v1/accounts?all=true', { host: 'LOCALHOST:8545' }, '/v1/accounts?all=true'],
  ['/s3cret?a', { host, origin: `http://${host}` }, '?a'],
  ['/s3cret/', { host, origin: 'https://app.example' }, '/'],
])('%s with %j is admitted', (url, headers, rest) => {
  expect(admit({ url, headers }, access)).toBe(rest);
});

test.each([
  ...['/', '/s3cre', '/s3cretx', '/S3CRET', '//s3cret', '/?s3cret', `http://${host}/s3cret`].map(
    (url) => [url, { host }, 'secret'] as const,
  ),
  ...[undefined, 'other.example:8545', '127.0.0.1.other.example:8545', '127.0.0.1:8546', '127.0.0.1'].map(
    (foreign) => ['/s3cret', { host: foreign }, 'Host'] as const,
  ),
  ...['', 'null', 'http://localhost:3000', 'http://app.example', 'https://app.example.other.example'].map(
    (origin) => ['/s3cret', { host, origin }, 'Origin'] as const,
  ),
])('%s with %j is refused for its %s', (url, headers, part) => {
  expect(() => admit({ url, headers }, access)).toThrow(part);
});

test('--allow-origin takes exact origins only', () => {
  expect(['HTTP://Localhost:3000/', 'chrome-extension://abc'].map(originOf)).toEqual([
    'http://localhost:3000',
    'chrome-extension://abc',
  ]);
  for (const text of ['*', 'null', 'https://*.example', 'localhost:3000', 'https://app.example/page']) {
    expect(() => originOf(text)).toThrow(`--allow-origin ${text}:`);
  }
});
