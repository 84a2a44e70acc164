import { Socket } from 'node:net';
import { KdfThread } from '../sealing/kdf.ts';
import { CredentialError, type CredentialRequest } from '../sealing/types.ts';
import { fromPkcs11, HsmError, isBusy } from './errors.ts';
import { TokenLogin } from './login.ts';
import type { LoginEvents } from './login-types.ts';
import { readPin } from './pin.ts';
import type { SigningPool } from './pool.ts';
import { Vault } from './vault.ts';
import {
  type ControlToParent,
  type ControlToWorker,
  encodeControl,
  FRAME_CONTROL,
  FRAME_SIGN,
  FRAME_SIGNED,
  type Frame,
  FrameReader,
  type MayLogIn,
  RecordBatch,
  SIGN_RECORD,
  SIGNED_RECORD,
} from './wire.ts';

/** File descriptor of the socket to the gateway. */
export const CHANNEL_FD = 3;
const DRAIN_MS = 5_000;
/**
 * Maximum time that a result waits to be batched while other signatures are running. A separate message costs the two
 * processes about a tenth of the CPU time of a SoftHSM signature.
 */
const BATCH_WINDOW_MS = 2;

type Start = Extract<ControlToWorker, { type: 'start' }>;

/**
 * Runs the HSM process. Only this process loads the PKCS#11 module and reads a PIN from its file or from a sealed
 * credential. It talks to the gateway over file descriptor 3 and exits when that closes.
 */
export function runHsmWorker(): void {
  const channel = new Socket({ fd: CHANNEL_FD, readable: true, writable: true });
  const worker = new Worker(channel);
  const reader = new FrameReader();
  channel.on('data', (chunk: Buffer) => reader.push(chunk, (frame) => worker.receive(frame)));
  channel.on('error', () => process.exit(0));
  channel.on('close', () => process.exit(0));
  channel.on('end', () => process.exit(0));
  // The gateway decides when to stop. A signal to the whole process group must not interrupt signatures.
  process.on('SIGTERM', () => {});
  process.on('SIGINT', () => {});
  process.on('uncaughtException', (error) => worker.fail(fromPkcs11(error, 'HSM process')));
}

class Worker {
  readonly #channel: Socket;
  readonly #signed = new RecordBatch(FRAME_SIGNED, SIGNED_RECORD);
  #flushing: NodeJS.Timeout | undefined;
  #login: TokenLogin | undefined;
  #mayLogIn: ((may: MayLogIn) => void) | undefined;
  #vault: Vault | undefined;
  /** Set once the gateway has acknowledged the login's keys. */
  #pool: SigningPool | undefined;
  #logins = 0;
  #signTimeoutMs = 0;
  #rereading = false;
  #exiting = false;

  constructor(channel: Socket) {
    this.#channel = channel;
  }

  receive(frame: Frame): void {
    if (frame.type === FRAME_SIGN) this.#sign(frame.payload);
    else if (frame.type === FRAME_CONTROL) {
      const message = JSON.parse(frame.payload.toString('utf8')) as ControlToWorker;
      if (message.type === 'credential') frame.payload.fill(0);
      this.#control(message);
    }
  }

