import { gunzipSync, gzipSync } from 'node:zlib';
import type { Store } from '../../adapters/store/store.ts';
import { BEGIN_DUMP, dumpDatabase } from './dump.ts';

/**
 * Dumps a consistent snapshot of the signer's database. The embedded database has one connection, so its dump is first
 * compressed into memory, and signing does not wait for a slow reader.
 * @param write receives lines, including newlines, and is awaited
 */
export async function dumpStore(store: Store, write: (lines: string) => unknown): Promise<void> {
  if (store.kind === 'postgres') {
    await store.transaction(async (queries) => {
      await queries.query(BEGIN_DUMP);
      await dumpDatabase(queries, 'signer', write);
    });
    return;
  }
  const packed: Buffer[] = [];
  await store.transaction((queries) => dumpDatabase(queries, 'signer', (lines) => packed.push(gzipSync(lines))));
  for (const each of packed) await write(gunzipSync(each).toString('utf8'));
}
