import { z } from 'zod';

/** Selects a process to collect evidence about: by uid and, if several processes share it, by command line. */
export interface ProcessSelector {
  readonly container: string;
  /** The container's uid. Each container in the operator's pods has its own. */
  readonly uid: number;
  /** Text that must occur in the command line, for containers that run more than one program. */
  readonly command?: string;
}

/** Four ids as the kernel lists them in `/proc/<pid>/status`. */
const idsSchema = z.object({
  real: z.number(),
  effective: z.number(),
  saved: z.number(),
  filesystem: z.number(),
});
export type Ids = z.output<typeof idsSchema>;

/** Capability sets as 16 hex digits, exactly as the kernel prints them. All zeros means none. */
const capabilitiesSchema = z.object({
  inheritable: z.string(),
  permitted: z.string(),
  effective: z.string(),
  bounding: z.string(),
  ambient: z.string(),
});
export type Capabilities = z.output<typeof capabilitiesSchema>;

const seccompModeSchema = z.enum(['disabled', 'strict', 'filter', 'unknown']);
export type SeccompMode = z.output<typeof seccompModeSchema>;

/** A resource limit, in bytes for core files. */
const limitSchema = z.union([z.number(), z.literal('unlimited')]);
export type Limit = z.output<typeof limitSchema>;

/** Result of opening a private /proc entry of another container's process. `refused` is the secure result. */
const accessSchema = z.enum(['refused', 'allowed', 'absent']);
export type Access = z.output<typeof accessSchema>;

/**
 * Kernel facts about one process, read without privileges or exec. A field is absent if it could not be read, because
 * the process exited or the file is private.
 */
const processEvidenceSchema = z.object({
  container: z.string(),
  pid: z.number(),
  /** The program and its arguments. The operator's programs take no secrets as arguments. */
  command: z.array(z.string()).readonly(),
  uid: idsSchema,
  gid: idsSchema,
  groups: z.array(z.number()).readonly(),
  capabilities: capabilitiesSchema,
  noNewPrivileges: z.boolean().optional(),
  seccomp: seccompModeSchema,
  coreLimit: z.object({ soft: limitSchema, hard: limitSchema }).optional(),
  /** `/proc/<pid>/coredump_filter` as hex digits; `00000000` dumps no memory. Absent if the file is private. */
  coredumpFilter: z.string().optional(),
  /** Whether `/proc/<pid>/mountinfo` shows a read-only root file system. */
  readOnlyRoot: z.boolean().optional(),
  /** Whether the sidecar can open the process's memory, environment and root directory. */
  access: z.object({ memory: accessSchema, environment: accessSchema, root: accessSchema }),
});
export type ProcessEvidence = z.output<typeof processEvidenceSchema>;

/** A process that belongs to none of the configured containers. */
const otherProcessSchema = z.object({
  pid: z.number(),
  /** Effective user id. */
  uid: z.number(),
  /** The program without its arguments, which may contain secrets in an unknown process. */
  program: z.string(),
});
export type OtherProcess = z.output<typeof otherProcessSchema>;

const ownEvidenceSchema = z.object({
  uid: z.number(),
  gid: z.number(),
  /** True when writing to `/` fails because the file system is read-only (EROFS). */
  readOnlyRoot: z.boolean(),
});
export type OwnEvidence = z.output<typeof ownEvidenceSchema>;

/** A listening TCP socket in the pod, from `/proc/net/tcp` and `tcp6`. */
const listeningSocketSchema = z.object({
  /** `::` and `0.0.0.0` mean all addresses. */
  address: z.string(),
  port: z.number(),
  /** Uid of the process that opened the socket. */
  uid: z.number(),
});
export type ListeningSocket = z.output<typeof listeningSocketSchema>;

/** A Unix socket in a volume, probed from within the pod. */
const unixSocketEvidenceSchema = z.object({
  name: z.string(),
  path: z.string(),
  answers: z.boolean(),
});
export type UnixSocketEvidence = z.output<typeof unixSocketEvidenceSchema>;

const serverEvidenceSchema = z.object({
  protocol: z.string(),
  /** Expiry of the certificate, RFC 3339. */
  notAfter: z.string(),
  /** Whether the certificate chains to the organization's CA. */
  trusted: z.boolean(),
});
export type ServerEvidence = z.output<typeof serverEvidenceSchema>;

