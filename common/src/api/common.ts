import { z } from 'zod';
import type { NamespacedMeta, ObjectMeta } from '../kube/types.ts';

/**
 * Schema building blocks shared by the kinds. Every string, list and map is bounded, because the API server estimates
 * the cost of a CEL rule from these bounds and refuses the CRD without them. Patterns must mean the same in RE2 and
 * JavaScript.
 */

/** A CEL rule of the CRD and its zod equivalent. A rule that compares with `oldSelf` has no `check`. */
export interface Rule<T> {
  readonly rule: string;
  readonly message: string;
  /** The same rule in TypeScript, so that manifests are checked without an API server. */
  readonly check?: (self: T) => boolean;
  /** Defaults to `FieldValueInvalid`. `FieldValueDuplicate` is excluded because it drops the message. */
  readonly reason?: 'FieldValueForbidden' | 'FieldValueRequired';
  /** Makes `oldSelf` a CEL optional, so that the rule also runs on create. */
  readonly optionalOldSelf?: true;
}

/**
 * Exempts a stored value from a newer rule while the value is unchanged. Kubernetes 1.32 does not ratchet rules on
 * status updates, so the rule does that itself.
 */
export function ratcheted<T>(rule: Rule<T>): Rule<T> {
  return { ...rule, rule: `${rule.rule} || (oldSelf.hasValue() && oldSelf.value() == self)`, optionalOldSelf: true };
}

/** Attaches rules to a schema: to the CRD by metadata, to zod by refinement. Attach before `.optional()` or defaults. */
export function rules<S extends z.ZodType>(schema: S, ...list: Rule<z.output<S>>[]): S {
  let checked: z.ZodType = schema;
  for (const { check, message } of list) {
    if (check !== undefined) checked = checked.refine((value) => check(value as z.output<S>), { message });
  }
  const known = (z.globalRegistry.get(schema)?.['x-kubernetes-validations'] ?? []) as object[];
  const validations = list.map(({ check: _check, ...validation }) => validation);
  return checked.meta({ 'x-kubernetes-validations': [...known, ...validations] }) as S;
}

/** Ends a remedy that recreates a resource. */
export const BEFORE_RECREATING =
  'Deleting a resource with deletionPolicy Delete destroys its keys and data; see docs/data-loss.md';

/** Forbids changing a value. The arguments name the field and the remedy. */
export function immutable<T>(field: string, remedy: string): Rule<T> {
  return { rule: 'self == oldSelf', message: `${field} cannot be changed: ${remedy}`, reason: 'FieldValueForbidden' };
}

/**
 * Escapes a field name that is a CEL reserved word. The unescaped name also resolves, but the API server's cost
 * estimate then treats the field as unbounded.
 */
export function celField(name: string): string {
  return ['namespace', 'import', 'package', 'function', 'const', 'in', 'as'].includes(name) ? `__${name}__` : name;
}

/** Builds the parent's rule for an immutable optional field: it can be neither added nor removed. */
export function neverAddedOrRemoved<T>(field: string, remedy: string): Rule<T> {
  return {
    rule: `has(self.${celField(field)}) == has(oldSelf.${celField(field)})`,
    message: `${field} can be neither added nor removed: ${remedy}`,
    reason: 'FieldValueForbidden',
  };
}

/** Marks a list as a map keyed by `keys`. The API server refuses duplicates and merges entry by entry. */
export function listMap<S extends z.ZodArray>(schema: S, ...keys: string[]): S {
  const identity = (entry: unknown) => JSON.stringify(keys.map((key) => (entry as Record<string, unknown>)[key]));
  return schema
    .refine((list) => new Set(list.map(identity)).size === list.length, {
      message: `must not hold two entries with the same ${keys.join(' and ')}`,
    })
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': keys }) as S;
}

export function listAtomic<S extends z.ZodArray>(schema: S): S {
  return schema.meta({ 'x-kubernetes-list-type': 'atomic' }) as S;
}

export function listSet<S extends z.ZodArray>(schema: S): S {
  return schema
    .refine((list) => new Set(list).size === list.length, { message: 'must not hold the same value twice' })
    .meta({ 'x-kubernetes-list-type': 'set' }) as S;
}

/** A bounded integer. Its CRD format is int64 if the range exceeds 32 bits. */
export function integer(minimum: number, maximum: number): z.ZodNumber {
  return z
    .int()
    .min(minimum)
    .max(maximum)
    .meta({ format: maximum > 2 ** 31 - 1 || minimum < -(2 ** 31) ? 'int64' : 'int32' });
}

