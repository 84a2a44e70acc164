import { createECDH, generateKeyPairSync } from 'node:crypto';
import { isIPv6 } from 'node:net';
import { getAddress, keccak256 } from 'ethers';
import { type Memoized, memoize } from '../base/memoize.ts';
import { ports } from '../base/names.ts';

export interface NodeIdentity {
  /** Uncompressed secp256k1 public key without the leading 04: 128 hex digits, lower case. The user part of an enode URL. */
  readonly publicKey: string;
  /** Validator address: 0x and 40 hex digits, lower case. */
  readonly address: string;
  /** devp2p node id as `admin_peers` prints it: keccak256 of the public key, 64 hex digits; its last 40 are the address. */
  readonly nodeId: string;
}

/** Content of Secret `<node>-nodekey`. `nodekey` is the private key in 64 hex digits, for geth's `--nodekey`. */
export interface NodeKey extends NodeIdentity {
  readonly nodekey: string;
}

/**
 * Whether the address sorts the same by bytes and by checksummed text, relative to other such addresses. A QBFT
 * validator sorts validators by bytes on its first run, and by text (`B` before `a`) after a restart (GoQuorum 24.4.1,
 * `Snapshot.UnmarshalJSON`). If the orders differ, a restarted validator expects other proposers than its peers and
 * rarely proposes. Without lowercase letters in the first four digits the orders agree, unless two addresses share
 * those digits (one pair in 65,536).
 */
function sortsConsistently(address: string): boolean {
  return !/[a-f]/.test(getAddress(address).slice(2, 6));
}

/** Generates a random key whose address sorts the same on every validator. */
export function generateNodeKey(): NodeKey {
  for (;;) {
    const key = randomNodeKey();
    if (!sortsConsistently(key.address)) continue;
    const { nodekey, ...identity } = key;
    nodeIdentity.seed(nodekey, identity);
    return key;
  }
}

function randomNodeKey(): NodeKey {
  // A third faster than ECDH's key generation, which also verifies the new pair.
  const { d, x, y } = generateKeyPairSync('ec', { namedCurve: 'secp256k1' }).privateKey.export({ format: 'jwk' });
  const hex = (part: string | undefined) => Buffer.from(part!, 'base64url').toString('hex').padStart(64, '0');
  const nodekey = hex(d);
  return { nodekey, ...identityOfPublicKey(hex(x) + hex(y)) };
}

/**
 * Derives the identity of an existing key. Cached, because derivation takes a millisecond and every Consortium
 * reconcile reads the keys of all its nodes.
 * @param nodekey 64 hex digits; a byte order mark and surrounding whitespace are accepted
 * @throws Error if this is not a secp256k1 private key; the message does not contain the key
 */
export const nodeIdentity: Memoized<NodeIdentity> = memoize(deriveIdentity);

function deriveIdentity(nodekey: string): NodeIdentity {
  const digits = nodekey.trim();
  if (!/^[0-9a-fA-F]{64}$/.test(digits))
    throw new Error(`a node key is 64 hexadecimal digits without 0x; this value ${defectOf(digits)}`);
  const curve = createECDH('secp256k1');
  try {
    curve.setPrivateKey(digits, 'hex');
  } catch {
    throw new Error('this value is not a secp256k1 private key: it must be above 0 and below the order of the curve');
  }
  return identityOfPublicKey(curve.getPublicKey('hex', 'uncompressed').slice(2));
}

function defectOf(text: string): string {
  if (text.includes('\0')) return 'is UTF-16 or binary: save it as ASCII';
  if (/^0x/i.test(text)) return 'starts with 0x: remove the prefix';
  if (text.startsWith('{')) return 'is JSON: use the file geth/nodekey, not an account keystore';
  return /^[0-9a-f]*$/i.test(text) ? `has ${text.length} digits` : 'contains other characters';
}

/** geth rejects anything before the digits, and anything but two line break characters after them. */
export function gethReadsKey(nodekey: string): boolean {
  return /^[0-9a-fA-F]{64}[\r\n]{0,2}$/.test(nodekey);
}

/** `publicKey` is 128 hex digits, as in an enode URL. */
export function identityOfPublicKey(publicKey: string): NodeIdentity {
  const lower = publicKey.toLowerCase();
  if (!/^[0-9a-f]{128}$/.test(lower)) throw new Error('a node public key is 128 hexadecimal digits');
  const nodeId = keccak256(`0x${lower}`).slice(2);
  return { publicKey: lower, address: `0x${nodeId.slice(-40)}`, nodeId };
}

/**
 * Builds an enode URL for a stable host: a Service's cluster IP or a name. `discport=0` declares that there is no
 * discovery port, because UDP discovery is neither needed nor allowed by the NetworkPolicies.
 */
export function enodeUrl(publicKey: string, host: string, port: number = ports.peer): string {
  return `enode://${publicKey}@${isIPv6(host) ? `[${host}]` : host}:${port}?discport=0`;
}

export function parseEnode(url: string): { publicKey: string; host: string; port: number } | undefined {
  const match = /^enode:\/\/([0-9a-fA-F]{128})@(\[[0-9a-fA-F:.]+\]|[^:/?#[\]]+):(\d{1,5})(?:\?[^#]*)?$/.exec(url);
  if (!match) return undefined;
  const port = Number(match[3]);
  if (port < 1 || port > 65535) return undefined;
  return { publicKey: match[1]!.toLowerCase(), host: match[2]!.replace(/^\[|\]$/g, ''), port };
}
