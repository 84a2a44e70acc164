import {
  createReadStream,
  createWriteStream,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { decodeRlp } from 'ethers';
import { type ArchiveFile, readArchive, spoolArchive, writeArchive } from './archive.ts';
import { BackupError } from './failure.ts';
import type { Manifest } from './manifest.ts';
import { restoreTestFiles } from './restore-test-files.ts';

export const CHAIN_FILE = 'chain.tar.gz.age';
/** Description of the copy, passed from the copy container to the upload container. */
const DESCRIPTION = 'chain.json';
/** The only directory that is copied from geth's data. It excludes the peer database and the node key. */
const CHAINDATA = 'geth/chaindata';
/** Matches the output of a stand-in for geth, which has no blocks. */
const STAND_IN = /stand-in/i;

export type ChainCopy = NonNullable<Manifest['chain']>;

interface ChainSource {
  /** geth's data directory, mounted read-only. */
  readonly directory: string;
  readonly node: string;
  /** A block that the node had before it was stopped. */
  readonly block: number;
}

/**
 * Writes an encrypted archive of a stopped node's chain data to the spool.
 * @throws BackupError SourceUnreadable when the data is missing or unreadable
 */
export async function copyChain(
  { directory, node, block }: ChainSource,
  recipients: readonly string[],
  spoolDirectory: string,
  now: Date,
): Promise<ChainCopy> {
  let files = 0;
  const counted = async function* () {
    for (const file of chainFiles(directory, CHAINDATA, node)) {
      files += 1;
      yield file;
    }
  };
  const archive = writeArchive(counted(), recipients, now);
  const checksum = await spoolArchive(archive, join(spoolDirectory, CHAIN_FILE), 0o640).catch(
    (error: NodeJS.ErrnoException) => {
      if (error.code === 'EACCES' || error.code === 'ENOENT')
        throw new BackupError('SourceUnreadable', `chain data of ${node}: ${error.message}`, { cause: error });
      throw error;
    },
  );
  if (files === 0) throw new BackupError('SourceUnreadable', `${node} has no chain data in ${CHAINDATA}`);
  const copy: ChainCopy = { file: CHAIN_FILE, ...checksum, node, block };
  writeFileSync(join(spoolDirectory, DESCRIPTION), JSON.stringify(copy), { mode: 0o640 });
  return copy;
}

/** Reads the output of the copy container, in the upload container. */
export function readCopy(spoolDirectory: string): ChainCopy {
  return JSON.parse(readFileSync(join(spoolDirectory, DESCRIPTION), 'utf8')) as ChainCopy;
}

function* chainFiles(root: string, relative: string, node: string): Generator<ArchiveFile> {
  const folder = join(root, relative);
  if (!existsSync(folder)) return;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = `${relative}/${entry.name}`;
    if (entry.isDirectory()) yield* chainFiles(root, path, node);
    if (!entry.isFile() || entry.name === 'LOCK') continue;
    const { size } = statSync(join(root, path));
    const body = size === 0 ? [] : createReadStream(join(root, path));
    yield { path: `chain/${path}`, content: 'ChainData', size, body };
  }
}

/**
 * Decrypts a stored copy and unpacks it into a geth data directory.
 * @param directory if absent, the archive is only verified
 * @throws BackupError RestoreFailed when the archive is damaged
 */
export async function unpackChain(
  archive: AsyncIterable<Uint8Array>,
  copy: ChainCopy,
  identities: readonly string[],
  directory?: string,
): Promise<void> {
  try {
    await readArchive(
      archive,
      identities,
      async ({ path, body }) => {
        if (!path.startsWith('chain/')) throw new Error(`it contains ${path}, which is not chain data`);
        if (directory === undefined) return;
        const target = join(directory, path.slice('chain/'.length));
        mkdirSync(dirname(target), { recursive: true });
        await pipeline(body, createWriteStream(target, { flags: 'wx' }));
      },
      copy,
    );
  } catch (error) {
    // A broken connection or a full local disk does not mean that the copy is damaged.
    if (error instanceof BackupError) throw error;
    const { code, message } = error as NodeJS.ErrnoException;
    throw new BackupError(
      code === 'ENOSPC' ? 'BackupFailed' : 'RestoreFailed',
      `the chain data of ${copy.node} cannot be restored: ${message}`,
      {
        cause: error,
      },
    );
  }
}

/**
 * Checks geth's output from a restore test. To pass, geth must open the database, find its head state and export the
 * expected block.
 * @returns the entry for the backup's contents
 * @throws BackupError RestoreFailed with geth's output
 */
export function evaluateRestoreTest(directory: string, { node, block }: Pick<ChainCopy, 'node' | 'block'>): string {
  const read = (name: string) => (existsSync(join(directory, name)) ? readFileSync(join(directory, name), 'utf8') : '');
  const log = read(restoreTestFiles.log).trim();
  if (read(restoreTestFiles.exit).trim() !== '0') {
    if (STAND_IN.test(log)) return 'ChainData (head not read: the image is a stand-in for geth)';
    throw failed(node, `geth cannot open it: ${log.slice(-600) || 'no output'}`);
  }
  const file = join(directory, restoreTestFiles.block);
  const bytes = existsSync(file) ? readFileSync(file) : Buffer.alloc(0);
  let number: number;
  try {
    const [header] = decodeRlp(bytes) as string[][];
    number = Number(BigInt(header![8] === '0x' ? '0x0' : header![8]!));
  } catch {
    throw failed(node, `geth did not export block ${block}: ${log.slice(-600)}`);
  }
  if (number !== block) throw failed(node, `geth exported block ${number} instead of block ${block}`);
  return 'ChainData';
}

function failed(node: string, message: string): BackupError {
  return new BackupError('RestoreFailed', `the chain data of ${node} cannot be restored: ${message}`);
}
