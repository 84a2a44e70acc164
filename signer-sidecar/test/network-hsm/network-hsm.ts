/** A network HSM for tests and benchmarks: the stand-in module (module.c) and the folder that holds its state. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ensureBuilt } from '@quorum-operator/common/test/programs/build.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import type { HsmOptions } from '../../src/adapters/hsm/types.ts';

/** The device's latency and fault settings. See control_read in module.c. The default of each is 0. */
export interface NetworkHsmControl {
  /** Duration of a signature, in microseconds. */
  readonly latency_us?: number;
  /** Every nth signature hangs for `hang_ms` and then fails. */
  readonly hang_every?: number;
  readonly hang_ms?: number;
  /** Changing this value simulates a device restart, which drops all sessions and the login. */
  readonly restart?: number;
  /** Changing this value drops all sessions but keeps the login. */
  readonly drop_sessions?: number;
  /** 1: the token is removed. */
  readonly removed?: number;
  /** If not 0, the CKR_* result of C_Sign. */
  readonly fail_sign?: number;
  /** Every nth signature is over the wrong digest. */
  readonly wrong_digest_every?: number;
  readonly max_sessions?: number;
  /** 1: CKA_EC_POINT is the bare point. */
  readonly raw_point?: number;
  /** 1: CKA_MODIFIABLE and CKA_DERIVE are unsupported. */
  readonly plain_templates?: number;
  /** 1: records digests for `signed()`. */
  readonly note_digests?: number;
  /** 1: `log()` gains `search SERIAL` for each search, and `touch ID` for each use of a key object. */
  readonly note_keys?: number;
  /** Duration of a search, in microseconds. */
  readonly search_us?: number;
  /** Delay between counting a login attempt and responding to it. */
  readonly login_ms?: number;
  /** 1: the token reports wrong PINs (CKF_USER_PIN_COUNT_LOW, FINAL_TRY and LOCKED). */
  readonly pin_flags?: number;
  /** 1: tokens report a blank serial number. */
  readonly blank_serial?: number;
  /** 1: every user of a token sees and uses all its keys, as in one YubiHSM domain. Otherwise only the keys that they created. */
  readonly shared_keys?: number;
  /**
   * 1: like Yubico's module, loads CKA_IDs only at the first login after C_Initialize. An existing key that this login
   * did not see reports a two-byte id.
   */
  readonly id_cache?: number;
  /** 1: secp256k1 is not supported. */
  readonly no_curve?: number;
  /** Every nth signature gets CKR_FUNCTION_FAILED, as on a throttled CloudHSM. Unlike `fail_sign`, this ends the operation. */
  readonly throttle_every?: number;
  /** 1: like a CloudHSM cluster with one HSM left, refuses to generate or use a stored key, and logs why to stderr. */
  readonly lone_hsm?: number;
  /** 1: C_SetPIN is not supported. */
  readonly fixed_pin?: number;
}

/** The flags of a key in module.c. */
const KEY_FLAGS = { extractable: 1, 'no-sign': 2, unreadable: 4 } as const;

const FLAGS = [
  '-O2',
  '-Wall',
  '-Wno-unused-function',
  '-Wno-nonnull-compare',
  '-shared',
  '-fPIC',
  '-fvisibility=hidden',
];
/** The defines with which the npm package secp256k1 builds its bundled library. */
const CURVE = ['ECMULT_GEN_PREC_BITS=4', 'ECMULT_WINDOW_SIZE=15', 'USE_ENDOMORPHISM=1', 'USE_NUM_NONE=1'].concat(
  ['USE_FIELD_INV_BUILTIN=1', 'USE_SCALAR_INV_BUILTIN=1', 'HAVE___INT128=1', 'USE_FIELD_5X52=1', 'USE_SCALAR_4X64=1'],
  process.arch === 'x64' ? ['USE_ASM_X86_64=1'] : [],
);

