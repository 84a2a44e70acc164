import { readFile } from 'node:fs/promises';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import type { ValuesOf } from '../command-line.ts';
import { cachedTokens, type Log, type TokenSource } from './token.ts';
import { runTokenCommand, splitCommand } from './token-command.ts';
import { fileTokens } from './token-file.ts';

export const tokenOptions = {
  '--token-file <FILE>': 'File that contains your JWT. It is read again for every request',
  '--token-command <COMMAND>': 'Command that prints a JWT or an ExecCredential. It runs without a shell',
  '--oidc-issuer <URL>': 'Log in at this OpenID provider with a device code',
  '--oidc-client-id <ID>': 'Client ID at the OpenID provider',
  '--oidc-client-secret-file <FILE>': 'File that contains the client secret. Omit it for a public client',
  '--oidc-scope <SCOPES>': ['Scopes to request', 'openid offline_access'],
  '--oidc-parameter <NAME=VALUE>': ['Additional login parameter, such as audience or resource', []],
} as const;

/** `signal` aborts a login or a token command. */
export async function tokenSourceOf(
  values: ValuesOf<typeof tokenOptions>,
  log: Log,
  signal: AbortSignal,
): Promise<TokenSource> {
  const { 'token-file': file, 'token-command': line, 'oidc-issuer': issuer, 'oidc-client-id': clientId } = values;
  if ([file, line, issuer ?? clientId].filter((source) => source !== undefined).length !== 1) {
    throw new Error('specify one of --token-file, --token-command and --oidc-issuer');
  }
  if (file !== undefined) return fileTokens(file);
  if (line !== undefined) {
    const words = splitCommand(line);
    return cachedTokens(() => runTokenCommand(words, signal), log);
  }
  if (!issuer || !clientId) throw new Error('a device login needs both --oidc-issuer and --oidc-client-id');
  const parameters = Object.fromEntries(values['oidc-parameter'].map(nameAndValue));
  const secretFile = values['oidc-client-secret-file'];
  const clientSecret = secretFile === undefined ? undefined : decodeTrimmed(await readFile(secretFile));
  const { deviceLogin } = await import('./oidc.ts');
  const settings = { issuer, clientId, clientSecret, scope: values['oidc-scope'], parameters };
  return cachedTokens(await deviceLogin(settings, log, signal), log);
}

function nameAndValue(text: string): [string, string] {
  const [, name, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (name === undefined) throw new Error('--oidc-parameter: expected NAME=VALUE, such as audience=quorum');
  return [name, value!];
}
