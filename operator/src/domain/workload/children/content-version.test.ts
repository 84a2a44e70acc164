import { expect, test } from 'vitest';
import { contentVersion } from './content-version.ts';

const first = { content: '1234', resourceVersion: '7' };
const { record } = contentVersion(first, 'key');

test.each<[string, string, string, string | undefined, string | undefined]>([
  ['the same content', '7', '1234', 'key', record],
  ['other content', '9', '4321', 'key', record],
  ['no record, as after an upgrade', '9', '1234', 'key', undefined],
  ['a record whose version was edited', '9', '1234', 'key', record!.replace('7', '8')],
  ['another key', '9', '1234', 'other', record],
  ['no key', '9', '1234', undefined, record],
])('a rewritten Secret with %s has version %s', (_, version, content, key, previous) => {
  expect(contentVersion({ content, resourceVersion: '9' }, key, previous).version).toBe(version);
});

test.each([undefined, ''])('records nothing with key %j', (key) => {
  expect(contentVersion(first, key)).toEqual({ version: '7' });
});
