import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, test } from 'vitest';
import { SOURCES, whyFromSource } from './programs.ts';

test.each([
  ['linux', 'amd64', true, undefined],
  ['darwin', 'amd64', false, 'the host runs darwin'],
  ['linux', 'arm64', true, 'the host is arm64 and the images are amd64'],
  ['linux', 'amd64', false, 'the host has no glibc'],
] as const)(
  'amd64 images on %s/%s (glibc: %s) are built from source because: %s',
  (platform, architecture, glibc, why) => {
    expect(whyFromSource('amd64', { platform, architecture, glibc })).toBe(why);
  },
);

test("SOURCES matches the files that the Dockerfile's from-source stage copies", () => {
  const [stage = ''] = /AS from-source$.*?^FROM/ms.exec(readFileSync(join(repository, 'Dockerfile'), 'utf8')) ?? [];
  const copied = [...stage.matchAll(/^COPY (.+) \S+$/gm)].flatMap(([, sources = '']) => sources.split(' '));
  expect([...SOURCES].sort()).toEqual(copied.sort());
});
