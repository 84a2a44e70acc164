/** Selects a process to collect evidence about: by uid and, if several processes share it, by command line. */
export interface ProcessSelector {
  readonly container: string;
  /** The container's uid. Each container in the operator's pods has its own. */
  readonly uid: number;
  /** Text that must occur in the command line, for containers that run more than one program. */
  readonly command?: string;
}

/** Four ids as the kernel lists them in `/proc/<pid>/status`. */
export interface Ids {
  readonly real: number;
  readonly effective: number;
  readonly saved: number;
  readonly filesystem: number;
}

/** Capability sets as 16 hex digits, exactly as the kernel prints them. All zeros means none. */
export interface Capabilities {
  readonly inheritable: string;
  readonly permitted: string;
  readonly effective: string;
  readonly bounding: string;
  readonly ambient: string;
}

export type SeccompMode = 'disabled' | 'strict' | 'filter' | 'unknown';

/** A resource limit, in bytes for core files. */
export type Limit = number | 'unlimited';

/** Result of opening a private /proc entry of another container's process. `refused` is the secure result. */
export type Access = 'refused' | 'allowed' | 'absent';

/**
 * Kernel facts about one process, read without privileges or exec. A field is absent if it could not be read, because
 * the process exited or the file is private.
 */
export interface ProcessEvidence {
  readonly container: string;
  readonly pid: number;
  /** The program and its arguments. The operator's programs take no secrets as arguments. */
  readonly command: readonly string[];
  readonly uid: Ids;
  readonly gid: Ids;
  readonly groups: readonly number[];
  readonly capabilities: Capabilities;
  readonly noNewPrivileges?: boolean;
  readonly seccomp: SeccompMode;
  readonly coreLimit?: { readonly soft: Limit; readonly hard: Limit };
  /** `/proc/<pid>/coredump_filter` as hex digits; `00000000` dumps no memory. Absent if the file is private. */
  readonly coredumpFilter?: string;
  /** Whether `/proc/<pid>/mountinfo` shows a read-only root file system. */
  readonly readOnlyRoot?: boolean;
  /** Whether the sidecar can open the process's memory, environment and root directory. */
  readonly access: { readonly memory: Access; readonly environment: Access; readonly root: Access };
}

/** A process that belongs to none of the configured containers. */
export interface OtherProcess {
  readonly pid: number;
  /** Effective user id. */
  readonly uid: number;
  /** The program without its arguments, which may contain secrets in an unknown process. */
  readonly program: string;
}

export interface OwnEvidence {
  readonly uid: number;
  readonly gid: number;
  /** True when writing to `/` fails because the file system is read-only (EROFS). */
  readonly readOnlyRoot: boolean;
}

/** A listening TCP socket in the pod, from `/proc/net/tcp` and `tcp6`. */
export interface ListeningSocket {
  /** `::` and `0.0.0.0` mean all addresses. */
  readonly address: string;
  readonly port: number;
  /** Uid of the process that opened the socket. */
  readonly uid: number;
}

/** A Unix socket in a volume, probed from within the pod. */
export interface UnixSocketEvidence {
  readonly name: string;
  readonly path: string;
  readonly answers: boolean;
}

export interface ServerEvidence {
  readonly protocol: string;
  /** Expiry of the certificate, RFC 3339. */
  readonly notAfter: string;
  /** Whether the certificate chains to the organization's CA. */
  readonly trusted: boolean;
}

export type HandshakeEvidence =
  | ({ readonly outcome: 'accepted' } & ServerEvidence)
  | {
      readonly outcome: 'refused';
      readonly error: string;
      /** Absent if the server refused before presenting its certificate. */
      readonly server?: ServerEvidence;
    }
  | { readonly outcome: 'unreachable'; readonly error: string };

/** Probe results for one TLS port, from within the pod. */
export interface ListenerEvidence {
  /** RFC 3339. */
  readonly time: string;
  readonly name: string;
  readonly port: number;
  /** Whether the port requires a client certificate for every request. */
  readonly mutual: boolean;
  /** Whether the port trusts another CA than the issuer of the pod's certificate, and so must refuse it. */
  readonly foreign?: boolean;
  readonly withoutCertificate: HandshakeEvidence;
  /** Handshake with the pod's own certificate. Absent if not attempted. */
  readonly withCertificate?: HandshakeEvidence;
  /** Handshake with TLS 1.1 or older. */
  readonly oldProtocol: HandshakeEvidence;
  readonly plaintext: 'refused' | 'answered';
}

export interface CallEvidence {
  readonly what: string;
  /** HTTP status, 0 if the connection was closed, or -1 on timeout. */
  readonly status: number;
  readonly code?: number;
  /** Value of access-control-allow-origin. */
  readonly allowedOrigin?: string;
}

export interface SelfTest {
  readonly ok: boolean;
  /** Human-readable description of the test and its result. Contains no secrets. */
  readonly shown: string;
}

