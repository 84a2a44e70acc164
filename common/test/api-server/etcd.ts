import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export function etcdArguments(dataDirectory: string, clientPort: number): string[] {
  const client = `http://127.0.0.1:${clientPort}`;
  const peer = 'http://127.0.0.1:0'; // A single member gets no peer connections.
  return [
    `--data-dir=${dataDirectory}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    '--log-level=warn',
    '--logger=zap',
  ];
}

/** Creates a temporary directory, in memory if possible, because etcd syncs to disk on every write. */
export async function temporaryMemoryDirectory(prefix: string): Promise<string> {
  try {
    return await mkdtemp(join('/dev/shm', prefix));
  } catch {
    return mkdtemp(join(tmpdir(), prefix));
  }
}

export function removeDirectory(directory: string): Promise<void> {
  return rm(directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 50 });
}
