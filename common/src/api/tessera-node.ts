import { z } from 'zod';
import { ports } from '../base/names.ts';
import { checklistStatus } from './checklist-report.ts';
import {
  certificateStatuses,
  databaseRanges,
  deletionPolicy,
  dnsLabel,
  image,
  imagePinned,
  integer,
  knownUrl,
  listAtomic,
  listMap,
  localRef,
  membership,
  NAME_LENGTH,
  neverAddedOrRemoved,
  objectName,
  postgres,
  type Resource,
  rules,
  statusBase,
  text,
} from './common.ts';
import { memoryLimitFrom, resources, sidecarSettings } from './container-resources.ts';
import { databaseRestore } from './database-restore.ts';
import type { KindDefinition } from './definition.ts';
import { exposure } from './exposure.ts';
import { customResources } from './kinds.ts';
import { nameRules } from './name-rules.ts';
import { pod } from './pod.ts';
import { notEmpty, onlyGrows, storage, volumeSize } from './storage.ts';
import { vault, vaultIsOpenToAll } from './tessera-vault.ts';

const sources = ['secretRef', 'hsmSealed', 'vault'] as const;

export const tesseraKeyName = rules(dnsLabel(NAME_LENGTH), {
  rule: "!self.matches('-g[0-9]+$')",
  message: 'name must not end in -g and a number: that suffix is reserved for rotated keys',
  check: (self) => !/-g[0-9]+$/.test(self),
}).describe('Name of the key. The first key of the list is the default sender.');

const key = rules(
  z.strictObject({
    name: tesseraKeyName,
    secretRef: z
      .strictObject({
        name: objectName.describe(
          "Name of the Secret. `privateKey` is Tessera's unlocked `.key` file or the key in base64; `publicKey` is the `.pub` file.",
        ),
        generate: z.boolean().default(false).describe('Generates the key once if the Secret does not exist.'),
      })
      .optional()
      .describe('A key stored unencrypted in a Secret. Development only.'),
    hsmSealed: z
      .strictObject({
        signerRef: localRef.describe('HsmSigner whose service token decrypts the key.'),
        secretRef: localRef
          .optional()
          .describe(
            'Secret that holds the sealed key. It is created once if it does not exist. Defaults to `<this resource>-<key>-sealed`.',
          ),
      })
      .optional()
      .describe("A key that is encrypted by the organization's HSM and decrypted only into memory."),
    vault: vault.optional().describe('A key in a vault. Tessera reads it at startup.'),
  }),
  {
    rule: '[has(self.secretRef), has(self.hsmSealed), has(self.vault)].filter(source, source).size() == 1',
    message: 'must have exactly one source: set one of secretRef, hsmSealed and vault',
    check: (self) => sources.filter((source) => self[source] !== undefined).length === 1,
  },
);

const databases = ['embedded', 'postgres', 'clusterRef'] as const;

const database = rules(
  z.strictObject({
    embedded: z.strictObject({}).optional().describe("H2 on the node's volume. Development only."),
    postgres: postgres.optional().describe('An existing Postgres server. Connections use TLS with verify-full.'),
    clusterRef: z
      .strictObject({
        name: dnsLabel(50).describe('Name of the Cluster, in the same namespace.'),
        database: text(63)
          .regex(/^[a-zA-Z_][-a-zA-Z0-9_]*$/)
          .default('app')
          .describe('Name of the database.'),
        user: text(63)
          .regex(/^[a-zA-Z_][-a-zA-Z0-9_]*$/)
          .default('app')
          .describe('Database user that owns the database.'),
        certificate: z
          .strictObject({ secretRef: localRef.describe('kubernetes.io/tls Secret that the Cluster trusts.') })
          .optional()
          .describe(
            "Authenticates with a client certificate. If omitted, the password in the Cluster's Secret is used.",
          ),
      })
      .optional()
      .describe(
        "A CloudNativePG Cluster. Tessera uses the Cluster's Service, CA and owner Secret, and connects with verify-full.",
      ),
    driver: z
      .strictObject({
        image: image.describe('Image that holds the JDBC driver and a `cp`, by digest.'),
        path: text(256)
          .regex(/^\/[-a-zA-Z0-9._/]+\.jar$/)
          .default('/driver/postgresql.jar')
          .describe('Path of the driver in the image.'),
      })
      .optional()
      .describe("Postgres' JDBC driver, which Tessera's image lacks. Optional in Development only."),
    restore: databaseRestore
      .optional()
      .describe('Loads a backup into the database, which must be empty, before Tessera first starts.'),
  }),
  {
    rule: '[has(self.embedded), has(self.postgres), has(self.clusterRef)].filter(kind, kind).size() == 1',
    message: 'must have exactly one of embedded, postgres and clusterRef',
    check: (self) => databases.filter((kind) => self[kind] !== undefined).length === 1,
  },
  neverAddedOrRemoved(
    'embedded',
    'a different database would not contain the existing payloads. Create a new TesseraNode, and keep this one while you need its payloads',
  ),
).describe('Database for private payloads.');

