import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';

/**
 * Returns the keys that may have signed a signer's checkpoints: the service token's key, and the account keys that were
 * used before the token existed. This trusts the live cluster; --public-key does not.
 * @param name `<namespace>/<name>`
 */
export async function readSignerKeys(client: KubeClient, name: string): Promise<string[]> {
  const [namespace, signer, ...more] = name.split('/');
  if (!namespace || !signer || more.length > 0) throw new Error(`--signer ${name}: expected NAMESPACE/NAME`);
  const found = await client.get(HSMSIGNERS, { namespace, name: signer });
  const { service, accounts = [] } = found?.status ?? {};
  // A copy of an imported key could forge checkpoints and reports.
  const keys = [service, ...accounts.filter(({ imported }) => !imported)].flatMap((each) => each?.publicKey ?? []);
  if (keys.length === 0) throw new Error(`HsmSigner ${name} does not exist, or has no keys in its status yet`);
  return keys;
}
