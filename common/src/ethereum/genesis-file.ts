import { gunzipSync, gzipSync } from 'node:zlib';
import { decodeText } from '../base/decode-text.ts';
import { memoize } from '../base/memoize.ts';
import type { ConfigMap } from '../kube/manifests.ts';

const GENESIS_KEY = 'genesis.json';
export const COMPRESSED_GENESIS_KEY = 'genesis.json.gz';

export const MAX_GENESIS_BYTES = 8 * 1024 * 1024;
/** A ConfigMap holds 1 MiB, of which `configHash` takes 64 bytes. */
const MAX_PLAIN_BYTES = 1024 * 1024 - 64;
/** Leaves room for transitions. */
const MAX_COMPRESSED_BYTES = 1000 * 1024;
const TOO_LARGE = 'the genesis is too large: the limits are 8 MiB of JSON and 1000 KiB after gzip -9';

const compress = memoize((text) => gzipSync(text, { level: 9 }), 8);
/** Every organization's namespace has a copy, and all copies share one string. */
const unpack = memoize((base64) => decompress(Buffer.from(base64, 'base64')).toString(), 4);

/** Accepts gzip. Throws when the file is damaged or exceeds a limit. */
export function decodeGenesisFile(file: Uint8Array): string {
  const text = decodeText(file[0] === 0x1f && file[1] === 0x8b ? decompress(file) : file);
  const size = Buffer.byteLength(text);
  if (size > MAX_GENESIS_BYTES || (size > MAX_PLAIN_BYTES && compress(text).length > MAX_COMPRESSED_BYTES))
    throw new Error(TOO_LARGE);
  if (text.slice(0, 2).includes('\0'))
    throw new Error('the genesis is binary, or UTF-16 without a byte order mark; save it as UTF-8');
  return text;
}

function decompress(file: Uint8Array): Buffer {
  try {
    // UTF-16 takes two bytes per character.
    return gunzipSync(file, { maxOutputLength: 2 * MAX_GENESIS_BYTES + 2 });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new Error(
      code === 'ERR_BUFFER_TOO_LARGE'
        ? TOO_LARGE
        : `the gzip file is damaged (${message}); compress genesis.json again`,
    );
  }
}

/** Removes a byte order mark, which geth rejects, and text after the JSON value, which geth ignores. */
export function cleanGenesis(text: string): string {
  const json = text.replace(/^\uFEFF+/, '');
  try {
    JSON.parse(json);
  } catch (error) {
    const end = /after JSON at position (\d+)/.exec((error as Error).message)?.[1];
    if (end !== undefined) return json.slice(0, Number(end));
  }
  return json;
}

/** Reads a ConfigMap's bytes under a key, or that key with `.gz`. kubectl puts non-UTF-8 files in `binaryData`. */
export function configMapFile(configMap: ConfigMap, key: string): Buffer | undefined {
  const text = configMap.data?.[key];
  if (typeof text === 'string') return Buffer.from(text);
  const binary = configMap.binaryData?.[key] ?? configMap.binaryData?.[`${key}.gz`];
  return typeof binary === 'string' ? Buffer.from(binary, 'base64') : undefined;
}

/** Reads the genesis from a ConfigMap that the operator wrote. Returns undefined if it is missing or damaged. */
export function storedGenesis(configMap: ConfigMap | undefined): string | undefined {
  const text = configMap?.data?.[GENESIS_KEY];
  if (typeof text === 'string') return text;
  const file = configMap?.binaryData?.[COMPRESSED_GENESIS_KEY];
  try {
    return file === undefined ? undefined : unpack(file);
  } catch {
    return undefined;
  }
}

/** Builds a ConfigMap's content from these files. genesis.json is compressed if it exceeds `maxPlainBytes`. */
export function genesisContent(
  files: Readonly<Record<string, string>>,
  maxPlainBytes: number = MAX_PLAIN_BYTES,
): { data: Record<string, string>; binaryData?: Record<string, string> } {
  const { [GENESIS_KEY]: text = '', ...data } = files;
  if (Buffer.byteLength(text) <= maxPlainBytes) return { data: files };
  return { data, binaryData: { [COMPRESSED_GENESIS_KEY]: compress(text).toString('base64') } };
}
