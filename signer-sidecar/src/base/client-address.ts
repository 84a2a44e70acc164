import type { Socket } from 'node:net';

/** A dual-stack listener reports an IPv4 client as `::ffff:a.b.c.d`. Limits and the audit log use the plain form. */
export function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '');
}

/** `unknown` once the socket is closed. */
export function clientAddress(socket: Pick<Socket, 'remoteAddress'>): string {
  return plainAddress(socket.remoteAddress ?? 'unknown');
}
