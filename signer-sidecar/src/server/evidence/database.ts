/** Probes whether a Postgres server admits clients without TLS or without a certificate, using its wire protocol. */
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { DatabaseEvidence, DatabaseLoginResult } from '@quorum-operator/common/contracts/evidence.ts';

const TIMEOUT_MS = 4_000;
/** Protocol version 3.0, and the code that requests TLS in its place. */
const PROTOCOL = 196_608;
const SSL_REQUEST = 80_877_103;
/** SQLSTATE class "invalid authorization specification": no rule admits the connection, or it lacks a certificate. */
const NOT_AUTHORIZED = /^28/;
/** PgBouncer gives every error the code 08P01, also for a server that is down. */
const POOLER_REFUSES = /^08P01 (SSL required|login rejected|certificate authentication failed)/;

/** The server to probe. User and database name matter, because the server's rules depend on them. */
export interface DatabaseTarget {
  readonly host: string;
  readonly port: number;
  readonly name: string;
  readonly user: string;
}

/** Opens two connections that send only the startup message. No password is sent, so no login fails. */
export async function probeDatabase(database: DatabaseTarget): Promise<DatabaseEvidence> {
  const [plaintext, withoutCertificate] = await Promise.all([tryStartup(database, false), tryStartup(database, true)]);
  return { time: new Date().toISOString(), plaintext, withoutCertificate };
}

function tryStartup({ host, port, name, user }: DatabaseTarget, tls: boolean): Promise<DatabaseLoginResult> {
  return new Promise((resolve) => {
    const plain = connect({ host, port });
    const end = (response: DatabaseLoginResult) => {
      clearTimeout(timer);
      plain.destroy();
      resolve(response);
    };
    const failed = (error: unknown) => end({ outcome: 'unreachable', error: String(error).slice(0, 120) });
    const timer = setTimeout(failed, TIMEOUT_MS, 'timed out without a response');
    const sendStartup = (socket: Socket) => {
      socket.once('data', (bytes: Buffer) => end(classifyResponse(bytes)));
      socket.write(startup(user, name));
    };
    plain.once('error', failed);
    plain.once('close', () => failed('closed without a response'));
    plain.once('connect', () => {
      if (!tls) return sendStartup(plain);
      plain.write(message(SSL_REQUEST));
      plain.once('data', (bytes: Buffer) => {
        if (bytes.toString('latin1', 0, 1) !== 'S')
          return end({ outcome: 'refused', error: 'the server does not support TLS' });
        // The server's certificate is not verified, because no secret is sent.
        const secure = connectTls({
          socket: plain,
          rejectUnauthorized: false,
          ...(isIP(host) ? {} : { servername: host }),
        });
        secure.once('error', (error: NodeJS.ErrnoException) => {
          // PgBouncer demands the certificate in the handshake.
          if (error.code?.endsWith('ALERT_CERTIFICATE_REQUIRED')) end({ outcome: 'refused', error: error.code });
          else failed(error);
        });
        secure.once('secureConnect', () => sendStartup(secure));
      });
    });
  });
}

function classifyResponse(bytes: Buffer): DatabaseLoginResult {
  const type = bytes.toString('latin1', 0, 1);
  if (type === 'R') return { outcome: bytes.length >= 9 && bytes.readInt32BE(5) === 0 ? 'admitted' : 'asksPassword' };
  const fields = bytes.toString('utf8', 5).split('\0');
  const field = (code: string) => fields.find((one) => one.startsWith(code))?.slice(1) ?? '';
  const error = `${field('C')} ${field('M')}`.trim().slice(0, 120);
  const refused = NOT_AUTHORIZED.test(error) || POOLER_REFUSES.test(error);
  return { outcome: type === 'E' && refused ? 'refused' : 'unreachable', error };
}

function startup(user: string, database: string): Buffer {
  return message(PROTOCOL, `user\0${user}\0database\0${database}\0\0`);
}

/** Encodes a startup-phase message: length, code and text. */
function message(number: number, text = ''): Buffer {
  const body = Buffer.from(text);
  const head = Buffer.alloc(8);
  head.writeInt32BE(8 + body.length, 0);
  head.writeInt32BE(number, 4);
  return Buffer.concat([head, body]);
}
