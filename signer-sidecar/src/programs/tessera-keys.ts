import { writeFileSync } from 'node:fs';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { readTesseraKeysConfig } from '@quorum-operator/common/contracts/tessera-keys-config.ts';
import { createLogger } from '../base/log.ts';
import { provideKeys } from '../features/unsealing/provide-keys.ts';

const TERMINATION_LOG = '/dev/termination-log';

/**
 * `tessera-keys --config F`: the init container that provides Tessera with its keys, in memory.
 * @throws KeysError after writing it to the termination message for the operator
 */
export async function runTesseraKeys(configFile: string): Promise<void> {
  const log = createLogger('info', 'tessera-keys');
  try {
    await provideKeys(readTesseraKeysConfig(configFile), log);
  } catch (error) {
    writeTerminationMessage(messageOf(error));
    throw error;
  }
}

function writeTerminationMessage(message: string): void {
  try {
    writeFileSync(TERMINATION_LOG, message.slice(0, 2_000), { flag: 'r+' });
  } catch {
    // The file exists only in a pod. The message also goes to standard error.
  }
}
