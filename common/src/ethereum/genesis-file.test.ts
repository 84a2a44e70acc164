import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import type { ConfigMap } from '../kube/manifests.ts';
import {
  COMPRESSED_GENESIS_KEY,
  cleanGenesis,
  configMapFile,
  decodeGenesisFile,
  genesisContent,
  MAX_GENESIS_BYTES,
  storedGenesis,
} from './genesis-file.ts';

const MIB = 1024 * 1024;
const text = '{"config":{"chainId":7},"comment":"Zürich 銀行"}\r\n';
const utf16le = (value: string): Buffer => Buffer.from(value, 'utf16le');
const utf16be = (value: string): Buffer => utf16le(value).swap16();
const configMap = (content: object): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'genesis' },
  ...content,
});

/** JSON that gzip reduces to a little more than `bytes`. */
const incompressible = (bytes: number): string =>
  JSON.stringify(createHash('shake256', { outputLength: bytes }).digest('base64'));

describe('a genesis file', () => {
  it.each<[string, Buffer]>([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${text}`)],
    ['UTF-16 LE with a byte order mark', utf16le(`\uFEFF${text}`)],
    ['UTF-16 BE with a byte order mark', utf16be(`\uFEFF${text}`)],
  ])('in %s reads as the clean file, compressed or not', (_, file) => {
    expect(decodeGenesisFile(file)).toBe(text);
    expect(decodeGenesisFile(gzipSync(file))).toBe(text);
  });

  it.each([utf16le, utf16be])('is refused in UTF-16 without a byte order mark (%#)', (encode) => {
    expect(() => decodeGenesisFile(encode(text))).toThrow('byte order mark');
  });

  it('limits the file to exactly 8 MiB, also in UTF-16', () => {
    const largest = '{}'.padEnd(MAX_GENESIS_BYTES);
    expect(decodeGenesisFile(gzipSync(largest))).toHaveLength(8 * MIB);
    expect(decodeGenesisFile(gzipSync(utf16le(`\uFEFF${largest}`)))).toHaveLength(8 * MIB);
    expect(() => decodeGenesisFile(gzipSync(`${largest} `))).toThrow(/8 MiB.*1000 KiB/);
  });

  it('must fit a ConfigMap when compressed', () => {
    expect(() => decodeGenesisFile(Buffer.from(incompressible(950 * 1024)))).not.toThrow();
    expect(() => decodeGenesisFile(Buffer.from(incompressible(1010 * 1024)))).toThrow('1000 KiB');
  });

  it('refuses a gzip file early if it would unpack to a gigabyte', () => {
    const members = Array<Buffer>(1000).fill(gzipSync(Buffer.alloc(MIB)));
    const damagedEnd = members[0]!.subarray(0, 20);
    expect(() => decodeGenesisFile(Buffer.concat([...members, damagedEnd]))).toThrow('8 MiB');
  });

  it('reports a truncated gzip file as damaged', () => {
    expect(() => decodeGenesisFile(gzipSync(text).subarray(0, 30))).toThrow(/gzip.*damaged/);
  });

  it.each([
    ['a byte order mark', '\uFEFF{"a":1}\n', '{"a":1}\n'],
    ['text after the JSON value', '{"a":1}\nEOF\n', '{"a":1}\n'],
    ['nothing from broken JSON', '{"a":1,}', '{"a":1,}'],
  ])('removes %s from the file', (_, input, clean) => {
    expect(cleanGenesis(input)).toBe(clean);
  });
});

describe('a genesis in a ConfigMap', () => {
  it.each<[string, object]>([
    ['data', { data: { 'genesis.json': text } }],
    ['binaryData', { binaryData: { 'genesis.json': utf16le(`\uFEFF${text}`).toString('base64') } }],
    ['binaryData with .gz', { binaryData: { 'genesis.json.gz': gzipSync(text).toString('base64') } }],
  ])('finds the genesis in %s', (_, content) => {
    expect(decodeGenesisFile(configMapFile(configMap(content), 'genesis.json')!)).toBe(text);
    expect(configMapFile(configMap(content), 'other.json')).toBeUndefined();
  });

  it('stores the genesis as text while it fits', () => {
    const files = { 'genesis.json': text, configHash: 'ab' };
    expect(genesisContent(files)).toEqual({ data: files });
    expect(storedGenesis(configMap(genesisContent(files)))).toBe(text);
  });

  it('compresses a genesis that does not fit', () => {
    const large = text.padEnd(MIB);
    const content = genesisContent({ 'genesis.json': large, configHash: 'ab' });
    expect(content).toEqual({
      data: { configHash: 'ab' },
      binaryData: { [COMPRESSED_GENESIS_KEY]: expect.any(String) },
    });
    expect(storedGenesis(configMap(content)) === large).toBe(true);
  });

  it.each([undefined, configMap({}), configMap({ binaryData: { [COMPRESSED_GENESIS_KEY]: 'H4sI' } })])(
    'returns undefined for a missing or damaged genesis: %j',
    (stored) => expect(storedGenesis(stored)).toBeUndefined(),
  );
});