export function text(maxLength: number, minLength = 1): z.ZodString {
  return z.string().min(minLength).max(maxLength);
}

/** A lower-case DNS label. The bound leaves room for the suffixes of child objects and the hash of a StatefulSet's pods. */
export function dnsLabel(maxLength = 63): z.ZodString {
  return text(maxLength).regex(/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/);
}

/** Longest name of a QuorumNode, TesseraNode or HsmSigner. */
export const NAME_LENGTH = 40;
/** Longest names of a Consortium and an organization. Joined by a hyphen, they form a namespace name. */
export const CONSORTIUM_NAME_LENGTH = 32;
export const ORGANIZATION_NAME_LENGTH = 30;
export const MAX_ORGANIZATIONS = 512;

export const objectName = text(253).regex(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/);
export const dataKey = text(253).regex(/^[-._a-zA-Z0-9]+$/);

export const address = text(42, 42).regex(/^0x[0-9a-fA-F]{40}$/);
export const sha256 = text(64, 64).regex(/^[0-9a-f]{64}$/);
export const enode = text(430).regex(
  /^enode:\/\/[0-9a-fA-F]{128}@[0-9a-zA-Z_.:[\]-]{1,253}:[0-9]{1,5}(\?(discport|raftport)=[0-9]{1,5}(&(discport|raftport)=[0-9]{1,5})?)?$/,
);
export const cidr = text(43).regex(/^[0-9a-fA-F.:]+\/[0-9]{1,3}$/);

const OCTET = '0*(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])';
/** Allows leading zeros and host bits, which Kubernetes accepted before 1.36. The operator normalizes both. */
const RANGE = `^(${OCTET}([.]${OCTET}){3}/0*(3[0-2]|[12]?[0-9])|[^.]*:.*/0*(12[0-8]|1[01][0-9]|[0-9]?[0-9]))$`;

/** `cidr` and `validRanges` as one pattern, for a list whose rule would exceed the API server's cost estimate. */
export const validCidr = text(43).regex(
  new RegExp(
    `^(${OCTET}([.]${OCTET}){3}/0?(3[0-2]|[0-2]?[0-9])|[0-9a-fA-F]*:[0-9a-fA-F.:]*/(12[0-8]|1[01][0-9]|0?[0-9]?[0-9]))$`,
  ),
  'must be a CIDR range such as 10.0.8.0/24 or 2001:db8::/64',
);

/** Builds a list's rule that each entry, or the `field` of each entry, is a range that Kubernetes can parse. */
export function validRanges<T>(field?: keyof T & string): Rule<T[]> {
  return ratcheted({
    rule: `self.all(entry, entry${field ? `.${field}` : ''}.matches('${RANGE}'))`,
    message:
      'must hold CIDR ranges such as 10.0.8.0/24 or 2001:db8::/64: an IPv4 range has four numbers up to 255 and a prefix length up to 32, an IPv6 range a prefix length up to 128',
    check: (self) => self.every((entry) => new RegExp(RANGE).test(String(field ? entry[field] : entry))),
  });
}

/** Matches an in-cluster Service host, `x.ns.svc`. Valid in both RE2 and JavaScript. */
const SERVICE_HOST = '[^./:]+[.][^./:]+[.]svc([.][^/:]+)?';
/** Matches a host that a NetworkPolicy can select without CIDRs: an IPv4 address or an in-cluster Service. */
const KNOWN_HOST = `([0-9]{1,3}([.][0-9]{1,3}){3}|${SERVICE_HOST})`;
const knownHost = `^${KNOWN_HOST}$`;
/** Matches an https URL with such a host. */
export const knownUrl = `^https://${KNOWN_HOST}(:[0-9]+)?(/.*)?$`;

/** Address ranges of an external server that is given by host name, which a NetworkPolicy cannot match. */
export const serverRanges = rules(listSet(z.array(cidr).min(1).max(64)), validRanges()).optional();

export const matchLabels = z.record(z.string(), text(63, 0)).meta({ maxProperties: 16 });

