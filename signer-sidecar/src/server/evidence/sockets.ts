import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ListeningSocket } from '@quorum-operator/common/contracts/evidence.ts';

/** Value of the `st` column for a listening socket. */
const LISTEN = '0A';

/**
 * Lists the listening TCP sockets of the whole pod, whose containers share one network namespace.
 * @returns undefined if /proc/net cannot be read
 */
export function listeningSockets(proc = '/proc'): ListeningSocket[] | undefined {
  const tables = ['tcp', 'tcp6'].flatMap((table) => {
    try {
      return [readFileSync(join(proc, 'net', table), 'utf8')];
    } catch {
      return [];
    }
  });
  return tables.length === 0 ? undefined : tables.flatMap(parseSockets);
}

/** Parses `/proc/net/tcp` or `tcp6`: `sl local_address rem_address st … uid`. Addresses are in host byte order. */
export function parseSockets(text: string): ListeningSocket[] {
  return text
    .split('\n')
    .slice(1)
    .flatMap((line) => {
      const [, local = '', , state, , , , uid] = line.trim().split(/\s+/);
      if (state !== LISTEN) return [];
      const [address = '', port = ''] = local.split(':');
      return [{ address: addressOf(address), port: Number.parseInt(port, 16), uid: Number(uid) }];
    });
}

function addressOf(hex: string): string {
  const words = hex.match(/.{8}/g) ?? [];
  const bytes = words.flatMap((word) => (word.match(/../g) ?? []).map((byte) => Number.parseInt(byte, 16)).reverse());
  if (bytes.length === 4) return bytes.join('.');
  if (bytes.every((byte) => byte === 0)) return '::';
  const mapped = bytes.slice(0, 10).every((byte) => byte === 0) && bytes[10] === 0xff && bytes[11] === 0xff;
  if (mapped) return `::ffff:${bytes.slice(12).join('.')}`;
  if (bytes.slice(0, 15).every((byte) => byte === 0)) return `::${bytes[15]!.toString(16)}`;
  const groups = Array.from({ length: 8 }, (_, index) =>
    ((bytes[2 * index]! << 8) | bytes[2 * index + 1]!).toString(16),
  );
  return groups.join(':');
}
