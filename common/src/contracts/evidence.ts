/** A process the evidence is asked for: who it runs as, and, where several share a user id, what its command line holds. */
export interface ProcessToProve {
  /** Name of the container, as in the pod's spec. */
  readonly container: string;
  /** User id the container runs as; in this product each container of a pod has its own. */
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

/** Capability sets as 16 hex digits, exactly as the kernel prints them; all zero means none. */
export interface Capabilities {
  readonly inheritable: string;
  readonly permitted: string;
  readonly effective: string;
  readonly bounding: string;
  readonly ambient: string;
}

export type SeccompMode = 'disabled' | 'strict' | 'filter' | 'unknown';

/** A resource limit: bytes (for core files), or no limit. */
export type Limit = number | 'unlimited';

/** What happened when the evidence reader itself tried to open a private part of a neighbour: `refused` is what is wanted. */
export type Access = 'refused' | 'allowed' | 'absent';

/**
 * What the kernel says about one process, read without privilege and without exec. Fields that could not be read
 * (the process ended meanwhile, or the file is private) are absent, never guessed.
 */
export interface ProcessEvidence {
  readonly container: string;
  readonly pid: number;
  /** First word of the command line and its arguments; the arguments of our programs carry no secrets. */
  readonly command: readonly string[];
  readonly uid: Ids;
  readonly gid: Ids;
  /** Supplementary groups. */
  readonly groups: readonly number[];
  readonly capabilities: Capabilities;
  readonly noNewPrivileges?: boolean;
  readonly seccomp: SeccompMode;
  readonly coreLimit?: { readonly soft: Limit; readonly hard: Limit };
  /** `/proc/<pid>/coredump_filter` as hex digits; `00000000` dumps no memory. Private for some processes, then absent. */
  readonly coredumpFilter?: string;
  /** The root of its file system is mounted read-only, by `/proc/<pid>/mountinfo`. */
  readonly readOnlyRoot?: boolean;
  /** Whether this reader may open the process's memory, environment and root folder. */
  readonly access: { readonly memory: Access; readonly environment: Access; readonly root: Access };
}

/** A process that belongs to none of the containers that are looked at. */
export interface OtherProcess {
  readonly pid: number;
  /** Effective user id. */
  readonly uid: number;
  /** Its program, without arguments: those of a stranger may hold secrets. */
  readonly program: string;
}

/** Facts about the reader's own container. */
export interface OwnEvidence {
  readonly uid: number;
  readonly gid: number;
  /** True when writing to `/` fails because the file system is read-only (EROFS). */
  readonly readOnlyRoot: boolean;
}

/** A TCP socket that somebody in the pod listens on, by `/proc/net/tcp` and `tcp6`. */
export interface ListeningSocket {
  /** As text; `::` and `0.0.0.0` are all addresses. */
  readonly address: string;
  readonly port: number;
  /** User id of the process that opened it. */
  readonly uid: number;
}

/** An interface without a port: a socket in a volume, asked from within the pod. */
export interface UnixSocketEvidence {
  readonly name: string;
  readonly path: string;
  readonly answers: boolean;
}

/** What came of one TLS connection to a listener. */
/** What a server shows of itself in a handshake. */
export interface ServerEvidence {
  readonly protocol: string;
  /** RFC 3339. */
  readonly notAfter: string;
  /** The chain leads to the organization's authority. */
  readonly trusted: boolean;
}

export type HandshakeEvidence =
  | ({ readonly outcome: 'accepted' } & ServerEvidence)
  | {
      readonly outcome: 'refused';
      readonly error: string;
      /** What the server showed before it refused; absent where it refused before it showed anything. */
      readonly server?: ServerEvidence;
    }
  | { readonly outcome: 'unreachable'; readonly error: string };

/** One TLS port of the pod, tried from within. */
export interface ListenerEvidence {
  /** RFC 3339. */
  readonly time: string;
  readonly name: string;
  readonly port: number;
  /** A certificate of the client is required for anything to be answered. */
  readonly mutual: boolean;
  /** It trusts another authority than the one that issued the pod's own certificate, which therefore must be refused. */
  readonly foreign?: boolean;
  readonly withoutCertificate: HandshakeEvidence;
  /** With the pod's own certificate; absent where none is tried. */
  readonly withCertificate?: HandshakeEvidence;
  /** TLS 1.1 and older. */
  readonly oldProtocol: HandshakeEvidence;
  /** What a request without TLS got. */
  readonly plaintext: 'refused' | 'answered';
}

/** How a call to the door was answered. */
export interface CallEvidence {
  readonly what: string;
  /** HTTP status; 0 when the connection was closed, -1 when nothing came back in time. */
  readonly status: number;
  /** Code of the JSON-RPC error, where there is one. */
  readonly code?: number;
  /** Value of access-control-allow-origin. */
  readonly allowedOrigin?: string;
}

/** One self-test of the running code. */
export interface SelfTest {
  readonly ok: boolean;
  /** What was tried and what came of it, for people; no secrets. */
  readonly shown: string;
}

/** Self-tests of a door that signs, made every few minutes with canaries: no user, account or nonce is touched. */
export interface SelfTests {
  /** RFC 3339. */
  readonly time: string;
  /** A canary password is in nothing that is stored, logged or shown. */
  readonly passwords?: SelfTest;
  /** The right password opens a sealed canary; a wrong one is told, and the HSM is not asked. */
  readonly userSecrets?: SelfTest;
  /** An account without funds, on the real chain. */
  readonly funds?: SelfTest;
  /** Signatures of the service key. */
  readonly lowS?: SelfTest;
}

export interface TokenEvidence {
  readonly label: string;
  readonly serial: string;
}

/** What the door does with callers, tried by calls to it from the same pod. */
export interface DoorEvidence {
  /** RFC 3339. */
  readonly time: string;
  readonly withoutToken: CallEvidence;
  /** A well-formed token that none of its issuers signed. */
  readonly foreignToken?: CallEvidence;
  /** Only where the door signs. */
  readonly selfTests?: SelfTests;
  /** A caller that is known, with a method that is not among its scopes. */
  readonly wrongScope: CallEvidence;
  /** Methods that no scope opens. */
  readonly neverExposed: readonly CallEvidence[];
  readonly listedOrigin?: CallEvidence & { readonly origin: string };
  readonly unlistedOrigin: CallEvidence & { readonly origin: string };
  /** Accounts that geth itself has, asked for on loopback; absent while it does not answer. */
  readonly accounts?: readonly string[];
  /** Modules that geth serves on loopback. */
  readonly modules?: readonly string[];
  /** Chain configuration that geth runs with, by its `admin_nodeInfo`; absent while it does not answer, and from an older sidecar. */
  readonly chainConfiguration?: object;
  /**
   * Token that the running process takes its slot by, where the door signs. It has found one of exactly this label and serial when the signer's
   * `hsmReady` is true. Absent from an older sidecar.
   */
  readonly token?: TokenEvidence;
  /** The same of the token with the door's own key; absent where it has none, and from an older sidecar. */
  readonly serviceToken?: TokenEvidence;
  /** Limits that the running process goes by. */
  readonly limits: {
    readonly requestsPerSecond: number;
    readonly burst: number;
    readonly concurrency: number;
    readonly maxBodyBytes: number;
    readonly maxBatch: number;
  };
  /** Web origins that the running process admits. */
  readonly origins: readonly string[];
}

/** More requests at once than one caller may send. */
export interface BurstEvidence {
  /** RFC 3339. */
  readonly time: string;
  readonly sent: number;
  /** Answered with 429, or dropped after that. */
  readonly refused: number;
  /** Somebody else was answered meanwhile. */
  readonly othersServed: boolean;
}

/**
 * How a database answers somebody who says who he is and shows nothing: `asksPassword` would let him in with one. `unreachable` is also a server that
 * starts, or is full.
 */
export type DatabaseAnswer =
  | { readonly outcome: 'admitted' | 'asksPassword' }
  | { readonly outcome: 'refused' | 'unreachable'; readonly error: string };

/** The Postgres server of the pod's program, asked from the same pod as its user. */
export interface DatabaseEvidence {
  /** RFC 3339. */
  readonly time: string;
  /** Without TLS. */
  readonly plaintext: DatabaseAnswer;
  /** With TLS, and no certificate of the client. */
  readonly withoutCertificate: DatabaseAnswer;
}

/** A connection that was tried from the pod. */
export interface ReachEvidence {
  readonly address: string;
  readonly port: number;
  /** `open`: accepted. `closed`: refused at once. `filtered`: nothing came back in time. */
  readonly outcome: 'open' | 'closed' | 'filtered';
}

/** `POST /reach`, for the operator only: connections to try. */
export interface ReachRequest {
  readonly targets: readonly { readonly address: string; readonly port: number }[];
}

/** The answer of `GET /evidence`. */
export interface Evidence {
  /** RFC 3339. */
  readonly time: string;
  readonly own: OwnEvidence;
  readonly processes: readonly ProcessEvidence[];
  /** Configured containers of which no process was found. */
  readonly missing: readonly string[];
  /** Whatever else runs in the pod, 20 at most; absent from an older sidecar. */
  readonly others?: readonly OtherProcess[];
  /** Absent where `/proc/net/tcp` cannot be read. */
  readonly listening?: readonly ListeningSocket[];
  /** TLS ports; absent from an older sidecar. */
  readonly listeners?: readonly ListenerEvidence[];
  /** Only of companions; absent from an older one. */
  readonly unixSockets?: readonly UnixSocketEvidence[];
  /** Only of doors. */
  readonly door?: DoorEvidence;
  /** Only of doors; made every few minutes. */
  readonly burst?: BurstEvidence;
  /** Only of companions whose manager uses a Postgres server; made every few minutes. */
  readonly database?: DatabaseEvidence;
}

/** What a pod that nobody listed found out: indices into the targets that it was given. Those it does not name are filtered. */
export interface OutsiderFindings {
  readonly open: readonly number[];
  readonly closed: readonly number[];
}