export const httpsUrl = text(512).regex(/^https:\/\/[^\s@/?#]+(:[0-9]{1,5})?(\/[^\s@]*)?$/);
export const date = text(10, 10).regex(/^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$/);

export const environmentSchema = rules(
  z.enum(['Production', 'Development']),
  immutable('environment', `create a new resource for another environment. ${BEFORE_RECREATING}`),
).default('Production');

export const image = text(512).regex(/^[a-z0-9][-a-zA-Z0-9._/:]*(@sha256:[0-9a-f]{64})?$/);

/**
 * Builds the rules that require a digest-pinned image outside Development. Attach them to the object that has
 * `environment` and the path `field`.
 */
export function imagePinned<T extends { environment: string }>(
  field: string,
  get: (self: T) => string | undefined,
): Rule<T>[] {
  const present = field
    .split('.')
    .map((_, index, parts) => `has(self.${parts.slice(0, index + 1).join('.')})`)
    .join(' && ');
  return [
    {
      rule: `self.environment == 'Development' || (${present})`,
      message: `${field} must be set: only environment Development has a default image; use <registry>/<name>:<tag>@sha256:<digest>`,
      check: (self) => self.environment === 'Development' || get(self) !== undefined,
      reason: 'FieldValueRequired',
    },
    {
      rule: `self.environment == 'Development' || !(${present}) || self.${field}.contains('@sha256:')`,
      message: `${field} must be pinned by digest outside environment Development: use <registry>/<name>:<tag>@sha256:<digest>`,
      check: (self) => self.environment === 'Development' || (get(self)?.includes('@sha256:') ?? true),
    },
  ];
}

export const localRef = z.strictObject({ name: objectName.describe('Name of the object, in the same namespace.') });

export const membership = {
  consortiumRef: rules(
    z.strictObject({ name: dnsLabel(CONSORTIUM_NAME_LENGTH).describe('Name of the Consortium.') }),
    immutable('consortiumRef', `delete this resource and create it in the other consortium. ${BEFORE_RECREATING}`),
  ).describe('The Consortium that this resource belongs to.'),
  organization: rules(
    dnsLabel(ORGANIZATION_NAME_LENGTH),
    immutable('organization', `create the resource in the other organization's namespace. ${BEFORE_RECREATING}`),
  ).describe('The organization that owns this resource. The Consortium must list it as hosted in this namespace.'),
  environment: environmentSchema.describe(
    'Production (default) or Development. Must match the Consortium. Development allows settings that are unsafe in production; the checklist reports them as Fail, marked as relaxed.',
  ),
};

export const deletionPolicy = z
  .enum(['Retain', 'Delete'])
  .default('Retain')
  .describe(
    'What happens to keys and volumes when this resource is deleted. Retain (default) keeps them. Delete destroys them permanently.',
  );

export const postgres = rules(
  z.strictObject({
    host: rules(text(253), {
      rule: "self.matches('^[a-zA-Z0-9]([-a-zA-Z0-9.]*[a-zA-Z0-9])?$')",
      message:
        'host must be a host name, not a connection string: port, name and user are separate fields, and the password belongs in the Secret of passwordSecretRef',
      check: (self) => /^[a-zA-Z0-9]([-a-zA-Z0-9.]*[a-zA-Z0-9])?$/.test(self),
    }).describe("Host name of the server. It must match the server's certificate (verify-full)."),
    port: integer(1, 65535).default(5432).describe('TCP port.'),
    name: text(63)
      .regex(/^[a-zA-Z_][-a-zA-Z0-9_]*$/)
      .describe('Name of the database.'),
    user: text(63)
      .regex(/^[a-zA-Z0-9_][-a-zA-Z0-9_.@+]*$/)
      .describe('Database user. A client certificate must have this user as its common name.'),
    caConfigMapRef: z
      .strictObject({
        name: objectName.describe('Name of the ConfigMap.'),
        key: dataKey.default('ca.crt').describe('Key in the ConfigMap.'),
      })
      .optional()
      .describe(
        "ConfigMap with the CA of the server's certificate, or a PEM bundle of CAs. Defaults to the organization's CA.",
      ),
    passwordSecretRef: z
      .strictObject({
        name: objectName.describe('Name of the Secret.'),
        key: dataKey.default('password').describe('Key in the Secret.'),
      })
      .optional()
      .describe('Secret with the password, in the same namespace. A trailing line break is ignored.'),
    certificate: z
      .strictObject({
        secretRef: localRef
          .optional()
          .describe(
            "kubernetes.io/tls Secret with the client certificate. If omitted, the operator issues one from the organization's CA.",
          ),
      })
      .optional()
      .describe('Authenticates by client certificate. Preferred.'),
    cidrs: serverRanges.describe(
      'CIDR ranges of a server outside the cluster, for NetworkPolicies. Required outside Development if host is neither an IP address nor a Service (`x.ns.svc`).',
    ),
    podLabels: rules(matchLabels, {
      rule: 'self.size() > 0',
      message: 'podLabels must have at least one label: an empty selector matches every pod in the namespace',
      check: (self) => Object.keys(self).length > 0,
    })
      .optional()
      .describe(
        'Labels of the database pods, if host is a Service in this cluster (`x.ns.svc`). NetworkPolicies then allow connections to these pods only. Outside Development, Tessera is not scheduled on the same Kubernetes nodes.',
      ),
  }),
  {
    rule: `!has(self.podLabels) || self.host.matches('^${SERVICE_HOST}$')`,
    message:
      'podLabels apply only to a server in this cluster: set host to <service>.<namespace>.svc, or remove podLabels',
    check: (self) => self.podLabels === undefined || new RegExp(`^${SERVICE_HOST}$`).test(self.host),
  },
  {
    rule: 'has(self.passwordSecretRef) != has(self.certificate)',
    message: 'must authenticate in exactly one way: set either certificate or passwordSecretRef',
    check: (self) => (self.passwordSecretRef !== undefined) !== (self.certificate !== undefined),
  },
);

interface WithPostgres {
  readonly environment: string;
  readonly database: { readonly postgres?: z.output<typeof postgres> | undefined };
}

/**
 * Requires CIDRs for an external database outside Development, so that its port is not open to every address. Attach it
 * to the object that has `environment` and `database.postgres`.
 */
export const databaseRanges: Rule<WithPostgres> = {
  rule: `self.environment == 'Development' || !has(self.database.postgres) || has(self.database.postgres.cidrs) || self.database.postgres.host.matches('${knownHost}')`,
  message:
    'database.postgres.cidrs must be set outside environment Development for a host outside the cluster: a NetworkPolicy cannot match a host name and would allow every address. List the address ranges of the server',
  check: ({ environment, database }) =>
    environment === 'Development' ||
    !database.postgres ||
    !isOpenToAll(database.postgres.host, database.postgres.cidrs),
  reason: 'FieldValueRequired',
};

/** Whether a NetworkPolicy would have to allow every address to reach this host name or https URL. */
export function isOpenToAll(hostOrUrl: string, cidrs: readonly string[] | undefined): boolean {
  return cidrs === undefined && !new RegExp(hostOrUrl.startsWith('https://') ? knownUrl : knownHost).test(hostOrUrl);
}

export const conditionSchema = z.object({
  type: text(316)
    .regex(/^[A-Za-z][A-Za-z0-9]*$/)
    .describe('Name of the condition, for example Ready.'),
  status: z.enum(['True', 'False', 'Unknown']).describe('Status of the condition: True, False or Unknown.'),
  observedGeneration: integer(0, Number.MAX_SAFE_INTEGER)
    .optional()
    .describe('The metadata.generation that the condition is based on.'),
  lastTransitionTime: text(64)
    .meta({ format: 'date-time' })
    .describe("Time of the last change of the condition's status."),
  reason: text(1024)
    .regex(/^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$/)
    .describe('Reason for the status, in CamelCase. See docs/runbooks.'),
  message: text(32768, 0).describe('Human-readable details, including what to do about a problem.'),
});

export type Condition = z.output<typeof conditionSchema>;

export const statusBase = {
  observedGeneration: integer(-1, Number.MAX_SAFE_INTEGER)
    .optional()
    .describe(
      'The metadata.generation that this status is based on. It is -1 until the operator has seen the resource.',
    ),
  conditions: listMap(z.array(conditionSchema).max(32), 'type')
    .optional()
    .describe('Conditions of the resource: Ready, Reconciling, Stalled and the conditions that they depend on.'),
  operatorNamespace: dnsLabel()
    .optional()
    .describe(
      'Namespace of the operator that wrote this status. The status is current while Lease quorum-operator there is renewed.',
    ),
};

export const certificateStatuses = listMap(
  z
    .array(
      z.object({
        name: text(317).describe(
          'Name of the Secret that holds the certificate, prefixed with its namespace if it is in another namespace.',
        ),
        notAfter: text(64).meta({ format: 'date-time' }).describe('Expiry time, RFC 3339.'),
        renewAt: text(64)
          .meta({ format: 'date-time' })
          .optional()
          .describe('Time of the next renewal, if the operator renews this certificate on a schedule.'),
      }),
    )
    // A Consortium lists each organization's CA, and two certificates of the operator.
    .max(MAX_ORGANIZATIONS + 2),
  'name',
)
  .optional()
  .describe('The certificates that this resource depends on.');

/** A custom resource as the API server returns it, defaults applied. */
export type Resource<Kind extends string, Spec, Status> = {
  apiVersion: string;
  kind: Kind;
  metadata: Kind extends 'Consortium' ? ObjectMeta : NamespacedMeta;
  spec: Spec;
  status?: Status;
};
