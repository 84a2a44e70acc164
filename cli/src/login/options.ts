import { readFile } from 'node:fs/promises';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import type { ValuesOf } from '../base/command-line.ts';
import { report } from '../base/printable.ts';
import { cachedTokens, type Log, type TokenSource } from './token.ts';
import { runTokenCommand, splitCommand } from './token-command.ts';
import { fileTokens, fileTokensUntilRefused } from './token-file.ts';

const DEFAULT_SCOPE = 'openid offline_access';

export const tokenOptions = {
  '--token-file <FILE>': 'File that contains your JWT',
  '--token-command <COMMAND>': 'Command that prints a JWT or an ExecCredential. It runs without a shell',
  '--oidc-issuer <URL>': 'Log in at this OpenID provider with a device code',
  '--oidc-client-id <ID>': 'Client ID at the OpenID provider',
  '--oidc-client-secret-file <FILE>': 'File that contains the client secret. Omit it for a public client',
  '--oidc-scope <SCOPES>': ['Scopes to request', DEFAULT_SCOPE],
  '--oidc-parameter <NAME=VALUE>': ['Additional login parameter, such as audience or resource', []],
} as const;

export type TokenValues = Partial<ValuesOf<typeof tokenOptions>>;

function sourcesIn(values: TokenValues): string[] {
  const sources = [values['token-file'], values['token-command'], values['oidc-issuer'] ?? values['oidc-client-id']];
  return sources.filter((source) => source !== undefined);
}

export const hasTokenSource = (values: TokenValues): boolean => sourcesIn(values).length > 0;

/** Runs `use` with a token source that ends with it. Fails early if there is no token. */
export async function withTokens<T>(
  values: TokenValues,
  use: (token: TokenSource) => Promise<T>,
  user: 'proxy' | 'command' = 'command',
): Promise<T> {
  const finished = new AbortController();
  try {
    const log: Log = (line) => void (finished.signal.aborted || report(line));
    const token = await tokenSourceOf(values, log, finished.signal, user);
    await token();
    return await use(token);
  } finally {
    finished.abort();
  }
}

/** `signal` aborts a login or a token command. */
export async function tokenSourceOf(
  values: TokenValues,
  log: Log,
  signal: AbortSignal,
  user: 'proxy' | 'command',
): Promise<TokenSource> {
  const { 'token-file': file, 'token-command': line, 'oidc-issuer': issuer, 'oidc-client-id': clientId } = values;
  if (!hasTokenSource(values))
    throw new Error('--token-file or --token-command or --oidc-issuer is required, as the source of your JWT');
  if (sourcesIn(values).length > 1)
    throw new Error('specify only one of --token-file, --token-command and --oidc-issuer');
  if (file !== undefined) return user === 'proxy' ? fileTokens(file) : fileTokensUntilRefused(file);
  if (line !== undefined) {
    const words = splitCommand(line);
    return cachedTokens(() => runTokenCommand(words, signal), log);
  }
  if (!issuer || !clientId) throw new Error('a device login needs both --oidc-issuer and --oidc-client-id');
  const parameters = Object.fromEntries((values['oidc-parameter'] ?? []).map(nameAndValue));
  const secretFile = values['oidc-client-secret-file'];
  const clientSecret = secretFile === undefined ? undefined : decodeTrimmed(await readFile(secretFile));
  const { deviceLogin } = await import('./oidc.ts');
  const settings = { issuer, clientId, clientSecret, scope: values['oidc-scope'] ?? DEFAULT_SCOPE, parameters };
  return cachedTokens(await deviceLogin(settings, { log, signal, waits: user === 'command' }), log);
}

function nameAndValue(text: string): [string, string] {
  const [, name, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (name === undefined) throw new Error('--oidc-parameter: expected NAME=VALUE, such as audience=quorum');
  return [name, value!];
}
