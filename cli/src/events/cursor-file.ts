import { lstat, readFile, rename, writeFile } from 'node:fs/promises';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { z } from 'zod';
import { fileError } from '../base/secrets.ts';

const position = z.strictObject({
  /** Absent before the first event. */
  cursor: z.string().min(1).optional(),
  /** Set after the receiver responded with 410 Gone: the value of --resume that enables deliveries again. */
  disabled: z.string().optional(),
});
export type Position = z.output<typeof position>;

/** Also rewrites the file, so that a read-only or full volume fails before the first delivery. */
export async function openCursorFile(file: string | undefined): Promise<Position> {
  if (file === undefined) return {};
  const fail = fileError('--cursor-file', file);
  const found = await lstat(file).catch((error) => (error.code === 'ENOENT' ? undefined : fail(error)));
  if (found?.isFile() === false) throw new Error(`--cursor-file ${file} is not a regular file`);
  const text = found && (await readFile(file, 'utf8').catch(fail));
  const saved = position.safeParse(parseJson(text || '{}')).data;
  if (saved === undefined)
    throw new Error(`--cursor-file ${file} exists and is not a cursor file. Specify a new file.`);
  await savePosition(file, saved);
  return saved;
}

/** Replaces the file atomically. A power failure can undo the rename, which repeats events and loses none. */
export async function savePosition(file: string | undefined, saved: Position): Promise<void> {
  if (file === undefined) return;
  const partial = `${file}.partial`;
  await writeFile(partial, `${JSON.stringify(saved)}\n`, { flush: true })
    .then(() => rename(partial, file))
    .catch(fileError('--cursor-file', file));
}
