import { writeFile } from 'node:fs/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { readTokenConfig } from '@quorum-operator/common/contracts/token-config.ts';
import { EXIT_LOGINS_NOT_SEPARATED, EXIT_PIN_REFUSED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import { type DnsOptions, dnsProblem } from '../adapters/dns.ts';
import { HsmError } from '../adapters/hsm/errors.ts';
import { createLogger } from '../base/log.ts';
import { ImportedKeyError } from '../features/hsm-tokens/imported-key.ts';
import { initToken } from '../features/hsm-tokens/init.ts';
import { ReplacementError } from '../features/hsm-tokens/replacement.ts';
import { NotSeparatedError } from '../features/hsm-tokens/separation.ts';

const TERMINATION_LOG = '/dev/termination-log';

/**
 * `token-init --config F`: the Job that creates an organization's tokens and keys.
 * @throws Error whose message never contains a PIN
 */
export async function runTokenInit(
  configFile: string,
  terminationLog: string = TERMINATION_LOG,
  dns?: DnsOptions,
): Promise<void> {
  const log = createLogger('info', 'token-init');
  try {
    await initToken(readTokenConfig(configFile), log);
  } catch (error) {
    const forStatus = [ImportedKeyError, NotSeparatedError, ReplacementError].some((kind) => error instanceof kind);
    // A vendor's module reports an HSM name that does not resolve as a general error.
    const message = forStatus ? messageOf(error) : await dnsProblem(dns);
    // The file exists only in a pod, and r+ does not create it.
    if (message) await writeFile(terminationLog, message, { flag: 'r+' }).catch(() => undefined);
    if (error instanceof NotSeparatedError) {
      log.error({ err: error.message }, 'the account and service logins are not separated');
      process.exit(EXIT_LOGINS_NOT_SEPARATED);
    }
    if (!(error instanceof HsmError) || !/^PIN_(INCORRECT|LOCKED)$/.test(error.code)) throw error;
    log.error({ code: error.code, err: error.message }, 'the token rejected a PIN; correct the PIN in its Secret');
    process.exit(EXIT_PIN_REFUSED);
  }
}
