/** Every signing pod mounts the service PIN, so that PIN must not be able to sign for an account. */
import { hash } from 'node:crypto';
import { LOGINS_NOT_SEPARATED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import type { TokenKey } from '@quorum-operator/common/contracts/token-file.ts';
import { ObjectClass, type Session } from 'graphene-pk11';
import { HsmError } from '../../adapters/hsm/errors.ts';
import { type KeyName, keyAccess } from '../../adapters/hsm/key-access.ts';
import { type Located, withLogin } from './logins.ts';

/** Fixed text, so the signature over it is valid for no transaction and no message. */
const DIGEST: Buffer = hash('sha256', 'quorum-operator: key access check', 'buffer');

export function canSign(session: Session, key: KeyName): boolean {
  return keyAccess(session, key, DIGEST) === 'signs';
}

/**
 * The account keys that the service login can sign with; empty when the logins are separate.
 * @param service logged in with the service PIN, after a new C_Initialize: some modules cache the previous user's objects
 * @throws HsmError when the token fails
 */
export function exposedKeys<Key extends KeyName>(service: Session, accounts: readonly Key[]): Key[] {
  return accounts.filter((key) => canSign(service, key));
}

export const SEPARATION_REMEDY: string =
  'Use two tokens with different PINs, two CloudHSM users that share no key, or two YubiHSM authentication keys with no domain in common.';

/** The message holds no secret; the operator copies it to the status. */
export class NotSeparatedError extends HsmError {
  constructor(finding: string) {
    super('HSM_FAILURE', `${LOGINS_NOT_SEPARATED}${finding} ${SEPARATION_REMEDY}`);
  }
}

/**
 * Refuses a new signer whose service login can sign with an account key. The keys that this run generated are deleted
 * first: their addresses were never published, so they own nothing.
 * @throws NotSeparatedError, HsmError
 */
export async function assertSeparated(
  modulePath: string,
  account: Located,
  service: Located,
  { keys, generated }: { keys: readonly TokenKey[]; generated: readonly TokenKey[] },
): Promise<void> {
  const exposed = await withLogin(modulePath, service, (session) => exposedKeys(session, keys));
  if (exposed.length === 0) return;
  const left = await deleteKeys(modulePath, account, generated).then(
    () => 'The Job left no key behind.',
    (error: Error) =>
      `The new keys could not be deleted (${error.message}). Delete the keys labelled ${generated.map(({ label }) => label).join(', ')}, which no account uses yet.`,
  );
  throw new NotSeparatedError(
    `the service login signed with key ${exposed.map(({ name }) => name).join(', ')}. ${left}`,
  );
}

async function deleteKeys(modulePath: string, token: Located, keys: readonly TokenKey[]): Promise<void> {
  if (keys.length === 0) return;
  await withLogin(modulePath, token, (session) => {
    for (const { id } of keys) {
      // Public half first: on a YubiHSM it is a view of the private key, and goes with it.
      for (const half of [ObjectClass.PUBLIC_KEY, ObjectClass.PRIVATE_KEY]) {
        for (const object of [...session.find({ class: half, id: Buffer.from(id, 'hex') })]) object.destroy();
      }
    }
  });
}
