import { execFileSync, spawnSync } from 'node:child_process';
import { createPrivateKey, createPublicKey } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TokenConfig, tokenConfigSchema } from '@quorum-operator/common/contracts/token-config.ts';
import type { TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import { getBytes, SigningKey } from 'ethers';
import pino from 'pino';
import { softHsmConfigFile, writeSoftHsmConfig } from '../../src/adapters/hsm/softhsm.ts';
import { initToken } from '../../src/features/hsm-tokens/init.ts';
import type { TokenSecret } from '../../src/features/hsm-tokens/secret.ts';
import { SOFTHSM_MODULE } from './softhsm-fixture.ts';

export const PIN = '48151623';
/** From the Debian package opensc. */
export const hasPkcs11Tool: boolean = spawnSync('pkcs11-tool', ['--help']).error === undefined;

/** @param privateKey hex with 0x */
export function pkcs8(privateKey: string): string {
  const point = getBytes(new SigningKey(privateKey).publicKey);
  const [d, x, y] = [getBytes(privateKey), point.subarray(1, 33), point.subarray(33)].map((bytes) =>
    Buffer.from(bytes).toString('base64url'),
  ) as [string, string, string];
  const key = createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv: 'secp256k1', d, x, y } });
  return key.export({ type: 'pkcs8', format: 'pem' }).toString();
}

/** Real SoftHSM tokens, the token Job that manages them, and an administrator with the usual command-line tools. */
export class ImportBench {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'token-import-'));
  /** Content of Secret `<signer>-token`. */
  readonly secret: Record<string, Buffer> = {};

  get record(): TokenFile {
    return JSON.parse(this.secret['token.json']!.toString()) as TokenFile;
  }

  get secretObject(): Awaited<ReturnType<TokenSecret['read']>> {
    const encoded = Object.entries(this.secret).map(([name, value]) => [name, value.toString('base64')]);
    return { metadata: { resourceVersion: '1' }, data: Object.fromEntries(encoded) };
  }

  /** @returns the path */
  file(name: string, content: string | Buffer): string {
    writeFileSync(join(this.folder, name), content);
    return join(this.folder, name);
  }

  config(keys: TokenConfig['account']['keys'], changes: object = {}): TokenConfig {
    const pinFile = this.file('pin', PIN);
    return tokenConfigSchema.parse({
      modulePath: SOFTHSM_MODULE,
      softhsm: { directory: join(this.folder, 'job'), securityOfficerPinFile: pinFile },
      pins: { serviceFile: pinFile, accountFile: pinFile },
      account: { label: 'accounts', keys },
      service: { label: 'service', keys: [{ name: 'service', label: 'service' }] },
      secret: { namespace: 'demo-alpha', name: 'alpha-signer-token' },
      apiServer: { tokenFile: '/token', caFile: '/ca' },
      ...changes,
    });
  }

  init(keys: TokenConfig['account']['keys'], changes: object = {}): ReturnType<typeof initToken> {
    const secret: TokenSecret = {
      read: async () => this.secretObject,
      add: async (added) => void Object.assign(this.secret, added),
    };
    return initToken(this.config(keys, changes), pino({ level: 'silent' }), secret);
  }

  softhsmImport(
    pem: string,
    label: string,
    id: string,
    flags: readonly string[] = [],
    serial: string = this.record.serial,
  ): void {
    const key = ['--import', this.file('key.pem', pem), '--label', label, '--id', id];
    this.#administer('softhsm2-util', [...key, '--serial', serial, '--pin', PIN, ...flags]);
  }

  /** `flags` apply to the private key object. The public key object is taken from `publicOf`. */
  pkcs11Import(pem: string, label: string, id: string, flags: readonly string[] = [], publicOf: string = pem): void {
    const der = createPublicKey(publicOf).export({ type: 'spki', format: 'der' });
    const names = ['--label', label, '--id', id];
    this.pkcs11Tool(['--write-object', this.file('key.pem', pem), '--type', 'privkey', ...names, ...flags]);
    this.pkcs11Tool(['--write-object', this.file('key.der', der), '--type', 'pubkey', ...names]);
  }

  pkcs11Tool(args: readonly string[]): void {
    this.#administer('pkcs11-tool', [
      '--module',
      SOFTHSM_MODULE,
      '--token-label',
      'accounts',
      '--login',
      '--pin',
      PIN,
      ...args,
    ]);
  }

  /** Unpacks the tokens, runs a program on them and packs them again, as docs/hsm.md describes. */
  #administer(program: string, args: readonly string[]): void {
    const directory = mkdtempSync(join(this.folder, 'administrator-'));
    const tokens = writeSoftHsmConfig(directory);
    const archive = this.file('token.tar.gz', this.secret['token.tar.gz']!);
    execFileSync('tar', ['-xzf', archive, '-C', tokens]);
    const env = { ...process.env, SOFTHSM2_CONF: softHsmConfigFile(directory) };
    execFileSync(program, args, { env, stdio: 'pipe' });
    execFileSync('tar', ['--format=ustar', '-czf', archive, ...readdirSync(tokens)], { cwd: tokens });
    this.secret['token.tar.gz'] = readFileSync(archive);
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
