import type { DnsStatus } from './dns.ts';
import type { JvmFacts } from './jvm.ts';

export type DatabaseState =
  | { readonly state: 'reachable' }
  | { readonly state: 'unreachable'; readonly message: string }
  /** The database can be read but not written, usually because its disk is full. */
  | { readonly state: 'readOnly'; readonly message: string }
  /** Tessera did not respond, or its response was not recognized. */
  | { readonly state: 'unknown'; readonly message: string };

export interface CertificateFacts {
  /** RFC 3339. */
  readonly notAfter: string;
  /** SHA-256 of the DER encoding, hex. */
  readonly sha256: string;
}

export interface NamedPeer {
  readonly name: string;
  readonly url: string;
}

/** State of a peer Tessera. `reachable` means that it responded over mutual TLS that both sides accepted. */
export interface PeerStatus extends NamedPeer {
  readonly reachable: boolean;
  readonly error?: string;
  /** Expiry of the peer's certificate, RFC 3339. */
  readonly certificateExpiresAt?: string;
}

/** Response of the Tessera sidecar's `GET /status`. */
export interface TesseraStatus {
  /** RFC 3339. */
  readonly time: string;
  readonly reachable: boolean;
  readonly version?: string;
  /** Base64 public keys that this Tessera serves. */
  readonly publicKeys?: readonly string[];
  /** Whether Tessera responds, has its keys, has been given its peers, and reaches its database. */
  readonly ready: boolean;
  readonly missingKeys: readonly string[];
  readonly database: DatabaseState;
  readonly peers: readonly PeerStatus[];
  /** `served` is the certificate that the P2P server presents. `file` is the one it would present after a restart. */
  readonly certificate: { readonly file: CertificateFacts; readonly served?: CertificateFacts };
  readonly jvm: JvmFacts;
  /** Absent before the first check, and from an older sidecar. */
  readonly dns?: DnsStatus;
}
