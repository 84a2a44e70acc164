import { createHmac, randomBytes } from 'node:crypto';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { vaultLocation } from '@quorum-operator/common/api/tessera-vault.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { secretText } from '../../../domain/pki/secrets.ts';
import { readSecret } from '../../../domain/tessera/gather-keys.ts';
import { vaultCredentials, vaultKind } from '../../../domain/tessera/vaults.ts';
import type { CredentialObservation } from '../observations.ts';
import type { Readings } from './readings.ts';

/** Minimum interval between reads of the Secrets: once per round, however often pods change. */
const INTERVAL_SECONDS = 15;

/** A per-process HMAC key, so that a fingerprint cannot be used to guess a password. */
const KEY = randomBytes(32);

/** Fingerprints a Tessera's vault credentials. The values are not kept. */
export async function observeCredentials(
  deps: ReadDeps,
  readings: Readings,
  { metadata, spec }: TesseraNode,
): Promise<{ credentials?: Reading<CredentialObservation[]> }> {
  const vaults = spec.keys.flatMap(({ vault }) => vault ?? []);
  if (vaults.length === 0) return {};
  const { name, namespace = '' } = metadata;
  const credentials = await readings.readCached(`credentials ${namespace}/${name}`, INTERVAL_SECONDS, async () => {
    const observed = await Promise.all(
      vaults.map(async (vault): Promise<CredentialObservation[]> => {
        const of = vaultKind(vault).credentials;
        const secret = await readSecret(deps, namespace, of);
        const { host } = new URL(vaultLocation(vault).url);
        // Organizations may legitimately share a cloud tenant.
        const own = vaultCredentials(vault).filter((key) => key !== 'tenantId');
        return own.map((key) => {
          const value = secretText(secret, key)?.trim();
          if (!value) throw new Error(`Secret ${namespace}/${of} has no key ${key}`);
          // Different vaults may use the same role ID.
          const text = key === 'roleId' ? `${host} ${value}` : value;
          const fingerprint = createHmac('sha256', KEY).update(text).digest('hex');
          return { what: `${key} of Secret ${namespace}/${of}`, fingerprint };
        });
      }),
    );
    return observed.flat();
  });
  return { credentials };
}