  /** Reports a fatal error and exits. Exiting with signatures in flight is safe, but finalizing the module is not. */
  fail(error: HsmError): void {
    if (this.#exiting) return;
    this.#exiting = true;
    this.#send({ type: 'failed', code: error.code, message: error.message });
    this.#channel.end(() => process.exit(1));
  }

  #control(message: ControlToWorker): void {
    switch (message.type) {
      case 'ping':
        this.#send({ type: 'pong' });
        break;
      case 'look-at-keys':
        void this.#rereadKeys();
        break;
      case 'stop':
        void this.#stop();
        break;
      case 'seen':
        if (message.login === this.#logins) this.#pool = this.#login?.pool;
        break;
      case 'credential':
        void this.#credential(message.id, message.request);
        break;
      case 'unwrap':
        void this.#unwrap(message.id, Buffer.from(message.wrapped, 'base64'));
        break;
      case 'key-access':
        this.#keyAccess(message);
        break;
      case 'log-in':
        this.#mayLogIn?.(message.may);
        break;
      case 'hold':
        this.#login?.hold(message);
        break;
      case 'release':
        this.#login?.release(message.hold);
        break;
      case 'forget':
        this.#login?.forget();
        break;
      case 'start':
        this.#start(message).catch((error) => this.fail(fromPkcs11(error, 'starting')));
    }
  }

  async #start(start: Start): Promise<void> {
    const { options } = start;
    this.#signTimeoutMs = options.signTimeoutMs;
    this.#login = new TokenLogin(options, start.keys, this.#events());
    if (options.pinFile === undefined) {
      const kdf = new KdfThread((error) => this.fail(fromPkcs11(error, 'key derivation')), {
        onDerive: () => this.#log('debug', 'deriving a key from a password'),
      });
      this.#vault = new Vault(this.#login, kdf, { iterations: start.passwordIterations });
      await this.#login.present();
      this.#send({ type: 'idle', why: 'no session is open' });
    } else {
      await this.#startWithFile(options.pinFile, options.softhsm?.directory);
    }
    setInterval(() => this.#checkToken(), start.healthIntervalMs).unref();
  }

  async #startWithFile(file: string, softHsmDirectory: string | undefined): Promise<void> {
    // First, because the unpacked token decides how the PIN file is decoded.
    await this.#login!.present();
    const pin = Buffer.from(readPin(file, softHsmDirectory));
    const { label: tokenLabel, serial: tokenSerial } = this.#login!.token;
    try {
      await this.#login!.login({ pin, tokenLabel, tokenSerial }, 0, {
        id: 'pin-file',
        until: Number.POSITIVE_INFINITY,
      });
    } catch (error) {
      this.fail(pinFileError(error, file));
    } finally {
      pin.fill(0);
    }
  }

  #events(): LoginEvents {
    return {
      step: (step) => this.#send({ type: 'login-step', step }),
      ready: (keys) => {
        this.#logins += 1;
        this.#send({ type: 'ready', keys, login: this.#logins });
      },
      idle: (why) => {
        this.#pool = undefined;
        this.#send({ type: 'idle', why });
      },
      mayTry: (pin, brought) =>
        new Promise((resolve) => {
          this.#mayLogIn = resolve;
          this.#send({ type: 'may-log-in', pin, brought });
        }),
      tried: (pin, refused) => this.#send({ type: 'login-tried', pin, refused }),
      broken: (error) => this.fail(error),
      log: (level, message) => this.#log(level, message),
    };
  }

  async #credential(id: number, request: CredentialRequest): Promise<void> {
    try {
      if (this.#vault === undefined) throw new HsmError('HSM_UNAVAILABLE', 'The HSM process is still starting.');
      this.#sendSecret({ type: 'credential-done', id, result: await this.#vault.handle(request) });
    } catch (thrown) {
      const error =
        thrown instanceof CredentialError
          ? { of: 'credential' as const, code: thrown.code, message: thrown.message, fingerprint: thrown.fingerprint() }
          : hsmFailure(fromPkcs11(thrown, request.op));
      this.#send({ type: 'credential-failed', id, error });
    }
  }

  async #unwrap(id: number, wrapped: Buffer): Promise<void> {
    try {
      if (this.#login === undefined) throw new HsmError('HSM_UNAVAILABLE', 'The HSM process is still starting.');
      const key = await this.#login.unwrap(wrapped);
      this.#sendSecret({ type: 'credential-done', id, result: { unwrapped: key.toString('base64') } });
      key.fill(0);
    } catch (thrown) {
      this.#send({ type: 'credential-failed', id, error: hsmFailure(fromPkcs11(thrown, 'unwrap')) });
    }
  }

  #keyAccess({ id, key, digest }: Extract<ControlToWorker, { type: 'key-access' }>): void {
    try {
      if (this.#login === undefined) throw new HsmError('HSM_UNAVAILABLE', 'The HSM process is still starting.');
      const access = this.#login.keyAccess(key, digest === undefined ? undefined : Buffer.from(digest, 'base64'));
      this.#send({ type: 'credential-done', id, result: { access } });
    } catch (thrown) {
      this.#send({ type: 'credential-failed', id, error: hsmFailure(fromPkcs11(thrown, 'testing a key')) });
    }
  }

  #sign(payload: Buffer): void {
    const deadline = performance.now() + this.#signTimeoutMs;
    for (let offset = 0; offset + SIGN_RECORD <= payload.length; offset += SIGN_RECORD) {
      const id = payload.readUInt32BE(offset);
      if (this.#pool === undefined) {
        this.#signFailed(id, new HsmError('HSM_UNAVAILABLE', 'The HSM process is starting or logged out.'));
        continue;
      }
      this.#pool.submit({
        keyIndex: payload.readUInt16BE(offset + 4),
        digest: payload.subarray(offset + 6, offset + SIGN_RECORD),
        deadline,
        done: (error, signature, parity) => {
          if (signature === undefined) this.#signFailed(id, error!);
          else this.#signSucceeded(id, signature, parity);
        },
      });
    }
  }

  #signSucceeded(id: number, signature: Buffer, parity: 0 | 1): void {
    const { buffer, offset } = this.#signed.add();
    buffer.writeUInt32BE(id, offset);
    signature.copy(buffer, offset + 4, 0, 64);
    buffer[offset + 68] = parity;
    if (this.#pool?.busy) this.#flushing ??= setTimeout(this.#flush, BATCH_WINDOW_MS);
    else setImmediate(this.#flush);
  }

  readonly #flush = () => {
    clearTimeout(this.#flushing);
    this.#flushing = undefined;
    if (this.#signed.count > 0) this.#channel.write(this.#signed.take());
  };

  #signFailed(id: number, error: HsmError): void {
    const { code, message, retryable } = error;
    this.#send({ type: 'sign-failed', id, code, message, retryable });
  }

  /** Checks that the token is present. The gateway tests signing, because this process signs only on request. */
  #checkToken(): void {
    if (this.#login?.pool?.busy) return; // running signatures would detect a missing token
    try {
      this.#login?.checkPresent();
    } catch (thrown) {
      const error = fromPkcs11(thrown, 'health check');
      if (!isBusy(error)) this.fail(error);
    }
  }

  /** Rereads the keys, which another program may have changed. */
  async #rereadKeys(): Promise<void> {
    if (this.#rereading) return;
    this.#rereading = true;
    try {
      const keys = await this.#login?.keys();
      if (keys !== undefined) this.#send({ type: 'keys', keys });
    } catch (error) {
      // A key can be deleted during the read. The health check decides whether the token works.
      this.#log('warn', `cannot read the token's keys: ${fromPkcs11(error, 'listing the keys').message}`);
    } finally {
      this.#rereading = false;
    }
  }

  async #stop(): Promise<void> {
    this.#exiting = true;
    const forced = setTimeout(() => process.exit(0), DRAIN_MS);
    await this.#login?.stop();
    clearTimeout(forced);
    setImmediate(() => this.#channel.end(() => process.exit(0)));
  }

  #log(level: Extract<ControlToParent, { type: 'log' }>['level'], message: string): void {
    this.#send({ type: 'log', level, message });
  }

  #send(message: ControlToParent): void {
    this.#channel.write(encodeControl(message));
  }

  #sendSecret(message: ControlToParent): void {
    const frame = encodeControl(message);
    this.#channel.write(frame, () => frame.fill(0));
  }
}

function pinFileError(error: unknown, file: string): HsmError {
  if (!(error instanceof CredentialError)) return fromPkcs11(error, 'starting');
  if (error.code === 'PIN_LOCKED') return new HsmError('PIN_LOCKED', error.message);
  return new HsmError('PIN_INCORRECT', `${error.message} Put the correct PIN in ${file}.`);
}

function hsmFailure({ code, message, retryable }: HsmError) {
  return { of: 'hsm' as const, code, message, retryable };
}
