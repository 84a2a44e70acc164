import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { ReadDeps } from '../../domain/deps.ts';
import type { EnsuredCertificate } from '../../domain/pki/certificate.ts';
import { inspect } from '../../domain/pki/inspect.ts';
import { tlsPair } from '../../domain/pki/secrets.ts';
import { type ContentVersion, contentVersion } from '../../domain/workload/children/content-version.ts';
import { PASSWORD_RECORD_ANNOTATION } from './build/stateful-set.ts';
import type { TesseraObservation } from './observation.ts';

/**
 * Returns the version of the Postgres password, if one is used. Tessera's TLS key keys the record, because it changes
 * only with the certificate, which restarts Tessera anyway.
 */
export async function readPasswordVersion(
  { client, informers }: ReadDeps,
  { tessera, database, statefulSet }: TesseraObservation,
  { secretName, fingerprint, renewed }: EnsuredCertificate,
): Promise<ContentVersion | undefined> {
  if (database.kind !== 'postgres' || database.authentication.kind !== 'password') return undefined;
  const { version, digest } = database.authentication;
  if (version === undefined || digest === undefined) return undefined;
  const key = { namespace: tessera.metadata.namespace, name: secretName };
  const cached = renewed ? undefined : tlsPair(informers.of(SECRETS).get(key));
  const isCurrent = cached && inspect(cached.certificatePem).fingerprint === fingerprint;
  const pair = isCurrent ? cached : tlsPair(await client.get(SECRETS, key));
  const previous = statefulSet?.metadata.annotations?.[PASSWORD_RECORD_ANNOTATION];
  return contentVersion({ content: digest, resourceVersion: version }, pair?.keyPem, previous);
}
