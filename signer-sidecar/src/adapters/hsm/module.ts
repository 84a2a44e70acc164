import { setTimeout as delay } from 'node:timers/promises';
import { HSM_WORKING_DIR } from '@quorum-operator/common/contracts/hsm-environment.ts';
import { Module, type Session, SessionFlag, type Slot, TokenFlag, UserType } from 'graphene-pk11';
import pkcs11 from 'pkcs11js';
import { fromPkcs11, HsmError } from './errors.ts';

/**
 * A module that is always initialized with OS locking. Without it, SoftHSM uses no mutexes, and asynchronous signatures
 * corrupt its heap. Unlike the inherited method, this treats CKR_CRYPTOKI_ALREADY_INITIALIZED as an error, because the
 * earlier caller may not have requested locking.
 */
class LockingModule extends Module {
  override initialize(): void {
    this.lib.C_Initialize({ flags: pkcs11.CKF_OS_LOCKING_OK });
    this.getInfo();
  }
}

/**
 * Loads and initializes a PKCS#11 module with OS locking. Call it once per process: C_Initialize and C_Login are
 * process-wide.
 * @throws HsmError MODULE_NOT_LOADED, or HSM_FAILURE, for example if this process already initialized the module
 */
export function openModule(path: string): Module {
  let module: LockingModule;
  try {
    const directory = process.env[HSM_WORKING_DIR];
    if (directory) process.chdir(directory);
    module = new LockingModule(Module.load(path).lib);
  } catch (error) {
    throw new HsmError('MODULE_NOT_LOADED', `The PKCS#11 module ${path} cannot be loaded: ${firstLine(error)}.`, {
      cause: error,
    });
  }
  initialize(module);
  return module;
}

/**
 * Makes the module forget all sessions, logins and caches. Slots must be looked up again.
 *
 * Required between the logins of two users. Yubico's module keeps each CKA_ID that is not two bytes long in a separate object, and loads
 * those objects at the first login after C_Initialize only (`populate_cache_with_data_opaques`). For a second user's keys it then reports
 * the device's two-byte object id, under which no other process finds them.
 * @throws HsmError
 */
export function reinitialize(module: Module): void {
  try {
    module.finalize();
  } catch (error) {
    throw fromPkcs11(error, 'C_Finalize');
  }
  initialize(module);
}

function initialize(module: Module): void {
  try {
    module.initialize();
  } catch (error) {
    throw fromPkcs11(error, 'C_Initialize');
  }
}

/** Some modules, such as opencryptoki, report a blank serial number. */
export function describeToken({ label, serial }: { label: string; serial: string }): string {
  return `${label} (${serial === '' ? 'no serial' : `serial ${serial}`})`;
}

/**
 * Finds the slot of the token with this label and serial. `''` selects a blank serial. A token is briefly invisible
 * while a login elsewhere rewrites its file, so the search is retried after reinitializing the module.
 * @throws HsmError TOKEN_NOT_FOUND, TOKEN_AMBIGUOUS
 */
export async function findSlot(
  module: Module,
  token: { label: string; serial: string },
  attempts: number,
  pauseMs = 150,
): Promise<Slot> {
  for (let attempt = 1; ; attempt++) {
    const found = listTokens(module).filter((each) => each.label === token.label && each.serial === token.serial);
    if (found.length === 1) return found[0]!.slot;
    if (found.length > 1) {
      const message = `${found.length} tokens have ${selector(token)}. Give each token a unique label.`;
      throw new HsmError('TOKEN_AMBIGUOUS', message);
    }
    if (attempt >= attempts) throw notFound(module, token);
    await delay(pauseMs * (0.5 + Math.random()));
    reinitialize(module);
  }
}

function selector({ label, serial }: { label: string; serial: string }): string {
  return `label ${label} and ${serial === '' ? 'a blank serial' : `serial ${serial}`}`;
}

export interface TokenObservation {
  readonly slot: Slot;
  readonly label: string;
  readonly serial: string;
  readonly initialized: boolean;
}

/** All tokens present, with the padding of their labels and serials removed. */
export function listTokens(module: Module): TokenObservation[] {
  try {
    return [...module.getSlots(true)].flatMap(tokenIn);
  } catch (error) {
    throw fromPkcs11(error, 'reading the slots');
  }
}

/** An empty or foreign reader must not hide the tokens in other slots. */
function tokenIn(slot: Slot): TokenObservation[] {
  try {
    const { label, serialNumber, flags } = slot.getToken();
    return [{ slot, label, serial: serialNumber, initialized: (flags & TokenFlag.TOKEN_INITIALIZED) !== 0 }];
  } catch (error) {
    if (fromPkcs11(error, 'C_GetTokenInfo').code === 'TOKEN_NOT_FOUND') return [];
    throw error;
  }
}

function notFound(module: Module, token: { label: string; serial: string }): HsmError {
  const available = listTokens(module)
    .filter((each) => each.initialized)
    .map(describeToken);
  return new HsmError(
    'TOKEN_NOT_FOUND',
    `No token has ${selector(token)}. Available tokens: ${available.join(', ') || 'none'}.`,
    { retryable: true },
  );
}

/**
 * Logs in for the whole process. "Already logged in" is an error, because it would accept any PIN.
 * @param beforeAttempt called immediately before the token receives the PIN
 * @returns the login session. Keep it open and do not sign on it: closing the last session logs out.
 * @throws HsmError PIN_INCORRECT, PIN_LOCKED
 */
export function login(
  slot: Slot,
  pin: string,
  user: UserType.USER | UserType.SO = UserType.USER,
  beforeAttempt?: () => void,
): Session {
  const session = openSession(slot);
  try {
    beforeAttempt?.();
    session.login(pin, user);
  } catch (error) {
    closeQuietly(session); // HSMs have few sessions, and the caller may retry
    throw fromPkcs11(error, 'C_Login');
  }
  return session;
}

/** Read-write, because some HSMs support no other kind. */
export function openSession(slot: Slot): Session {
  try {
    return slot.open(SessionFlag.SERIAL_SESSION | SessionFlag.RW_SESSION);
  } catch (error) {
    throw fromPkcs11(error, 'C_OpenSession');
  }
}

export function closeQuietly(session: Session): void {
  try {
    session.close();
  } catch {
    // A session that cannot be closed is already gone.
  }
}

function firstLine(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).split('\n')[0]!;
}
