import { existsSync, readFileSync } from 'node:fs';
import type { TokenConfig } from '@quorum-operator/common/contracts/token-config.ts';
import type { TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import type { Logger } from 'pino';
import { HsmError } from '../../adapters/hsm/errors.ts';
import { readPin } from '../../adapters/hsm/pin.ts';
import { addKeysToArchive, createTokens, deviceKeys, hasAll, type ProvisionResult } from './create.ts';
import type { TokenRequest } from './ensure-keys.ts';
import { replaceTokens } from './replacement.ts';
import { type TokenSecret, tokenSecret } from './secret.ts';

/**
 * `token-init`: creates the SoftHSM tokens once, generates missing keys, and writes the result to the Secret. Existing
 * keys are never changed, so the Job can run repeatedly. Regenerating a key would lose its account.
 * @returns the action taken
 * @throws HsmError. PIN_INCORRECT and PIN_LOCKED must not be retried automatically.
 */
export async function initToken(
  config: TokenConfig,
  log: Logger,
  secret: TokenSecret = tokenSecret(config, process.env),
): Promise<'made' | 'keys added' | 'already there' | 'replaced'> {
  const before = await secret.read();
  const known = readKnown(before.data, config);
  if (config.replacement !== undefined) {
    const accountPin = optionalPin(config.pins.accountFile);
    const record = await replaceTokens(config, config.replacement, known?.file, accountPin);
    await secret.add({ 'token.json': encoded(record) }, before.metadata.resourceVersion);
    log.info({ secret: config.secret, serial: record.serial, ...record.replacement }, 'accepted the replacement token');
    // Generate any keys that were added to the spec meanwhile.
    if (accountPin !== undefined) await initToken({ ...config, replacement: undefined }, log, secret);
    return 'replaced';
  }
  if (known !== undefined && complete(config, known.file)) {
    log.info({ secret: config.secret }, 'the Secret already lists all keys; nothing to do');
    return 'already there';
  }
  const { archive, record, made } = await provision(config, known);
  await secret.add(
    {
      ...(archive === undefined ? {} : { 'token.tar.gz': archive }),
      'token.json': encoded(record),
    },
    before.metadata.resourceVersion,
  );
  const accounts = record.keys.map((key) => key.address);
  log.info({ secret: config.secret, accounts, made }, known === undefined ? 'tokens are ready' : 'keys added');
  // A new SoftHSM token is stored without its imported keys; the second pass reports them as missing.
  if (!complete(config, record)) return initToken(config, log, secret);
  return known === undefined ? 'made' : 'keys added';
}

const encoded = (record: TokenFile): Buffer => Buffer.from(`${JSON.stringify(record, null, 2)}\n`);

/** After `pin rotate` the account PIN is in no Secret. */
function optionalPin(file: string): string | undefined {
  return existsSync(file) && decodeTrimmed(readFileSync(file)) !== '' ? readPin(file) : undefined;
}

interface Known {
  readonly file: TokenFile;
  readonly archive: Buffer | undefined;
}

/** @throws HsmError ARCHIVE_INVALID if the Secret is incomplete, because recreating the tokens would lose accounts */
function readKnown(data: Record<string, string> | undefined, config: TokenConfig): Known | undefined {
  const [json, packed] = [data?.['token.json'], data?.['token.tar.gz']];
  if (json === undefined && packed === undefined) return undefined;
  if (json === undefined || (config.softhsm !== undefined && packed === undefined)) {
    const { namespace, name } = config.secret;
    const missing = json === undefined ? 'token.json' : 'token.tar.gz';
    throw new HsmError(
      'ARCHIVE_INVALID',
      `Secret ${namespace}/${name} is missing ${missing}. Restore the Secret from a backup.`,
    );
  }
  const file = JSON.parse(Buffer.from(json, 'base64').toString('utf8')) as TokenFile;
  return { file, archive: packed === undefined ? undefined : Buffer.from(packed, 'base64') };
}

function complete({ account, service }: TokenConfig, file: TokenFile): boolean {
  return hasAll(file, account) && hasAll(file.service, service);
}

function provision(config: TokenConfig, known: Known | undefined): Promise<ProvisionResult> {
  const { modulePath, softhsm, exportable } = config;
  const keys = config.account.keys.map((key, index) => ({ ...key, field: `spec.keys[${index}]` }));
  const account: TokenRequest = {
    ...config.account,
    keys,
    exportable,
    pin: () => readPin(config.pins.accountFile, softhsm?.directory),
  };
  const service: TokenRequest = {
    ...config.service,
    exportable,
    pin: () => readPin(config.pins.serviceFile, softhsm?.directory),
  };
  if (softhsm === undefined) return deviceKeys(modulePath, known?.file, account, service);
  if (known !== undefined) {
    return addKeysToArchive(modulePath, softhsm.directory, known.archive!, known.file, account, service);
  }
  // The token must exist before a key can be imported into it.
  const generated: TokenRequest = { ...account, keys: keys.filter(({ imported }) => imported === undefined) };
  return createTokens(modulePath, softhsm.directory, readPin(softhsm.securityOfficerPinFile), generated, service);
}
