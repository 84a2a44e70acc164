import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

/** Returns geth's stdout. Throws with the tail of its stderr. */
export function geth(binary: string, ...args: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync(binary, args, {
    env: { PRIVATE_CONFIG: 'ignore', PATH: process.env.PATH },
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
  });
  if (status !== 0) throw new Error(`geth ${args.join(' ')}: ${error ?? stderr.slice(-2000)}`);
  return stdout;
}

/** Imports into a new data directory as docs/export.md describes. Returns the hash of the last block. */
export function importExport(binary: string, folder: string, datadir: string): string {
  const small = ['--datadir', datadir, '--cache', '128'];
  geth(binary, ...small, 'init', join(folder, 'genesis.json'));
  const files = readdirSync(folder)
    .filter((name) => name.endsWith('.rlp'))
    .sort()
    .map((name) => join(folder, name));
  geth(binary, ...small, '--gcmode', 'archive', 'import', ...files);
  const key = `0x${Buffer.from('LastBlock').toString('hex')}`;
  return /0x[0-9a-f]{64}/.exec(geth(binary, ...small, 'db', 'get', key))?.[0] ?? 'no block';
}