/** Self-tests that a signing gateway runs every few minutes, on canaries instead of real users, accounts or nonces. */
export interface SelfTests {
  /** RFC 3339. */
  readonly time: string;
  /** Checks that a canary password appears in nothing that is stored, logged or returned. */
  readonly passwords?: SelfTest;
  /** Checks that the right password opens a sealed canary, and that a wrong one fails without an HSM call. */
  readonly userSecrets?: SelfTest;
  /** Checks the handling of an account without funds, on the real chain. */
  readonly funds?: SelfTest;
  /** Checks that signatures of the service key have a low s value. */
  readonly lowS?: SelfTest;
}

export interface TokenEvidence {
  readonly label: string;
  readonly serial: string;
}

/** The gateway's handling of callers, probed from within the same pod. */
export interface GatewayEvidence {
  /** RFC 3339. */
  readonly time: string;
  readonly withoutToken: CallEvidence;
  /** Call with a well-formed token that no trusted issuer signed. */
  readonly foreignToken?: CallEvidence;
  /** Present only if the gateway signs. */
  readonly selfTests?: SelfTests;
  /** Call by an authenticated user to a method outside their scopes. */
  readonly wrongScope: CallEvidence;
  /** Calls to methods that no scope allows. */
  readonly neverExposed: readonly CallEvidence[];
  readonly listedOrigin?: CallEvidence & { readonly origin: string };
  readonly unlistedOrigin: CallEvidence & { readonly origin: string };
  /** geth's own accounts, queried on loopback. Absent while geth is unreachable. */
  readonly accounts?: readonly string[];
  readonly modules?: readonly string[];
  /** geth's chain configuration from `admin_nodeInfo`. Absent while geth is unreachable, and from an older sidecar. */
  readonly chainConfiguration?: object;
  /**
   * Token by which a signing gateway selects its slot. If the signer's `hsmReady` is true, a token with exactly this
   * label and serial was found. Absent from an older sidecar.
   */
  readonly token?: TokenEvidence;
  /** Like `token`, for the service token. Absent if there is none, and from an older sidecar. */
  readonly serviceToken?: TokenEvidence;
  readonly limits: {
    readonly requestsPerSecond: number;
    readonly burst: number;
    readonly concurrency: number;
    readonly maxBodyBytes: number;
    readonly maxBatch: number;
  };
  readonly origins: readonly string[];
  /** Set if the gateway serves the payments page. */
  readonly page?: { readonly issuer: string; readonly clientId: string } | undefined;
}

/** Result of a burst that exceeds one caller's rate limit. */
export interface BurstEvidence {
  /** RFC 3339. */
  readonly time: string;
  readonly sent: number;
  /** Requests that got a 429, or were dropped afterwards. */
  readonly refused: number;
  /** Whether another caller was served during the burst. */
  readonly othersServed: boolean;
}

/**
 * A database's response to a login with a user name and no credentials. `asksPassword` means that a password would be
 * accepted. `unreachable` includes a server that is starting or has no free connections.
 */
export type DatabaseLoginResult =
  | { readonly outcome: 'admitted' | 'asksPassword' }
  | { readonly outcome: 'refused' | 'unreachable'; readonly error: string };

/** Login probes of the pod's Postgres server, from within the pod and with its database user. */
export interface DatabaseEvidence {
  /** RFC 3339. */
  readonly time: string;
  readonly plaintext: DatabaseLoginResult;
  /** Login with TLS but no client certificate. */
  readonly withoutCertificate: DatabaseLoginResult;
}

export interface ReachEvidence {
  readonly address: string;
  readonly port: number;
  /** `open`: accepted. `closed`: refused immediately. `filtered`: timed out. */
  readonly outcome: 'open' | 'closed' | 'filtered';
}

/** Body of `POST /reach`, which only the operator may call: the connections to attempt. */
export interface ReachRequest {
  readonly targets: readonly { readonly address: string; readonly port: number }[];
}

/** Response of `GET /evidence`. */
export interface Evidence {
  /** RFC 3339. */
  readonly time: string;
  readonly own: OwnEvidence;
  readonly processes: readonly ProcessEvidence[];
  /** Configured containers for which no process was found. */
  readonly missing: readonly string[];
  /** Up to 20 other processes in the pod. Absent from an older sidecar. */
  readonly others?: readonly OtherProcess[];
  /** Absent where `/proc/net/tcp` cannot be read. */
  readonly listening?: readonly ListeningSocket[];
  /** TLS ports. Absent from an older sidecar. */
  readonly listeners?: readonly ListenerEvidence[];
  /** Reported only by Tessera sidecars, and not by older ones. */
  readonly unixSockets?: readonly UnixSocketEvidence[];
  /** Reported only by gateways. */
  readonly door?: GatewayEvidence;
  /** Reported only by gateways. Refreshed every few minutes. */
  readonly burst?: BurstEvidence;
  /** Reported only by the sidecar of a Tessera that uses Postgres. Refreshed every few minutes. */
  readonly database?: DatabaseEvidence;
}

/** Results of the ingress probe, which no NetworkPolicy allows, by target index. Unlisted targets are filtered. */
export interface IngressProbeFindings {
  readonly open: readonly number[];
  readonly closed: readonly number[];
}
