import { randomBytes } from 'node:crypto';
import type { IKeyPair, ITemplate, MechanismType, Session } from 'graphene-pk11';
import { HsmError } from '../../adapters/hsm/errors.ts';
import { readAttribute } from '../../adapters/hsm/keys.ts';

/** The module stored a session key on the token. */
export class KeyStoredError extends HsmError {
  /** Label of the key if it could not be deleted. */
  readonly left: string | undefined;

  constructor(left: string | undefined) {
    super('HSM_FAILURE', 'The module ignores CKA_TOKEN=false');
    this.left = left;
  }
}

/**
 * Wraps a session for the signer's key code, so that generated keys are session objects (CKA_TOKEN false). The token
 * discards those even if the process crashes. They get a label that `spec.keys` cannot use, and searches by label find
 * only them.
 */
export function withTemporaryKeys(session: Session): Session & { destroyKeys(): void } {
  const pairs: IKeyPair[] = [];
  const label = `quorum-check:${randomBytes(4).toString('hex')}`;
  const temporary = (template: ITemplate): ITemplate => ({ ...template, token: false, label });
  return Object.assign(Object.create(session) as Session, {
    // Needed for modules that store the keys but still report CKA_TOKEN false.
    destroyKeys: () => pairs.splice(0).forEach(destroy),
    find: (template: ITemplate) => session.find(template.label === undefined ? template : { ...template, label }),
    generateKeyPair(mechanism: MechanismType, publicKey: ITemplate, privateKey: ITemplate): IKeyPair {
      const pair = session.generateKeyPair(mechanism, temporary(publicKey), temporary(privateKey));
      pairs.push(pair);
      if (readAttribute(pair.privateKey, { token: null }).token !== true) return pair;
      throw new KeyStoredError(destroy(pairs.pop()!) ? undefined : label);
    },
  });
}

function destroy({ privateKey, publicKey }: IKeyPair): boolean {
  try {
    privateKey.destroy();
    publicKey.destroy();
    return true;
  } catch {
    return false;
  }
}
