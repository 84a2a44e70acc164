import { uids } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { CERTIFICATE_ANNOTATION, TRUSTS_ANNOTATION } from '../../../domain/pki/annotations.ts';
import { frameLabels, frameSelector, type TesseraFrame } from '../../../domain/tessera/frame.ts';
import { podAffinity } from '../../../domain/workload/affinity.ts';
import { manifest } from '../../../domain/workload/manifest.ts';
import { podDefaults } from '../../../domain/workload/security.ts';
import { payloadAnnotations } from '../payloads.ts';
import { companionContainer, driverContainer, keysContainer, tesseraContainer } from './containers.ts';
import type { TesseraPodPlan } from './pod-plan.ts';
import { volumes } from './volumes.ts';

const GRACE_SECONDS = 60;
/** On the pod: version of the Secret with its database's password. */
export const PASSWORD_ANNOTATION = 'quorum-operator.io/database-password-version';

/** On the StatefulSet: since when it has a second pod for the time of a restart, RFC 3339. */
const SURGE_ANNOTATION = 'quorum-operator.io/surge-since';

/** StatefulSet `<tessera>`: pods that are replaced by the operator only (`OnDelete`), a volume only where the database is in it. */
export function tesseraStatefulSet(frame: TesseraFrame, plan: TesseraPodPlan): KubeObject {
  const { name, namespace, owner } = frame;
  const annotations = {
    [CERTIFICATE_ANNOTATION]: plan.certificateFingerprint,
    [TRUSTS_ANNOTATION]: plan.trusts,
    ...(plan.password?.version ? { [PASSWORD_ANNOTATION]: plan.password.version } : {}),
    ...payloadAnnotations(plan.payloads),
  };
  return manifest(
    { apiVersion: 'apps/v1', kind: 'StatefulSet', name, namespace, labels: frameLabels(frame), owner },
    {
      spec: {
        replicas: plan.replicas,
        serviceName: name,
        podManagementPolicy: 'Parallel',
        revisionHistoryLimit: 1,
        updateStrategy: { type: 'OnDelete' },
        persistentVolumeClaimRetentionPolicy: { whenDeleted: plan.deletionPolicy, whenScaled: 'Retain' },
        selector: { matchLabels: frameSelector(frame) },
        template: {
          metadata: { labels: frameLabels(frame), annotations },
          spec: {
            ...podDefaults(uids.tessera),
            terminationGracePeriodSeconds: GRACE_SECONDS,
            ...(plan.aliases?.length ? { hostAliases: plan.aliases } : {}),
            ...podAffinity({
              ...frame,
              regions: plan.regions,
              database: plan.databasePods,
              image: plan.images.tessera,
            }),
            initContainers: [
              ...driverContainer(frame, plan),
              keysContainer(frame, plan),
              companionContainer(frame, plan),
            ],
            containers: [tesseraContainer(frame, plan)],
            volumes: volumes(frame, plan),
          },
        },
        ...(plan.storage ? { volumeClaimTemplates: [dataClaim(frame, plan.storage)] } : {}),
      },
    },
  );
}

/** The StatefulSet of one pod with a second one, which serves while the first restarts. */
export function withSurge(statefulSet: KubeObject, since: Date | undefined): KubeObject {
  if (!since) return statefulSet;
  const { metadata, spec } = statefulSet;
  const annotations = { ...metadata.annotations, [SURGE_ANNOTATION]: since.toISOString() };
  return { ...statefulSet, metadata: { ...metadata, annotations }, spec: { ...spec, replicas: 2 } };
}

/** Since when it has a second pod for the time of a restart. */
export function surgeSince(statefulSet: KubeObject | undefined): Date | undefined {
  const since = new Date(statefulSet?.metadata.annotations?.[SURGE_ANNOTATION] ?? '');
  return Number.isNaN(since.getTime()) ? undefined : since;
}

function dataClaim(frame: TesseraFrame, storage: NonNullable<TesseraPodPlan['storage']>): Record<string, unknown> {
  return {
    metadata: { name: 'data', labels: frameLabels(frame) },
    spec: {
      accessModes: ['ReadWriteOnce'],
      ...(storage.storageClassName ? { storageClassName: storage.storageClassName } : {}),
      resources: { requests: { storage: storage.size } },
    },
  };
}
