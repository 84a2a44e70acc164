import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, open, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { z } from 'zod';
import { checkState, PRIVATE_STATE, PUBLIC_STATE } from './state.ts';

export interface ExportedFile {
  readonly name: string;
  readonly bytes: number;
  readonly sha256: string;
  /** First and last block. Set only for block files. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  readonly lastHash?: string | undefined;
}

export interface Manifest {
  readonly format: 'quorum-export/1';
  readonly chainId: number;
  readonly genesisHash: string;
  readonly head: { readonly number: number; readonly hash: string };
  readonly files: readonly ExportedFile[];
}

const MANIFEST = 'manifest.json';
const SUMS = 'SHA256SUMS';

/** An export directory. A file gets its final name, and a checksum in the manifest, only when it is complete. */
export class ExportFolder {
  readonly path: string;
  #files: ExportedFile[];
  #head: Manifest['head'];
  readonly #chain: Pick<Manifest, 'chainId' | 'genesisHash'>;

  private constructor(path: string, chain: Pick<Manifest, 'chainId' | 'genesisHash'>, before: Manifest | undefined) {
    this.path = path;
    this.#chain = chain;
    this.#files = [...(before?.files ?? [])];
    this.#head = before?.head ?? { number: 0, hash: chain.genesisHash };
  }

  /** Creates the directory or resumes its export. Throws if that export is of another chain. */
  static async open(path: string, chain: Pick<Manifest, 'chainId' | 'genesisHash'>): Promise<ExportFolder> {
    await mkdir(path, { recursive: true, mode: 0o700 });
    const text = await readFile(join(path, MANIFEST), 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return undefined;
      throw error;
    });
    const before = text === undefined ? undefined : parseManifest(text, path);
    if (before && (before.chainId !== chain.chainId || before.genesisHash !== chain.genesisHash)) {
      throw new Error(
        `${path} contains an export of chain ${before.chainId} (genesis ${before.genesisHash}), but the node is on chain ${chain.chainId} (genesis ${chain.genesisHash}). Export into a new directory`,
      );
    }
    return new ExportFolder(path, chain, before);
  }

  get files(): readonly ExportedFile[] {
    return this.#files;
  }

  /** Writes atomically through a synced `.partial` file. `more` is called after the content is written. */
  async write(
    name: string,
    content: AsyncIterable<string | Uint8Array> | Iterable<string | Uint8Array>,
    more: () => Pick<ExportedFile, 'from' | 'to' | 'lastHash'> = () => ({}),
  ): Promise<void> {
    const partial = join(this.path, `${name}.partial`);
    const hash = createHash('sha256');
    let bytes = 0;
    const file = await open(partial, 'w', 0o600);
    try {
      for await (const piece of content) {
        const data = typeof piece === 'string' ? Buffer.from(piece, 'utf8') : piece;
        hash.update(data);
        bytes += data.length;
        await file.writeFile(data);
      }
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(partial, join(this.path, name));
    this.#files = [
      ...this.#files.filter((one) => one.name !== name),
      { name, bytes, sha256: hash.digest('hex'), ...more() },
    ].sort((a, b) => (a.name < b.name ? -1 : 1));
    await this.#writeManifest();
  }

  async remove(name: string): Promise<void> {
    await rm(join(this.path, name), { force: true });
    this.#files = this.#files.filter((one) => one.name !== name);
    await this.#writeManifest();
  }

  async setHead(head: Manifest['head']): Promise<void> {
    this.#head = head;
    await this.#writeManifest();
  }

  async #writeManifest(): Promise<void> {
    const manifest: Manifest = { format: 'quorum-export/1', ...this.#chain, head: this.#head, files: this.#files };
    await replace(join(this.path, SUMS), this.#files.map(({ name, sha256 }) => `${sha256}  ${name}\n`).join(''));
    await replace(join(this.path, MANIFEST), `${JSON.stringify(manifest, null, 2)}\n`);
  }
}

async function replace(path: string, text: string): Promise<void> {
  await writeFile(`${path}.partial`, text, { mode: 0o600 });
  await rename(`${path}.partial`, path);
}

/** @throws Error when the manifest is missing or damaged */
export async function readManifest(path: string): Promise<Manifest> {
  const text = await readFile(join(path, MANIFEST), 'utf8').catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'ENOENT' ? new Error(`${path} is not an export: it has no ${MANIFEST}`) : error;
  });
  return parseManifest(text, path);
}

const manifestShape = z.object({
  chainId: z.number(),
  head: z.object({ number: z.number() }),
  files: z.array(z.object({ name: z.string(), bytes: z.number(), sha256: z.string() })),
});

function parseManifest(text: string, path: string): Manifest {
  const manifest = parseJson(text.trim());
  if (manifestShape.safeParse(manifest).success) return manifest as Manifest;
  throw new Error(`${join(path, MANIFEST)} is damaged. Copy the export again, or export into a new directory`);
}

/** Verifies checksums, state roots and the continuity of blocks. */
export async function verifyFolder(path: string): Promise<{ manifest: Manifest; problems: string[] }> {
  const manifest = await readManifest(path);
  const problems: string[] = [];
  for (const { name, bytes, sha256 } of manifest.files) {
    const file = join(path, name);
    const size = (await stat(file).catch(() => undefined))?.size;
    if (size === undefined) problems.push(`${name} is missing`);
    else if (size !== bytes) problems.push(`${name} is damaged: it has ${size} bytes, expected ${bytes}`);
    else if ((await sha256Of(file)) !== sha256) problems.push(`${name} is damaged: its checksum does not match`);
    else if (name === PUBLIC_STATE || name === PRIVATE_STATE) problems.push(...(await checkState(file)));
  }
  const chain = manifest.files.filter(({ name }) => name.endsWith('.rlp')).sort((a, b) => a.from! - b.from!);
  let next = 1;
  for (const { name, from, to } of chain) {
    if (from !== next) problems.push(`blocks ${next} to ${(from ?? 0) - 1} are missing before ${name}`);
    next = (to ?? 0) + 1;
  }
  return { manifest, problems };
}

async function sha256Of(file: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(file)) hash.update(chunk as Buffer);
  return hash.digest('hex');
}
