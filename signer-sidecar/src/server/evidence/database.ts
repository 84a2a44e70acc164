/** Whom a Postgres server lets in that shows no certificate, or speaks no TLS: how that goes is in its frontend/backend protocol. */
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { DatabaseAnswer, DatabaseEvidence } from '@quorum-operator/common/contracts/evidence.ts';

const TIMEOUT_MS = 4_000;
/** Version 3.0 of the protocol, and the number that asks for TLS in its place. */
const PROTOCOL = 196_608;
const SSL_REQUEST = 80_877_103;
/** SQLSTATE class "invalid authorization specification": no rule lets such a connection in, or it lacks its certificate. */
const NOT_AUTHORIZED = /^28/;
/** PgBouncer gives every error the code 08P01, also for a server that is down. */
const POOLER_REFUSES = /^08P01 (SSL required|login rejected|certificate authentication failed)/;

/** As whom a database is asked; rules of a server differ by user and database. */
export interface DatabaseToTry {
  readonly host: string;
  readonly port: number;
  readonly name: string;
  readonly user: string;
}

/** Two connections that say who they are and nothing more: no password is sent, so that none can be wrong. */
export async function tryDatabase(database: DatabaseToTry): Promise<DatabaseEvidence> {
  const [plaintext, withoutCertificate] = await Promise.all([ask(database, false), ask(database, true)]);
  return { time: new Date().toISOString(), plaintext, withoutCertificate };
}

function ask({ host, port, name, user }: DatabaseToTry, tls: boolean): Promise<DatabaseAnswer> {
  return new Promise((resolve) => {
    const plain = connect({ host, port });
    const end = (answer: DatabaseAnswer) => {
      clearTimeout(timer);
      plain.destroy();
      resolve(answer);
    };
    const failed = (error: unknown) => end({ outcome: 'unreachable', error: String(error).slice(0, 120) });
    const timer = setTimeout(failed, TIMEOUT_MS, 'timed out without a response');
    const introduce = (socket: Socket) => {
      socket.once('data', (bytes: Buffer) => end(answerOf(bytes)));
      socket.write(startup(user, name));
    };
    plain.once('error', failed);
    plain.once('close', () => failed('closed without a response'));
    plain.once('connect', () => {
      if (!tls) return introduce(plain);
      plain.write(message(SSL_REQUEST));
      plain.once('data', (bytes: Buffer) => {
        if (bytes.toString('latin1', 0, 1) !== 'S')
          return end({ outcome: 'refused', error: 'the server does not support TLS' });
        // whose certificate the server has does not matter here: nothing is told to it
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
        secure.once('secureConnect', () => introduce(secure));
      });
    });
  });
}

/** The first message of a server: it lets in, asks for a password, or says what is wrong. */
function answerOf(bytes: Buffer): DatabaseAnswer {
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

/** Length, a number, and text: the form of all that is said before somebody is let in. */
function message(number: number, text = ''): Buffer {
  const body = Buffer.from(text);
  const head = Buffer.alloc(8);
  head.writeInt32BE(8 + body.length, 0);
  head.writeInt32BE(number, 4);
  return Buffer.concat([head, body]);
}
