import { createReadStream } from 'node:fs';
import { copyFile, mkdir, open, readdir, readFile, rename, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Destination } from './destination.ts';
import { BackupError } from './failure.ts';

export class VolumeDestination implements Destination {
  readonly where: string;
  readonly #folder: string;

  /** `where` describes the volume in messages, such as "claim backups". */
  constructor(folder: string, where: string) {
    this.#folder = folder;
    this.where = where;
  }

  async putFile(path: string, file: string): Promise<void> {
    await this.#try(async () => {
      const target = await this.#prepareTarget(path);
      // Write under a temporary name and rename, so that a crash leaves no partial file.
      await copyFile(file, `${target}.part`);
      await flush(`${target}.part`);
      await rename(`${target}.part`, target);
    });
  }

  async putText(path: string, text: string): Promise<void> {
    await this.#try(async () => {
      const target = await this.#prepareTarget(path);
      await writeFile(`${target}.part`, text);
      await flush(`${target}.part`);
      await rename(`${target}.part`, target);
    });
  }

  async getText(path: string): Promise<string | undefined> {
    return this.#try(() => readFile(join(this.#folder, path), 'utf8').catch(ignoreMissing));
  }

  async read(path: string): Promise<AsyncIterable<Uint8Array>> {
    const stream = createReadStream(join(this.#folder, path));
    return this.#try(
      () =>
        new Promise((resolve, reject) => {
          stream.once('open', () => resolve(stream));
          stream.once('error', reject);
        }),
    );
  }

  async size(path: string): Promise<number | undefined> {
    return (await this.#try(() => stat(join(this.#folder, path)).catch(ignoreMissing)))?.size;
  }

  async folders(): Promise<string[]> {
    const entries = await this.#try(() => readdir(this.#folder, { withFileTypes: true }).catch(ignoreMissing));
    return (entries ?? []).filter((entry) => entry.isDirectory()).map(({ name }) => name);
  }

  async removeFolder(name: string, files: readonly string[]): Promise<void> {
    await this.#try(async () => {
      for (const file of files.flatMap((each) => [each, `${each}.part`]))
        await rm(join(this.#folder, name, file), { force: true });
      // Keep the directory if it contains foreign files.
      await rmdir(join(this.#folder, name)).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOTEMPTY' && error.code !== 'ENOENT') throw error;
      });
    });
  }

  async #prepareTarget(path: string): Promise<string> {
    const target = join(this.#folder, path);
    await mkdir(dirname(target), { recursive: true, mode: 0o750 });
    return target;
  }

  async #try<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === 'ENOSPC' || code === 'EDQUOT')
        throw new BackupError(
          'DestinationFull',
          `${this.where} is full: enlarge it, or keep fewer backups (spec.retention), which deletes the oldest`,
        );
      if (code === 'EACCES' || code === 'EPERM' || code === 'EROFS')
        throw new BackupError('DestinationRefused', `${this.where} cannot be written: ${code}`);
      throw new BackupError('DestinationUnreachable', `${this.where}: ${message}`, { cause: error });
    }
  }
}

async function flush(file: string): Promise<void> {
  const handle = await open(file, 'r+');
  await handle.sync();
  await handle.close();
}

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}