const handshakeEvidenceSchema = z.discriminatedUnion('outcome', [
  serverEvidenceSchema.extend({ outcome: z.literal('accepted') }),
  z.object({
    outcome: z.literal('refused'),
    error: z.string(),
    /** Absent if the server refused before presenting its certificate. */
    server: serverEvidenceSchema.optional(),
  }),
  z.object({ outcome: z.literal('unreachable'), error: z.string() }),
]);
export type HandshakeEvidence = z.output<typeof handshakeEvidenceSchema>;

/** Probe results for one TLS port, from within the pod. */
const listenerEvidenceSchema = z.object({
  /** RFC 3339. */
  time: z.string(),
  name: z.string(),
  port: z.number(),
  /** Whether the port requires a client certificate for every request. */
  mutual: z.boolean(),
  /** Whether the port trusts another CA than the issuer of the pod's certificate, and so must refuse it. */
  foreign: z.boolean().optional(),
  withoutCertificate: handshakeEvidenceSchema,
  /** Handshake with the pod's own certificate. Absent if not attempted. */
  withCertificate: handshakeEvidenceSchema.optional(),
  /** Handshake with TLS 1.1 or older. */
  oldProtocol: handshakeEvidenceSchema,
  plaintext: z.enum(['refused', 'answered']),
});
export type ListenerEvidence = z.output<typeof listenerEvidenceSchema>;

const callEvidenceSchema = z.object({
  what: z.string(),
  /** HTTP status, 0 if the connection was closed, or -1 on timeout. */
  status: z.number(),
  code: z.number().optional(),
  /** Value of access-control-allow-origin. */
  allowedOrigin: z.string().optional(),
});
export type CallEvidence = z.output<typeof callEvidenceSchema>;

const selfTestSchema = z.object({
  ok: z.boolean(),
  /** Human-readable description of the test and its result. Contains no secrets. */
  shown: z.string(),
  /** The test could not run, because the gateway has no database. */
  needsDatabase: z.boolean().optional(),
});
export type SelfTest = z.output<typeof selfTestSchema>;

/** Self-tests that a signing gateway runs every few minutes, on canaries instead of real users, accounts or nonces. */
const selfTestsSchema = z.object({
  /** RFC 3339. */
  time: z.string(),
  /** Checks that a canary password appears in nothing that is stored, logged or returned. */
  passwords: selfTestSchema.optional(),
  /** Checks that the right password opens a sealed canary, and that a wrong one fails without an HSM call. */
  userSecrets: selfTestSchema.optional(),
  /** Checks the handling of an account without funds, on the real chain. */
  funds: selfTestSchema.optional(),
  /** Checks that signatures of the service key have a low s value. */
  lowS: selfTestSchema.optional(),
});
export type SelfTests = z.output<typeof selfTestsSchema>;

const tokenEvidenceSchema = z.object({
  label: z.string(),
  serial: z.string(),
});
export type TokenEvidence = z.output<typeof tokenEvidenceSchema>;

/** The gateway's handling of callers, probed from within the same pod. */
const gatewayEvidenceSchema = z.object({
  /** RFC 3339. */
  time: z.string(),
  withoutToken: callEvidenceSchema,
  /** Call with a well-formed token that no trusted issuer signed. */
  foreignToken: callEvidenceSchema,
  /** Present only if the gateway signs. */
  selfTests: selfTestsSchema.optional(),
  /** Call by an authenticated user to a method outside their scopes. */
  wrongScope: callEvidenceSchema,
  /** Calls to methods that no scope allows. */
  neverExposed: z.array(callEvidenceSchema).readonly(),
  listedOrigin: callEvidenceSchema.extend({ origin: z.string() }).optional(),
  unlistedOrigin: callEvidenceSchema.extend({ origin: z.string() }),
  /** geth's own accounts, queried on loopback. Absent while geth is unreachable. */
  accounts: z.array(z.string()).readonly().optional(),
  modules: z.array(z.string()).readonly().optional(),
  /** geth's chain configuration from `admin_nodeInfo`. Absent while geth is unreachable. */
  chainConfiguration: z.record(z.string(), z.unknown()).optional(),
  /**
   * Token by which a signing gateway selects its slot. If the signer's `hsmReady` is true, a token with exactly this
   * label and serial was found.
   */
  token: tokenEvidenceSchema.optional(),
  /** Like `token`, for the service token. Absent if there is none. */
  serviceToken: tokenEvidenceSchema.optional(),
  limits: z.object({
    requestsPerSecond: z.number(),
    burst: z.number(),
    concurrency: z.number(),
    maxBodyBytes: z.number(),
    maxBatch: z.number(),
  }),
  origins: z.array(z.string()).readonly(),
  /** Set if the gateway serves the payments page. */
  page: z.object({ issuer: z.string(), clientId: z.string() }).optional(),
});
export type GatewayEvidence = z.output<typeof gatewayEvidenceSchema>;

