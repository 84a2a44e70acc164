import { z } from 'zod';
import { GROUP } from '../base/names.ts';
import { parseQuantity } from '../kube/quantity.ts';
import {
  dataKey,
  integer,
  listAtomic,
  listMap,
  listSet,
  localRef,
  membership,
  objectName,
  type Resource,
  rules,
  sha256,
  statusBase,
  text,
} from './common.ts';
import { resources } from './container-resources.ts';
import type { KindDefinition } from './definition.ts';
import { customResources } from './kinds.ts';
import { nameRules } from './name-rules.ts';
import { pod } from './pod.ts';
import { celQuantity } from './quantity.ts';

/** Selectable backup contents. Chain data is selected by `spec.chainData`, and logs by `spec.logs`. */
export const BACKUP_CONTENTS = [
  'NodeKeys',
  'Genesis',
  'Authority',
  'TesseraKeys',
  'TesseraDatabase',
  'SignerToken',
  'SignerDatabase',
  'AuditLog',
] as const;

export type BackupContent = (typeof BACKUP_CONTENTS)[number];

const RECIPIENT = /^age1[02-9ac-hj-np-z]{58}$/;
const CRON = /^(@(hourly|daily|weekly|monthly)|[-0-9*,/]+ [-0-9*,/]+ [-0-9*,/]+ [-0-9*,/]+ [-0-9*,/]+)$/;

const recipient = rules(
  text(128),
  {
    rule: "!self.upperAscii().startsWith('AGE-SECRET-KEY-')",
    message:
      'recipients contains a private age key, which is now exposed: generate a new key pair, keep the private key outside the cluster, and list the public key (age1…, printed by age-keygen -y)',
    check: (self) => !/^AGE-SECRET-KEY-/i.test(self),
  },
  {
    rule: "self.upperAscii().startsWith('AGE-SECRET-KEY-') || self.matches('^age1[02-9ac-hj-np-z]{58}$')",
    message: 'recipients must hold age public keys: age1 and 58 characters, as age-keygen prints them',
    check: (self) => /^AGE-SECRET-KEY-/i.test(self) || RECIPIENT.test(self),
  },
);

const webIdentity = z.strictObject({
  roleArn: text(2048)
    .regex(/^arn:[^\s]+:role\/[^\s]+$/)
    .describe('ARN of the role to assume, such as `arn:aws:iam::111122223333:role/quorum-backup`.'),
  audience: text(253)
    .regex(/^[^\s]+$/)
    .default('sts.amazonaws.com')
    .describe('Audience of the ServiceAccount token.'),
  stsEndpoint: text(512)
    .regex(/^https:\/\/[a-zA-Z0-9.-]+(:[0-9]{1,5})?\/?$/)
    .optional()
    .describe(
      'HTTPS URL of STS, without a path. Defaults to AWS STS in `region` if `endpoint` is Amazon S3, and to `endpoint` otherwise.',
    ),
});

const s3Fields = z.strictObject({
  endpoint: rules(
    text(512),
    {
      rule: "self.startsWith('https://')",
      message:
        'endpoint must begin with https://: backups are sent only over TLS. For a server with a private CA, set caBundle',
      check: (self) => self.startsWith('https://'),
    },
    {
      rule: "!self.startsWith('https://') || self.matches('^https://[a-zA-Z0-9.-]+(:[0-9]{1,5})?/?$')",
      message: 'endpoint must be a URL without a path: bucket and prefix are separate fields',
      check: (self) => !self.startsWith('https://') || /^https:\/\/[a-zA-Z0-9.-]+(:[0-9]{1,5})?\/?$/.test(self),
    },
  ).describe('HTTPS URL of Amazon S3 or an S3-compatible server, without the bucket.'),
  bucket: text(63)
    .regex(/^[a-z0-9][-a-z0-9.]*[a-z0-9]$/)
    .describe('Name of the bucket, which must exist.'),
  prefix: text(256)
    .regex(/^[-a-zA-Z0-9_.]+(\/[-a-zA-Z0-9_.]+)*$/)
    .optional()
    .describe('Key prefix in the bucket. The names of the Consortium and the organization are appended to it.'),
  region: text(64)
    .regex(/^[-a-z0-9]+$/)
    .default('us-east-1')
    .describe('Region that requests are signed for.'),
  addressing: z
    .enum(['Path', 'VirtualHosted'])
    .optional()
    .describe('Path, the default, requests `https://HOST/BUCKET`. VirtualHosted requests `https://BUCKET.HOST`.'),
  credentialsSecretRef: localRef
    .optional()
    .describe('Secret with keys `accessKeyId`, `secretAccessKey` and optionally `sessionToken`; mounted as files.'),
  webIdentity: webIdentity
    .optional()
    .describe(
      'Gets temporary credentials from STS with a token of ServiceAccount `<name>.backup-token`, which the operator creates. Replaces `credentialsSecretRef`.',
    ),
  caBundle: z
    .strictObject({
      configMapName: objectName.describe('Name of the ConfigMap.'),
      key: dataKey.default('ca.crt').describe('Key in the ConfigMap.'),
    })
    .optional()
    .describe('ConfigMap with the CA certificates of the S3 and STS servers. Defaults to the public CAs.'),
});

