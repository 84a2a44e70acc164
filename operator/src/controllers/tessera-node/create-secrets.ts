import { randomBytes } from 'node:crypto';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { CA_DAYS } from '../../domain/pki/rotate.ts';
import { baseSecretName, generationName } from '../../domain/tessera/key-names.ts';
import { generateTesseraKey } from '../../domain/tessera/keys.ts';
import { databasePasswordSecret, keySecret, nodesCaSecret, sealedKeySecret } from '../../domain/tessera/secrets.ts';
import { needsGenerating } from './decide-keys.ts';
import { type NewKey, rotationRequest, rotationsDue } from './lineage.ts';
import { nodesCaCommonName } from './nodes-ca.ts';
import type { TesseraObservation } from './observation.ts';
import { parentOf } from './plan.ts';

type CreateDeps = Pick<ControllerDeps, 'applier' | 'now'>;

export interface CreatedSecrets {
  /** Whether any Secret was created, which makes the observation stale. */
  readonly any: boolean;
  readonly rotated: readonly (NewKey & { readonly name: string })[];
}

/** Creates the keys, the embedded database's password and the nodes' CA: each once, never in place of a lost key. */
export async function createSecrets(deps: CreateDeps, observation: TesseraObservation): Promise<CreatedSecrets> {
  const parent = parentOf(observation);
  const { database, caBundles, nodesCa } = observation;
  let any = false;
  for (const key of observation.keys) {
    if (!needsGenerating(observation, key)) continue;
    // Mark a rotation request that predates the first key as handled.
    const request = rotationRequest(observation.tessera)?.value;
    any = (await createKey(deps, observation, { lineage: key.lineage, generation: 1, why: '', request })) || any;
  }
  if (database.kind === 'embedded' && !database.hasPassword) {
    const password = randomBytes(24).toString('base64url');
    await deps.applier.createOnly(SECRETS, databasePasswordSecret(parent, password));
    any = true;
  }
  if (!caBundles.nodes && !nodesCa) {
    const commonName = nodesCaCommonName(observation.tessera);
    const ca = await createCa({ commonName, now: deps.now(), days: CA_DAYS });
    await deps.applier.createOnly(SECRETS, nodesCaSecret(parent, ca));
    any = true;
  }
  const rotated = [];
  for (const due of rotationsDue(observation, deps.now())) {
    if (await createKey(deps, observation, due))
      rotated.push({ ...due, name: generationName(due.lineage, due.generation) });
  }
  return { any: any || rotated.length > 0, rotated };
}

/**
 * Generates a key and stores it sealed, or unencrypted in Development. An existing Secret is not overwritten.
 * @returns false if the Secret already exists, or if the signer has no sealing key yet
 */
async function createKey(deps: CreateDeps, observation: TesseraObservation, of: NewKey): Promise<boolean> {
  const { tessera, signers } = observation;
  const parent = parentOf(observation);
  const spec = tessera.spec.keys.find(({ name }) => name === of.lineage)!;
  const base = baseSecretName(parent.name, spec)!;
  const { lineage, generation, request } = of;
  const options = {
    secretName: generationName(base, generation),
    name: generationName(lineage, generation),
    lineage,
    request,
  };
  const signer = spec.hsmSealed && signers[spec.hsmSealed.signerRef.name];
  if (spec.hsmSealed && signer?.kind !== 'ok') return false;
  const key = generateTesseraKey();
  try {
    const secret =
      signer?.kind === 'ok'
        ? sealedKeySecret(parent, options, key, signer.sealingKey)
        : keySecret(parent, options, key);
    return (await deps.applier.createOnly(SECRETS, secret)).created;
  } finally {
    key.privateKey.fill(0);
  }
}
