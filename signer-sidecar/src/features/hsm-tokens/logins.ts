import type { Module, Session } from 'graphene-pk11';
import { fromPkcs11, HsmError } from '../../adapters/hsm/errors.ts';
import { describeToken, findSlot, listTokens, login, openModule, openSession } from '../../adapters/hsm/module.ts';

export interface TokenLogin {
  readonly label: string;
  /** Serial of a device's token. If absent, the label must be unique. */
  readonly serial?: string | undefined;
  /** Called only when a login is needed. */
  readonly pin: () => string;
}

/** A login with the serial of the token that was found. The serial may be empty. */
export type Located<Login extends TokenLogin = TokenLogin> = Login & { readonly serial: string };

export async function withModule<T>(modulePath: string, work: (module: Module) => T | Promise<T>): Promise<T> {
  const module = openModule(modulePath);
  try {
    return await work(module);
  } finally {
    module.finalize();
    module.close();
  }
}

/**
 * Logs in after a fresh C_Initialize. Yubico's module loads CKA_IDs at the first login only, and reports wrong ones to
 * a second user.
 * @param token without `pin`, the session is not logged in
 * @throws HsmError
 */
export function withLogin<T>(
  modulePath: string,
  { label, serial, pin }: Omit<Located, 'pin'> & Partial<Pick<Located, 'pin'>>,
  work: (session: Session) => T | Promise<T>,
): Promise<T> {
  return withModule(modulePath, async (module) => {
    const slot = await findSlot(module, { label, serial }, 3, 1);
    const session = pin === undefined ? openSession(slot) : login(slot, pin());
    try {
      return await work(session);
    } catch (error) {
      throw fromPkcs11(error, `token ${label}`);
    } finally {
      // Closing the last session also logs out.
      slot.closeAll();
    }
  });
}

/** @throws HsmError TOKEN_NOT_FOUND, TOKEN_AMBIGUOUS */
export function located<Login extends TokenLogin>(module: Module, token: Login): Located<Login> {
  const { label, serial } = token;
  const tokens = listTokens(module).filter((each) => each.initialized);
  const named = tokens.filter((each) => each.label === label);
  const found = named.filter((each) => serial === undefined || each.serial === serial);
  if (found.length === 1) return { ...token, serial: found[0]!.serial };
  const selector = serial === undefined ? `label ${label}` : `label ${label} and serial ${serial}`;
  const available = tokens.map(describeToken).join(', ') || 'none';
  if (found.length > 1) {
    throw new HsmError(
      'TOKEN_AMBIGUOUS',
      `${found.length} tokens have ${selector}. Set the serial to select one. The module reports ${available}.`,
    );
  }
  const hint = named.length === 0 ? '' : ' Declare a replacement device in spec.token.replacements.';
  throw new HsmError('TOKEN_NOT_FOUND', `No token has ${selector}. The module reports ${available}.${hint}`);
}
