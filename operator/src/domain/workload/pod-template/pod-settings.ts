/** Applies `spec.pod` and the chart's `podDefaults` to workloads. docs/pods.md describes the rules. */

import type { PodSettings } from '@quorum-operator/common/api/pod.ts';
import { GROUP, labels } from '@quorum-operator/common/base/names.ts';
import type { Deployment, Job, PodTemplateSpec, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { shortHash, stableJson } from '../children/hash.ts';

/** A proxy in the pod could reach geth on loopback, and would hide the addresses that NetworkPolicies match. */
const NO_SERVICE_MESH = {
  labels: {
    'sidecar.istio.io/inject': 'false',
    'istio.io/dataplane-mode': 'none',
    'kuma.io/sidecar-injection': 'disabled',
  },
  annotations: {
    'linkerd.io/inject': 'disabled',
    'consul.hashicorp.com/connect-inject': 'false',
  },
} as const satisfies PodSettings;

/** The OpenTelemetry Operator has one annotation for each, which it also reads from the Namespace. */
const INSTRUMENTATIONS = ['apache-httpd', 'dotnet', 'go', 'java', 'nginx', 'nodejs', 'python', 'sdk'] as const;

/** An agent would run inside processes that hold keys, and its image is rarely pinned by digest. */
const NO_MONITORING_AGENT = {
  labels: { 'admission.datadoghq.com/enabled': 'false' },
  annotations: {
    'dynatrace.com/inject': 'false',
    'sidecar.opentelemetry.io/inject': 'false',
    ...Object.fromEntries(INSTRUMENTATIONS.map((name) => [`instrumentation.opentelemetry.io/inject-${name}`, 'false'])),
  },
} as const satisfies PodSettings;

/** Job annotation with the hash of the pod settings at creation. A Job's template is immutable. */
const SETTINGS_ANNOTATION = `${GROUP}/pod-settings`;

/** Merges settings, the most specific last. The result has no empty fields. */
export function mergePodSettings(...layers: readonly (PodSettings | undefined)[]): PodSettings {
  const merged = layers.reduce<PodSettings>((below, above = {}) => {
    const spread = above.topologySpreadConstraints ?? [];
    const replaced = new Set(spread.map(({ topologyKey }) => topologyKey));
    return {
      labels: { ...below.labels, ...above.labels },
      annotations: { ...below.annotations, ...above.annotations },
      nodeSelector: { ...below.nodeSelector, ...above.nodeSelector },
      tolerations: union(below.tolerations, above.tolerations),
      topologySpreadConstraints: [
        ...(below.topologySpreadConstraints ?? []).filter(({ topologyKey }) => !replaced.has(topologyKey)),
        ...spread,
      ],
      priorityClassName: above.priorityClassName ?? below.priorityClassName,
      imagePullSecrets: union(below.imagePullSecrets, above.imagePullSecrets),
    } satisfies Record<keyof PodSettings, unknown>;
  }, {});
  return Object.fromEntries(Object.entries(merged).filter(([, value]) => value && Object.keys(value).length > 0));
}

function union<T>(below: readonly T[] = [], above: readonly T[] = []): T[] {
  return [...new Map([...below, ...above].map((item) => [stableJson(item), item])).values()];
}

/** Fields that the builder set take precedence over the settings. */
export function withPodSettings<T extends StatefulSet | Deployment | Job>(
  workload: T,
  ...layers: readonly (PodSettings | undefined)[]
): T {
  const { labels: added, annotations, topologySpreadConstraints, ...scheduling } = mergePodSettings(...layers);
  const { metadata = {}, spec } = workload.spec.template;
  const spread = topologySpreadConstraints?.map((constraint) => ({
    ...constraint,
    labelSelector: constraint.labelSelector ?? { matchLabels: peerLabels(metadata.labels) },
  }));
  // Istio and Kuma also read these keys as annotations, which our label would overrule.
  const meshLabels = Object.entries(NO_SERVICE_MESH.labels).filter(([key]) => annotations?.[key] === undefined);
  const template: PodTemplateSpec = {
    metadata: {
      ...metadata,
      labels: { ...Object.fromEntries(meshLabels), ...NO_MONITORING_AGENT.labels, ...added, ...metadata.labels },
      annotations: {
        ...NO_SERVICE_MESH.annotations,
        ...NO_MONITORING_AGENT.annotations,
        ...annotations,
        ...metadata.annotations,
      },
    },
    spec: { ...scheduling, topologySpreadConstraints: spread, ...spec },
  };
  const recorded = workload.kind === 'Job' && {
    annotations: { ...workload.metadata.annotations, [SETTINGS_ANNOTATION]: settingsHash(layers) },
  };
  return { ...workload, metadata: { ...workload.metadata, ...recorded }, spec: { ...workload.spec, template } };
}

/** Same component and role. The workload's own selector would spread nothing, because a QuorumNode has one pod. */
function peerLabels(own: Readonly<Record<string, string>> = {}): Record<string, string> {
  const keys: readonly string[] = [labels.name, labels.component, labels.role];
  return Object.fromEntries(Object.entries(own).filter(([key]) => keys.includes(key)));
}

function settingsHash(layers: readonly (PodSettings | undefined)[]): string {
  return shortHash(stableJson(mergePodSettings(...layers)));
}

export function hasOtherSettings(job: KubeObject, ...layers: readonly (PodSettings | undefined)[]): boolean {
  return job.metadata.annotations?.[SETTINGS_ANNOTATION] !== settingsHash(layers);
}
