import { createHash, createPrivateKey, X509Certificate } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { parsePrivateKey } from '@quorum-operator/common/formats/key-file.ts';
import { publicKeyOf, sealedKeySchema } from '@quorum-operator/common/formats/sealed-key.ts';
import { computeAddress, SigningKey } from 'ethers';
import { unpack } from '../../adapters/hsm/tar.ts';

/** The `data` of an archived object. A Secret's values are base64. */
export type StoredData = Readonly<Record<string, string>>;
type Expected = BackupConfig['expected'];

/** `stored` is keyed by path in the archive. Errors name the object and contain no private key data. */
export async function checkObjects(
  stored: ReadonlyMap<string, StoredData>,
  { objects, expected }: Pick<BackupConfig, 'objects' | 'expected'>,
): Promise<void> {
  for (const { content, manifest } of objects) {
    const { kind, metadata } = manifest;
    const description = `${kind} ${metadata.name} (${content})`;
    const data = stored.get(`objects/${kind}-${metadata.name}.json`);
    if (!data) throw new Error(`${description} is missing from the archive`);
    if (Object.keys(data).length === 0) throw new Error(`${description} is empty`);
    if (content === 'Authority') checkCa(description, data);
  }
  const secret = (name: string) => stored.get(`objects/Secret-${name}.json`) ?? {};
  for (const key of expected.nodeKeys) checkNodeKey(key, secret(key.secret));
  for (const key of expected.tesseraKeys) checkTesseraKey(key, secret(key.secret));
  for (const token of expected.tokens) await checkToken(token, secret(token.secret));
  for (const { configMap, sha256 } of expected.genesis) {
    const { 'genesis.json': plain = '', 'genesis.json.gz': compressed } =
      stored.get(`objects/ConfigMap-${configMap}.json`) ?? {};
    const text = compressed ? gunzipSync(Buffer.from(compressed, 'base64')) : plain;
    const found = createHash('sha256').update(text).digest('hex');
    if (!found.startsWith(sha256))
      throw new Error(
        `the genesis in ConfigMap ${configMap} has SHA-256 ${found}, but the network's genesis has ${sha256}`,
      );
  }
}

function text(data: StoredData, key: string): string {
  return Buffer.from(data[key] ?? '', 'base64')
    .toString('utf8')
    .trim();
}

function checkNodeKey({ secret, address, enodeId }: Expected['nodeKeys'][number], data: StoredData): void {
  const key = text(data, 'nodekey');
  if (!/^[0-9a-f]{64}$/i.test(key)) throw new Error(`Secret ${secret} does not contain a valid node key`);
  const found = computeAddress(`0x${key}`);
  if (address !== undefined && found.toLowerCase() !== address.toLowerCase())
    throw new Error(`Secret ${secret} contains the key of ${found}, but the node's address is ${address}`);
  const id = new SigningKey(`0x${key}`).publicKey.slice(4);
  if (enodeId !== undefined && id !== enodeId)
    throw new Error(
      `Secret ${secret} contains the key of enode ${id.slice(0, 16)}…, but the node's enode is ${enodeId.slice(0, 16)}…`,
    );
}

/** Only the HSM can decrypt a sealed key, so only its format and declared public key are checked. */
function checkTesseraKey({ secret, publicKey }: Expected['tesseraKeys'][number], data: StoredData): void {
  const sealed = Object.keys(data).find((name) => name.endsWith('.json'));
  let found: string | undefined;
  try {
    found = sealed
      ? sealedKeySchema.parse(JSON.parse(text(data, sealed))).publicKey
      : publicKeyOf(parsePrivateKey(Buffer.from(data.privateKey ?? '', 'base64'), 'privateKey'));
  } catch {
    throw new Error(`Secret ${secret} does not contain a valid Tessera key`);
  }
  if (found !== publicKey)
    throw new Error(`Secret ${secret} contains the key of ${found}, but Tessera's public key is ${publicKey}`);
}

function checkCa(description: string, data: StoredData): void {
  let fits = false;
  try {
    fits = new X509Certificate(text(data, 'tls.crt')).checkPrivateKey(createPrivateKey(text(data, 'tls.key')));
  } catch {
    // The certificate or the key is malformed.
  }
  if (!fits) throw new Error(`${description} does not contain a certificate with a matching private key`);
}

/** The token's keys cannot be checked without the PINs. */
async function checkToken({ secret, addresses }: Expected['tokens'][number], data: StoredData): Promise<void> {
  const record = text(data, 'token.json').toLowerCase();
  const missing = addresses.find((address) => !record.includes(address.toLowerCase()));
  if (missing !== undefined) throw new Error(`Secret ${secret} does not contain a token with account ${missing}`);
  const packed = data['token.tar.gz'];
  if (packed === undefined) return;
  const files = (await unpack(Buffer.from(packed, 'base64'))).filter(({ kind }) => kind === 'file');
  if (files.length === 0) throw new Error(`Secret ${secret} contains an empty token`);
}
