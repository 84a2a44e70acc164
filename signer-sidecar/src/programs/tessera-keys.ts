import { writeFileSync } from 'node:fs';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { readTesseraKeysConfig } from '@quorum-operator/common/contracts/tessera-keys-config.ts';
import { createLogger } from '../base/log.ts';
import { provideKeys } from '../features/unsealing/provide-keys.ts';
import { requireData } from '../server/tessera-sidecar/require-data.ts';

const TERMINATION_LOG = '/dev/termination-log';

/**
 * `tessera-keys --config F`: the init container that provides Tessera with its keys, in memory, and checks that
 * it may start on its database.
 * @throws Error after writing it to the termination message for the operator
 */
export async function runTesseraKeys(configFile: string): Promise<void> {
  const log = createLogger('info', 'tessera-keys');
  try {
    const config = readTesseraKeysConfig(configFile);
    await provideKeys(config, log);
    if (config.database) await requireData(config.database);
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
