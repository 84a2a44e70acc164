import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import type { KubeObject, ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';

/**
 * Whether the live object already contains everything in `desired`, so that no write is needed. Ignores API server
 * defaults and fields of other managers. A desired field that is missing or changed is a difference.
 */
export function matchesDesired(desired: KubeObject, live: KubeObject): boolean {
  if (desired.kind !== live.kind || desired.apiVersion !== live.apiVersion) {
    return false;
  }
  const rules: Rules = { kind: desired.kind };
  const {
    metadata,
    status: _,
    ...rest
  }: ResourceWithStatus = desired.kind === 'Secret' ? withEncodedStrings(desired as Secret) : desired;
  const { labels, annotations, ownerReferences, finalizers } = metadata;
  return (
    within({ labels, annotations, ownerReferences, finalizers }, live.metadata, 'metadata', rules) &&
    within(rest, live, '', rules)
  );
}

interface Rules {
  kind: string;
}

/** Maps that Kubernetes treats as atomic, so extra keys are a difference. */
const ATOMIC_MAPS = new Set([
  'podSelector',
  'namespaceSelector',
  'selector',
  'labelSelector',
  'matchLabels',
  'nodeSelector',
  'roleRef',
]);

/** Merge keys of the lists in which other managers may own items. All other lists are atomic. */
const LIST_KEYS: Record<string, readonly string[]> = {
  containers: ['name'],
  initContainers: ['name'],
  ephemeralContainers: ['name'],
  env: ['name'],
  volumes: ['name'],
  volumeMounts: ['mountPath'],
  volumeDevices: ['devicePath'],
  imagePullSecrets: ['name'],
  hostAliases: ['ip'],
  ownerReferences: ['uid'],
  topologySpreadConstraints: ['topologyKey', 'whenUnsatisfiable'],
  resourceClaims: ['name'],
};

/** Fields that hold a quantity or a map of quantities. Compared by value: "1000m", "1" and 1 are equal. */
const QUANTITIES = new Set([
  'requests',
  'limits',
  'hard',
  'capacity',
  'default',
  'defaultRequest',
  'max',
  'min',
  'maxLimitRequestRatio',
  'sizeLimit',
  'divisor',
]);

/** Fields that the API server omits when they are false or 0. For other fields, false differs from absent. */
const DROPPED_WHEN_ZERO = new Set([
  'hostNetwork',
  'hostPID',
  'hostIPC',
  'stdin',
  'stdinOnce',
  'tty',
  'publishNotReadyAddresses',
  'readOnly',
  'paused',
  'minReadySeconds',
  'allowPrivilegedPorts',
]);

/** Fields for which an empty string differs from absent. */
const KEPT_WHEN_EMPTY = new Set(['storageClassName']);

function within(desired: unknown, live: unknown, field: string, rules: Rules): boolean {
  if (live === undefined || live === null) {
    return isOmittedByServer(desired, field);
  }
  if (desired === undefined || desired === null) {
    return true;
  }
  if (Array.isArray(desired)) {
    return Array.isArray(live) && listWithin(desired, live, field, rules);
  }
  if (typeof desired === 'object') {
    return isMap(live) && mapWithin(desired as Record<string, unknown>, live, field, rules);
  }
  return desired === live || (QUANTITIES.has(field) && sameQuantity(desired, live));
}

/** Whether the API server omits this value, so that a missing live field matches it. */
function isOmittedByServer(desired: unknown, field: string): boolean {
  if (desired === undefined || desired === null) {
    return true;
  }
  if (desired === '') {
    return !KEPT_WHEN_EMPTY.has(field);
  }
  if (desired === false || desired === 0) {
    return DROPPED_WHEN_ZERO.has(field);
  }
  if (Array.isArray(desired)) {
    return desired.length === 0;
  }
  return (
    isMap(desired) &&
    !ATOMIC_MAPS.has(field) &&
    Object.entries(desired).every(([name, value]) => isOmittedByServer(value, name))
  );
}

function mapWithin(
  desired: Record<string, unknown>,
  live: Record<string, unknown>,
  field: string,
  rules: Rules,
): boolean {
  // Every value in a map of quantities is a quantity, whatever its key.
  const nameFor = (name: string) => (QUANTITIES.has(field) ? field : name);
  if (ATOMIC_MAPS.has(field) && Object.keys(live).some((name) => desired[name] === undefined)) {
    return isDefaulted(field, desired, live);
  }
  return Object.entries(desired).every(([name, value]) => within(value, live[name], nameFor(name), rules));
}

/** The only default that the API server adds to an atomic map is `roleRef.apiGroup`. */
function isDefaulted(field: string, desired: Record<string, unknown>, live: Record<string, unknown>): boolean {
  return field === 'roleRef' && desired.kind === live.kind && desired.name === live.name;
}

function listWithin(desired: unknown[], live: unknown[], field: string, rules: Rules): boolean {
  if (field === 'finalizers') {
    return desired.every((item) => live.includes(item));
  }
  const keys = listKeys(desired, field, rules);
  if (keys === undefined) {
    return (
      desired.length === live.length &&
      desired.every((item, index) => within(item, live[index], elementOf(field), rules))
    );
  }
  return desired.every((item) => {
    const liveItem = live.find((candidate) => keys.every((key) => keyValue(item, key) === keyValue(candidate, key)));
    return liveItem !== undefined && within(item, liveItem, elementOf(field), rules);
  });
}

/** A LimitRange's `limits` is a list whose items contain quantities, but are not quantities themselves. */
function elementOf(field: string): string {
  return QUANTITIES.has(field) || ATOMIC_MAPS.has(field) ? '' : field;
}

function listKeys(desired: unknown[], field: string, rules: Rules): readonly string[] | undefined {
  if (field === 'ports') {
    if (desired.some((port) => isMap(port) && port.containerPort !== undefined)) {
      return ['containerPort', 'protocol'];
    }
    return rules.kind === 'Service' ? ['port', 'protocol'] : undefined;
  }
  return rules.kind === 'NetworkPolicy' ? undefined : LIST_KEYS[field];
}

function keyValue(item: unknown, key: string): unknown {
  const value = isMap(item) ? item[key] : undefined;
  return key === 'protocol' ? (value ?? 'TCP') : value;
}

function isMap(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function sameQuantity(desired: unknown, live: unknown): boolean {
  const a = parseQuantity(desired);
  const b = parseQuantity(live);
  return a !== undefined && b !== undefined && a === b;
}

/** Converts `stringData` as the API server does: base64-encoded into `data`, overriding existing keys. */
function withEncodedStrings(secret: Secret): Secret {
  const { stringData, ...rest } = secret;
  if (stringData === undefined || stringData === null) {
    return secret;
  }
  const encoded = Object.entries(stringData).map(([name, value]) => [
    name,
    Buffer.from(value, 'utf8').toString('base64'),
  ]);
  return { ...rest, data: { ...rest.data, ...Object.fromEntries(encoded) } };
}
