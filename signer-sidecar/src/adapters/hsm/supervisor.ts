import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { Logger } from 'pino';
import type { CredentialOp, CredentialRequest, CredentialResults, Hold } from '../sealing/types.ts';
import { restartDelayMs } from './backoff.ts';
import { type HsmChild, spawnHsmChild } from './child.ts';
import { CredentialCalls } from './credential-calls.ts';
import { HsmError, type HsmErrorCode } from './errors.ts';
import { ABSENT, fileVersion } from './file-version.ts';
import type { GoodPin } from './good-pin.ts';
import type { KeyAccess, KeyName } from './key-access.ts';
import { KeyTests } from './key-tests.ts';
import type { ConfiguredKey } from './keys.ts';
import { Liveness } from './liveness.ts';
import { LoginAttempts } from './login-attempts.ts';
import { notTried } from './login-failures.ts';
import { LocalPinMemory, type PinMemory } from './pin-memory.ts';
import { PendingSignatures } from './requests.ts';
import { readSigned, SignFrames } from './sign-frames.ts';
import { TestDigests, type TestEntry } from './test-digests.ts';
import { type HsmTuning, startTimeoutAfter } from './tuning.ts';
import type { AccountHsm, HsmOptions, HsmSignature, KeyTestResult, ServiceHsm } from './types.ts';
import {
  type ControlToParent,
  encodeControl,
  FRAME_CONTROL,
  FRAME_SIGNED,
  type Frame,
  FrameReader,
  type KeyTested,
  type Unwrapped,
} from './wire.ts';

export interface HsmRecords {
  /** Refused PINs. Default: kept in memory by this process. */
  readonly pins?: PinMemory;
  /** Allows a login with the PIN in `pinFile` while `pins` is unavailable. */
  readonly goodPin?: GoodPin;
  /** Without this, no test signatures are made, so a token failure can go unnoticed. */
  readonly testEntry?: TestEntry;
  /** The only keys that are read and used. Default: `testKeyIds`, or else all secp256k1 keys on the token. */
  readonly keys?: readonly ConfiguredKey[];
  /** CKA_IDs of the keys to test at each login. Only the first that the token has can fail the health check. */
  readonly testKeyIds?: readonly string[];
}

export class Supervisor implements AccountHsm, ServiceHsm {
  readonly #options: HsmOptions;
  readonly #log: Logger;
  readonly #tuning: HsmTuning;
  readonly #requests: PendingSignatures;
  readonly #credentials = new CredentialCalls(() => this.#logins.inProgress);
  readonly #signs = new SignFrames((frame) => this.#child?.channel.write(frame));
  readonly #logins: LoginAttempts;
  readonly #configured: readonly ConfiguredKey[] | undefined;
  readonly #goodPin: GoodPin | undefined;
  readonly #tests: TestDigests;
  readonly #keyTests: KeyTests;
  /** Resolves when the last login's test signature has finished. */
  #tested: Promise<void> = Promise.resolve();
  #child: HsmChild | undefined;
  #keys: readonly HsmKey[] = [];
  #observedKeys: readonly HsmKey[] = [];
  #index = new Map<string, number>();
  #ready = false;
  #idle = false;
  #epoch = 1;
  #error: { code: HsmErrorCode; message: string } | undefined;
  /** Why the current process is exiting, as reported by the process or set by `#kill`. */
  #reason: { code: HsmErrorCode; message: string } | undefined;
  #pinVersion = '';
  #archiveVersion = '';
  #failures = 0;
  readonly #testKeyIds: readonly string[];
  readonly #liveness: Liveness;
  #stopping = false;
  #restart: NodeJS.Timeout | undefined;
  #starting: NodeJS.Timeout | undefined;

