import { type QuorumBackup, RESTORED_FROM } from '@quorum-operator/common/api/backup.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { CONFIRM_DELETION } from '@quorum-operator/common/api/marks.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import type { Outcome } from '@quorum-operator/common/formats/backup/failure.ts';
import type { ConfigMap, Job, PersistentVolumeClaim, Pod, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, JOBS, PERSISTENTVOLUMECLAIMS, PODS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { DESTINATION_CHECK_COMPONENT } from '../../domain/backup/destination-check-job.ts';
import { lastDestinationObservation } from '../../domain/backup/destination-checks.ts';
import { backupSelector } from '../../domain/backup/parent.ts';
import { backupPodSettings } from '../../domain/backup/pod-settings.ts';
import type { ReadDeps } from '../../domain/deps.ts';
import { isAccepted, standing } from '../../domain/directory/accepted.ts';
import { readObject } from '../../domain/read-object.ts';
import { withMissingClass } from '../../domain/retention/missing-class.ts';
import { terminatingClaims } from '../../domain/retention/risks.ts';
import { KEY_LABEL } from '../../domain/tessera/key-names.ts';
import { VOTE_OUT_FINALIZER } from '../../domain/voting/voters.ts';
import { instanceKeys } from '../../domain/workload/children/labels.ts';
import { isStuckWithOldSettings, jobCondition, waitingSince } from '../../domain/workload/jobs/stuck-job.ts';
import { containerStatuses, podProblem } from '../../domain/workload/pod-status/pod.ts';
import { stallOf } from '../../domain/workload/pod-template/stall-watchdog.ts';
import { COPY_CONTAINER } from './build/job.ts';
import { attemptOf } from './build/load-job.ts';
import { RESTORE_TEST_COMPONENT } from './build/snapshot-restore-test.ts';
import { wantsLoad } from './load-decide.ts';
import type { BackupObservation, JobObservation, LoadAttempt, SourceObject } from './observation.ts';
import { type BackupSource, backupSources, type GeneratedObjectNames, isTransitionGenesis } from './sources.ts';

const JOB_NAME_LABEL = 'batch.kubernetes.io/job-name';

type GatherDeps = ReadDeps<'config'>;

/** Reads user-owned objects from the API server, and the rest from the caches. */
export async function gather(deps: GatherDeps, backup: QuorumBackup, prepared: boolean): Promise<BackupObservation> {
  const { spec, metadata } = backup;
  const { namespace } = metadata;
  const own = <T extends QuorumNode | TesseraNode | HsmSigner>(
    type: ResourceType<T>,
    matches = (each: T) => !each.metadata.deletionTimestamp && isAccepted(deps.informers, each),
  ): T[] =>
    deps.informers
      .of(type)
      .list(namespace)
      .filter((each) => each.spec.organization === spec.organization && matches(each))
      .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  const members = {
    backup,
    nodes: own(QUORUMNODES),
    leaving: own(QUORUMNODES, isLeaving),
    tesseras: own(TESSERANODES),
    signers: own(HSMSIGNERS),
  };
  const isInvalid = (each: QuorumNode | TesseraNode | HsmSigner): boolean =>
    standing(deps.informers, each) === 'invalid';
  const invalid = [...own(QUORUMNODES, isInvalid), ...own(TESSERANODES, isInvalid), ...own(HSMSIGNERS, isInvalid)];
  const consortium = deps.informers.of(CONSORTIUMS).get({ name: spec.consortiumRef.name });
  const read = prepared
    ? await readObjects(
        deps,
        backup,
        backupSources({ ...members, consortium, invalid }, generatedObjectNames(deps, backup)),
      )
    : { sources: [], missing: [] };
  const identities = new Map<HsmSigner | TesseraNode, Secret | undefined>();
  for (const target of [...members.signers, ...members.tesseras]) {
    if (!prepared || !wantsLoad(target, members)) continue;
    const { name } = target.spec.database.restore!.identitySecretRef;
    identities.set(target, await readObject(deps, SECRETS, { namespace, name }));
  }
  const jobs = prepared ? await jobsOf(deps, backup) : [];
  return {
    ...members,
    consortium,
    operator: {
      sidecarImage: deps.config.sidecarImage,
      defaultQuorumImage: deps.config.defaultImages.quorum,
      defaultTesseraImage: deps.config.defaultImages.tessera,
    },
    prepared,
    sources: read.sources,
    missing: [...read.missing, ...(prepared ? await missingReferences(deps, backup) : [])],
    jobs: jobs.filter(({ attempt }) => !attempt),
    loads: jobs.flatMap(({ attempt, ...job }) => (attempt ? [{ ...job, attempt }] : [])),
    identities,
    restored: prepared && !backup.status?.lastBackup ? await restoredOwners(deps, backup) : [],
    destination: prepared ? lastDestinationObservation(deps.informers, backup) : undefined,
  };
}

/** Kinds of the resources that own key Secrets, by the Secrets' component label. */
const KEY_OWNERS: Readonly<Record<string, string>> = {
  node: 'QuorumNode',
  tessera: 'TesseraNode',
  'signer-token': 'HsmSigner',
};

/** Asks the API server, because the cache lacks the Secrets that users created. */
async function restoredOwners({ client }: GatherDeps, backup: QuorumBackup): Promise<string[]> {
  const { items } = await client.listAll(SECRETS, { namespace: backup.metadata.namespace });
  return items
    .filter(({ metadata }) => metadata.annotations?.[RESTORED_FROM] && metadata.name !== objectNames.organizationCa)
    .map(({ metadata }) => {
      const kind = KEY_OWNERS[metadata.labels?.[labels.component] ?? ''];
      return kind ? `${kind} ${metadata.labels?.[labels.instance]}` : `Secret ${metadata.name}`;
    })
    .sort();
}

function isLeaving({ metadata }: KubeObject): boolean {
  return metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes(VOTE_OUT_FINALIZER) === true;
}

/**
 * Lists Tessera key Secrets and transition geneses. Old keys are needed while payloads are encrypted to them, and each
 * genesis is needed by the nodes that use it.
 */
function generatedObjectNames({ informers }: GatherDeps, { spec, metadata }: QuorumBackup): GeneratedObjectNames {
  const names = (type: ResourceType, matches: (object: KubeObject) => boolean) =>
    informers
      .of(type)
      .list(metadata.namespace)
      .filter((object) => !object.metadata.deletionTimestamp && matches(object))
      .map((object) => object.metadata.name)
      .sort();
  const belongsToOrganization = (object: KubeObject) =>
    object.metadata.labels?.[labels.organization] === spec.organization;
  return {
    tesseraKeys: names(
      SECRETS,
      (secret) => secret.metadata.labels?.[KEY_LABEL] !== undefined && belongsToOrganization(secret),
    ),
    genesis: names(CONFIGMAPS, ({ metadata: { name } }) => isTransitionGenesis(spec.consortiumRef.name, name)),
  };
}

async function readObjects(
  deps: GatherDeps,
  backup: QuorumBackup,
  requested: readonly BackupSource[],
): Promise<Pick<BackupObservation, 'sources' | 'missing'>> {
  const sources: SourceObject[] = [];
  const missing: { what: 'source'; message: string }[] = [];
  for (const { content, kind, name, optional } of requested) {
    const found = await readObject<Secret | ConfigMap>(deps, kind === 'Secret' ? SECRETS : CONFIGMAPS, {
      namespace: backup.metadata.namespace,
      name,
    });
    if (found) sources.push({ content, kind, name, manifest: withoutData(found, kind) });
    else if (!optional)
      missing.push({
        what: 'source',
        message: `${kind} ${name} (${content}) does not exist, so the backup would be incomplete.`,
      });
  }
  return { sources, missing };
}

function withoutData(object: Secret | ConfigMap, kind: 'Secret' | 'ConfigMap'): SourceObject['manifest'] {
  const { metadata, immutable } = object;
  const type = 'type' in object ? object.type : undefined;
  const { name, namespace, labels: own, annotations } = metadata;
  // Consent to delete this object must not apply to its restored copy.
  const kept = Object.entries(annotations ?? {}).filter(
    ([key]) => !key.startsWith('kubectl.kubernetes.io/') && key !== CONFIRM_DELETION,
  );
  return {
    apiVersion: 'v1',
    kind,
    metadata: {
      name,
      namespace,
      ...(own ? { labels: own } : {}),
      ...(kept.length > 0 ? { annotations: Object.fromEntries(kept) } : {}),
    },
    type,
    immutable,
  };
}

async function missingReferences(
  deps: GatherDeps,
  { spec, metadata }: QuorumBackup,
): Promise<BackupObservation['missing']> {
  const { namespace } = metadata;
  const { volume, s3 } = spec.destination;
  const checks: {
    what: 'destination' | 'source';
    type: ResourceType<PersistentVolumeClaim | Secret | ConfigMap>;
    name: string;
    keys?: readonly string[];
  }[] = [
    ...(volume ? [{ what: 'destination' as const, type: PERSISTENTVOLUMECLAIMS, name: volume.claimName }] : []),
    ...(s3?.credentialsSecretRef
      ? [
          {
            what: 'destination' as const,
            type: SECRETS,
            name: s3.credentialsSecretRef.name,
            keys: ['accessKeyId', 'secretAccessKey'],
          },
        ]
      : []),
    ...(s3?.caBundle
      ? [{ what: 'destination' as const, type: CONFIGMAPS, name: s3.caBundle.configMapName, keys: [s3.caBundle.key] }]
      : []),
    ...(spec.logs ? [{ what: 'source' as const, type: PERSISTENTVOLUMECLAIMS, name: spec.logs.claimName }] : []),
  ];
  const missing: BackupObservation['missing'][number][] = [];
  for (const { what, type, name, keys = [] } of checks) {
    const found = await readObject(deps, type, { namespace, name });
    const data = found && 'data' in found ? found.data : undefined;
    const missingKeys = keys.filter((key) => data?.[key] === undefined);
    const fieldPath = what === 'destination' ? 'spec.destination' : 'spec.logs';
    const terminating = type === PERSISTENTVOLUMECLAIMS ? terminatingClaims([found]) : undefined;
    if (terminating) missing.push({ what: 'terminating', message: terminating });
    else if (!found)
      missing.push({
        what,
        message: `${type.kind} ${name}, named by ${fieldPath}, does not exist in namespace ${namespace}.`,
      });
    else if (missingKeys.length > 0)
      missing.push({ what, message: `${type.kind} ${name} is missing ${missingKeys.join(' and ')}.` });
  }
  return missing;
}

async function jobsOf(
  deps: GatherDeps,
  backup: QuorumBackup,
): Promise<(JobObservation & { attempt?: LoadAttempt | undefined })[]> {
  const { name } = backup.metadata;
  const { namespace } = backup.metadata;
  const selector = Object.entries(backupSelector({ name }));
  const belongsToBackup = ({ metadata }: KubeObject) =>
    selector.every(([key, value]) => metadata.labels?.[key] === value) && !metadata.deletionTimestamp;
  const pods = deps.informers.of(PODS).list(namespace).filter(belongsToBackup);
  const jobs = [...deps.informers.of(JOBS).list(namespace)];
  // A new Job may not be cached yet. Missing it would start a second backup, or restart the node during a copy.
  const running = backup.status?.running?.name;
  if (running !== undefined && !jobs.some(({ metadata }) => metadata.name === running)) {
    const live = await deps.client.get(JOBS, { namespace, name: running });
    if (live) jobs.push(live);
  }
  // Ignore Jobs of a deleted QuorumBackup of the same name. They await garbage collection.
  const owned = ({ metadata }: KubeObject) =>
    metadata.ownerReferences?.some(({ uid }) => uid === backup.metadata.uid) === true;
  const observations = jobs
    .filter((job) => belongsToBackup(job) && owned(job))
    .map(async (job) => ({
      ...jobReading(job, await withMissingClass(deps, await podOfJob(deps, job, pods))),
      attempt: attemptOf(job),
      outdated: isStuckWithOldSettings(job, pods, backupPodSettings(deps, backup)),
    }));
  return (await Promise.all(observations)).sort((a, b) => (a.createdAt < b.createdAt ? 1 : -1));
}

/**
 * Finds a Job's pod. The cache can show a finished Job before the pod's termination message, and a Job's result is
 * recorded only once, so the API server is asked in that case.
 */
async function podOfJob({ client }: GatherDeps, job: Job, cached: readonly Pod[]): Promise<Pod | undefined> {
  const { name, namespace } = job.metadata;
  const pod = cached.find(({ metadata }) => metadata.labels?.[JOB_NAME_LABEL] === name);
  if (jobReading(job, pod).state === 'running' || (pod && terminationOutcome(pod))) return pod;
  const { items } = await client.list(PODS, { namespace, labelSelector: `${JOB_NAME_LABEL}=${name}` });
  return items.find(({ metadata }) => !metadata.deletionTimestamp);
}

function jobReading(job: Job, pod: Pod | undefined): JobObservation {
  const failed = jobCondition(job, 'Failed');
  const state = jobCondition(job, 'Complete') ? 'succeeded' : failed ? 'failed' : 'running';
  const outcome = pod && terminationOutcome(pod);
  const result: Outcome | undefined =
    outcome ??
    (failed
      ? {
          ok: false,
          reason: 'BackupFailed',
          message: failed.message ?? 'the backup pod exited without a termination message',
        }
      : undefined);
  return {
    name: job.metadata.name,
    uid: job.metadata.uid!,
    createdAt: job.metadata.creationTimestamp!,
    state,
    outcome: result,
    finishedAt: pod?.status?.containerStatuses?.[0]?.state?.terminated?.finishedAt,
    trouble: pod && state === 'running' ? podProblem(pod)?.message : undefined,
    waitingSince: state === 'running' ? waitingSince(job, pod ? [pod] : []) : undefined,
    copy: state === 'running' ? copyState(job, pod) : undefined,
  };
}

function copyState({ spec }: Job, pod: Pod | undefined): JobObservation['copy'] {
  const containers = spec.template.spec.initContainers ?? [];
  if (!containers.some(({ name }) => name === COPY_CONTAINER)) return undefined;
  const statuses = pod?.status?.initContainerStatuses ?? [];
  const state = statuses.find(({ name }) => name === COPY_CONTAINER)?.state;
  if (state?.terminated) return 'done';
  return state?.running ? 'running' : 'pending';
}

function terminationOutcome(pod: Pod): Outcome | undefined {
  for (const { name, state } of containerStatuses(pod)) {
    const terminated = state?.terminated;
    if (!terminated) continue;
    const stall = stallOf(state);
    if (stall) return { ok: false, reason: 'BackupFailed', message: `container ${name} made ${stall}` };
    if (terminated.message) return parse(terminated.message);
    if (terminated.exitCode !== 0)
      return {
        ok: false,
        reason: 'BackupFailed',
        message: `the backup container exited with code ${terminated.exitCode} (${terminated.reason ?? 'no reason given'})`,
      };
  }
  return undefined;
}

function parse(message: string): Outcome {
  return (
    (parseJson(message) as Outcome | undefined) ?? { ok: false, reason: 'BackupFailed', message: message.slice(0, 500) }
  );
}

export function instanceOf(child: KubeObject): Key[] {
  return instanceKeys(child, 'backup', RESTORE_TEST_COMPONENT, DESTINATION_CHECK_COMPONENT);
}
