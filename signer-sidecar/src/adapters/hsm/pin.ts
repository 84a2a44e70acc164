import { createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { HsmError } from './errors.ts';

/**
 * Reads the PIN from its file, for the service token. Called in the HSM process only.
 * @throws HsmError PIN_UNREADABLE
 */
export function readPin(file: string): string {
  let text: string;
  try {
    text = readFileSync(file, 'utf8').trim();
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? 'unknown error';
    throw new HsmError(
      'PIN_UNREADABLE',
      `The PIN file ${file} cannot be read (${code}). Mount the Secret that contains it.`,
      {
        retryable: true,
      },
    );
  }
  if (text === '') {
    throw new HsmError('PIN_UNREADABLE', `The PIN file ${file} is empty.`, { retryable: true });
  }
  return text;
}

/**
 * A name for a PIN at a token, so that nobody spends another of the few attempts that a token allows on one that was refused. PINs are
 * short: it stays in the memory of the sidecar, and what is written anywhere is a hash of it under a key.
 */
export function pinFingerprint(serial: string, pin: string | Buffer): string {
  return createHmac('sha256', `token ${serial}`).update(pin).digest('hex');
}
