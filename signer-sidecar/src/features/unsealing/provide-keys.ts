/** Writes Tessera's key files to a memory volume before Tessera starts. */
import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { TesseraKeysConfig } from '@quorum-operator/common/contracts/tessera-keys-config.ts';
import { parsePrivateKey } from '@quorum-operator/common/formats/key-file.ts';
import { publicKeyOf, type SealedKey, sealedKeySchema } from '@quorum-operator/common/formats/sealed-key.ts';
import type { Logger } from 'pino';
import { readPasswordFile } from '../../base/password-file.ts';
import { GatewaysUnavailableError, KeyRefusedError, requestUnseal } from './gateways.ts';
import { encryptProperty } from './jasypt.ts';

/** A machine-readable failure reason, which starts the container's termination message. */
export type KeysProblem =
  | 'KeyRefused'
  | 'DoorsAway'
  | 'KeyMissing'
  | 'KeyInvalid'
  | 'CredentialsMissing'
  | 'NotWritten';

/** The message never contains key material. */
export class KeysError extends Error {
  override name = 'KeysError';
  readonly problem: KeysProblem;

  constructor(problem: KeysProblem, message: string, cause?: unknown) {
    super(`${problem}: ${message}`, cause === undefined ? undefined : { cause });
    this.problem = problem;
  }
}

/** Also writes Tessera's configuration and master secret, if configured. Throws KeysError. */
export async function provideKeys(config: TesseraKeysConfig, log: Logger): Promise<void> {
  const until = performance.now() + config.patienceSeconds * 1_000;
  ensureFolder(config.directory);
  for (const key of config.keys) {
    const privateKey = key.source === 'hsmSealed' ? await unsealed(config, key, until, log) : readPlainKey(key);
    try {
      write(join(config.directory, `${key.name}.key`), keyFile(privateKey));
      write(join(config.directory, `${key.name}.pub`), Buffer.from(key.publicKey));
    } finally {
      privateKey.fill(0);
    }
    log.info({ name: key.name, publicKey: key.publicKey, source: key.source }, 'wrote the key to the in-memory volume');
  }
  if (config.credentials !== undefined) writeCredentials(config.credentials, log);
}

function ensureFolder(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true });
  } catch (error) {
    throw new KeysError('NotWritten', `${directory} cannot be created (${(error as NodeJS.ErrnoException).code})`);
  }
}

type Key = TesseraKeysConfig['keys'][number];

async function unsealed(
  { node, tls }: TesseraKeysConfig,
  key: Extract<Key, { source: 'hsmSealed' }>,
  until: number,
  log: Logger,
): Promise<Buffer> {
  if (tls === undefined) throw new KeysError('KeyInvalid', 'sealed keys require tls, which is not configured');
  const sealed = readSealed(key);
  if (sealed.publicKey !== key.publicKey) {
    throw new KeysError('KeyInvalid', `${key.sealedFile} does not contain the key of ${key.publicKey}`);
  }
  try {
    return await requestUnseal(key.doors, sealed, { node, tls, log, until });
  } catch (error) {
    const { message } = error as Error;
    if (error instanceof KeyRefusedError) throw new KeysError('KeyRefused', message, error);
    if (error instanceof GatewaysUnavailableError) throw new KeysError('DoorsAway', message, error);
    throw error;
  }
}

function readSealed({ sealedFile }: Extract<Key, { source: 'hsmSealed' }>): SealedKey {
  let input: unknown;
  try {
    input = JSON.parse(readKeyFile(sealedFile).toString('utf8'));
  } catch (error) {
    if (error instanceof KeysError) throw error;
    throw new KeysError(
      'KeyInvalid',
      `${sealedFile} is not valid JSON. The sealed key is damaged. Restore its Secret from a backup`,
    );
  }
  const parsed = sealedKeySchema.safeParse(input);
  if (parsed.success) return parsed.data;
  const fields = [...new Set(parsed.error.issues.map((issue) => issue.path.join('.') || issue.code))];
  throw new KeysError('KeyInvalid', `${sealedFile} is not a valid sealed key: ${fields.join(', ')}`);
}

function readPlainKey({ privateKeyFile, publicKey }: Extract<Key, { source: 'secretRef' }>): Buffer {
  const text = readKeyFile(privateKeyFile);
  let key: Buffer;
  try {
    key = parsePrivateKey(text, privateKeyFile);
  } catch (error) {
    throw new KeysError('KeyInvalid', messageOf(error));
  } finally {
    text.fill(0);
  }
  if (publicKeyOf(key) === publicKey) return key;
  throw new KeysError('KeyInvalid', `${privateKeyFile} is not the private key of ${publicKey}`);
}

function readKeyFile(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (error) {
    throw new KeysError('KeyMissing', `${file} cannot be read (${(error as NodeJS.ErrnoException).code})`);
  }
}

/** Tessera's unlocked format. The file stays in memory, and encrypting it would need a password stored next to it. */
function keyFile(privateKey: Buffer): Buffer {
  return Buffer.from(JSON.stringify({ type: 'unlocked', data: { bytes: privateKey.toString('base64') } }));
}

function writeCredentials(credentials: NonNullable<TesseraKeysConfig['credentials']>, log: Logger): void {
  const { templateFile, passwordFile, configFile, masterSecretFile } = credentials;
  let password: string;
  try {
    password = readPasswordFile(passwordFile);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new KeysError('CredentialsMissing', `${passwordFile} cannot be read (${code})`);
  }
  if (password === '') throw new KeysError('CredentialsMissing', `${passwordFile} is empty`);
  const template = JSON.parse(readFileSync(templateFile, 'utf8')) as { jdbc?: Record<string, unknown> };
  if (template.jdbc === undefined) throw new KeysError('CredentialsMissing', `${templateFile} has no jdbc section`);
  const secret = randomBytes(32).toString('base64url');
  template.jdbc.password = encryptProperty(password, secret);
  write(masterSecretFile, Buffer.from(secret));
  write(configFile, Buffer.from(JSON.stringify(template)));
  log.info({ configFile }, 'wrote the configuration to the in-memory volume, with the database password encrypted');
}

/** Replaces any file left by an earlier start. The file is readable by the volume's group, which is Tessera's. */
function write(file: string, content: Buffer): void {
  try {
    rmSync(file, { force: true });
    writeFileSync(file, content, { mode: 0o440, flag: 'wx' });
    chmodSync(file, 0o440);
  } catch (error) {
    throw new KeysError('NotWritten', `${file} cannot be written (${(error as NodeJS.ErrnoException).code})`);
  } finally {
    content.fill(0);
  }
}
