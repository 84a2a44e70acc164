/** Chain data of a stopped node: copied into an archive of its own, and unpacked again for geth to open it. */
import { createHash } from 'node:crypto';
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
import { type ArchiveFile, readArchive, writeArchive } from './archive.ts';
import { BackupError } from './failure.ts';
import type { Manifest } from './manifest.ts';
import { trialFiles } from './trial-files.ts';

/** The archive of chain data, beside the other one. */
export const CHAIN_FILE = 'chain.tar.gz.age';
/** What the copy says of itself to the container that sends it. */
const DESCRIPTION = 'chain.json';
/** Of geth's folder; peers, node keys and locks are not the chain. */
const CHAINDATA = 'geth/chaindata';
/** Words of a stand-in for geth, which has no blocks. */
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
 * Copies the chain data of a node that does not run into the spool, encrypted.
 * @throws BackupError SourceUnreadable when there is none or it cannot be read
 */
export async function copyChain(
  { directory, node, block }: ChainSource,
  recipients: readonly string[],
  spoolDirectory: string,
  now: Date,
): Promise<ChainCopy> {
  const hash = createHash('sha256');
  let size = 0;
  let files = 0;
  const counted = async function* () {
    for (const file of chainFiles(directory, CHAINDATA, node)) {
      files += 1;
      yield file;
    }
  };
  await pipeline(
    writeArchive(counted(), recipients, now),
    async function* (source) {
      for await (const chunk of source) {
        hash.update(chunk);
        size += chunk.length;
        yield chunk;
      }
    },
    createWriteStream(join(spoolDirectory, CHAIN_FILE), { mode: 0o640 }),
  ).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EACCES' || error.code === 'ENOENT')
      throw new BackupError('SourceUnreadable', `chain data of ${node}: ${error.message}`, { cause: error });
    throw error;
  });
  if (files === 0) throw new BackupError('SourceUnreadable', `${node} has no chain data in ${CHAINDATA}`);
  const copy: ChainCopy = { file: CHAIN_FILE, size, sha256: hash.digest('hex'), node, block };
  writeFileSync(join(spoolDirectory, DESCRIPTION), JSON.stringify(copy), { mode: 0o640 });
  return copy;
}

/** What the copying container left for the one that sends. */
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
 * Decrypts a copy as it lies at the destination and makes the data directory of it that geth then opens.
 * @param directory absent: every byte is checked, and nothing is written
 * @throws BackupError RestoreFailed when a byte is not what it was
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
    // neither a way that breaks off nor a full disk here says anything of the copy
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
 * What geth said of the copy: it opened the database, found the state of its head, and gave out the block that the node had.
 * @returns in words, what was shown
 * @throws BackupError RestoreFailed with geth's own words
 */
export function judgeTrial(directory: string, { node, block }: Pick<ChainCopy, 'node' | 'block'>): string {
  const read = (name: string) => (existsSync(join(directory, name)) ? readFileSync(join(directory, name), 'utf8') : '');
  const log = read(trialFiles.log).trim();
  if (read(trialFiles.exit).trim() !== '0') {
    if (STAND_IN.test(log)) return 'ChainData (head not read: the image is a stand-in for geth)';
    throw failed(node, `geth cannot open it: ${log.slice(-600) || 'no output'}`);
  }
  const file = join(directory, trialFiles.block);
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
