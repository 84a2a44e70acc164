/**
 * Schema of `spec.pod` and the chart's `podDefaults`. Values that the API server would refuse in a pod are refused
 * early, when the resource is written.
 */
import { z } from 'zod';
import { integer, listAtomic, listMap, localRef, type Rule, rules, text } from './common.ts';

const NAME = '[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?';
const SUBDOMAIN = '[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*';
const KEY = `(${SUBDOMAIN}/)?${NAME}`;
const KEY_LENGTH = 317;

/** Labels by which Services, NetworkPolicies, controllers and network plugins identify a pod. `*` matches any text. */
export const RESERVED_LABELS: readonly string[] = [
  'quorum-operator.io/*',
  'app.kubernetes.io/name',
  'app.kubernetes.io/instance',
  'app.kubernetes.io/managed-by',
  'pod-template-hash',
  'controller-revision-hash',
  'controller-uid',
  'job-name',
  'apps.kubernetes.io/*',
  'batch.kubernetes.io/*',
  'cnpg.io/*',
  'statefulset.kubernetes.io/*',
  'io.cilium.*',
  'io.kubernetes.pod.*',
  'projectcalico.org/*',
];

/** Annotations that change a pod's confinement, or give it a network or address that NetworkPolicies do not cover. */
export const RESERVED_ANNOTATIONS: readonly string[] = [
  'quorum-operator.io/*',
  'kubernetes.io/config.*',
  '*.security.alpha.kubernetes.io/*',
  '*.security.beta.kubernetes.io/*',
  'openshift.io/*scc',
  'io.kubernetes.cri*',
  '*cni.cncf.io/*',
  '*multus-cni.io/*',
  'k8s.ovn.org/*',
  'networking.gke.io/*interface*',
  'cni.projectcalico.org/allowedSourcePrefixes',
  'cni.projectcalico.org/ipAddrsNoIpam',
  '*cilium.io/*',
  'io.cilium.*',
];

/** Builds a pattern for RE2 and JavaScript that matches a list of reserved keys. */
export function reservedPattern(keys: readonly string[]): string {
  return `^(${keys.map((key) => key.replaceAll('.', '[.]').replaceAll('*', '.*')).join('|')})$`;
}

type Strings = Record<string, string>;

const validKeys: Rule<Strings> = {
  rule: `self.all(key, key.size() <= ${KEY_LENGTH} && key.matches('^${KEY}$'))`,
  message:
    'keys must be Kubernetes label keys, such as team or example.com/team: at most 63 letters, digits, "-", "_" and "." after an optional DNS prefix',
  check: (self) => Object.keys(self).every((key) => key.length <= KEY_LENGTH && new RegExp(`^${KEY}$`).test(key)),
};

export function notReserved(keys: readonly string[], why: string): Rule<Strings> {
  const pattern = reservedPattern(keys);
  return {
    rule: `self.all(key, !key.matches('${pattern}'))`,
    message: `must not set a reserved key, because ${why}. Remove any of: ${keys.join(', ')}`,
    check: (self) => !Object.keys(self).some((key) => new RegExp(pattern).test(key)),
    reason: 'FieldValueForbidden',
  };
}

export const labelKey = text(KEY_LENGTH).regex(new RegExp(`^${KEY}$`));
export const labelValue = text(63, 0).regex(new RegExp(`^(${NAME})?$`));

export function stringMap(value: z.ZodString, ...more: Rule<Strings>[]): z.ZodRecord<z.ZodString, z.ZodString> {
  return rules(z.record(z.string(), value), validKeys, ...more).meta({ maxProperties: 64 });
}

const toleration = rules(
  z.strictObject({
    key: text(KEY_LENGTH, 0)
      .regex(new RegExp(`^(${KEY})?$`))
      .optional()
      .describe('Key of the taint. Empty matches every taint.'),
    operator: z.enum(['Equal', 'Exists']).optional().describe('Equal (default) compares the value; Exists does not.'),
    value: labelValue.optional().describe('Value of the taint.'),
    effect: z
      .enum(['', 'NoSchedule', 'PreferNoSchedule', 'NoExecute'])
      .optional()
      .describe('Effect of the taint. Empty matches every effect.'),
    tolerationSeconds: integer(0, Number.MAX_SAFE_INTEGER)
      .optional()
      .describe('Seconds that the pod stays on a Kubernetes node with a NoExecute taint. Unlimited when absent.'),
  }),
  {
    rule: "has(self.operator) && self.operator == 'Exists' ? !has(self.value) || self.value == '' : has(self.key) && self.key != ''",
    message: 'must have either operator Exists and no value, or a key',
    check: (self) => (self.operator === 'Exists' ? !self.value : Boolean(self.key)),
  },
  {
    rule: "!has(self.tolerationSeconds) || (has(self.effect) && self.effect == 'NoExecute')",
    message: 'tolerationSeconds requires effect NoExecute',
    check: (self) => self.tolerationSeconds === undefined || self.effect === 'NoExecute',
  },
);