const s3 = rules(s3Fields, {
  rule: 'has(self.credentialsSecretRef) != has(self.webIdentity)',
  message: 's3 must have exactly one of credentialsSecretRef (access keys) and webIdentity (a role)',
  check: (self) => (self.credentialsSecretRef !== undefined) !== (self.webIdentity !== undefined),
});

const destination = rules(
  z.strictObject({
    volume: z
      .strictObject({
        claimName: objectName.describe('Name of the PersistentVolumeClaim, in the same namespace.'),
      })
      .optional()
      .describe('A PersistentVolumeClaim. Use storage that survives the loss of the cluster.'),
    s3: s3.optional().describe('A bucket of an S3-compatible server.'),
  }),
  {
    rule: 'has(self.volume) != has(self.s3)',
    message: 'destination must be exactly one of volume and s3: create another QuorumBackup for a second destination',
    check: (self) => (self.volume !== undefined) !== (self.s3 !== undefined),
  },
).describe('Where backups are stored. A QuorumBackup deletes only files that it wrote.');

const schedule = rules(text(100), {
  rule: "self.matches('^(@(hourly|daily|weekly|monthly)|[-0-9*,/]+ [-0-9*,/]+ [-0-9*,/]+ [-0-9*,/]+ [-0-9*,/]+)$')",
  message:
    'schedule must have five fields (minute hour day month weekday) of digits, *, -, / and commas, or be @hourly, @daily, @weekly or @monthly; "0 3 * * *" runs daily at 03:00 UTC',
  check: (self) => CRON.test(self),
});

export const quorumBackupSpec = z.strictObject({
  ...membership,
  schedule: schedule
    .optional()
    .describe(
      'Cron schedule with five fields, in UTC. If omitted, one backup is taken, and further backups only on request.',
    ),
  recipients: listSet(z.array(recipient).min(1).max(16)).describe(
    'age public keys that backups are encrypted to. Any one of the matching identities (private keys) decrypts a backup. Keep the identities outside the cluster.',
  ),
  destination,
  retention: z
    .strictObject({
      count: integer(1, 1000)
        .default(14)
        .describe('Minimum number of verified backups to keep. If restoreTest is false, unverified backups count too.'),
      days: integer(1, 36_500).optional().describe('Backups younger than this number of days are always kept.'),
    })
    .prefault({})
    .describe('Retention policy. The last verified backup is never deleted.'),
  contents: listSet(z.array(z.enum(BACKUP_CONTENTS)).min(1).max(BACKUP_CONTENTS.length))
    .optional()
    .describe('What to back up. Defaults to everything that the organization has.'),
  chainData: z
    .strictObject({
      nodeRef: localRef.describe('The QuorumNode whose chain data is copied. Prefer a member to a validator.'),
      method: z
        .enum(['VolumeSnapshot', 'ColdCopy'])
        .default('VolumeSnapshot')
        .describe(
          'VolumeSnapshot takes a CSI snapshot while the node keeps running. ColdCopy stops the node, copies its volume into the archive and starts the node again. A cold copy waits for the rollout lock.',
        ),
      volumeSnapshotClassName: objectName
        .optional()
        .describe('VolumeSnapshotClass to use. Defaults to the default class of the CSI driver.'),
    })
    .optional()
    .describe('Backs up chain data. If omitted, a restored node syncs the chain from its peers.'),
  logs: z
    .strictObject({
      claimName: objectName.describe(
        'PersistentVolumeClaim with the exported logs (docs/logging.md), in the same namespace.',
      ),
    })
    .optional()
    .describe('Exported logs to include in the backup.'),
  restoreTest: z
    .boolean()
    .default(true)
    .describe(
      'Runs a restore test, which reads each backup back, decrypts it and checks its contents. If false, no backup is marked as verified.',
    ),
  pod: pod('all Jobs of this backup'),
  resources: resources({
    rule: `!has(self.limits) || !has(self.limits.memory) || ${celQuantity('self.limits.memory')}.compareTo(quantity('1Gi')) >= 0`,
    message:
      'limits.memory must be at least 1Gi: the restore test needs 768Mi plus the size of the largest database, which it loads into memory',
    check: ({ limits }) => limits?.memory === undefined || parseQuantity(limits.memory)! >= parseQuantity('1Gi')!,
  }).describe(
    'CPU and memory of each container of the Job. The restore test loads one database at a time into memory, so the largest must fit in limits.memory minus 768Mi. The limit defaults to 2Gi, or 1536Mi in Development.',
  ),
  suspend: z.boolean().default(false).describe('Suspends new backups while true. Existing backups are kept.'),
});

