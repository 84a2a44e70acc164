import { expect, test } from 'vitest';
import { environmentProxy } from './environment-proxy.ts';

const PROXY = 'http://proxy.invalid:3128';

test.each([
  ['api.example.com', '', true],
  ['api.example.com', 'other.com, EXAMPLE.com', false],
  ['api.example.com', '*', false],
  ['api.example.com', '*.example.com:443', false],
  ['api.example.com:6443', 'example.com:443', true],
  ['example.com', '.example.com', true],
  ['badexample.com', 'example.com', true],
  ['192.0.2.7:6443', '192.0.2.0/24', false],
  ['192.0.2.7:6443', '192.0.2.7:6443', false],
  ['192.0.2.7', '192.0.2.8,2.7,192.0.2.0/99,::/0', true],
  ['[2001:db8::1]:6443', '2001:db8::/32', false],
  ['[2001:db8::1]:6443', '[2001:db8::1]:6443', false],
  ['localhost', '', false],
  ['127.0.0.2', '', false],
])('%s with NO_PROXY=%s is proxied: %s', (host, NO_PROXY, proxied) => {
  expect(environmentProxy(`https://${host}`, { HTTPS_PROXY: PROXY, NO_PROXY })).toBe(proxied ? PROXY : undefined);
});

test.each([
  [{ https_proxy: 'proxy.invalid:3128' }, PROXY],
  [{ HTTPS_PROXY: PROXY, https_proxy: 'other.invalid' }, PROXY],
  [{ HTTPS_PROXY: PROXY, no_proxy: 'example.com' }, undefined],
  [{ HTTP_PROXY: PROXY }, undefined],
])('%o selects %s', (env, proxy) => {
  expect(environmentProxy('https://example.com', env)).toBe(proxy);
});
