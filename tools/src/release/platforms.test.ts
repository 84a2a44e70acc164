import { expect, test } from 'vitest';
import type { BuildOptions } from '../images/engine.ts';
import { choosePlatforms } from './platforms.ts';

const [AMD, ARM] = ['linux/amd64', 'linux/arm64'];

/** A fake arm64 engine that can run programs for the platforms in `runs`. */
function choose(runs: string[], bases: 'official' | 'local', wanted?: string[]) {
  const build = async ({ platform = '' }: BuildOptions) => {
    if (!runs.includes(platform)) throw new Error('exec format error');
  };
  return choosePlatforms({ architecture: async () => 'arm64', build }, { bases, wanted, scratch: '' });
}

test('a builder with an emulator builds both platforms', async () => {
  expect(await choose([AMD, ARM], 'official')).toEqual({ platforms: [AMD, ARM], omitted: [] });
});

test.each([
  ['official', [ARM], /linux\/amd64 .*QEMU.*exec format error/],
  ['local', [AMD, ARM], /linux\/amd64 .*--base-images official/],
] as const)(
  'with %s bases, a platform that cannot be built is reported, and is an error if requested',
  async (bases, runs, why) => {
    expect(await choose([...runs], bases)).toEqual({ platforms: [ARM], omitted: [expect.stringMatching(why)] });
    await expect(choose([...runs], bases, [AMD, ARM])).rejects.toThrow(why);
  },
);

test('a builder that cannot build its own platform is an error', async () => {
  await expect(choose([AMD], 'official')).rejects.toThrow(/official.*exec format error/);
});
