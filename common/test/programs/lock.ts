import { link, mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { parseJson } from '../../src/base/json.ts';
import { identify, isAlive, type ProcessIdentity } from './process.ts';

/**
 * Runs `body` while holding a host-wide lock file. A lock whose holder died is taken over. If the lock is busy,
 * `onWait` is called once with the holder's pid.
 */
export async function withLock<T>(file: string, onWait: (pid: number) => void, body: () => Promise<T>): Promise<T> {
  await mkdir(dirname(file), { recursive: true });
  const candidate = `${file}.${process.pid}.${Math.random().toString(36).slice(2)}`;
  await writeFile(candidate, JSON.stringify(identify(process.pid)));
  try {
    await acquire(file, candidate, onWait);
    await rm(candidate); // The lock is a hard link to this file, so a killed holder leaves only the lock.
    try {
      return await body();
    } finally {
      await rm(file, { force: true });
    }
  } finally {
    await rm(candidate, { force: true });
  }
}

async function acquire(file: string, candidate: string, onWait: (pid: number) => void): Promise<void> {
  let notified = false;
  while (!(await linked(candidate, file))) {
    const text = await readFile(file, 'utf8').catch(() => undefined);
    if (text === undefined) continue;
    const holder = parseJson(text) as ProcessIdentity | undefined;
    if (holder && isAlive(holder)) {
      if (!notified) onWait(holder.pid);
      notified = true;
      await new Promise((resolve) => setTimeout(resolve, 200));
      continue;
    }
    // Two processes may see the same dead holder. rename is atomic, and a process that moved a live lock puts it back.
    const aside = `${candidate}.stale`;
    try {
      await rename(file, aside);
    } catch {
      continue;
    }
    if ((await readFile(aside, 'utf8')) !== text) await linked(aside, file);
    await rm(aside, { force: true });
  }
}

async function linked(from: string, to: string): Promise<boolean> {
  try {
    await link(from, to);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}
