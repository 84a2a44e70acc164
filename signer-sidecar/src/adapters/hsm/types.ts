import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { CredentialOp, CredentialRequest, CredentialResults } from '../sealing/types.ts';
import type { KeyAccess, KeyName } from './key-access.ts';

/** How to reach a token and its keys through a PKCS#11 module. Everything here is safe to log: it names files, not secrets. */
export interface HsmOptions {
  /** Absolute path of the PKCS#11 shared library. */
  readonly modulePath: string;
  readonly tokenLabel: string;
  /** Empty for a token that reports a blank serial number. */
  readonly tokenSerial: string;
  /** Serials of the tokens that this one replaces. Credentials that were sealed for them are accepted. */
  readonly earlierSerials?: readonly string[];
  /**
   * File that holds the user PIN; read in the child process only, which logs in with it at once and stays so (the service
   * token). Absent: the PIN comes with the sessions of users, and without one nobody is logged in (the account token).
   */
  readonly pinFile?: string;
  /** The most signatures made at once. Each needs a read-write session, which is opened on first use. */
  readonly sessions: number;
  /** Deadline for one signature in milliseconds, queueing included. */
  readonly signTimeoutMs: number;
  /** SoftHSM only: where the packed token is, and the folder of a memory volume it is unpacked into. */
  readonly softhsm?: { readonly archiveFile: string; readonly directory: string };
  /** Variables that the module reads, such as the place of its configuration; nothing secret. */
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
  /** The same as the token has told them last: they are read every half minute while somebody is logged in. Absent: as at the last login. */
  seenKeys?(): readonly HsmKey[];
  /** The latest test of the key with that CKA_ID. Keys are tested at each login. */
  keyTest?(keyId: string): KeyTestResult | undefined;
  /** True while signatures can be had. */
  ready(): boolean;
  /** True while nothing is missing but somebody's session: the token is there, and nobody is logged in. */
  idle?(): boolean;
  /** Why `ready()` is false, or the last thing that went wrong, or why the token is not tested; names codes and files, never a PIN. */
  lastError(): { readonly code: string; readonly message: string } | undefined;
  /**
   * Signs 32 bytes with the key of that CKA_ID (hex). The signature is low-s, and the key recovered from it has been
   * compared with the known one before it is returned.
   * @throws HsmError
   */
  sign(keyId: string, digest: Uint8Array): Promise<HsmSignature>;
  /** Lets signatures in flight end (bounded by the deadline), then ends the child process. */
  stop(): Promise<void>;
}

/** The process of the service token, which also opens what was sealed for it. */
export interface ServiceHsm extends HsmClient {
  /**
   * Decrypts a wrapped key with the token's sealing key (RSA-OAEP).
   * @returns what was wrapped; the caller overwrites it
   * @throws HsmError BAD_REQUEST when it was not wrapped for this token, KEY_NOT_FOUND when the token has no such key
   */
  unwrap(wrapped: Uint8Array): Promise<Buffer>;
  /**
   * What this login can do with a key that is not configured for it. The signature is discarded in the HSM process.
   * @param digest absent: only look for the key
   * @throws HsmError
   */
  keyAccess(key: KeyName, digest?: Uint8Array): Promise<KeyAccess>;
}

/** The process of the account token: the PIN comes out of sealed credentials. */
export interface AccountHsm extends HsmClient {
  idle(): boolean;
  /** Of the HSM process, while there is one. */
  pid(): number | undefined;
  /** Another number after every logout and every end of the process: what was opened before has to be opened again. */
  epoch(): number;
  /** @throws CredentialError, HsmError */
  credential<Op extends CredentialOp>(request: CredentialRequest<Op>): Promise<CredentialResults[Op]>;
  /** A session has ended; with the last one the process logs out. */
  release(hold: string): void;
}
