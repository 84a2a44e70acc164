/** Installs the pinned tools of `fixtures/ethereum-tools` into the cache, outside the repository's lockfile. */
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import { withLock } from '@quorum-operator/common/test/programs/lock.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';

export const FIXTURES = join(import.meta.dirname, '../../fixtures/ethereum-tools');

export const hasPython = (): boolean =>
  spawnSync('python3', ['-c', 'import ensurepip, sys; assert sys.version_info >= (3, 10)']).status === 0;

interface Installer {
  /** The file that pins the tool's version. */
  readonly manifest: string;
  readonly commands: readonly (readonly [string, ...string[]])[];
}

const npm: Installer = {
  manifest: 'package.json',
  commands: [['npm', 'install', '--prefix=.', '--ignore-scripts', '--no-audit', '--no-fund', '--no-update-notifier']],
};

const pip: Installer = {
  manifest: 'requirements.txt',
  commands: [
    ['python3', '-m', 'venv', 'venv'],
    ['venv/bin/pip', 'install', '--quiet', '--disable-pip-version-check', '--requirement', 'requirements.txt'],
  ],
};

const INSTALLERS = {
  solc: npm,
  'solc-0.5': npm,
  foundry: npm,
  hardhat: npm,
  openzeppelin: npm,
  'web3js-quorum': npm,
  web3py: pip,
  standardwebhooks: pip,
  web3j: {
    manifest: 'pom.xml',
    commands: [['mvn', '-q', '-B', 'dependency:copy-dependencies', '-DoutputDirectory=lib']],
  },
} as const satisfies Record<string, Installer>;

export type Tool = keyof typeof INSTALLERS;

/** Installs a tool once per version of its manifest, and returns its folder. */
export async function install(tool: Tool): Promise<string> {
  const { manifest, commands }: Installer = INSTALLERS[tool];
  const pins = await readFile(join(FIXTURES, tool, manifest));
  const folder = join(cacheDirectory(), 'ethereum-tools', `${tool}-${hash('sha256', pins).slice(0, 12)}`);
  // A Python virtual environment cannot be renamed, so a marker file distinguishes a complete installation from an
  // interrupted one.
  const marker = join(folder, 'ready');
  await withLock(
    `${folder}.lock`,
    () => {},
    async () => {
      if (existsSync(marker)) return;
      await rm(folder, { recursive: true, force: true });
      await mkdir(folder);
      await writeFile(join(folder, manifest), pins);
      for (const [command, ...args] of commands) await run(command, args, { cwd: folder, timeoutMs: 600_000 });
      await writeFile(marker, '');
    },
  );
  return folder;
}