function ensureNetworkHsmModule(log: (line: string) => void = () => {}): Promise<string> {
  return ensureBuilt('network-hsm', import.meta.dirname, ['module.c'], log, async (target) => {
    const resolve = createRequire(import.meta.url).resolve;
    const curve = join(dirname(resolve('secp256k1/package.json')), 'src', 'secp256k1');
    const pkcs11 = join(dirname(resolve('pkcs11js/package.json')), 'includes', 'pkcs11');
    const includes = [pkcs11, curve, join(curve, 'src')].map((path) => `-I${path}`);
    const source = join(import.meta.dirname, 'module.c');
    await run('gcc', [...FLAGS, ...CURVE.map((name) => `-D${name}`), ...includes, '-o', target, source, '-lpthread']);
  });
}

export interface NetworkToken {
  readonly label: string;
  /** At most 16 characters. */
  readonly serial: string;
  readonly pin: string;
}

/** A stand-in device with its tokens. Several processes can use it concurrently. */
export class NetworkHsm {
  readonly modulePath: string;
  readonly directory: string;
  #control: NetworkHsmControl = {};
  #written = 0;

  private constructor(modulePath: string, directory: string) {
    this.modulePath = modulePath;
    this.directory = directory;
  }

  /** Creates a device with these empty tokens. Entries with the same serial are users of one token (at most four). */
  static async create(tokens: readonly NetworkToken[], control: NetworkHsmControl = {}): Promise<NetworkHsm> {
    const modulePath = await ensureNetworkHsmModule();
    const hsm = new NetworkHsm(modulePath, mkdtempSync(join(tmpdir(), 'quorum-network-hsm-')));
    for (const { label, serial } of tokens) {
      mkdirSync(join(hsm.directory, 'tokens', serial, 'keys'), { recursive: true });
      const pins = tokens.filter((user) => user.serial === serial).map((user) => user.pin);
      writeFileSync(join(hsm.directory, 'tokens', serial, 'token'), `${[label, ...pins].join('\n')}\n`);
      writeFileSync(hsm.pinFile(serial), pins[0]!, { mode: 0o600 });
    }
    hsm.control(control);
    return hsm;
  }

  get environment(): Record<string, string> {
    return { STAND_IN_HSM: this.directory };
  }

  /** Stores a secp256k1 key for the token's first user, as another program would. `id` is the CKA_ID in hex. */
  addKey(serial: string, id: string, label: string, flag?: keyof typeof KEY_FLAGS): void {
    const lines = [label, randomBytes(32).toString('hex'), `0 ${flag === undefined ? 0 : KEY_FLAGS[flag]}`];
    writeFileSync(join(this.directory, 'tokens', serial, 'keys', id), `${lines.join('\n')}\n`);
  }

  /** Path of the file with the PIN of a token's first user. */
  pinFile(serial: string): string {
    return join(this.directory, `pin-${serial}`);
  }

  /** Changes take effect before the module's next call. */
  control(changes: NetworkHsmControl): void {
    this.#control = { ...this.#control, ...changes };
    const lines = Object.entries(this.#control).map(([name, value]) => `${name} ${value}\n`);
    // Replace the file by renaming, so that the module never reads a partial file and sees a new change time.
    this.#written += 1;
    const file = join(this.directory, `control-${this.#written}`);
    writeFileSync(file, lines.join(''));
    renameSync(file, join(this.directory, 'control'));
  }

  /** Returns the device's events: `login SERIAL`, `refused SERIAL`, `logout SERIAL`, `generate SERIAL`. */
  log(): string[] {
    try {
      return readFileSync(join(this.directory, 'log'), 'utf8').trim().split('\n');
    } catch {
      return [];
    }
  }

  /** Returns the hex digests of all signatures, in order. Requires `note_digests`. */
  signed(): string[] {
    return this.log().flatMap((line) => (line.startsWith('signed ') ? [line.slice('signed '.length)] : []));
  }

  options(token: NetworkToken, changes: Partial<HsmOptions> = {}): HsmOptions {
    return {
      modulePath: this.modulePath,
      tokenLabel: token.label,
      tokenSerial: token.serial,
      pinFile: this.pinFile(token.serial),
      environment: this.environment,
      sessions: 4,
      signTimeoutMs: 5_000,
      ...changes,
    };
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
