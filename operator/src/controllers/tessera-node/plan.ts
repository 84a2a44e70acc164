import { createPrivateKey } from 'node:crypto';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import { keyOpeningUrl } from '../../domain/gateway/signer.ts';
import { type TesseraAccess, tesseraAccess } from '../../domain/network/tessera-policy.ts';
import { trustedIn } from '../../domain/pki/request.ts';
import type { KeyInUse } from '../../domain/tessera/gather-keys.ts';
import { peerName } from '../../domain/tessera/network-states.ts';
import { peerUrl, type TesseraParent } from '../../domain/tessera/parent.ts';
import { databasePasswordName } from '../../domain/tessera/secrets.ts';
import { shortHash } from '../../domain/workload/children/hash.ts';
import { databasePods } from '../../domain/workload/networking/database-pods.ts';
import { regionsOf } from '../../domain/workload/pod-template/affinity.ts';
import { fileKeys } from './build/config.ts';
import type { TesseraPodPlan } from './build/pod-plan.ts';
import { hasPassword, type TesseraDatabase, type TesseraKeyPlan, type TesseraPlan } from './build/tessera-config.ts';
import { privacyEnhancementsOf } from './decide.ts';
import { tesseraImage } from './decide-image.ts';
import { forgottenKeys } from './decide-keys.ts';
import { externalEndpoint } from './exposure.ts';
import { keysAtStart } from './lineage.ts';
import type { TesseraObservation } from './observation.ts';
import { organizationNamespaceOf } from './organization-namespace.ts';
import type { PayloadAccess } from './payloads.ts';
import { peerCas } from './peer-cas.ts';

export function parentOf(
  observation: Pick<TesseraObservation, 'tessera' | 'externalService' | 'operator'>,
): TesseraParent {
  const { tessera } = observation;
  const endpoint = externalEndpoint(observation);
  return {
    owner: tessera,
    name: tessera.metadata.name,
    namespace: tessera.metadata.namespace,
    consortium: tessera.spec.consortiumRef.name,
    organization: tessera.spec.organization,
    environment: tessera.spec.environment,
    clusterDomain: observation.operator.clusterDomain,
    external: endpoint.kind === 'known' ? { host: endpoint.host, port: endpoint.port } : undefined,
  };
}

function vaultsOf({ tessera }: Pick<TesseraObservation, 'tessera'>) {
  return tessera.spec.keys.flatMap(({ vault }) => vault ?? []);
}

export function accessOf(observation: TesseraObservation): TesseraAccess {
  const { database } = observation;
  const databasePort = database.kind === 'postgres' ? database.port : undefined;
  return tesseraAccess({ ...observation, organizationNamespace: organizationNamespaceOf(observation), databasePort });
}

/**
 * Lists the other Tesseras in the directory. Each is named `<organization>/<name>`, because names repeat across
 * organizations. A Tessera outside the cluster has its host and port in place of a name.
 */
export function peersOf(
  directory: MemberDirectory,
  own: Pick<TesseraParent, 'name' | 'namespace' | 'clusterDomain' | 'external'>,
): { readonly name: string; readonly url: string }[] {
  const others = directory.organizations.flatMap((organization) =>
    organization.tesseras
      .filter(({ name, namespace }) => name !== own.name || namespace !== own.namespace)
      .map((tessera) => ({ name: peerName(organization.name, tessera), url: tessera.url })),
  );
  const byUrl = new Map(others.filter(({ url }) => url !== peerUrl(own)).map(({ name, url }) => [url, name]));
  return [...byUrl].map(([url, name]) => ({ name, url })).sort((a, b) => (a.url < b.url ? -1 : 1));
}

/** The observation must have no finding that blocks the template. */
export function planOf(observation: TesseraObservation): TesseraPlan {
  const { directory, caBundles } = observation;
  if (!directory || !caBundles.members || !caBundles.nodes)
    throw new Error('the member directory or the CAs are unknown');
  return {
    peers: peersOf(directory, parentOf(observation)),
    keys: keysAtStart(observation).map((key) => keyPlan(observation, key)),
    database: databaseOf(observation),
    memberCas: peerCas(observation),
    nodesCa: caBundles.nodes,
    privacyEnhancements: privacyEnhancementsOf(observation),
    forgottenKeys: forgottenKeys(observation),
  };
}

