import { isDeepStrictEqual } from 'node:util';
import { certificateUri, objectNames } from '@quorum-operator/common/base/names.ts';
import type { Job, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  JOBS,
  NETWORKPOLICIES,
  PODS,
  ROLEBINDINGS,
  ROLES,
  SECRETS,
  SERVICEACCOUNTS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { isSoftHsm, modulePlan } from '../../domain/gateway/module.ts';
import { signingPods } from '../../domain/gateway/signer.ts';
import { pinSecretName, serviceTokenLabel, tokenLabel } from '../../domain/gateway/token-names.ts';
import {
  type CertificateRequest,
  type EnsuredCertificate,
  ensureCertificate,
  keepCertificate,
} from '../../domain/pki/certificate.ts';
import { patchMetadata } from '../../domain/retention/objects.ts';
import { applyChild } from '../../domain/workload/children/apply.ts';
import { shortHash } from '../../domain/workload/children/hash.ts';
import { deleteJob } from '../../domain/workload/jobs/job.ts';
import { serviceNames } from '../../domain/workload/networking/service-names.ts';
import { refreshConfigMap } from '../../domain/workload/pod-status/annotate-pod.ts';
import { podName, podRevision } from '../../domain/workload/pod-status/pod.ts';
import { regionsOf } from '../../domain/workload/pod-template/affinity.ts';
import { withPodSettings } from '../../domain/workload/pod-template/pod-settings.ts';
import { growVolume } from '../../domain/workload/sizing/grow-volume.ts';
import { nameConflict } from '../../runtime/ownership.ts';
import { policiesConfigMap } from './build/policies.ts';
import { type PostgresPlan, postgresNetworkPolicy, postgresService, postgresStatefulSet } from './build/postgres.ts';
import { databaseCommonName, postgresConfigMap } from './build/postgres-config.ts';
import { pinSecret, tokenSecret } from './build/secrets.ts';
import { signerOpsService, signerService } from './build/service.ts';
import { tokenNetworkPolicy, tokenRole, tokenRoleBinding, tokenServiceAccount } from './build/token-access.ts';
import { type TokenPlan, tokenConfigMap, tokenJob } from './build/token-job.ts';
import { decideDatabase } from './database/decide.ts';
import { DATABASE_ANNOTATION, storedRecord } from './database/record.ts';
import { fingerprintKeySecret } from './database-password.ts';
import { desiredKeys, type SignerObservation, tokenKnown } from './observation.ts';
import { parentOf, type SignerParent, signerLabels } from './parent.ts';
import { pinVersion, pinVersionKeyName, pinVersionKeySecret } from './pin-version.ts';
import { policiesProblem, policyFiles } from './policies.ts';
import { expectedSerials, replacementConfig } from './replacement.ts';

type ChildDeps = Pick<
  ControllerDeps,
  'client' | 'applier' | 'informers' | 'events' | 'now' | 'config' | 'preconditions' | 'log'
>;

/** @param writers see `labelWriters` */
export async function applyBaseObjects(
  deps: ChildDeps,
  observation: SignerObservation,
  writers: Record<string, string>,
): Promise<void> {
  const parent = parentOf(observation.signer);
  await applyChild(deps, SERVICES, signerService(parent, { ...signingPods(observation.signer), ...writers }));
  await applyChild(deps, SERVICES, signerOpsService(parent, signingPods(observation.signer)));
  // Keep the last valid policies. Gateways reject invalid ones, so a restarted gateway would have none.
  const live = deps.informers
    .of(CONFIGMAPS)
    .get({ namespace: parent.namespace, name: objectNames.policies(parent.name) });
  const files = policiesProblem(observation.signer) === undefined ? policyFiles(observation.signer.spec) : live?.data;
  if (!files) return;
  const { minGasPrice, gatewayPods } = observation;
  const nodes = observation.signer.spec.placement === 'Deployment' ? [] : observation.nodes;
  const configMap = policiesConfigMap(parent, files, { ...decideDatabase(observation).expected, nodes }, minGasPrice);
  const { changed } = await applyChild(deps, CONFIGMAPS, configMap);
  if (!changed) return;
  const hash = shortHash(JSON.stringify(configMap.data));
  await Promise.all((gatewayPods?.pods ?? []).map((pod) => refreshConfigMap(deps, pod, 'policies', hash)));
}

/** @throws KubeApiError with a conflict if the token Secret has changed since it was read */
export async function recordDatabase(deps: ChildDeps, observation: SignerObservation): Promise<void> {
  const { token, tokenSecret } = observation;
  const { record } = decideDatabase(observation);
  if (token.kind !== 'made' || !tokenSecret || isDeepStrictEqual(record, storedRecord(observation))) return;
  await patchMetadata(deps, tokenSecret, { annotations: { [DATABASE_ANNOTATION]: JSON.stringify(record) } });
}

/** Creates the empty token Secret. Also generates PINs, unless the user supplies them or a token is already known. */
export async function createSecrets(deps: ChildDeps, observation: SignerObservation): Promise<void> {
  const parent = parentOf(observation.signer);
  const { pin, signer, token } = observation;
  if (pin.kind === 'absent' && !signer.spec.token.pinSecretRef && isSoftHsm(signer) && !tokenKnown(observation)) {
    await deps.applier.createOnly(SECRETS, pinSecret(parent), null);
  }
  if (token.kind !== 'absent' && token.kind !== 'empty') return;
  const desired = tokenSecret(parent);
  const { object } = await deps.applier.createOnly(SECRETS, desired, token.kind === 'absent' ? null : undefined);
  // A user may supply a token or an empty Secret. The Job must not write into a Secret with other content.
  const conflict = object.data && nameConflict(desired, object);
  if (conflict) throw conflict;
}

export async function createTokenJob(deps: ChildDeps, observation: SignerObservation): Promise<void> {
  const parent = parentOf(observation.signer);
  const plan = tokenPlan(observation);
  await createSecrets(deps, observation);
  await Promise.all([
    applyChild(deps, SERVICEACCOUNTS, tokenServiceAccount(parent)),
    applyChild(deps, ROLES, tokenRole(parent)),
    applyChild(deps, NETWORKPOLICIES, tokenNetworkPolicy(parent, observation.apiServer, plan.module.egress)),
    applyChild(deps, CONFIGMAPS, tokenConfigMap(parent, plan)),
  ]);
  // Last, so that a user's ServiceAccount of that name gets no permissions. Without `bind`, the Role must exist too.
  await applyChild(deps, ROLEBINDINGS, tokenRoleBinding(parent));
  const pins = observation.job ? {} : await recordPins(deps, parent, plan.pinSecret);
  const job = withPodSettings(
    tokenJob(parent, { ...plan, ...pins }),
    deps.config.podDefaults,
    observation.signer.spec.pod,
  );
  // The Job creates keys in the HSM.
  if (!observation.job) await deps.preconditions.requireUnchanged(observation.signer);
  await deps.applier.createOnly(JOBS, job, observation.job ?? null);
}

async function recordPins(
  deps: ChildDeps,
  parent: SignerParent,
  name: string,
): Promise<Pick<TokenPlan, 'pinVersion' | 'pinRecord'>> {
  const { object: key } = await deps.applier.createOnly(SECRETS, pinVersionKeySecret(parent));
  const pins = await deps.client.get(SECRETS, { namespace: parent.namespace, name });
  const { version, record } = pins ? pinVersion(pins, key) : {};
  return { pinVersion: version, pinRecord: record };
}

function tokenPlan(observation: SignerObservation): TokenPlan {
  const { signer, operator } = observation;
  const serials = expectedSerials(observation);
  return {
    sidecarImage: operator.sidecarImage,
    module: modulePlan(signer, operator.defaultSofthsmImage),
    pinSecret: pinSecretName(signer),
    token: { label: tokenLabel(signer), serial: serials.account },
    service: { label: serviceTokenLabel(signer), serial: serials.service },
    generation: signer.metadata.generation,
    exportable: signer.spec.token.exportable,
    replacement: replacementConfig(observation),
    keys: desiredKeys(signer, observation.retained),
  };
}

/**
 * Deletes the token Job and its supporting objects. The Job goes last, because cleanup is retried only while it exists,
 * and the permission to write the token Secret must not be left behind.
 */
export async function removeTokenJob(deps: ChildDeps, observation: SignerObservation, job: Job): Promise<void> {
  const { name, namespace } = observation.signer.metadata;
  const key: Key = { namespace, name: objectNames.token(name) };
  const sibling = tokenRole(parentOf(observation.signer));
  const remove = (type: ResourceType) => deps.applier.remove(type, key.name, sibling, deps.informers.of(type).get(key));
  await remove(ROLEBINDINGS);
  await Promise.all([ROLES, SERVICEACCOUNTS, NETWORKPOLICIES, CONFIGMAPS].map(remove));
  await deps.applier.remove(SECRETS, pinVersionKeyName(name), sibling);
  await deleteJob(deps.client, job);
}

export async function applyDatabase(deps: ChildDeps, observation: SignerObservation): Promise<EnsuredCertificate[]> {
  const { provision, postgres } = observation.signer.spec.database;
  const parent = parentOf(observation.signer);
  const [client, server] = [clientCertificate(parent), serverCertificate(parent, deps.config.clusterDomain)];
  if (postgres?.passwordSecretRef) {
    const name = objectNames.fingerprintKey(parent.name);
    const live = deps.informers.of(SECRETS).get({ namespace: parent.namespace, name }) ?? null;
    await deps.applier.createOnly(SECRETS, fingerprintKeySecret(parent), live);
  }
  if (!provision) {
    const issued = postgres?.certificate && !postgres.certificate.secretRef;
    const certificates = await Promise.all([
      issued ? ensureCertificate(deps, { ...client, commonName: postgres.user }) : keepCertificate(deps, client),
      // A previously provisioned database keeps running, so keep renewing its certificate.
      keepCertificate(deps, server),
    ]);
    return certificates.filter((certificate) => certificate !== undefined);
  }
  const certificates = await Promise.all([
    ensureCertificate(deps, { ...client, commonName: databaseCommonName(parent.name) }),
    ensureCertificate(deps, { ...server, commonName: objectNames.postgres(parent.name) }),
  ]);
  await applyPostgres(deps, observation, parent);
  return certificates;
}

function clientCertificate(parent: SignerParent): Omit<CertificateRequest, 'commonName'> {
  return {
    namespace: parent.namespace,
    secretName: objectNames.databaseTls(parent.name),
    uris: [certificateUri(parent.consortium, parent.organization, 'signer', parent.name)],
    usages: ['client'],
    labels: signerLabels(parent, 'postgres'),
    owner: parent.owner,
  };
}

function serverCertificate(parent: SignerParent, clusterDomain: string): Omit<CertificateRequest, 'commonName'> {
  return {
    namespace: parent.namespace,
    secretName: objectNames.postgresTls(parent.name),
    dnsNames: serviceNames(objectNames.postgres(parent.name), parent.namespace, clusterDomain),
    uris: [certificateUri(parent.consortium, parent.organization, 'postgres', parent.name)],
    usages: ['server'],
    labels: signerLabels(parent, 'postgres'),
    owner: parent.owner,
  };
}

async function applyPostgres(deps: ChildDeps, observation: SignerObservation, parent: SignerParent): Promise<void> {
  const live = observation.postgres?.statefulSet;
  const plan = postgresPlan(observation, live);
  await Promise.all([
    applyChild(deps, SERVICES, postgresService(parent)),
    applyChild(deps, NETWORKPOLICIES, postgresNetworkPolicy(parent)),
    applyChild(deps, CONFIGMAPS, postgresConfigMap(parent)),
  ]);
  const server = withPodSettings(
    postgresStatefulSet(parent, plan),
    deps.config.podDefaults,
    observation.signer.spec.pod,
  );
  await applyChild(deps, STATEFULSETS, server);
  const { size } = observation.signer.spec.database.provision!.storage;
  const claim = `data-${podName(objectNames.postgres(parent.name))}`;
  if (size !== plan.storage.size) await growVolume(deps, observation.signer, claim, size);
  await replaceOutdatedPod(deps, observation);
}

export function postgresPlan(
  { signer, consortium, operator }: SignerObservation,
  live: StatefulSet | undefined,
): PostgresPlan {
  const provision = signer.spec.database.provision!;
  const image = provision.image ?? operator.defaultPostgresImage;
  if (!image) throw new Error(`HsmSigner ${signer.metadata.name} has no Postgres image`);
  // A StatefulSet's claim template is immutable. A larger size is requested on the PVC instead.
  const size = live?.spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.storage;
  const storage = { ...provision.storage, size: typeof size === 'string' ? size : String(provision.storage.size) };
  const regions = regionsOf(consortium, signer.spec.organization);
  return { image, storage, regions };
}

/** Deletes an outdated Postgres pod at once. The database does not count towards the chain's quorum. */
async function replaceOutdatedPod(deps: ChildDeps, { signer, postgres, retained }: SignerObservation): Promise<void> {
  const { statefulSet, pod } = postgres ?? {};
  if (!statefulSet || !pod || pod.metadata.deletionTimestamp || retained?.risks.VolumeTerminating) return;
  if (podRevision(statefulSet, pod) !== 'outdated') return;
  await deps.preconditions.requireUnchanged(signer, statefulSet, ...(retained?.claims ?? []));
  const { name, namespace, uid } = pod.metadata;
  await deps.client.delete(PODS, { name, namespace }, { uid: uid! });
}
