/**
 * The protocol between the gateway and its HSM process: frames of `u32 length, u8 type, payload` (big endian) over a
 * socket pair. Signatures are the bulk of the traffic and travel as fixed-size records, many per frame. All else is
 * JSON.
 */

import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { KeyAccess, KeyName } from './key-access.ts';

export type ControlToWorker =
  | {
      readonly type: 'start';
      readonly options: import('./types.ts').HsmOptions;
      /** Absent: all secp256k1 keys of the token. */
      readonly keys?: readonly import('./keys.ts').ConfiguredKey[] | undefined;
      readonly healthIntervalMs: number;
      readonly passwordIterations: number;
    }
  /** Response to `may-log-in`. */
  | { readonly type: 'log-in'; readonly may: MayLogIn }
  /** Acknowledges a login. Key indexes in later signing requests refer to that login's keys. */
  | { readonly type: 'seen'; readonly login: number }
  /** Carries secrets: the frame is overwritten once it is sent. */
  | {
      readonly type: 'credential';
      readonly id: number;
      readonly request: import('../sealing/types.ts').CredentialRequest;
    }
  /** Decrypts `wrapped` (base64) with the sealing key. The response is `credential-done` and contains a secret. */
  | { readonly type: 'unwrap'; readonly id: number; readonly wrapped: string }
  /** The response is `credential-done`. `digest` is base64. */
  | { readonly type: 'key-access'; readonly id: number; readonly key: KeyName; readonly digest?: string | undefined }
  /** A user session was closed. */
  | { readonly type: 'hold'; readonly id: string; readonly until: number }
  | { readonly type: 'release'; readonly hold: string }
  | { readonly type: 'forget' }
  | { readonly type: 'ping' }
  /** Rereads the token's keys. The response is `keys`. */
  | { readonly type: 'look-at-keys' }
  | { readonly type: 'stop' };

/**
 * - `unknown`: the record of refused PINs is unavailable.
 * - `good-before`: as `unknown`, but the PIN has logged in from this pod. Try it unless the token reports a wrong
 *   attempt.
 * - `unanswered`: the last login with this PIN never returned. Do not try it.
 * - `good-unanswered`: as `unanswered`, but the PIN has logged in before. Treated like `good-before`.
 */
export type MayLogIn = 'yes' | 'no' | 'unknown' | 'good-before' | 'unanswered' | 'good-unanswered';

/** Work that may block the HSM process for longer than a ping may take. */
export type LoginStep = 'preparing the login' | 'C_Login' | 'reading a key' | 'C_Logout' | 'C_SetPIN';

/** base64 */
export type Unwrapped = { readonly unwrapped: string };

export type KeyTested = { readonly access: KeyAccess };

export type ControlToParent =
  /** Logged in. `login` counts this process's logins. */
  | { readonly type: 'ready'; readonly keys: readonly HsmKey[]; readonly login: number }
  /** The token is present but logged out. */
  | { readonly type: 'idle'; readonly why: string }
  /** Requests permission to log in. At most one request is pending. See PinMemory. */
  | { readonly type: 'may-log-in'; readonly pin: string; readonly brought: boolean }
  /** A login step begins. An absent `step` means that the last one has finished. */
  | { readonly type: 'login-step'; readonly step?: LoginStep | undefined }
  | { readonly type: 'login-tried'; readonly pin: string; readonly refused: boolean }
  | {
      readonly type: 'credential-done';
      readonly id: number;
      readonly result:
        | import('../sealing/types.ts').CredentialResults[import('../sealing/types.ts').CredentialOp]
        | Unwrapped
        | KeyTested;
    }
  | {
      readonly type: 'credential-failed';
      readonly id: number;
      readonly error:
        | {
            readonly of: 'credential';
            readonly code: string;
            readonly message: string;
            readonly fingerprint?: string | undefined;
          }
        | { readonly of: 'hsm'; readonly code: string; readonly message: string; readonly retryable: boolean };
    }
  | { readonly type: 'pong' }
  /** The token's current keys. Signing requests still index the keys of the last `ready`. */
  | { readonly type: 'keys'; readonly keys: readonly HsmKey[] }
  | { readonly type: 'log'; readonly level: 'debug' | 'info' | 'warn' | 'error'; readonly message: string }
  /** A fatal error. The worker exits after this message. */
  | { readonly type: 'failed'; readonly code: string; readonly message: string }
  /** One signature failed. Failures are rare, so they can use JSON. */
  | {
      readonly type: 'sign-failed';
      readonly id: number;
      readonly code: string;
      readonly message: string;
      readonly retryable: boolean;
    };

