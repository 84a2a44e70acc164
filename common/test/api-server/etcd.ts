import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Arguments of a single etcd whose data needs not survive. */
export function etcdArguments(dataDirectory: string, clientPort: number): string[] {
  const client = `http://127.0.0.1:${clientPort}`;
  const peer = 'http://127.0.0.1:0'; // a single member is never asked
  return [
    `--data-dir=${dataDirectory}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    '--log-level=warn',
    '--logger=zap',
  ];
}

/** A temporary folder in memory where there is one: etcd waits for the disk at every write. */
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
