import { readFile } from 'node:fs/promises';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import type { ValuesOf } from '../base/command-line.ts';
import { fileError, readSpellings } from '../base/secrets.ts';
import { GatewayError } from './client.ts';

export const proofOptions = {
  '--password-file <FILE>': 'File that contains your password, or - for standard input. Default: prompt for it',
  '--session-file <FILE>': 'File that contains a session secret to use instead of the password',
} as const;

type ProofValues = ValuesOf<typeof proofOptions>;

export const passwordOf = (values: ProofValues): Promise<string[]> =>
  readSpellings({ file: values['password-file'], prompt: 'Password', option: '--password-file' });

/** Tries the spellings of a password in order. A wrong password costs no login attempt at the HSM. */
export async function withPassword<T>(
  [first, ...others]: string[],
  call: (password: string) => Promise<T>,
): Promise<T> {
  try {
    return await call(first!);
  } catch (error) {
    if (others.length === 0 || !(error instanceof GatewayError) || error.reason !== 'wrong_password') throw error;
    return withPassword(others, call);
  }
}

/** Calls with the header that unlocks the organization key: a session secret if given, otherwise the password. */
export async function withProof<T>(
  values: ProofValues,
  call: (headers: Record<string, string>) => Promise<T>,
): Promise<T> {
  const file = values['session-file'];
  if (file !== undefined) return call({ 'quorum-session': await readSession(file) });
  return withPassword(await passwordOf(values), (password) =>
    call({ 'quorum-password': encodeURIComponent(password) }),
  );
}

/** Asks for the password only if the gateway does. */
export function withProofIfNeeded<T>(
  values: ProofValues,
  call: (headers?: Record<string, string>) => Promise<T>,
): Promise<T> {
  return call().catch((error: unknown) => {
    if (error instanceof GatewayError && error.reason === 'session_required') return withProof(values, call);
    throw error;
  });
}

export async function readSession(file: string): Promise<string> {
  const secret = decodeTrimmed(await readFile(file).catch(fileError('--session-file', file)));
  if (/^[\w-]{20,200}$/.test(secret)) return secret;
  throw new Error(
    `--session-file ${file} contains no session secret. Write one with kubectl quorum signer session --secret-file.`,
  );
}
