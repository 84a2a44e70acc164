import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { CredentialOp, CredentialRequest, CredentialResults, Hold } from '../sealing/types.ts';
import type { KeyAccess, KeyName } from './key-access.ts';

/** Contains file names but no secrets, and is safe to log. */
export interface HsmOptions {
  /** Absolute path of the PKCS#11 shared library. */
  readonly modulePath: string;
  readonly tokenLabel: string;
  /** Empty for a token that reports a blank serial number. */
  readonly tokenSerial: string;
  /** Serials of the tokens that this one replaces. Credentials that were sealed for them are accepted. */
  readonly earlierSerials?: readonly string[];
  /**
   * File with the user PIN, for the service token. Only the HSM process reads it, and it logs in at startup and stays
   * logged in. Absent for the account token, which is logged in only while a user session is open.
   */
  readonly pinFile?: string;
  /** Limit of concurrent signatures. Each needs a read-write session, which is opened on first use. */
  readonly sessions: number;
  /** Deadline for one signature in milliseconds, queueing included. */
  readonly signTimeoutMs: number;
  /** SoftHSM only: the token archive, and the folder on a memory volume to unpack it into. */
  readonly softhsm?: { readonly archiveFile: string; readonly directory: string };
  /** Environment variables for the module, such as its configuration path. They must not be secret. */
  readonly environment?: Readonly<Record<string, string>>;
}

export interface HsmSignature {
  /** 32 bytes, hex with 0x. */
  readonly r: `0x${string}`;
  /** 32 bytes, hex with 0x; always in the lower half of the curve's order. */
  readonly s: `0x${string}`;
  readonly yParity: 0 | 1;
}

/** The outcome of a test signature. `problem` starts with an HsmErrorCode. */
export type KeyTestResult = { readonly kind: 'signs' } | { readonly kind: 'fails'; readonly problem: string };

export interface HsmClient {
  /** The configured keys that the last login found; empty before the first. */
  keys(): readonly HsmKey[];
  /** The keys from the latest read of the token, repeated every 30 s while logged in. If absent, use `keys`. */
  observedKeys?(): readonly HsmKey[];
  /** The latest test of the key with that CKA_ID. Keys are tested at each login. */
  keyTest?(keyId: string): KeyTestResult | undefined;
  ready(): boolean;
  /** Whether the token is present but logged out, waiting for a user session. */
  idle?(): boolean;
  /** Why the token is not ready or not tested, or the last failure. Never contains a PIN. */
  lastError(): { readonly code: string; readonly message: string } | undefined;
  /**
   * Signs 32 bytes with the key of that CKA_ID (hex). The signature is low-s, and the key recovered from it has been
   * compared with the known one before it is returned.
   * @throws HsmError
   */
  sign(keyId: string, digest: Uint8Array): Promise<HsmSignature>;
  /** Waits for pending signatures until their deadline, then stops the HSM process. */
  stop(): Promise<void>;
}

/** The service token's client, which also decrypts data sealed for that token. */
export interface ServiceHsm extends HsmClient {
  /**
   * Decrypts a wrapped key with the token's sealing key (RSA-OAEP).
   * @returns the plaintext, which the caller must wipe
   * @throws HsmError BAD_REQUEST if it was not wrapped for this token, KEY_NOT_FOUND if the token has no sealing key
   */
  unwrap(wrapped: Uint8Array): Promise<Buffer>;
  /**
   * Tests this login's access to a key that is not configured for it. The HSM process discards the signature.
   * @param digest if absent, only searches for the key
   * @throws HsmError
   */
  keyAccess(key: KeyName, digest?: Uint8Array): Promise<KeyAccess>;
}

/** The account token's client. Its PIN comes from sealed credentials. */
export interface AccountHsm extends HsmClient {
  idle(): boolean;
  pid(): number | undefined;
  /** A counter that changes at every logout and process exit. Credentials opened before must be opened again. */
  epoch(): number;
  /** @throws CredentialError, HsmError */
  credential<Op extends CredentialOp>(request: CredentialRequest<Op>): Promise<CredentialResults[Op]>;
  /** Keeps the current login beyond the sessions that opened it. It never logs in. */
  hold(hold: Hold): void;
  /** Releases a closed session's hold. The process logs out after the last one. */
  release(hold: string): void;
  /** Logs out, and forgets the credential versions, which have a meaning only within one database. */
  forget(): void;
}
