import { createHmac, randomBytes } from 'node:crypto';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { vaultPlace } from '@quorum-operator/common/api/tessera-vault.ts';
import type { Reading } from '../../../domain/backup/looks.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { secretText } from '../../../domain/pki/secrets.ts';
import { readSecret } from '../../../domain/tessera/gather-keys.ts';
import { vaultCredentials, vaultKind } from '../../../domain/tessera/vaults.ts';
import type { CredentialSeen } from '../observations.ts';
import type { Readings } from './readings.ts';

/** Each look asks for Secrets: once a round, however often pods change. Seconds. */
const EVERY = 15;

/** Of this process alone: who sees a fingerprint can try no password against it. */
const KEY = randomBytes(32);

/** Fingerprints of what a transaction manager logs in to its vaults with. Values are in nothing that is kept. */
export async function observeCredentials(
  deps: Pick<ControllerDeps, 'client' | 'informers'>,
  readings: Readings,
  { metadata, spec }: TesseraNode,
): Promise<{ credentials?: Reading<CredentialSeen[]> }> {
  const vaults = spec.keys.flatMap(({ vault }) => vault ?? []);
  if (vaults.length === 0) return {};
  const { name, namespace = '' } = metadata;
  const credentials = await readings.atMost(`credentials ${namespace}/${name}`, EVERY, async () => {
    const seen = await Promise.all(
      vaults.map(async (vault): Promise<CredentialSeen[]> => {
        const of = vaultKind(vault).credentials;
        const secret = await readSecret(deps, namespace, of);
        const { host } = new URL(vaultPlace(vault).url);
        // Organizations may well have one tenant of a cloud.
        const own = vaultCredentials(vault).filter((key) => key !== 'tenantId');
        return own.map((key) => {
          const value = secretText(secret, key)?.trim();
          if (!value) throw new Error(`Secret ${namespace}/${of} has no key ${key}`);
          // A role may be called the same in another vault.
          const text = key === 'roleId' ? `${host} ${value}` : value;
          const fingerprint = createHmac('sha256', KEY).update(text).digest('hex');
          return { what: `${key} of Secret ${namespace}/${of}`, fingerprint };
        });
      }),
    );
    return seen.flat();
  });
  return { credentials };
}