const specShape = z.strictObject({
  ...membership,
  image: image.optional().describe('Image of Tessera, by digest. Optional in Development only.'),
  keys: listMap(z.array(key).min(1).max(16), 'name').describe(
    "Tessera's key pairs. Keep old keys in the list so that old payloads stay readable.",
  ),
  keyRotation: z
    .strictObject({
      scheduleDays: integer(90, 3650).describe('Age of the current key, in days, at which a new key is generated.'),
    })
    .optional()
    .describe('Rotates HSM-sealed keys on a schedule. Old keys are kept for decryption.'),
  database,
  exposure: exposure(ports.tesseraPeer, 'transaction manager'),
  replicas: integer(1, 2)
    .default(1)
    .describe(
      'Number of pods. They share the database, the keys and one Service. Two replicas require database.postgres or database.clusterRef.',
    ),
  storage: storage('5Gi'),
  segment: z
    .enum(['Shared', 'Namespace'])
    .default('Shared')
    .describe(
      "Where this TesseraNode is created. Shared (default) is the organization's namespace. Namespace is <namespace>-tessera, which requires transactionManagers: Namespace in the Consortium.",
    ),
  resources: resources(memoryLimitFrom('16Mi')),
  sidecar: sidecarSettings('The Tessera sidecar (container `companion`).'),
  pod: pod('the Tessera pods'),
  deletionPolicy,
});

type Spec = z.output<typeof specShape>;
const isDevelopment = (self: Spec) => self.environment === 'Development';

export const tesseraNodeSpec = rules(
  specShape,
  ...imagePinned<z.output<typeof specShape>>('image', (self) => self.image),
  notEmpty('storage.size', '!has(self.database.embedded)', (self) => self.database.embedded && self.storage.size),
  {
    rule: "self.environment == 'Development' || !has(self.database.embedded)",
    message: 'database.embedded is allowed only in environment Development: set database.postgres with a certificate',
    check: (self) => self.environment === 'Development' || self.database.embedded === undefined,
  },
  {
    rule: "self.environment == 'Development' || self.keys.all(k, !has(k.secretRef))",
    message:
      'keys[].secretRef stores an unencrypted private key, so it is allowed only in environment Development: use hsmSealed or vault',
    check: (self) => self.environment === 'Development' || self.keys.every((k) => k.secretRef === undefined),
  },
  {
    rule: 'self.replicas == 1 || !has(self.database.embedded)',
    message: 'replicas: 2 requires a shared database: set database.postgres or database.clusterRef',
    check: (self) => self.replicas === 1 || self.database.embedded === undefined,
  },
  {
    rule: "self.environment == 'Development' || has(self.database.embedded) || has(self.database.driver)",
    message:
      "database.driver must be set outside environment Development: Tessera's image has no driver for Postgres; set an image that contains one, pinned by digest",
    check: (self) => isDevelopment(self) || self.database.embedded !== undefined || self.database.driver !== undefined,
  },
  {
    rule: "self.environment == 'Development' || !has(self.database.driver) || self.database.driver.image.contains('@sha256:')",
    message:
      'database.driver.image must be pinned by digest outside environment Development: use <registry>/<name>:<tag>@sha256:<digest>',
    check: (self) => isDevelopment(self) || (self.database.driver?.image.includes('@sha256:') ?? true),
  },
  databaseRanges,
  {
    rule: `self.environment == 'Development' || self.keys.all(k, !has(k.vault) || has(k.vault.cidrs) || (has(k.vault.hashicorp) ? k.vault.hashicorp.url : has(k.vault.azure) ? k.vault.azure.url : k.vault.aws.endpoint).matches('${knownUrl}'))`,
    message:
      'keys[].vault.cidrs must be set outside environment Development for a vault outside the cluster: a NetworkPolicy cannot match a host name and would allow every address. List the address ranges of the vault',
    check: (self) => isDevelopment(self) || !self.keys.some(({ vault: of }) => of && vaultIsOpenToAll(of)),
    reason: 'FieldValueRequired',
  },
);

/** Maximum number of keys of one TesseraNode, including rotated keys. */
export const MAX_KEYS = 32;

/** State of a boolean option of the running JVM. */
const flagState = z.enum(['on', 'off', 'unsaid']);

const keyStatus = z.object({
  name: text(64).describe(
    'Name of the key. A key created by rotation has the name from spec.keys, followed by `-g` and a number.',
  ),
  publicKey: text(64).describe('Public key, base64.'),
  source: z.enum(['secretRef', 'hsmSealed', 'vault']).describe('Source of the key.'),
  secretName: text(253)
    .optional()
    .describe('Secret that holds the key. With hsmSealed, the Secret contains only ciphertext.'),
  createdAt: text(64)
    .meta({ format: 'date-time' })
    .optional()
    .describe('Creation time of the key, RFC 3339. For a vault key, the time at which the operator first saw it.'),
  current: z.boolean().describe('Whether the key is used for new payloads. Other keys only decrypt.'),
});

