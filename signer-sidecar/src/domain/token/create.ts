import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ServiceTokenRecord, TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import { type Module, type Slot, UserType } from 'graphene-pk11';
import { fromPkcs11, HsmError } from '../../adapters/hsm/errors.ts';
import { findSlot, login, openModule, tokensOf } from '../../adapters/hsm/module.ts';
import { softHsmConfigFile, writeSoftHsmConfig } from '../../adapters/hsm/softhsm.ts';
import { packDirectory, unpackTo } from '../../adapters/hsm/tar.ts';
import { ensureKeys, ensureSealingKey, type TokenRequest } from './ensure-keys.ts';

export interface Made {
  /** SoftHSM: the tokens, packed. */
  readonly archive?: Buffer;
  readonly record: TokenFile;
  /** Keys that were not there before. */
  readonly made: number;
}

/**
 * Makes the two SoftHSM tokens of an organization with their keys, inside the module, and packs them. The private keys
 * exist nowhere but in the returned archive, encrypted by SoftHSM under each token's PIN.
 * @param directory a folder in a memory volume; tokens that an interrupted run left there are removed
 * @throws HsmError when the module refuses, or reports a key that is not what was asked for
 */
export async function createTokens(
  modulePath: string,
  directory: string,
  securityOfficerPin: string,
  account: TokenRequest,
  service: TokenRequest,
): Promise<Required<Made>> {
  const tokens = emptyTokens(directory);
  return withModule(modulePath, async (module) => {
    const serials: string[] = [];
    for (const each of [account, service]) serials.push(initializeToken(module, securityOfficerPin, each));
    const record = await bothTokens(module, [account, service], serials, undefined, true);
    return { archive: await packDirectory(tokens), ...record };
  });
}

/** Adds to packed SoftHSM tokens the keys that they lack. @throws HsmError */
export async function growTokens(
  modulePath: string,
  directory: string,
  archive: Buffer,
  known: TokenFile,
  account: TokenRequest,
  service: TokenRequest,
): Promise<Required<Made>> {
  const tokens = emptyTokens(directory);
  await unpackTo(archive, tokens);
  return withModule(modulePath, async (module) => {
    const record = await bothTokens(module, [account, service], [known.serial, known.service.serial], known, true);
    return { archive: await packDirectory(tokens), ...record };
  });
}

/** Makes the keys that the tokens of a device lack. The tokens are its administrator's. @throws HsmError */
export async function deviceKeys(
  modulePath: string,
  known: TokenFile | undefined,
  account: TokenRequest,
  service: TokenRequest,
): Promise<Made> {
  return withModule(modulePath, async (module) => {
    const serials = [account, service].map((each) => serialOf(module, each));
    return bothTokens(module, [account, service], serials, known, false);
  });
}

function emptyTokens(directory: string): string {
  mkdirSync(directory, { recursive: true });
  const tokens = writeSoftHsmConfig(directory);
  for (const name of readdirSync(tokens)) rmSync(join(tokens, name), { recursive: true });
  process.env.SOFTHSM2_CONF = softHsmConfigFile(directory);
  return tokens;
}

async function withModule<T>(modulePath: string, work: (module: Module) => Promise<T>): Promise<T> {
  const module = openModule(modulePath);
  try {
    return await work(module);
  } finally {
    module.finalize();
    module.close();
  }
}

/** One after the other, each with a login of its own: they may be two users of one token. */
async function bothTokens(
  module: Module,
  [account, service]: readonly TokenRequest[],
  [accountSerial, serviceSerial]: readonly string[],
  known: TokenFile | undefined,
  strict: boolean,
): Promise<{ record: TokenFile; made: number }> {
  const first = await oneToken(module, account!, accountSerial!, known, strict);
  const second = await oneToken(module, service!, serviceSerial!, known?.service, strict);
  return { record: { version: 1, ...first.record, service: second.record }, made: first.made + second.made };
}

async function oneToken(
  module: Module,
  request: TokenRequest,
  serial: string,
  known: ServiceTokenRecord | undefined,
  strict: boolean,
): Promise<{ record: ServiceTokenRecord; made: number }> {
  // nothing is wanted of it: its PIN may be gone, as that of an account token is whose users have sealed it
  if (known !== undefined && hasAll(known, request)) return { record: known, made: 0 };
  // SoftHSM numbers slots by serial, but only from the next initialisation on; findSlot does one if it must.
  const slot: Slot = await findSlot(module, { label: request.label, serial }, 3, 1);
  const session = login(slot, request.pin());
  try {
    const { keys, made } = ensureKeys(session, request.keys, known?.keys ?? [], strict);
    const record = { label: request.label, serial, keys };
    if (!request.sealing) return { record, made };
    const { sealing, made: more } = ensureSealingKey(session, strict);
    return { record: { ...record, sealing }, made: made + more };
  } catch (error) {
    throw fromPkcs11(error, `making the keys of token ${request.label}`);
  } finally {
    // the end of the last session is a logout, too
    slot.closeAll();
  }
}

/** Whether a token is known to have all that is asked of it. */
export function hasAll(known: ServiceTokenRecord, { keys, sealing }: Pick<TokenRequest, 'keys' | 'sealing'>): boolean {
  const named = keys.every(({ name }) => known.keys.some((key) => key.name === name));
  return named && (sealing !== true || known.sealing !== undefined);
}

/** @throws HsmError TOKEN_NOT_FOUND, TOKEN_AMBIGUOUS */
function serialOf(module: Module, { label, serial }: TokenRequest): string {
  const tokens = tokensOf(module).filter((each) => each.initialized);
  const found = tokens.filter((each) => each.label === label && (serial === undefined || each.serial === serial));
  if (found.length === 1) return found[0]!.serial;
  const wanted = serial === undefined ? `label ${label}` : `label ${label} and serial ${serial}`;
  const seen = tokens.map((each) => `${each.label} (serial ${each.serial})`).join(', ') || 'none';
  if (found.length === 0) {
    throw new HsmError('TOKEN_NOT_FOUND', `No token has ${wanted}; the module shows ${seen}.`);
  }
  throw new HsmError('TOKEN_AMBIGUOUS', `${found.length} tokens have ${wanted}; give the serial, too: ${seen}.`);
}

function initializeToken(module: Module, securityOfficerPin: string, request: TokenRequest): string {
  const free = tokensOf(module).find((token) => !token.initialized);
  if (free === undefined) throw new HsmError('TOKEN_NOT_FOUND', 'The module has no free slot for a new token.');
  try {
    // Not slot.initToken: it trims what C_InitToken returns, and pkcs11js 2 returns nothing, so that it throws a TypeError
    // once the token is made. PKCS#11 reads 32 bytes of the label, and pkcs11js does not pad it.
    free.slot.lib.C_InitToken(free.slot.handle, securityOfficerPin, request.label.padEnd(32));
    const session = login(free.slot, securityOfficerPin, UserType.SO);
    session.initPin(request.pin());
    session.logout();
    session.close();
  } catch (error) {
    throw fromPkcs11(error, `initialising token ${request.label}`);
  }
  const made = tokensOf(module).find((token) => token.slot.handle.equals(free.slot.handle));
  if (made === undefined)
    throw new HsmError('TOKEN_NOT_FOUND', `Token ${request.label} is not there after it was made.`);
  return made.serial;
}
