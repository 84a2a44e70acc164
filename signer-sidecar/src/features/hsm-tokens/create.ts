import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ServiceTokenRecord, TokenFile, TokenKey } from '@quorum-operator/common/contracts/token-file.ts';
import { type Module, UserType } from 'graphene-pk11';
import { fromPkcs11, HsmError } from '../../adapters/hsm/errors.ts';
import { listTokens, login } from '../../adapters/hsm/module.ts';
import { markDecodedPins } from '../../adapters/hsm/pin.ts';
import { softHsmConfigFile, writeSoftHsmConfig } from '../../adapters/hsm/softhsm.ts';
import { packDirectory, unpackTo } from '../../adapters/hsm/tar.ts';
import { ensureKeys, ensureSealingKey, type TokenRequest } from './ensure-keys.ts';
import { type Located, located, withLogin, withModule } from './logins.ts';
import { assertSeparated, NotSeparatedError } from './separation.ts';

export interface ProvisionResult {
  /** SoftHSM only: the token archive. */
  readonly archive?: Buffer;
  readonly record: TokenFile;
  /** Number of newly generated keys. */
  readonly made: number;
}

/**
 * Creates an organization's two SoftHSM tokens, generates their keys inside the module, and packs them. The private
 * keys exist only in the returned archive, encrypted by SoftHSM under each token's PIN.
 * @param directory a folder on a memory volume. Tokens left there by an interrupted run are removed.
 * @throws HsmError if the module fails, or a key lacks the requested attributes
 */
export async function createTokens(
  modulePath: string,
  directory: string,
  securityOfficerPin: string,
  account: TokenRequest,
  service: TokenRequest,
): Promise<Required<ProvisionResult>> {
  const tokens = emptyTokens(directory);
  markDecodedPins(directory);
  const [first, second] = await withModule(modulePath, (module) => {
    const initialized = (request: TokenRequest) => ({
      ...request,
      serial: initializeToken(module, securityOfficerPin, request),
    });
    return [initialized(account), initialized(service)] as const;
  });
  const made = await bothTokens(modulePath, first, second, undefined, true);
  return { archive: await packDirectory(tokens), ...made };
}

export async function addKeysToArchive(
  modulePath: string,
  directory: string,
  archive: Buffer,
  known: TokenFile,
  account: TokenRequest,
  service: TokenRequest,
): Promise<Required<ProvisionResult>> {
  const tokens = emptyTokens(directory);
  await unpackTo(archive, tokens);
  const [first, second] = [
    { ...account, serial: known.serial },
    { ...service, serial: known.service.serial },
  ];
  const made = await bothTokens(modulePath, first, second, known, true);
  return { archive: await packDirectory(tokens), ...made };
}

/**
 * Generates the missing keys on a device. The HSM administrator creates the tokens.
 * @throws HsmError; NotSeparatedError only for a new signer, because an existing one must keep signing
 */
export async function deviceKeys(
  modulePath: string,
  known: TokenFile | undefined,
  account: TokenRequest,
  service: TokenRequest,
): Promise<ProvisionResult> {
  // Known serials come first: another device with the same label must not receive keys.
  const [first, second] = await withModule(
    modulePath,
    (module) =>
      [
        located(module, { ...account, serial: known?.serial ?? account.serial }),
        located(module, known ? { ...service, label: known.service.label, serial: known.service.serial } : service),
      ] as const,
  );
  const isNew = known === undefined && account.keys.every(({ address }) => address === undefined);
  if (!isNew) return bothTokens(modulePath, first, second, known, false);
  if (account.pin() === service.pin()) throw new NotSeparatedError('service-pin and account-pin are the same.');
  return bothTokens(modulePath, first, second, known, false, (made) =>
    assertSeparated(modulePath, first, second, made),
  );
}

function emptyTokens(directory: string): string {
  mkdirSync(directory, { recursive: true });
  const tokens = writeSoftHsmConfig(directory);
  for (const name of readdirSync(tokens)) rmSync(join(tokens, name), { recursive: true });
  process.env.SOFTHSM2_CONF = softHsmConfigFile(directory);
  return tokens;
}

/** Runs in sequence, because both may be users of one token. `between` runs before any service key is generated. */
async function bothTokens(
  modulePath: string,
  account: Located<TokenRequest>,
  service: Located<TokenRequest>,
  known: TokenFile | undefined,
  strict: boolean,
  between?: (accounts: { keys: readonly TokenKey[]; generated: readonly TokenKey[] }) => Promise<void>,
): Promise<{ record: TokenFile; made: number }> {
  const first = await oneToken(modulePath, account, known, strict);
  await between?.({ keys: first.record.keys, generated: first.generated });
  const second = await oneToken(modulePath, service, known?.service, strict);
  const record: TokenFile = { ...known, version: 1, ...first.record, service: second.record };
  return { record, made: first.made + second.made };
}

async function oneToken(
  modulePath: string,
  request: Located<TokenRequest>,
  known: ServiceTokenRecord | undefined,
  strict: boolean,
): Promise<{ record: ServiceTokenRecord; made: number; generated: readonly TokenKey[] }> {
  // Skip the login if no key is missing. The PIN may be unavailable, like an account PIN that users have sealed.
  if (known !== undefined && hasAll(known, request)) return { record: known, made: 0, generated: [] };
  const { label, serial, exportable } = request;
  return withLogin(modulePath, request, (session) => {
    const { keys, made, generated } = ensureKeys(session, request.keys, known?.keys ?? [], strict, exportable);
    const record = { label, serial, keys };
    if (!request.sealing) return { record, made, generated };
    const { sealing, made: more } = ensureSealingKey(session, strict, exportable);
    return { record: { ...record, sealing }, made: made + more, generated };
  });
}

export function hasAll(known: ServiceTokenRecord, { keys, sealing }: Pick<TokenRequest, 'keys' | 'sealing'>): boolean {
  const named = keys.every(({ name }) => known.keys.some((key) => key.name === name));
  return named && (sealing !== true || known.sealing !== undefined);
}

function initializeToken(module: Module, securityOfficerPin: string, request: TokenRequest): string {
  const free = listTokens(module).find((token) => !token.initialized);
  if (free === undefined) throw new HsmError('TOKEN_NOT_FOUND', 'The module has no free slot for a new token.');
  try {
    // slot.initToken is unusable: it trims the result of C_InitToken, which pkcs11js 2 leaves undefined, and throws a
    // TypeError after creating the token. PKCS#11 reads 32 bytes of the label, and pkcs11js does not pad it.
    free.slot.lib.C_InitToken(free.slot.handle, securityOfficerPin, request.label.padEnd(32));
    const session = login(free.slot, securityOfficerPin, UserType.SO);
    session.initPin(request.pin());
    session.logout();
    session.close();
  } catch (error) {
    throw fromPkcs11(error, `initialising token ${request.label}`);
  }
  const made = listTokens(module).find((token) => token.slot.handle.equals(free.slot.handle));
  if (made === undefined)
    throw new HsmError('TOKEN_NOT_FOUND', `Token ${request.label} was not found after it was created.`);
  return made.serial;
}