export const tesseraNodeStatus = z.object({
  ...statusBase,
  volumeSize,
  checklist: checklistStatus,
  certificates: certificateStatuses,
  url: text(512).optional().describe('URL at which other Tessera nodes reach this one.'),
  publicKeys: listAtomic(z.array(text(64)).max(MAX_KEYS))
    .optional()
    .describe(
      'Public keys, base64. Current keys come first, in the order of spec.keys, followed by keys that only decrypt.',
    ),
  keys: listMap(z.array(keyStatus).max(2 * MAX_KEYS), 'name')
    .optional()
    .describe('All current and former keys of this TesseraNode.'),
  peers: z
    .object({
      reachable: listAtomic(z.array(text(512)).max(256)).describe('Names of the reachable peers.'),
      unreachable: listAtomic(z.array(text(512)).max(256)).describe('Names of the unreachable peers.'),
    })
    .optional()
    .describe("Reachability of the consortium's other Tessera nodes from this one."),
  database: z
    .object({
      kind: z.enum(['Embedded', 'Postgres', 'CloudNativePG']).describe('Type of the database.'),
      host: text(253).optional().describe('Host name of the server.'),
      authentication: z
        .enum(['Password', 'Certificate'])
        .optional()
        .describe('How Tessera authenticates: with an encrypted password or a client certificate.'),
      reachable: z.boolean().optional().describe('Whether the database responded to a recent check.'),
      message: text(1024).optional().describe('Why the database is unreachable.'),
      id: text(128).optional().describe("Identity of this TesseraNode's database. Tessera serves from no other."),
      state: z
        .enum(['Serving', 'Missing'])
        .optional()
        .describe(
          "What Tessera last found: this TesseraNode's database (Serving), or another or an empty one (Missing).",
        ),
    })
    .optional()
    .describe('The database in use.'),
  jvm: z
    .object({
      runtime: z
        .enum(['java', 'other', 'absent'])
        .describe('Type of the running process. `other` is not a JVM, so it provides no evidence about JVM settings.'),
      dumpsOff: z.boolean().describe('Whether both core dumps and heap dumps are disabled.'),
      heapOpenedBy: listAtomic(z.array(text(128)).max(32))
        .optional()
        .describe('Options of the running process that allow its heap to be dumped or read. Absent if there are none.'),
      coreLimitZero: z.boolean().optional().describe('RLIMIT_CORE of the running process is 0.'),
      coreFilterZero: z.boolean().optional().describe('coredump_filter of the running process is 0.'),
      heapDumpOnOutOfMemory: flagState.describe('HeapDumpOnOutOfMemoryError.'),
      coreDumpOnCrash: flagState.describe('CreateCoredumpOnCrash.'),
      attachDisabled: flagState.describe(
        'DisableAttachMechanism, which prevents tools from attaching to request a heap dump.',
      ),
      perfData: flagState.describe('UsePerfData, which writes statistics about the process to a file.'),
    })
    .optional()
    .describe('Dump settings, as read from the running process.'),
  version: text(64).optional().describe('Version that the running Tessera reports.'),
  replicas: integer(0, 2).optional().describe('Pods that are Ready.'),
  image: text(512).optional().describe('Image of the running Tessera.'),
  digest: text(128).optional().describe('Digest of the running image.'),
  baseline: z
    .object({
      images: listAtomic(z.array(text(1024)).max(32)).describe('Images of the pods.'),
      healthy: z.boolean().describe('Whether the pods were Ready when they last ran these images.'),
    })
    .optional()
    .describe('The state before the latest image change. It shows whether a failure came with the new images.'),
});

export type TesseraNodeSpec = z.output<typeof tesseraNodeSpec>;
export type TesseraNodeStatus = z.output<typeof tesseraNodeStatus>;
export type TesseraNode = Resource<'TesseraNode', TesseraNodeSpec, TesseraNodeStatus>;

export const tesseraNodeDefinition: KindDefinition = {
  resource: customResources.TesseraNode,
  shortName: 'tn',
  description:
    'A TesseraNode is one Tessera private transaction manager with its keys and database. It has its own pods and NetworkPolicies.',
  spec: tesseraNodeSpec,
  status: tesseraNodeStatus,
  rules: [
    ...nameRules.TesseraNode,
    onlyGrows('spec'),
    {
      rule: '!has(self.spec.database.restore) || has(oldSelf.spec.database.restore) || !has(oldSelf.status) || !has(oldSelf.status.baseline)',
      message:
        'database.restore cannot be added after Tessera has started: follow "Tessera\'s database is lost" in docs/RESTORE.md',
    },
  ],
  columns: [
    {
      name: 'Key',
      type: 'string',
      jsonPath: '.status.publicKeys[0]',
      description: 'Public key of the default sender.',
    },
    {
      name: 'Url',
      type: 'string',
      jsonPath: '.status.url',
      description: 'URL at which other Tessera nodes reach this one.',
      priority: 1,
    },
  ],
};
