import { readFileSync } from 'node:fs';
import { z } from 'zod';

const file = z.string().startsWith('/');
const name = z.string().min(1);
const tls = z.strictObject({ caFile: file, certFile: file, keyFile: file });

export const destinationSchema = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('volume'), directory: file, claim: name }),
  z
    .strictObject({
      kind: z.literal('s3'),
      endpoint: z.url({ protocol: /^https$/ }),
      bucket: name,
      folder: name,
      region: name,
      virtualHosted: z.boolean().optional(),
      /** Folder with files accessKeyId, secretAccessKey and perhaps sessionToken. */
      credentialsDirectory: file.optional(),
      webIdentity: z
        .strictObject({
          roleArn: name,
          tokenFile: file,
          stsEndpoint: z.url({ protocol: /^https$/ }),
          sessionName: name,
        })
        .optional(),
      caFile: file.optional(),
    })
    .refine(
      ({ credentialsDirectory, webIdentity }) => (credentialsDirectory === undefined) !== (webIdentity === undefined),
      'exactly one of credentialsDirectory and webIdentity is required',
    ),
]);

/** STS of Amazon S3 is a regional service. S3-compatible servers answer STS requests at their own address. */
export function defaultStsEndpoint(s3Endpoint: string, region: string): string {
  const { hostname, origin } = new URL(s3Endpoint);
  const domain = /\.(amazonaws\.com(?:\.cn)?)$/.exec(hostname)?.[1];
  return domain === undefined ? origin : `https://sts.${region}.${domain}`;
}

/** What the backup Job does; it names files, never what is in them. */
export const backupConfigSchema = z.strictObject({
  name,
  /** RFC 3339. */
  time: z.iso.datetime(),
  backup: z.strictObject({ namespace: name, name }),
  consortium: name,
  organization: name,
  /** SHA-256 of the genesis.json of the network, hex: another one may have had its name. */
  network: name.optional(),
  recipients: z.array(z.string().startsWith('age1')).min(1),
  restoreTest: z.boolean(),
  retention: z.strictObject({ count: z.int().min(1), days: z.int().min(1).optional() }),
  destination: destinationSchema,
  /** Names of earlier backups, for credentials that may not list the bucket. */
  known: z.array(name).optional(),
  /** Mounted Secrets and ConfigMaps, each with what its manifest is besides data. */
  objects: z.array(
    z.strictObject({
      content: name,
      directory: file,
      manifest: z.looseObject({
        apiVersion: name,
        kind: z.enum(['Secret', 'ConfigMap']),
        metadata: z.looseObject({ name, namespace: name }),
      }),
    }),
  ),
  /** Custom resources as they are declared. */
  resourcesFile: file,
  /** Signers, read by any of their doors: the database (ledger tables apart) and the audit log. */
  signers: z.array(
    z.strictObject({
      name,
      url: z.url({ protocol: /^https$/ }),
      /** That the door's certificate must carry. */
      serverName: name,
      tls,
      /** 0x04…, of all keys that may have signed checkpoints. */
      publicKeys: z.array(z.string()),
      database: z.boolean(),
      audit: z.boolean(),
    }),
  ),
  /** Databases of transaction managers. */
  databases: z.array(
    z.strictObject({
      name,
      host: name,
      port: z.int(),
      database: name,
      user: name,
      caFile: file,
      certFile: file.optional(),
      keyFile: file.optional(),
      passwordFile: file.optional(),
    }),
  ),
  /** Transaction managers with an embedded database, read by their companions. */
  embedded: z.array(z.strictObject({ name, url: z.url({ protocol: /^https$/ }), serverName: name, tls })).default([]),
  logsDirectory: file.optional(),
  /** VolumeSnapshot with chain data, and what a trial of it has shown, in the words of the backup's contents. */
  snapshot: z
    .strictObject({
      name,
      node: name,
      shown: name.optional(),
      /** Why nobody has opened it, although restores are tried. */
      unopened: name.optional(),
    })
    .optional(),
  /** Chain data of a node that is stopped: geth's data directory, and a block that it had. */
  chain: z
    .strictObject({
      directory: file,
      node: name,
      block: z.int().min(0),
      /** Where the trial unpacks it for geth, and finds what geth said. */
      trialDirectory: file,
    })
    .optional(),
  /** What the proof compares with: public halves, as the network knows them. */
  expected: z.strictObject({
    nodeKeys: z.array(z.strictObject({ secret: name, address: name.optional(), enodeId: name.optional() })),
    /** Base64. */
    tesseraKeys: z.array(z.strictObject({ secret: name, publicKey: name })),
    /** SHA-256 of genesis.json, hex, or its beginning. */
    genesis: z.array(z.strictObject({ configMap: name, sha256: name })),
    /** Accounts that a token has. */
    tokens: z.array(z.strictObject({ secret: name, addresses: z.array(name) })),
  }),
  /** For the encrypted archive; on a disk. */
  spoolDirectory: file,
  /** For the databases of the restore test, in the clear: in memory. */
  scratchDirectory: file,
  /** For the identity of the restore test; in memory, and read by this pod alone. */
  proofDirectory: file,
});
export type BackupConfig = z.output<typeof backupConfigSchema>;

/** @throws Error naming each field that is missing or malformed */
export function readBackupConfig(path: string): BackupConfig {
  const parsed = backupConfigSchema.safeParse(JSON.parse(readFileSync(path, 'utf8')));
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`);
  throw new Error(`${path} is not a valid backup configuration: ${problems.join('; ')}`);
}

export type BackupStep = 'copy' | 'write' | 'unpack' | 'prove';
