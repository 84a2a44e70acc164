/** Real SoftHSM tokens as a device, behind a stand-in module that adds faults (faulty-module.c). */
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { type CheckConfig, checkFingerprint } from '@quorum-operator/common/contracts/signer-check.ts';
import { ensureBuilt } from '@quorum-operator/common/test/programs/build.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { softHsmConfigFile, unpackSoftHsm } from '../../src/adapters/hsm/softhsm.ts';
import { SOFTHSM_MODULE, type TestToken } from '../token/softhsm-fixture.ts';

export const PINS = { account: '48151623', service: 'service-4711' } as const;

function faultyModule(): Promise<string> {
  const headers = join(dirname(createRequire(import.meta.url).resolve('pkcs11js/package.json')), 'includes', 'pkcs11');
  const source = join(import.meta.dirname, 'faulty-module.c');
  const build = async (target: string): Promise<void> => {
    await run('gcc', ['-O1', '-Wall', '-shared', '-fPIC', `-I${headers}`, '-o', target, source, '-ldl']);
  };
  return ensureBuilt('faulty-module', import.meta.dirname, ['faulty-module.c'], () => {}, build);
}

export interface DeviceOptions {
  readonly fault?: string;
  readonly pins?: Partial<Record<keyof typeof PINS, string>>;
  /** Whether the signer has generated no keys yet. */
  readonly newSigner?: boolean;
  /** Whether both PINs log in to the account token. */
  readonly oneToken?: boolean;
  /** Grants only the account PIN, which saves a process. */
  readonly accountOnly?: boolean;
}

export interface Device {
  readonly config: CheckConfig;
  readonly directory: string;
  logins(): number;
  /** Names of the files in which SoftHSM keeps objects. */
  objects(): string[];
}

export async function deviceOf(
  { record, options, directory: parent }: TestToken,
  overrides: DeviceOptions = {},
): Promise<Device> {
  const directory = mkdtempSync(join(parent, 'device-'));
  await unpackSoftHsm(options.softhsm!.archiveFile, directory);
  const log = join(directory, 'logins');
  const token = (role: keyof typeof PINS, { label, keys }: typeof record.service): CheckConfig['account'] => {
    const [file, pin] = [join(directory, `${role}-pin`), overrides.pins?.[role] ?? PINS[role]];
    writeFileSync(file, `\uFEFF${pin}\r\n`);
    return {
      label,
      keys: overrides.newSigner ? [] : keys.map(({ name, id, address }) => ({ name, id, address })),
      pin:
        role === 'service' && overrides.accountOnly
          ? { kind: 'withheld', finding: { step: 'login', token: role, result: 'skip', message: 'Withheld.' } }
          : { kind: 'granted', file, fingerprint: checkFingerprint('salt', label, pin) },
    };
  };
  return {
    directory,
    logins: () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n').length : 0),
    objects: () =>
      readdirSync(join(directory, 'tokens'), { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith('.object'))
        .sort(),
    config: {
      modulePath: await faultyModule(),
      environment: {
        SOFTHSM2_CONF: softHsmConfigFile(directory),
        WRAPPED_MODULE: SOFTHSM_MODULE,
        FAULT: overrides.fault ?? '',
        LOGIN_LOG: log,
      },
      daemon: false,
      exportable: false,
      sessions: 4,
      signTimeoutMs: 60_000,
      salt: 'salt',
      account: token('account', record),
      service: token('service', overrides.oneToken ? { ...record, keys: [] } : record.service),
    },
  };
}
