import { readFileSync } from 'node:fs';
import { z } from 'zod';

const file = z.string().startsWith('/');
const port = z.int().min(0).max(65535);
/** Without a host Node.js listens on IPv6 and IPv4, or on IPv4 alone where the kernel has no IPv6. */
const listener = (defaultPort: number) =>
  z.strictObject({ host: z.string().min(1).optional(), port: port.default(defaultPort) }).prefault({});

/** `companion.json`, written by the operator for the container that stands beside Tessera. */
export const companionConfigSchema = z.strictObject({
  node: z.strictObject({
    name: z.string().min(1),
    namespace: z.string().min(1),
    organization: z.string().min(1),
    consortium: z.string().min(1),
  }),
  listen: z.strictObject({ ops: listener(9443), probes: listener(8080) }).prefault({}),
  tls: z.strictObject({ certFile: file, keyFile: file, organizationCaFile: file, operatorCaFile: file }),
  tessera: z
    .strictObject({
      /** Unix socket of its third-party server. */
      thirdParty: file.default('/run/third-party/tessera.sock'),
      p2p: z.url({ protocol: /^https$/ }).default('https://127.0.0.1:9000'),
      /** Public keys, base64, that it should answer for: without each of them the pod is not ready. */
      publicKeys: z.array(z.string()).default([]),
    })
    .prefault({}),
  /** Present when the sidecar serves the Q2T port in Tessera's place. */
  q2tRelay: z
    .strictObject({
      listen: listener(9101),
      /** Unix socket of Tessera's Q2T server. */
      socket: file,
      /** The CA of the nodes' client certificates, PEM. */
      nodesCa: z.string().min(1),
      /** Public keys, base64, whose payloads the user has abandoned. */
      forgottenKeys: z.array(z.string()),
    })
    .optional(),
  /** Folder of the embedded database, for backups. Absent: the database is elsewhere. */
  databaseDirectory: file.optional(),
  /** The Postgres server that Tessera uses, and as whom: whether it lets in who shows no certificate is tried. Absent: it uses none. */
  database: z
    .strictObject({ host: z.string().min(1), port, name: z.string().min(1), user: z.string().min(1) })
    .optional(),
  /** The other transaction managers, by the names that status tells of them. Absent: those that ours knows of, by host name. */
  peers: z.array(z.strictObject({ name: z.string().min(1), url: z.url({ protocol: /^https$/ }) })).optional(),
  /** Authorities that vouch for peers, PEM, read again at each look. Absent: whose certificate a peer shows is not looked at. */
  membersCaFiles: z.array(file).optional(),
  evidence: z
    .strictObject({
      processes: z
        .array(z.strictObject({ container: z.string().min(1), uid: z.int().min(0), command: z.string().optional() }))
        .default([]),
    })
    .prefault({}),
});

export type CompanionConfig = z.infer<typeof companionConfigSchema>;
/** What companion.json may look like: everything with a default is optional. */
export type CompanionConfigInput = z.input<typeof companionConfigSchema>;

/** @throws Error naming each field that is missing or malformed */
export function readCompanionConfig(path: string): CompanionConfig {
  const parsed = companionConfigSchema.safeParse(JSON.parse(readFileSync(path, 'utf8')));
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`);
  throw new Error(`${path} is not a valid Tessera sidecar configuration: ${problems.join('; ')}`);
}