  constructor(options: HsmOptions, log: Logger, tuning: HsmTuning, records: HsmRecords) {
    const { pins, goodPin, testEntry, keys, testKeyIds } = records;
    this.#configured = keys ?? testKeyIds?.map((id) => ({ id }));
    this.#testKeyIds = testKeyIds?.map((id) => id.toLowerCase()) ?? [];
    this.#options = options;
    this.#log = log;
    this.#tuning = tuning;
    this.#logins = new LoginAttempts({
      pins: pins ?? new LocalPinMemory(),
      goodPin,
      fromFile: options.pinFile !== undefined,
      tuning,
      log,
      hangs: (step) => this.#kill(`did not finish ${step} within ${tuning.loginTimeoutMs} ms`),
    });
    this.#goodPin = goodPin;
    this.#tests = new TestDigests(testEntry, log);
    const isHealthy = async () => this.#ready && (await this.#test(this.#keys)) === 'signs';
    this.#keyTests = new KeyTests(this.#testKeyIds, testEntry, { sign: this.sign.bind(this), isHealthy }, log);
    this.#requests = new PendingSignatures(options.signTimeoutMs, (sentAt) => this.#liveness.timedOut(sentAt));
    this.#liveness = new Liveness(tuning, {
      expectsPong: () => this.#ready || this.#idle,
      ping: () => this.#child?.channel.write(encodeControl({ type: 'ping' })),
      hangs: (why) => {
        if (!this.#logins.inProgress) this.#kill(why);
      },
      stable: () => {
        this.#failures = 0;
      },
      rereadKeys: () => {
        if (this.#ready) this.#child?.channel.write(encodeControl({ type: 'look-at-keys' }));
      },
      test: () => {
        if (this.#ready) void this.#test(this.#keys);
      },
    });
  }

  keys(): readonly HsmKey[] {
    return this.#keys;
  }

  observedKeys(): readonly HsmKey[] {
    return this.#observedKeys;
  }

  keyTest(keyId: string): KeyTestResult | undefined {
    return this.#keyTests.result(keyId);
  }

  ready(): boolean {
    return this.#ready;
  }

  idle(): boolean {
    return this.#idle;
  }

  pid(): number | undefined {
    return this.#child?.process.pid;
  }

  epoch(): number {
    return this.#epoch;
  }

  lastError(): { code: HsmErrorCode; message: string } | undefined {
    return this.#error ?? this.#tests.problem;
  }

  sign(keyId: string, digest: Uint8Array): Promise<HsmSignature> {
    if (digest.length !== 32) {
      return Promise.reject(
        new HsmError('BAD_REQUEST', `The digest must be 32 bytes long, but has ${digest.length} bytes.`),
      );
    }
    if (!this.#ready) return Promise.reject(this.#unavailable());
    const index = this.#index.get(keyId);
    if (index === undefined) {
      return Promise.reject(new HsmError('KEY_NOT_FOUND', `The token has no key with id ${keyId}.`));
    }
    if (this.#requests.size >= this.#tuning.maxPending) {
      return Promise.reject(
        new HsmError('HSM_OVERLOADED', `The signing queue is full: ${this.#requests.size} requests are pending.`),
      );
    }
    return this.#requests.add((id) => this.#signs.add(id, index, digest));
  }

  credential<Op extends CredentialOp>(request: CredentialRequest<Op>): Promise<CredentialResults[Op]> {
    const child = this.#child;
    if (child === undefined || !(this.#ready || this.#idle)) return Promise.reject(this.#unavailable());
    return this.#credentials.add((id) => {
      const frame = encodeControl({ type: 'credential', id, request: request as CredentialRequest });
      // The frame contains a password or secret.
      child.channel.write(frame, () => frame.fill(0));
    });
  }

  async unwrap(wrapped: Uint8Array): Promise<Buffer> {
    const child = this.#child;
    if (child === undefined || !this.#ready) throw this.#unavailable();
    const frame = (id: number) =>
      encodeControl({ type: 'unwrap', id, wrapped: Buffer.from(wrapped).toString('base64') });
    try {
      const { unwrapped } = await this.#credentials.add<Unwrapped>((id) => child.channel.write(frame(id)));
      return Buffer.from(unwrapped, 'base64');
    } catch (error) {
      const code = error instanceof HsmError ? error.code : undefined;
      if (code === 'KEY_NOT_FOUND') this.#restartIfArchiveChanged(child);
      if (code !== 'NOT_OPENED' || (await this.#test(this.#keys)) !== 'signs') throw error;
      throw new HsmError(
        'BAD_REQUEST',
        'The token cannot decrypt the data. It was encrypted for another token, or it was modified.',
      );
    }
  }

  async keyAccess(key: KeyName, digest?: Uint8Array): Promise<KeyAccess> {
    const child = this.#child;
    if (child === undefined || !this.#ready) throw this.#unavailable();
    const message = { type: 'key-access', key, digest: digest && Buffer.from(digest).toString('base64') } as const;
    return (await this.#credentials.add<KeyTested>((id) => child.channel.write(encodeControl({ ...message, id }))))
      .access;
  }

  /** SoftHSM only: restarts the process if the archive changed after unpacking, for example because a key was added. */
  #restartIfArchiveChanged(child: HsmChild): void {
    if (this.#child !== child || fileVersion(this.#options.softhsm?.archiveFile) === this.#archiveVersion) return;
    this.#kill('had an outdated copy of the token');
  }

  hold(hold: Hold): void {
    if (this.#ready) this.#child?.channel.write(encodeControl({ type: 'hold', ...hold }));
  }

  release(hold: string): void {
    if (!this.#ready) return;
    // Send earlier signing requests before the release.
    this.#signs.flush();
    this.#child?.channel.write(encodeControl({ type: 'release', hold }));
  }

  forget(): void {
    if (this.#options.pinFile === undefined) this.#child?.channel.write(encodeControl({ type: 'forget' }));
  }

  async stop(): Promise<void> {
    if (this.#stopping) return;
    this.#stopping = true;
    clearTimeout(this.#restart);
    const child = this.#child;
    if (child === undefined) return this.#logins.stop();
    await this.#requests.settled();
    if (this.#child !== child) return this.#logins.stop();
    this.#ready = false;
    this.#idle = false;
    const ended = new Promise<void>((resolve) => child.process.once('close', () => resolve()));
    child.channel.write(encodeControl({ type: 'stop' }));
    // A login is left to its own deadline: its result must be recorded.
    const force = () => this.#logins.inProgress || child.process.kill('SIGKILL');
    const forced = setInterval(force, this.#options.signTimeoutMs + 1_000);
    await ended;
    clearInterval(forced);
    this.#logins.stop();
  }

  start(): void {
    this.#reason = undefined;
    // Taken before the process reads the file, so that a change in between is not missed.
    this.#pinVersion = fileVersion(this.#options.pinFile);
    this.#archiveVersion = fileVersion(this.#options.softhsm?.archiveFile);
    const child = spawnHsmChild(this.#options, (line) => this.#log.warn({ line }, 'HSM process wrote to stderr'));
    this.#child = child;
    const reader = new FrameReader();
    child.channel.on('data', (chunk: Buffer) => {
      if (this.#child === child) reader.push(chunk, (frame) => this.#receive(frame));
    });
    child.channel.on('error', () => {});
    child.process.once('error', (error) => this.#onExit(child, `failed to start: ${error.message}`));
    // 'close' comes after the channel was read to its end, so a last 'failed' message is not lost.
    child.process.once('close', (code, signal) => this.#onExit(child, `exited (${signal ?? `exit code ${code}`})`));
    child.channel.write(
      encodeControl({
        type: 'start',
        options: this.#options,
        keys: this.#configured,
        healthIntervalMs: this.#tuning.healthIntervalMs,
        passwordIterations: this.#tuning.passwordIterations,
      }),
    );
    const timeoutMs = startTimeoutAfter(this.#tuning, this.#failures);
    this.#starting = setTimeout(() => this.#kill('did not become ready in time'), timeoutMs);
  }

  #receive(frame: Frame): void {
    this.#liveness.messageReceived();
    if (frame.type === FRAME_SIGNED) this.#receiveSignatures(frame.payload);
    else if (frame.type === FRAME_CONTROL) this.#receiveControl(JSON.parse(frame.payload.toString('utf8')));
  }

  #receiveSignatures(payload: Buffer): void {
    this.#liveness.signed();
    readSigned(payload, (id, signature) => this.#requests.resolve(id, signature));
  }

  #receiveControl(message: ControlToParent): void {
    if (message.type === 'log') {
      this.#log[message.level](message.message);
    } else if (message.type === 'sign-failed') {
      const { id, code, retryable } = message;
      this.#liveness.signed();
      this.#requests.reject(id, new HsmError(code as HsmErrorCode, message.message, { retryable }));
    } else if (message.type === 'ready') {
      this.#tested = this.#loggedIn(message.keys, message.login);
    } else if (message.type === 'keys') {
      this.#onKeys(message.keys);
    } else if (message.type === 'idle') {
      this.#becomeIdle(message.why);
    } else if (message.type === 'may-log-in') {
      void this.#mayLogIn(message.pin, message.brought);
    } else if (message.type === 'login-step') {
      if (message.step !== undefined) clearTimeout(this.#starting);
      this.#logins.step(message.step);
    } else if (message.type === 'login-tried') {
      this.#logins.tried(message.pin, message.refused);
    } else if (message.type === 'failed') {
      this.#reason = { code: message.code as HsmErrorCode, message: message.message };
    } else if (message.type === 'credential-done') {
      // Wait for the test signature, so that the token is ready when the session opens.
      void this.#tested.then(() => this.#credentials.resolve(message.id, message.result));
    } else if (message.type === 'credential-failed') {
      this.#credentials.reject(message.id, message.error);
    }
  }

  /** Handles a reread of the keys. A key that was missing at login can be used only after a new login. */
  #onKeys(keys: readonly HsmKey[]): void {
    this.#observedKeys = keys;
    if (!this.#ready) return;
    this.#keyTests.run(keys);
    const missing = this.#testKeyIds.filter((id) => !this.#index.has(id));
    if (keys.some(({ id }) => missing.includes(id))) this.#kill('had logged in before a key was restored');
    else if (missing.length > 0) this.#restartIfArchiveChanged(this.#child!);
  }

  async #mayLogIn(pin: string, brought: boolean): Promise<void> {
    const may = await this.#logins.mayLogIn(pin, brought, this.#pinVersion);
    if (may === 'unknown' && !this.#stopping && this.#hasCurrentPinFile()) this.#postponeLogin(pin);
    else if (may === 'yes' && fileVersion(this.#options.pinFile) !== this.#pinVersion)
      this.#kill('had an outdated PIN');
    else if (may !== undefined) this.#child?.channel.write(encodeControl({ type: 'log-in', may }));
  }

  /** Whether the process logs in from a PIN file, and neither that file nor the token's archive has changed since. */
  #hasCurrentPinFile(): boolean {
    const { pinFile, softhsm } = this.#options;
    if (pinFile === undefined) return false;
    return fileVersion(pinFile) === this.#pinVersion && fileVersion(softhsm?.archiveFile) === this.#archiveVersion;
  }

  /**
   * Keeps the process waiting for the database. In an upgrade, nothing is unsealed between the migration and this login,
   * and starting another process takes seconds on a busy host.
   */
  #postponeLogin(pin: string): void {
    this.#error = { code: 'HSM_UNAVAILABLE', message: notTried('unknown').message };
    this.#logins.step('preparing the login'); // renews the deadline
    this.#restart = setTimeout(() => void this.#mayLogIn(pin, false), this.#tuning.pinPollMs);
  }

  async #loggedIn(keys: readonly HsmKey[], login: number): Promise<void> {
    this.#logins.loggedIn();
    this.#keyTests.loggedIn();
    this.#child?.channel.write(encodeControl({ type: 'seen', login }));
    if ((await this.#test(keys)) !== 'gone') this.#becomeReady(keys);
  }

  /**
   * Signs a test digest, the only way to detect a token whose files or device are gone. On failure, the process is
   * replaced.
   * @returns `untested` if no audit entry can be written or the HSM is busy, `gone` if this login has ended
   */
  async #test(keys: readonly HsmKey[]): Promise<'signs' | 'untested' | 'gone'> {
    const signing = keys.filter(({ attributes }) => attributes.sign);
    const key = this.#testKeyIds.flatMap((id) => signing.filter((each) => each.id === id))[0] ?? signing[0];
    const epoch = this.#epoch;
    const gone = () => this.#epoch !== epoch || this.#stopping;
    const digest = key && (await this.#tests.next(key));
    if (gone()) return 'gone';
    if (digest === undefined) return 'untested';
    try {
      await this.#requests.add((id) => this.#signs.add(id, keys.indexOf(key!), digest));
      this.#keyTests.passed(key!.id);
    } catch (thrown) {
      const error = thrown as HsmError;
      if (gone()) return 'gone';
      // The pool decides when a busy HSM counts as gone.
      if (this.#logins.inProgress || error.code === 'HSM_OVERLOADED') return 'untested';
      if (!error.retryable || error.code === 'SIGNATURE_WRONG') this.#keyTests.failed(key!.id, error);
      this.#kill('failed a health check', error);
    }
    return gone() ? 'gone' : 'signs';
  }

  #becomeReady(keys: readonly HsmKey[]): void {
    this.#keys = keys;
    this.#observedKeys = keys;
    this.#index = new Map(keys.map((key, index) => [key.id, index]));
    this.#ready = true;
    this.#idle = false;
    this.#error = undefined;
    this.#goodPin?.keep(this.#pinVersion);
    this.#log.info({ keys: keys.map((key) => key.address) }, 'HSM ready');
    this.#keyTests.run(keys);
    this.#liveness.watch();
  }

  /** Enters the logged-out state. Queued signatures fail, and running ones have already finished. */
  #becomeIdle(why: string): void {
    this.#epoch += 1;
    this.#ready = false;
    this.#idle = true;
    this.#error = { code: 'NO_SESSION', message: `The token is not logged in: ${why}.` };
    this.#log.info(`HSM idle: ${why}`);
    clearTimeout(this.#starting);
    this.#liveness.watch();
  }

  #kill(why: string, error = new HsmError('HSM_TIMEOUT', `The HSM process ${why} and was killed.`)): void {
    const child = this.#child;
    if (child === undefined) return;
    this.#reason = { code: error.code, message: error.message };
    child.process.kill('SIGKILL');
    this.#onExit(child, why);
  }

  #onExit(child: HsmChild, how: string): void {
    if (this.#child !== child) return;
    this.#child = undefined;
    this.#ready = false;
    this.#idle = false;
    this.#epoch += 1;
    clearTimeout(this.#starting);
    clearTimeout(this.#restart);
    this.#liveness.pause();
    this.#logins.processEnded();
    child.channel.destroy();
    this.#signs.forget();
    const reason = this.#reason ?? { code: 'HSM_UNAVAILABLE', message: `The HSM process ${how}.` };
    this.#error = reason;
    this.#requests.rejectAll(
      new HsmError('HSM_UNAVAILABLE', `The HSM process ${how} before it responded. Retry the request.`),
    );
    this.#credentials.rejectAll(new HsmError('HSM_UNAVAILABLE', `The HSM process ${how} before it responded.`));
    if (this.#stopping) return;
    this.#failures++;
    this.#log.warn({ ...reason, failures: this.#failures }, `HSM process ${how}`);
    if (reason.code === 'PIN_INCORRECT' || reason.code === 'PIN_LOCKED') this.#awaitPin(reason.code === 'PIN_LOCKED');
    else this.#restartLater();
  }

  #restartLater(): void {
    const { restartFirstMs, restartMaxMs } = this.#tuning;
    const delay = restartDelayMs(this.#failures, { firstMs: restartFirstMs, maxMs: restartMaxMs, random: Math.random });
    this.#restart = setTimeout(() => this.start(), delay);
  }

  /**
   * Waits for the PIN file to change, because tokens lock after a few wrong PINs. A locked token is also retried
   * periodically: it has no attempts left to lose, and the file does not change when a correct PIN is unlocked.
   */
  #awaitPin(locked: boolean): void {
    const retryAt = locked ? performance.now() + this.#tuning.lockedMs : Number.POSITIVE_INFINITY;
    this.#restart = setInterval(() => {
      const version = fileVersion(this.#options.pinFile);
      const another = version !== this.#pinVersion && version !== ABSENT;
      if (!another && performance.now() < retryAt) return;
      clearInterval(this.#restart);
      this.start();
    }, this.#tuning.pinPollMs);
  }

  #unavailable(): HsmError {
    const because = this.#error === undefined ? 'The HSM process is starting.' : this.#error.message;
    if (this.#idle) return new HsmError('NO_SESSION', because);
    return new HsmError('HSM_UNAVAILABLE', `The HSM cannot sign now: ${because}`);
  }
}
