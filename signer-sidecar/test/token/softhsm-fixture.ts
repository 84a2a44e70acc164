import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import { KeyGenMechanism, KeyType, NamedCurve, ObjectClass, type Session } from 'graphene-pk11';
import type { HsmOptions } from '../../src/adapters/hsm/types.ts';
import { createTokens } from '../../src/features/hsm-tokens/create.ts';

/** The module of the Debian package softhsm2; the same path in the images. */
export const SOFTHSM_MODULE = '/usr/lib/softhsm/libsofthsm2.so';

export interface TestToken {
  readonly options: HsmOptions & { readonly pinFile: string };
  readonly record: TokenFile;
  readonly pinFile: string;
  readonly directory: string;
}

/** Creates real SoftHSM tokens, packed as the token Job packs them. `options` are for the account token. */
export async function makeTestToken(keys: readonly string[] = ['default'], pin = '48151623'): Promise<TestToken> {
  const directory = mkdtempSync(join(tmpdir(), 'quorum-token-'));
  const { archive, record } = await createTokens(
    SOFTHSM_MODULE,
    join(directory, 'made'),
    'officer-0815',
    { label: 'accounts', pin: () => pin, keys: keys.map((name) => ({ name, label: name })) },
    { label: 'service', pin: () => 'service-4711', keys: [{ name: 'service', label: 'service' }], sealing: true },
  );
  const archiveFile = join(directory, 'token.tar.gz');
  const pinFile = join(directory, 'account-pin');
  writeFileSync(archiveFile, archive, { mode: 0o600 });
  writeFileSync(pinFile, `${pin}\n`, { mode: 0o600 });
  return {
    record,
    pinFile,
    directory,
    options: {
      modulePath: SOFTHSM_MODULE,
      tokenLabel: record.label,
      tokenSerial: record.serial,
      pinFile,
      sessions: 4,
      signTimeoutMs: 5_000,
      softhsm: { archiveFile, directory: join(directory, 'unpacked') },
    },
  };
}

export function removeKeys(session: Session): void {
  for (const kind of [ObjectClass.PRIVATE_KEY, ObjectClass.PUBLIC_KEY]) {
    for (const one of [...session.find({ class: kind, keyType: KeyType.EC })]) one.destroy();
  }
}

/** Generates an unprotected, extractable key, as a careless program would. */
export function makeLooseKey(session: Session, label: string, id: Buffer = Buffer.from('another')): void {
  const common = { token: true, label, id, keyType: KeyType.EC };
  const curve = NamedCurve.getByName('secp256k1').value;
  session.generateKeyPair(
    KeyGenMechanism.EC,
    { ...common, class: ObjectClass.PUBLIC_KEY, paramsEC: curve, verify: true },
    { ...common, class: ObjectClass.PRIVATE_KEY, private: true, sensitive: false, extractable: true, sign: true },
  );
}

/** Returns a gateway's settings for the service token, with a copy of SoftHSM's files in `directory`. */
export function serviceOf(
  { record, options, directory: own }: TestToken,
  hsm: SignerConfig['hsm'],
  directory: string,
): NonNullable<SignerConfig['service']> {
  const pinFile = join(own, 'service-pin');
  writeFileSync(pinFile, 'service-4711');
  const { label: tokenLabel, serial: tokenSerial, keys } = record.service;
  const softhsm = { ...options.softhsm!, directory };
  return { hsm: { ...hsm, tokenLabel, tokenSerial, pinFile, softhsm }, keyId: keys[0]!.id };
}
