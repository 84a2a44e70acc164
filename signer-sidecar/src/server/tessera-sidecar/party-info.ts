/** Tessera's party info: its URL, and the peers and keys that it knows. */
import type { SendRequest } from './http-client.ts';

export interface PartyInfo {
  readonly url: string;
  /** URLs of the peers that this Tessera announces itself to. */
  readonly peers: readonly string[];
  /** Public keys in base64, each with the URL of its Tessera. */
  readonly keys: readonly { readonly key: string; readonly url: string }[];
}

/** @throws Error if the response is not Tessera's */
export async function readPartyInfo(send: SendRequest): Promise<PartyInfo> {
  const { status, text } = await send('/partyinfo');
  if (status !== 200) throw new Error(`Tessera returned HTTP ${status}`);
  const {
    url,
    peers = [],
    keys = [],
  } = JSON.parse(text) as {
    url?: unknown;
    peers?: { url?: unknown }[];
    keys?: { key?: unknown; url?: unknown }[];
  };
  return {
    url: String(url ?? ''),
    peers: peers.flatMap((peer) => (typeof peer.url === 'string' ? [peer.url] : [])),
    keys: keys.flatMap((each) =>
      typeof each.key === 'string' && typeof each.url === 'string' ? [{ key: each.key, url: each.url }] : [],
    ),
  };
}

/** Encodes the body of `POST /partyinfo`. Each field and list has an eight-byte big-endian length prefix. */
export function encodePartyInfo({ url, peers, keys }: PartyInfo): Buffer {
  const number = (value: number) => {
    const bytes = Buffer.alloc(8);
    bytes.writeBigInt64BE(BigInt(value));
    return bytes;
  };
  const field = (value: Buffer) => Buffer.concat([number(value.length), value]);
  const text = (value: string) => field(Buffer.from(value));
  return Buffer.concat([
    text(url),
    number(keys.length),
    ...keys.flatMap((each) => [field(Buffer.from(each.key, 'base64')), text(each.url)]),
    number(peers.length),
    ...peers.map(text),
  ]);
}