const backupStatus = z.object({
  name: text(128).describe('Name of the backup, as used by kubectl quorum restore.'),
  time: text(64).meta({ format: 'date-time' }).describe('Time of the backup.'),
  size: integer(0, Number.MAX_SAFE_INTEGER).describe('Size of the encrypted archive in bytes.'),
  sha256: sha256.describe('SHA-256 of the encrypted archive.'),
  restoreTriedAt: text(64).meta({ format: 'date-time' }).optional().describe('Time of the restore test.'),
  verified: z.boolean().describe('Whether the restore test verified the contents.'),
  untried: text(1024)
    .optional()
    .describe('Contents that the restore test could not check, and why. If set, the backup is not verified.'),
  contents: listAtomic(z.array(text(64)).max(32)).describe('Contents of the backup.'),
});

export const quorumBackupStatus = z.object({
  ...statusBase,
  lastBackup: backupStatus.optional().describe('The last backup that was written.'),
  lastVerified: backupStatus.optional().describe('The last backup that passed the restore test.'),
  running: z
    .object({
      name: text(128).describe('Name of the backup.'),
      since: text(64).meta({ format: 'date-time' }).describe('Start time of the backup.'),
    })
    .optional()
    .describe('The backup in progress.'),
  lastFailure: z
    .object({
      name: text(128).describe('Name of the backup that failed.'),
      time: text(64).meta({ format: 'date-time' }).describe('Time of the failure.'),
      reason: text(64).describe('Reason for the failure, in CamelCase.'),
      message: text(2048).describe('Human-readable details of the failure.'),
      times: integer(1, Number.MAX_SAFE_INTEGER)
        .optional()
        .describe('Number of consecutive failures. The retry delay doubles with each failure.'),
    })
    .optional()
    .describe('The last failure. Cleared when a backup succeeds.'),
  nextSchedule: text(64).meta({ format: 'date-time' }).optional().describe('Time of the next scheduled backup.'),
  requestHandled: text(128).optional().describe('The last on-demand backup request that the operator handled.'),
  kept: listMap(
    z
      .array(
        z.object({
          name: text(128).describe('Name of the backup.'),
          verified: z.boolean().describe('Whether the backup passed the restore test.'),
        }),
      )
      .max(256),
    'name',
  )
    .optional()
    .describe('Backups at the destination, newest first. At most 30 are listed.'),
  keptCount: integer(0, Number.MAX_SAFE_INTEGER)
    .optional()
    .describe('Number of backups at the destination, when `kept` does not name them all.'),
  retentionFailure: text(1024)
    .optional()
    .describe('Why old backups could not be listed or deleted after the last backup.'),
  snapshot: text(253).optional().describe('VolumeSnapshot of the last backup.'),
  snapshotAwaited: text(253)
    .optional()
    .describe('VolumeSnapshot for the next backup. The backup starts when the snapshot is ready.'),
  copy: z
    .object({
      node: objectName.describe('The QuorumNode to keep stopped until its chain data is copied.'),
      name: text(128).describe('Name of the backup that takes the copy.'),
      since: text(64).meta({ format: 'date-time' }).describe('Time at which the copy was requested.'),
      block: integer(0, Number.MAX_SAFE_INTEGER).describe(
        'Number of a block that the node had. The restore test requests this block from geth.',
      ),
    })
    .optional()
    .describe('The pending or running cold copy. The node starts again when this field is cleared.'),
});

export type QuorumBackupSpec = z.output<typeof quorumBackupSpec>;
export type QuorumBackupStatus = z.output<typeof quorumBackupStatus>;
export type QuorumBackup = Resource<'QuorumBackup', QuorumBackupSpec, QuorumBackupStatus>;

export const quorumBackupDefinition: KindDefinition = {
  resource: customResources.QuorumBackup,
  shortName: 'qb',
  description:
    "A QuorumBackup writes encrypted backups of an organization's keys, databases and audit log to a volume or bucket, once or on a schedule. It verifies each backup with a restore test.",
  spec: quorumBackupSpec,
  status: quorumBackupStatus,
  rules: nameRules.QuorumBackup,
  columns: [
    { name: 'Schedule', type: 'string', jsonPath: '.spec.schedule', description: 'Cron schedule, in UTC.' },
    { name: 'Last', type: 'date', jsonPath: '.status.lastBackup.time', description: 'Age of the last backup.' },
    {
      name: 'Verified',
      type: 'boolean',
      jsonPath: '.status.lastBackup.verified',
      description: 'Whether the backup passed the restore test.',
    },
    {
      name: 'Next',
      type: 'string',
      jsonPath: '.status.nextSchedule',
      description: 'Time of the next scheduled backup.',
      priority: 1,
    },
  ],
};

/** Setting this annotation to a new value requests an immediate backup. */
export const REQUEST_ANNOTATION = `${GROUP}/backup-requested`;

/** Annotation of a Secret that `kubectl quorum restore` created. Its value is the backup's name. */
export const RESTORED_FROM = `${GROUP}/restored-from`;

/** Allows the first backup although a restore is unfinished. Its value is the QuorumBackup's name. */
export const CONFIRM_FIRST_BACKUP = `${GROUP}/confirm-first-backup`;

/** Condition that reports the load of a backup into the database of an HsmSigner with `spec.database.restore`. */
export const DATABASE_LOADED = 'DatabaseLoaded';
