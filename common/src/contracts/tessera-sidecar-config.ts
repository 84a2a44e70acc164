import { z } from 'zod';
import { evidence, file, listener, nodeIdentity, port, readConfigFile } from './config-file.ts';

/** Schema of `companion.json`, which the operator writes for the Tessera sidecar. */
export const tesseraSidecarConfigSchema = z.strictObject({
  node: nodeIdentity,
  listen: z.strictObject({ ops: listener(9443), probes: listener(8080) }).prefault({}),
  tls: z.strictObject({ certFile: file, keyFile: file, organizationCaFile: file, operatorCaFile: file }),
  tessera: z
    .strictObject({
      /** Unix socket of Tessera's third-party server. */
      thirdParty: file.default('/run/third-party/tessera.sock'),
      p2p: z.url({ protocol: /^https$/ }).default('https://127.0.0.1:9000'),
      /** Base64 public keys that Tessera must serve for the pod to be ready. */
      publicKeys: z.array(z.string()).default([]),
    })
    .prefault({}),
  /** The Q2T port, which the sidecar serves in Tessera's place. */
  q2tRelay: z
    .strictObject({
      listen: listener(9101),
      /** Unix socket of Tessera's Q2T server. */
      socket: file,
      /** The CA of the nodes' client certificates, PEM. */
      nodesCa: z.string().min(1),
      /** Public keys, base64, whose payloads the user has abandoned. */
      forgottenKeys: z.array(z.string()),
      /** database.json, which names the only database that nodes are served from. */
      expectedFile: file,
    })
    .optional(),
  /** Directory of the embedded database, for backups. Absent with an external database. */
  databaseDirectory: file.optional(),
  /**
   * Tessera's Postgres server and user. The sidecar probes whether the server admits a client without a certificate.
   * Absent without Postgres.
   */
  database: z
    .strictObject({ host: z.string().min(1), port, name: z.string().min(1), user: z.string().min(1) })
    .optional(),
  /**
   * The other Tessera nodes, with the names to use in status. If absent, the peers that Tessera knows are listed by
   * host name.
   */
  peers: z.array(z.strictObject({ name: z.string().min(1), url: z.url({ protocol: /^https$/ }) })).optional(),
  /** PEM files with the peers' CAs, read again at each check. If absent, peer certificates are not verified. */
  membersCaFiles: z.array(file).optional(),
  evidence,
});

export type TesseraSidecarConfig = z.infer<typeof tesseraSidecarConfigSchema>;
export type TesseraSidecarConfigInput = z.input<typeof tesseraSidecarConfigSchema>;

export function readTesseraSidecarConfig(path: string): TesseraSidecarConfig {
  return readConfigFile(path, tesseraSidecarConfigSchema, 'Tessera sidecar');
}