export const FRAME_CONTROL = 1;
export const FRAME_SIGN = 2;
export const FRAME_SIGNED = 3;

/** `u32 request, u16 index into the keys of the last 'ready', 32 bytes digest`. */
export const SIGN_RECORD = 4 + 2 + 32;
/** `u32 request, 32 bytes r, 32 bytes s, u8 parity`. */
export const SIGNED_RECORD = 4 + 64 + 1;

const HEADER = 5;
/** Larger than any valid frame. Bounds the allocation if the stream is corrupt. */
const MAX_FRAME = 16 * 1024 * 1024;

export interface Frame {
  readonly type: number;
  readonly payload: Buffer;
}

export function encodeControl(message: ControlToWorker | ControlToParent): Buffer {
  const json = JSON.stringify(message);
  const length = Buffer.byteLength(json);
  // Allocate outside Buffer's shared pool and write once, so that the sender can wipe a secret.
  const frame = Buffer.allocUnsafeSlow(HEADER + length);
  writeHeader(frame, FRAME_CONTROL, length);
  frame.write(json, HEADER);
  return frame;
}

/** Collects fixed-size records into one frame, so that an event loop iteration needs only one write. */
export class RecordBatch {
  readonly #type: number;
  readonly #size: number;
  #buffer: Buffer;
  #count = 0;

  constructor(type: number, recordSize: number) {
    this.#type = type;
    this.#size = recordSize;
    this.#buffer = Buffer.allocUnsafeSlow(HEADER + recordSize * 64);
  }

  get count(): number {
    return this.#count;
  }

  /** Reserves the next record and returns where it starts in `buffer`. */
  add(): { buffer: Buffer; offset: number } {
    const offset = HEADER + this.#count * this.#size;
    if (offset + this.#size > this.#buffer.length) {
      const larger = Buffer.allocUnsafeSlow(this.#buffer.length * 2);
      this.#buffer.copy(larger, 0, 0, offset);
      this.#buffer = larger;
    }
    this.#count++;
    return { buffer: this.#buffer, offset };
  }

  /** Returns the frame and empties the batch. */
  take(): Buffer {
    const length = this.#count * this.#size;
    writeHeader(this.#buffer, this.#type, length);
    const frame = Buffer.from(this.#buffer.subarray(0, HEADER + length));
    this.#count = 0;
    return frame;
  }
}

export class FrameReader {
  #rest: Buffer = Buffer.alloc(0);

  /** @throws Error if a frame exceeds the size limit */
  push(chunk: Buffer, onFrame: (frame: Frame) => void): void {
    let buffer = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    while (buffer.length >= HEADER) {
      const length = buffer.readUInt32BE(0);
      if (length > MAX_FRAME)
        throw new Error(`HSM channel: a frame of ${length} bytes exceeds the limit of ${MAX_FRAME} bytes`);
      if (buffer.length < HEADER + length) break;
      onFrame({ type: buffer[4]!, payload: buffer.subarray(HEADER, HEADER + length) });
      buffer = buffer.subarray(HEADER + length);
    }
    this.#rest = buffer;
  }
}

function writeHeader(frame: Buffer, type: number, length: number): void {
  frame.writeUInt32BE(length, 0);
  frame[4] = type;
}