function keyPlan(observation: TesseraObservation, key: KeyInUse): TesseraKeyPlan {
  const { tessera } = observation;
  const { name, publicKey, source } = key;
  const spec = tessera.spec.keys.find((one) => one.name === key.lineage);
  if (source === 'vault' && spec?.vault) return { name, publicKey, source, vault: spec.vault };
  if (source === 'secretRef' && key.secretName) return { name, publicKey, source, secretName: key.secretName };
  if (source !== 'hsmSealed' || !key.secretName || !spec?.hsmSealed) throw new Error(`key ${name} has no source`);
  const gateways = [keyOpeningUrl(spec.hsmSealed.signerRef.name, organizationNamespaceOf(observation))];
  return { name, publicKey, source, secretName: key.secretName, doors: gateways };
}

function databaseOf({ database }: TesseraObservation): TesseraDatabase {
  if (database.kind === 'unread') throw new Error('the namespace is not prepared');
  if (database.kind === 'embedded') return { kind: 'embedded' };
  const { host, port, name, user, caBundle, authentication } = database;
  if (!caBundle) throw new Error('the database CA is unknown');
  const to = { kind: 'postgres', host, port, name, user, caBundle } as const;
  if (authentication.kind === 'password') return to;
  const { credentials } = authentication;
  if (!credentials) throw new Error('the database credentials are unknown');
  const keyDer = createPrivateKey(credentials.key).export({ format: 'der', type: 'pkcs8' }).toString('base64');
  return { ...to, client: { ...credentials, keyDer } };
}

export function podPlanOf(
  observation: TesseraObservation,
  plan: TesseraPlan,
  configuration: { readonly name: string; readonly files: readonly string[] },
  certificateFingerprint: string,
): TesseraPodPlan {
  const { tessera, operator } = observation;
  const image = tesseraImage(observation);
  if (!image) throw new Error('the image is unknown');
  const { database, storage } = tessera.spec;
  return {
    images: { tessera: image, sidecar: operator.sidecarImage },
    replicas: tessera.spec.replicas,
    configSecret: configuration.name,
    configFiles: configuration.files,
    keys: fileKeys(plan).map(({ name, secretName, source }) => ({
      name,
      secretName,
      file: source === 'hsmSealed' ? `${name}.json` : 'privateKey',
    })),
    vaults: vaultsOf(observation),
    driver: database.driver,
    password: hasPassword(plan) ? passwordOf(observation) : undefined,
    certificateFingerprint,
    trusts: trustedIn(plan.memberCas.join('')),
    resources: tessera.spec.resources as TesseraPodPlan['resources'],
    sidecarResources: tessera.spec.sidecar?.resources,
    payloads: payloadsOf(plan),
    storage: database.embedded ? { ...storage, size: String(storage.size) } : undefined,
    regions: regionsOf(observation.consortium, tessera.spec.organization),
    databasePods: databasePods(database),
    aliases: observation.aliases ?? [],
  };
}

function payloadsOf({ database, keys }: TesseraPlan): PayloadAccess {
  const publicKeys = keys.map(({ publicKey }) => publicKey);
  if (database.kind === 'embedded') return { keys: publicKeys };
  const { host, port, name } = database;
  return { database: shortHash(host, `${port}`, name), keys: publicKeys };
}

function passwordOf({ tessera, database }: TesseraObservation): NonNullable<TesseraPodPlan['password']> {
  if (database.kind === 'postgres' && database.authentication.kind === 'password') {
    const { key, version } = database.authentication;
    return { secretName: database.secretName, key, version };
  }
  // The embedded database's password is created once and never changes, so it has no version.
  return { secretName: databasePasswordName(tessera.metadata.name), key: 'password' };
}
