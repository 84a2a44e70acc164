import { uids } from '@quorum-operator/common/base/names.ts';
import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { CERTIFICATE_ANNOTATION, TRUSTS_ANNOTATION } from '../../../domain/pki/annotations.ts';
import { type TesseraParent, tesseraLabels, tesseraSelector } from '../../../domain/tessera/parent.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { podAffinity } from '../../../domain/workload/pod-template/affinity.ts';
import { podDefaults } from '../../../domain/workload/pod-template/security.ts';
import { dataClaim } from '../../../domain/workload/sizing/data-claim.ts';
import { payloadAnnotations } from '../payloads.ts';
import { driverContainer, keysContainer, tesseraContainer, tesseraSidecarContainer } from './containers.ts';
import type { TesseraPodPlan } from './pod-plan.ts';
import { volumes } from './volumes.ts';

const GRACE_SECONDS = 60;
export const PASSWORD_ANNOTATION = 'quorum-operator.io/database-password-version';
/** StatefulSet annotation with the `ContentVersion` record of the password. In the template, adding it would restart pods. */
export const PASSWORD_RECORD_ANNOTATION = 'quorum-operator.io/database-password-record';

/** StatefulSet annotation with the RFC 3339 time at which a temporary second pod was added for a restart. */
const SURGE_ANNOTATION = 'quorum-operator.io/surge-since';

/** Uses `OnDelete`, so only the operator replaces pods. */
export function tesseraStatefulSet(parent: TesseraParent, plan: TesseraPodPlan): StatefulSet {
  const { name, namespace, owner } = parent;
  const annotations = {
    [CERTIFICATE_ANNOTATION]: plan.certificateFingerprint,
    [TRUSTS_ANNOTATION]: plan.trusts,
    ...(plan.password?.version ? { [PASSWORD_ANNOTATION]: plan.password.version } : {}),
    ...payloadAnnotations(plan.payloads),
  };
  const recorded = plan.password?.record ? { [PASSWORD_RECORD_ANNOTATION]: plan.password.record } : undefined;
  return manifest(
    { kind: 'StatefulSet', name, namespace, labels: tesseraLabels(parent), annotations: recorded, owner },
    {
      spec: {
        replicas: plan.replicas,
        serviceName: name,
        podManagementPolicy: 'Parallel',
        revisionHistoryLimit: 1,
        updateStrategy: { type: 'OnDelete' },
        persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
        selector: { matchLabels: tesseraSelector(parent) },
        template: {
          metadata: { labels: tesseraLabels(parent), annotations },
          spec: {
            ...podDefaults(uids.tessera),
            terminationGracePeriodSeconds: GRACE_SECONDS,
            hostAliases: plan.aliases?.length ? plan.aliases : undefined,
            ...podAffinity({
              ...parent,
              regions: plan.regions,
              database: plan.databasePods,
              image: plan.images.tessera,
            }),
            initContainers: [
              ...driverContainer(parent, plan),
              keysContainer(parent, plan),
              tesseraSidecarContainer(parent, plan),
            ],
            containers: [tesseraContainer(parent, plan)],
            volumes: volumes(parent, plan),
          },
        },
        volumeClaimTemplates: plan.storage ? [dataClaim(plan.storage, tesseraLabels(parent))] : undefined,
      },
    },
  );
}

/** Adds a temporary second pod to a single-replica StatefulSet, to serve while the first restarts. */
export function withSurge(statefulSet: StatefulSet, since: Date | undefined): StatefulSet {
  if (!since) return statefulSet;
  const { metadata, spec } = statefulSet;
  const annotations = { ...metadata.annotations, [SURGE_ANNOTATION]: since.toISOString() };
  return { ...statefulSet, metadata: { ...metadata, annotations }, spec: { ...spec, replicas: 2 } };
}

export function surgeSince(statefulSet: StatefulSet | undefined): Date | undefined {
  const since = new Date(statefulSet?.metadata.annotations?.[SURGE_ANNOTATION] ?? '');
  return Number.isNaN(since.getTime()) ? undefined : since;
}