/** Result of a burst that exceeds one caller's rate limit. */
const burstEvidenceSchema = z.object({
  /** RFC 3339. */
  time: z.string(),
  sent: z.number(),
  /** Requests that got a 429, or were dropped afterwards. */
  refused: z.number(),
  /** Whether another caller was served during the burst. */
  othersServed: z.boolean(),
});
export type BurstEvidence = z.output<typeof burstEvidenceSchema>;

/**
 * A database's response to a login with a user name and no credentials. `asksPassword` means that a password would be
 * accepted. `unreachable` includes a server that is starting or has no free connections.
 */
const databaseLoginResultSchema = z.discriminatedUnion('outcome', [
  z.object({ outcome: z.enum(['admitted', 'asksPassword']) }),
  z.object({ outcome: z.enum(['refused', 'unreachable']), error: z.string() }),
]);
export type DatabaseLoginResult = z.output<typeof databaseLoginResultSchema>;

/** Login probes of the pod's Postgres server, from within the pod and with its database user. */
const databaseEvidenceSchema = z.object({
  /** RFC 3339. */
  time: z.string(),
  plaintext: databaseLoginResultSchema,
  /** Login with TLS but no client certificate. */
  withoutCertificate: databaseLoginResultSchema,
});
export type DatabaseEvidence = z.output<typeof databaseEvidenceSchema>;

export const reachEvidenceSchema = z.object({
  address: z.string(),
  port: z.number(),
  /** `open`: accepted. `closed`: refused immediately. `filtered`: timed out. */
  outcome: z.enum(['open', 'closed', 'filtered']),
});
export type ReachEvidence = z.output<typeof reachEvidenceSchema>;

/** Body of `POST /reach`, which only the operator may call: the connections to attempt. */
export interface ReachRequest {
  readonly targets: readonly { readonly address: string; readonly port: number }[];
}

/** Response of `GET /evidence`. */
export const evidenceSchema = z.object({
  /** RFC 3339. */
  time: z.string(),
  own: ownEvidenceSchema,
  processes: z.array(processEvidenceSchema).readonly(),
  /** Configured containers for which no process was found. */
  missing: z.array(z.string()).readonly(),
  /** Up to 20 other processes in the pod. */
  others: z.array(otherProcessSchema).readonly(),
  /** Absent where `/proc/net/tcp` cannot be read. */
  listening: z.array(listeningSocketSchema).readonly().optional(),
  /** TLS ports. */
  listeners: z.array(listenerEvidenceSchema).readonly(),
  /** Reported only by Tessera sidecars. */
  unixSockets: z.array(unixSocketEvidenceSchema).readonly().optional(),
  /** Reported only by gateways. */
  door: gatewayEvidenceSchema.optional(),
  /** Reported only by gateways. Refreshed every few minutes. */
  burst: burstEvidenceSchema.optional(),
  /** Reported only by the sidecar of a Tessera that uses Postgres. Refreshed every few minutes. */
  database: databaseEvidenceSchema.optional(),
});
export type Evidence = z.output<typeof evidenceSchema>;

/** Results of the ingress probe, which no NetworkPolicy allows, by target index. Unlisted targets are filtered. */
export interface IngressProbeFindings {
  readonly open: readonly number[];
  readonly closed: readonly number[];
}