const requirement = rules(
  z.strictObject({
    key: labelKey.describe('Label key.'),
    operator: z.enum(['In', 'NotIn', 'Exists', 'DoesNotExist']).describe('How the label is compared.'),
    values: listAtomic(z.array(labelValue).max(32)).optional().describe('Label values, for In and NotIn.'),
  }),
  {
    rule: "(self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)",
    message: 'values must be given exactly when operator is In or NotIn',
    check: (self) => ['In', 'NotIn'].includes(self.operator) === Boolean(self.values?.length),
  },
);

const inclusionPolicy = z.enum(['Honor', 'Ignore']).optional();

const spreadConstraint = rules(
  z.strictObject({
    topologyKey: labelKey.describe('Label of Kubernetes nodes whose values are the domains.'),
    maxSkew: integer(1, 2 ** 31 - 1).describe('Largest permitted difference in matching pods between domains.'),
    whenUnsatisfiable: z
      .enum(['DoNotSchedule', 'ScheduleAnyway'])
      .describe('Whether the constraint is required or preferred.'),
    labelSelector: z
      .strictObject({
        matchLabels: stringMap(labelValue).optional().describe('Labels that the pods have.'),
        matchExpressions: listAtomic(z.array(requirement).max(16)).optional().describe('Requirements on their labels.'),
      })
      .optional()
      .describe('Pods to count. Defaults to the pods of the same component and role in the namespace.'),
    matchLabelKeys: listAtomic(z.array(labelKey).max(16))
      .optional()
      .describe("Counts only pods that share the new pod's values of these labels."),
    minDomains: integer(1, 2 ** 31 - 1)
      .optional()
      .describe('Minimum number of eligible domains.'),
    nodeAffinityPolicy: inclusionPolicy.describe('Whether node affinity and nodeSelector limit the domains.'),
    nodeTaintsPolicy: inclusionPolicy.describe('Whether taints limit the domains.'),
  }),
  {
    rule: "!has(self.minDomains) || self.whenUnsatisfiable == 'DoNotSchedule'",
    message: 'minDomains requires whenUnsatisfiable DoNotSchedule',
    check: (self) => self.minDomains === undefined || self.whenUnsatisfiable === 'DoNotSchedule',
  },
);

export const podSettings = z.strictObject({
  labels: stringMap(labelValue, notReserved(RESERVED_LABELS, 'controllers and NetworkPolicies identify pods by it'))
    .optional()
    .describe('Additional pod labels. Keys that controllers and NetworkPolicies select by are refused.'),
  annotations: stringMap(
    text(16384, 0),
    notReserved(RESERVED_ANNOTATIONS, "it would change the pod's confinement or network"),
  )
    .optional()
    .describe("Additional pod annotations. Keys that change the pod's confinement or network are refused."),
  nodeSelector: stringMap(labelValue)
    .optional()
    .describe('Labels that the Kubernetes node must have. Jurisdictions and anti-affinity still apply.'),
  tolerations: listAtomic(z.array(toleration).max(32))
    .optional()
    .describe('Taints that the pods tolerate, in addition to the defaults.'),
  topologySpreadConstraints: listMap(z.array(spreadConstraint).max(8), 'topologyKey', 'whenUnsatisfiable')
    .optional()
    .describe('How pods are spread within the namespace. Replaces the defaults with the same topologyKey.'),
  priorityClassName: text(253, 0)
    .regex(new RegExp(`^(${SUBDOMAIN})?$`))
    .optional()
    .describe('PriorityClass of the pods. An empty string removes the default.'),
  imagePullSecrets: listAtomic(z.array(localRef).max(16))
    .optional()
    .describe("Image pull Secrets in the pod's namespace, in addition to the defaults."),
});

export type PodSettings = z.output<typeof podSettings>;

/** Schema of `spec.pod`. `pods` names the affected pods in the field's description. */
export function pod(pods: string): z.ZodOptional<typeof podSettings> {
  return podSettings.optional().describe(`Settings of ${pods}, merged over the Helm value podDefaults.`);
}
