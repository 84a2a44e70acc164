import { createHmac } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeTrimmed, rawTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { HsmError } from './errors.ts';

/** Earlier versions read a UTF-16 PIN file as UTF-8, and created SoftHSM tokens with the result. Their archives lack this file. */
const marker = (softHsmDirectory: string): string => join(softHsmDirectory, 'tokens', 'decoded-pins');

export function markDecodedPins(softHsmDirectory: string): void {
  writeFileSync(marker(softHsmDirectory), '', { mode: 0o600 });
}

/**
 * Reads the PIN from its file, for the service token. Called in the HSM process only.
 * @param softHsmDirectory where the SoftHSM tokens that have this PIN are unpacked
 * @throws HsmError PIN_UNREADABLE
 */
export function readPin(file: string, softHsmDirectory?: string): string {
  const decode = softHsmDirectory === undefined || existsSync(marker(softHsmDirectory)) ? decodeTrimmed : rawTrimmed;
  let text: string;
  try {
    text = decode(readFileSync(file));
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
 * Identifies a PIN on a token, so that a refused PIN does not use up more of the token's few attempts. PINs are short,
 * so the fingerprint stays in the gateway's memory, and only a keyed hash of it is stored.
 */
export function pinFingerprint(serial: string, pin: string | Buffer): string {
  return createHmac('sha256', `token ${serial}`).update(pin).digest('hex');
}
