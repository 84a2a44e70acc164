/** Real SoftHSM tokens used as a device, with an administrator who backs keys up under wrap as on a YubiHSM. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ITemplate, KeyType, MechanismEnum, ObjectClass, type Session, type SessionObject } from 'graphene-pk11';
import { listTokens } from '../../src/adapters/hsm/module.ts';
import { softHsmConfigFile, writeSoftHsmConfig } from '../../src/adapters/hsm/softhsm.ts';
import { withLogin, withModule } from '../../src/features/hsm-tokens/logins.ts';
import { SOFTHSM_MODULE } from './softhsm-fixture.ts';

export const DEVICE_PINS = { accounts: 'accounts-4711', service: 'service-4711' } as const;
type Label = keyof typeof DEVICE_PINS;

export interface WrappedKey {
  readonly wrapped: Buffer;
  /** Label, id and key type. */
  readonly names: ITemplate;
  readonly publicHalf: ITemplate;
}

const WRAP = { name: MechanismEnum.AES_KEY_WRAP_PAD, params: null } as unknown as string;

/** Creates a session-only wrapping key with the same value on every device. */
function wrappingKey(session: Session): SessionObject {
  const secret = { class: ObjectClass.SECRET_KEY, keyType: KeyType.AES, value: Buffer.alloc(32, 7) };
  return session.create({ ...secret, token: false, wrap: true, unwrap: true });
}

export class SoftDevice {
  readonly serials: Record<Label, string> = { accounts: '', service: '' };
  readonly #directory: string;

  private constructor(directory: string) {
    this.#directory = directory;
  }

  static async create(folder: string): Promise<SoftDevice> {
    const device = new SoftDevice(mkdtempSync(join(folder, 'device-')));
    writeSoftHsmConfig(device.#directory);
    device.connect();
    for (const [label, pin] of Object.entries(DEVICE_PINS)) {
      execFileSync('softhsm2-util', ['--init-token', '--free', '--label', label, '--pin', pin, '--so-pin', 'officer']);
    }
    for (const { label, serial, initialized } of await withModule(SOFTHSM_MODULE, listTokens)) {
      if (initialized) device.serials[label as Label] = serial;
    }
    return device;
  }

  get environment(): { SOFTHSM2_CONF: string } {
    return { SOFTHSM2_CONF: softHsmConfigFile(this.#directory) };
  }

  /** Points this process's SoftHSM configuration at this device. */
  connect(): void {
    Object.assign(process.env, this.environment);
  }

  as<T>(label: Label, work: (session: Session) => T, pin: string = DEVICE_PINS[label]): Promise<T> {
    this.connect();
    return withLogin(SOFTHSM_MODULE, { label, serial: this.serials[label], pin: () => pin }, work);
  }

  /** @throws HsmError when a key is not extractable */
  backUp(label: Label): Promise<WrappedKey[]> {
    return this.as(label, (session) =>
      [...session.find({ class: ObjectClass.PRIVATE_KEY })].map((key) => {
        const names = key.getAttribute({ label: null, id: null, keyType: null });
        const [half] = [...session.find({ class: ObjectClass.PUBLIC_KEY, id: names.id! })];
        const rsa = names.keyType === KeyType.RSA;
        const publicHalf = half!.getAttribute(
          rsa ? { modulus: null, publicExponent: null } : { paramsEC: null, pointEC: null },
        );
        return { names, publicHalf, wrapped: session.wrapKey(WRAP, wrappingKey(session).toType(), key.toType()) };
      }),
    );
  }

  /** @param changes template overrides for the private key, the public key, or both */
  restore(
    label: Label,
    keys: readonly WrappedKey[],
    changes: { private?: ITemplate; public?: ITemplate; both?: ITemplate } = {},
  ): Promise<void> {
    return this.as(label, (session) => {
      for (const { wrapped, names, publicHalf } of keys) {
        const common = { token: true, ...names, ...changes.both };
        const use = names.keyType === KeyType.RSA ? { decrypt: true } : { sign: true };
        const guarded = { private: true, sensitive: true, extractable: true };
        const template = { ...common, class: ObjectClass.PRIVATE_KEY, ...guarded, ...use, ...changes.private };
        session.unwrapKey(WRAP, wrappingKey(session).toType(), wrapped, template);
        session.create({ ...common, class: ObjectClass.PUBLIC_KEY, private: false, ...publicHalf, ...changes.public });
      }
    });
  }

  /** Changes when a key object is added, changed or deleted. A login rewrites only token.object. */
  fingerprint(): string {
    const digest = createHash('sha256');
    const tokens = join(this.#directory, 'tokens');
    for (const file of readdirSync(tokens, { recursive: true, encoding: 'utf8' }).sort()) {
      if (/[0-9a-f]\.object$/.test(file)) digest.update(file).update(readFileSync(join(tokens, file)));
    }
    return digest.digest('hex');
  }
}
