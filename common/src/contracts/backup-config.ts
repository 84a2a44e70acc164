import { z } from 'zod';
import { file, readConfigFile } from './config-file.ts';

const name = z.string().min(1);
const tls = z.strictObject({ caFile: file, certFile: file, keyFile: file });

const tesseraPostgres = z.strictObject({
  name,
  host: name,
  port: z.int(),
  database: name,
  user: name,
  caFile: file,
  certFile: file.optional(),
  keyFile: file.optional(),
  passwordFile: file.optional(),
});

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
      /** Directory with the files accessKeyId, secretAccessKey and optionally sessionToken. */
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

/** Amazon S3 uses the regional STS endpoint. S3-compatible servers serve STS at their own address. */
export function defaultStsEndpoint(s3Endpoint: string, region: string): string {
  const { hostname, origin } = new URL(s3Endpoint);
  const domain = /\.(amazonaws\.com(?:\.cn)?)$/.exec(hostname)?.[1];
  return domain === undefined ? origin : `https://sts.${region}.${domain}`;
}

/** Configuration of the backup Job. It contains file paths, never secret content. */
export const backupConfigSchema = z.strictObject({
  name,
  /** RFC 3339. */
  time: z.iso.datetime(),
  backup: z.strictObject({ namespace: name, name }),
  consortium: name,
  organization: name,
  /** SHA-256 of the network's genesis.json, hex. Distinguishes networks that have had the same name. */
  network: name.optional(),
  recipients: z.array(z.string().startsWith('age1')).min(1),
  restoreTest: z.boolean(),
  retention: z.strictObject({ count: z.int().min(1), days: z.int().min(1).optional() }),
  destination: destinationSchema,
  /** Names of earlier backups, for credentials that may not list the bucket. */
  known: z.array(name).optional(),
  /** Mounted Secrets and ConfigMaps, each with its manifest without the data. */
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
  /** File with the custom resources as declared. */
  resourcesFile: file,
  /** Signers whose database (without ledger tables) and audit log are read through any of their gateways. */
  signers: z.array(
    z.strictObject({
      name,
      url: z.url({ protocol: /^https$/ }),
      /** Name that the gateway's certificate must have. */
      serverName: name,
      tls,
      /** All keys that may have signed checkpoints, as hex with 0x04. */
      publicKeys: z.array(z.string()),
      database: z.boolean(),
      /** The id that the dump must have. Absent until a gateway has reported it. */
      databaseId: name.optional(),
      audit: z.boolean(),
    }),
  ),
  /** Tessera's Postgres databases. */
  databases: z.array(tesseraPostgres),
  /** TesseraNodes with an embedded database, which is read through the Tessera sidecar. */
  embedded: z.array(z.strictObject({ name, url: z.url({ protocol: /^https$/ }), serverName: name, tls })).default([]),
  logsDirectory: file.optional(),
  /** VolumeSnapshot with chain data. `shown` is its restore test's result, listed in the backup's contents. */
  snapshot: z
    .strictObject({
      name,
      node: name,
      shown: name.optional(),
      /** Reason why the snapshot was not tested although restore tests are enabled. */
      unopened: name.optional(),
    })
    .optional(),
  /** Cold copy of a stopped node: geth's data directory, and a block that the node had. */
  chain: z
    .strictObject({
      directory: file,
      node: name,
      block: z.int().min(0),
      /** Directory where the restore test unpacks the data for geth and reads geth's output. */
      trialDirectory: file,
    })
    .optional(),
  /** Public keys, addresses and hashes from the live network, which the restore test compares with the backup. */
  expected: z.strictObject({
    nodeKeys: z.array(z.strictObject({ secret: name, address: name.optional(), enodeId: name.optional() })),
    /** Public keys are base64. */
    tesseraKeys: z.array(z.strictObject({ secret: name, publicKey: name })),
    /** SHA-256 of genesis.json as hex, or a prefix of it. */
    genesis: z.array(z.strictObject({ configMap: name, sha256: name })),
    /** Account addresses of each HSM token. */
    tokens: z.array(z.strictObject({ secret: name, addresses: z.array(name) })),
  }),
  /** Disk directory for the encrypted archive. */
  spoolDirectory: file,
  /** Memory directory for the restore test's unencrypted databases. */
  scratchDirectory: file,
  /** Memory directory for the restore test's age identity. Only this pod can read it. */
  proofDirectory: file,
});
export type BackupConfig = z.output<typeof backupConfigSchema>;

export function readBackupConfig(path: string): BackupConfig {
  return readConfigFile(path, backupConfigSchema, 'backup');
}

export type BackupStep = 'copy' | 'write' | 'unpack' | 'prove';

/** Configuration of the Job that loads a signer's database. It contains file paths, never secret content. */
const loadSource = z.strictObject({
  destination: destinationSchema,
  known: z.array(name),
  /** Defaults to the newest tested backup that has the database. */
  backup: name.optional(),
  /** The mounted age identity, and the name of its Secret. */
  identity: z.strictObject({ file, secret: name }),
});
const signerLoad = loadSource.extend({
  signer: z.strictObject({ name, url: z.url({ protocol: /^https$/ }), serverName: name, tls }),
  /** Set for a move: the id of the database, which must have been closed before the backup. */
  closed: name.optional(),
});
const tesseraLoad = loadSource.extend({
  /** A Postgres server, or the mounted volume of an embedded database. */
  tessera: z.union([tesseraPostgres, z.strictObject({ name, directory: file })]),
});
export const loadConfigSchema = z.union([signerLoad, tesseraLoad]);
export type SignerLoadConfig = z.output<typeof signerLoad>;
export type TesseraLoadConfig = z.output<typeof tesseraLoad>;
export type LoadConfig = z.output<typeof loadConfigSchema>;
