import { existsSync, readFileSync } from 'node:fs';
import type { z } from 'zod';
import { Repeater } from './repeater.ts';

/** Short compared with the minute that kubelet can take to update a mounted ConfigMap. */
const POLL_MS = 5_000;

export interface PolledFile {
  check(): void;
  close(): void;
}

/**
 * Calls `load` with the file's content at once, and after every change.
 * @param onError called at each poll while the file is unreadable or invalid
 * @param ifMissing the text that a missing file stands for. By default, a missing file is ignored.
 */
export function pollJsonFile<T>(
  file: string,
  schema: z.ZodType<T>,
  load: (content: T) => void,
  onError: (error: unknown) => void,
  pollMs = POLL_MS,
  ifMissing?: string,
): PolledFile {
  let loaded: string | undefined;
  const check = () => {
    try {
      const text = ifMissing === undefined || existsSync(file) ? readFileSync(file, 'utf8') : ifMissing;
      if (text === loaded) return;
      const content = schema.parse(JSON.parse(text));
      loaded = text;
      load(content);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') onError(error);
    }
  };
  check();
  const repeater = new Repeater();
  repeater.startInterval(check, pollMs);
  return { check, close: () => void repeater.stop() };
}
