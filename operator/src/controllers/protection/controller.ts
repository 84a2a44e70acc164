import { ARGO_SYNC_OPTIONS, missingMarks } from '@quorum-operator/common/api/marks.ts';
import { HSMSIGNERS, QUORUMBACKUPS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { JOBS, NAMESPACES, PERSISTENTVOLUMECLAIMS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, Namespaced, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import type { ControllerDeps } from '../../domain/deps.ts';
import { wasClaimed } from '../../domain/directory/claims.ts';
import { MARKS_FIELD_MANAGER } from '../../domain/retention/objects.ts';
import { Controller, type Outcome } from '../../runtime/controller.ts';
import { dataClaims, keySecrets, type NamespaceContents } from './inventory.ts';

/** Seconds until an object is read again. Objects without the operator's label are not cached, so no watch reports them. */
const RECHECK = { soon: 30, settled: 300 } as const;

type MarkDeps = Pick<ControllerDeps, 'client' | 'informers' | 'log' | 'now'>;

interface Target {
  readonly type: ResourceType;
  readonly key: Key;
}

/** Adds, and never removes, the no-prune marks of Argo CD and Flux on Namespaces, key Secrets and PVCs. */
export function protectionController(deps: MarkDeps): Controller {
  /** Earliest time of each object's next read, in epoch milliseconds, by namespace. */
  const schedules = new Map<string, Map<string, number>>();
  const watched: ResourceType[] = [
    QUORUMNODES,
    HSMSIGNERS,
    TESSERANODES,
    QUORUMBACKUPS,
    SECRETS,
    PERSISTENTVOLUMECLAIMS,
    JOBS,
  ];
  return new Controller({
    name: 'protection',
    primary: deps.informers.namespaces,
    watches: watched.map((type) => ({
      informer: deps.informers.of(type),
      keys: ({ metadata }: Namespaced) => [{ name: metadata.namespace }],
    })),
    debounceMs: 1_000,
    log: deps.log,
    reconcile: async ({ name }, { log }): Promise<Outcome> => {
      const namespace = deps.informers.namespaces.get({ name });
      const consortium = namespace?.metadata.labels?.[labels.consortium];
      if (!consortium || !wasClaimed(namespace) || namespace.metadata.deletionTimestamp) {
        schedules.delete(name);
        return { kind: 'done' };
      }
      const pending = [...(schedules.get(name) ?? [])].filter(([, due]) => due > deps.now().getTime());
      const schedule = new Map(pending);
      schedules.set(name, schedule);
      for (const target of targetsIn(deps, name, consortium)) await markWhenDue(deps, target, schedule, log);
      return { kind: 'requeue', afterSeconds: RECHECK.soon };
    },
  });
}

function targetsIn({ informers }: MarkDeps, namespace: string, consortium: string): Target[] {
  const itself = { type: NAMESPACES, key: { name: namespace } };
  // The operator has no permissions inside until the Consortium controller has prepared the namespace.
  if (!informers.isFollowing(namespace)) return [itself];
  const contents: NamespaceContents = {
    namespace,
    consortium: informers.consortiums.get({ name: consortium }),
    nodes: informers.quorumNodes.list(namespace),
    signers: informers.hsmSigners.list(namespace),
    tesseras: informers.tesseraNodes.list(namespace),
    backups: informers.of(QUORUMBACKUPS).list(namespace),
    secrets: informers.secrets.list(namespace),
    claims: informers.persistentVolumeClaims.list(namespace),
    jobs: informers.jobs.list(namespace),
  };
  return [
    itself,
    ...keySecrets(contents).map((name) => ({ type: SECRETS, key: { namespace, name } })),
    ...dataClaims(contents).map((name) => ({ type: PERSISTENTVOLUMECLAIMS, key: { namespace, name } })),
  ];
}

/** A rejected write is logged and retried later, so that it does not delay other objects. */
async function markWhenDue(deps: MarkDeps, target: Target, schedule: Map<string, number>, log: Logger): Promise<void> {
  const { type, key } = target;
  const cached = deps.informers.of(type).get(key);
  const id = `${type.kind}/${key.name}/${cached?.metadata.uid ?? ''}`;
  if (schedule.has(id) || (cached && Object.keys(missingMarks(cached).annotations).length === 0)) return;
  let seconds: number = RECHECK.soon;
  try {
    seconds = await mark(deps, target, log);
  } catch (error) {
    if (!(error instanceof KubeApiError) || error.isConflict) throw error;
    log.warn({ err: error, kind: type.kind, object: key.name }, 'Could not add the no-prune annotations');
  }
  schedule.set(id, deps.now().getTime() + seconds * 1000);
}

/** @returns seconds until the object is read again */
async function mark({ client }: MarkDeps, { type, key }: Target, log: Logger): Promise<number> {
  // Bypass the cache, which drops managedFields.
  const live = await client.get(type, key);
  if (!live) return RECHECK.soon;
  const { annotations, leftToSource } = missingMarks(live);
  if (leftToSource.length > 0) {
    const message = `Add ${leftToSource.join(',')} to annotation ${ARGO_SYNC_OPTIONS} in the manifest of ${type.kind} ${key.name}`;
    log.warn({ kind: type.kind, object: key.name }, message);
  }
  if (Object.keys(annotations).length === 0) return RECHECK.settled;
  const metadata = { resourceVersion: live.metadata.resourceVersion, annotations };
  await client.patch(type, key, { metadata }, { fieldManager: MARKS_FIELD_MANAGER });
  return RECHECK.soon;
}
