import { expect, test } from 'vitest';
import { parseOptions } from './options.ts';

const parse = (...args: string[]) => parseOptions(args, '/home/user');

test.each([
  ['registry.example.com/team/quorum/', 'registry.example.com/team/quorum', 'registry.example.com'],
  ['127.0.0.1:5000/a_b', '127.0.0.1:5000/a_b', '127.0.0.1:5000'],
  ['localhost', 'localhost', 'localhost'],
  ['registry:5000', 'registry:5000', 'registry:5000'],
])('accepts %s as a registry prefix', (input, prefix, host) => {
  expect(parse('--registry', input).registry).toEqual({ prefix, host, plainHttp: false });
});

test.each([
  ['https://registry.example.com', 'scheme'],
  ['oci://registry.example.com', 'scheme'],
  ['acme/quorum', 'docker.io/acme'],
  ['registry.example.com/Quorum', '"Quorum"'],
  ['registry.example.com/quorum:1.0', '"quorum:1.0"'],
  ['registry.example.com//quorum', '""'],
  ['registry.example.com:99999', '"registry.example.com:99999"'],
  ['', /^--registry .*required/],
])('refuses "%s" as a registry prefix', (input, problem) => {
  expect(() => parse('--registry', input)).toThrow(problem);
});

test('refuses a password in the prefix without echoing it', () => {
  expect(() => parse('--registry', 'https://me:hunter2@registry.example.com')).toThrow(/^(?!.*hunter2).*credentials/s);
});

test.each([
  ['--version', 'v1.2.3'],
  ['--version', '1.2.3+build'],
  ['--version', '1.2.3-01'],
  ['--platform', 'linux/s390x'],
  ['--pull-secret', 'My Secret'],
  ['--base-images', 'alpine'],
  ['--out', ''],
  ['--password', 'x'],
])('refuses %s "%s" and names the option', (option, value) => {
  expect(() => parse('--registry', 'localhost', option, value)).toThrow(option);
});

test("--out is relative to the user's working directory", () => {
  expect(parse('--registry', 'localhost', '--out', 'out', '--version', '1.2.3-rc.1')).toMatchObject({
    out: '/home/user/out',
    version: '1.2.3-rc.1',
  });
});
