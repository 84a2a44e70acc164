import { parseArgs } from 'node:util';
import type { Shard } from './plan.ts';
import { PROJECTS, type Project } from './projects.ts';
import type { Tier } from './tiers.ts';

export type Part = 'check' | Project;
const PARTS = ['check', ...Object.keys(PROJECTS)] as Part[];

export const USAGE = `npm test | npm run test:full | npm run test:release | npm run coverage [-- [PART… [FILE…]] [options]]
  PART        ${PARTS.join(', ')}. A named part runs all of its files.
  --skips     print the name of each skipped test
  --shard N/M run only the Nth of M shares of each part's files
  --rest      with test:full: leave out what npm test runs
  --status    with test:release: print what is left on this commit, and run no test
  --restart   with test:release: forget what passed on this commit`;

export interface Options {
  readonly tier: Tier;
  readonly parts: readonly Part[];
  /** Paths or partial paths. If empty, all files of the tier run. */
  readonly files: readonly string[];
  readonly shard: Shard;
  readonly skips: boolean;
  readonly status: boolean;
  readonly restart: boolean;
  readonly coverage: boolean;
}

export function parseOptions(args: string[], env: NodeJS.ProcessEnv): Options {
  const flag = { type: 'boolean', default: false } as const;
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      tier: { type: 'string' },
      shard: { type: 'string', default: '1/1' },
      skips: flag,
      rest: flag,
      status: flag,
      restart: flag,
      coverage: flag,
    },
  });
  const { tier: requestedTier, skips, rest, status, restart, coverage } = values;
  if (requestedTier !== undefined && requestedTier !== 'full' && requestedTier !== 'release')
    throw new Error(`unknown tier: ${requestedTier}`);
  if (rest && requestedTier !== 'full') throw new Error('--rest needs test:full');
  if ((status || restart) && requestedTier !== 'release') throw new Error('--status and --restart need test:release');
  const [number = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(values.shard)?.slice(1).map(Number) ?? [];
  if (number < 1 || number > count) throw new Error(`--shard must be like 2/4, not ${values.shard}`);
  const files = positionals.filter((argument) => argument.endsWith('.test.ts'));
  const named = positionals.filter((argument) => !files.includes(argument)) as Part[];
  const unknown = named.filter((name) => !PARTS.includes(name));
  if (unknown.length > 0) throw new Error(`unknown part: ${unknown.join(', ')}`);
  if (named.length === 0 && files.length > 0) throw new Error('specify a part before the file');

  const isWidened = named.length > 0 || env.QUORUM_NIGHTLY === '1';
  const tier = rest ? 'rest' : (requestedTier ?? (isWidened ? 'full' : 'quick'));
  const parts = (named.length > 0 ? named : PARTS).filter((part) => part !== 'check' || (tier !== 'rest' && !coverage));
  return { tier, parts, files, shard: { number, count }, skips, status, restart, coverage };
}
