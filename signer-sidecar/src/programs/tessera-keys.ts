/** `tessera-keys`: the container that gives a transaction manager its keys, in memory, before it starts. */
import { writeFileSync } from 'node:fs';
import { readTesseraKeysConfig } from '@quorum-operator/common/contracts/tessera-keys-config.ts';
import { createLogger } from '../base/log.ts';
import { provideKeys } from '../domain/unsealing/provide-keys.ts';

/** Where Kubernetes takes the last words of a container from. */
const TERMINATION_LOG = '/dev/termination-log';

/** `tessera-keys --config F`. @throws KeysError, after it was left for the operator to read */
export async function runTesseraKeys(configFile: string): Promise<void> {
  const log = createLogger('info', 'tessera-keys');
  try {
    await provideKeys(readTesseraKeysConfig(configFile), log);
  } catch (error) {
    leaveWord((error as Error).message);
    throw error;
  }
}

function leaveWord(message: string): void {
  try {
    writeFileSync(TERMINATION_LOG, message.slice(0, 2_000), { flag: 'r+' });
  } catch {
    // outside of Kubernetes there is none; the message goes to standard error, too
  }
}
