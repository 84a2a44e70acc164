import type { SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { isProtected } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import { hsmUnavailable } from '../../base/errors.ts';
import type { Account } from './accounts.ts';

/**
 * Unlike a generated key, an imported one can be imported again with the same address and weaker attributes.
 * @throws RpcError when the token reports that the account's imported key can be exported
 */
export function assertImportedKeyProtected(hsm: Pick<HsmClient, 'keys' | 'observedKeys'>, account: Account): void {
  if (!account.imported) return;
  const key = (hsm.observedKeys?.() ?? hsm.keys()).find(({ id }) => id === account.keyId);
  if (key === undefined || isProtected(key.attributes, account.exportable)) return;
  const message = `the imported key of account ${account.name} can be exported; import it again as sensitive and not extractable. Deleting the key without a copy loses the account`;
  throw hsmUnavailable('KEY_EXPORTABLE', false, new Error(message));
}

/** Keys of the account token whose audit checkpoints are trusted. Never an imported one: a copy could forge checkpoints. */
export function checkpointKeys(keys: readonly HsmKey[], accounts: readonly Account[]): HsmKey[] {
  return keys.filter(({ id, attributes }) => {
    const account = accounts.find(({ keyId }) => keyId === id);
    return account === undefined ? attributes.local : !account.imported;
  });
}

/** Generated keys come first: they suit the health check best, because a faulty import cannot have replaced them. */
export function healthCheckKeyIds(accounts: SignerConfig['accounts']): string[] {
  const active = accounts.filter(({ retired }) => !retired);
  const generated = active.filter(({ imported }) => !imported);
  return [...generated, ...active.filter(({ imported }) => imported)].map(({ keyId }) => keyId);
}
