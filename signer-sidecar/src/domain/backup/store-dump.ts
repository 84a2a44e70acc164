import { gunzipSync, gzipSync } from 'node:zlib';
import type { Store } from '../../adapters/store/store.ts';
import { BEGIN_DUMP, dumpDatabase } from './dump.ts';

/**
 * A dump of the signer's database, of one moment. The embedded database does one thing at a time, so it is read into memory (packed)
 * as fast as it can, and signing waits for that and not for whoever takes the dump.
 * @param write takes lines, newlines included, and is waited for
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
