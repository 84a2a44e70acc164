/** Questions to transaction managers: over mutual TLS with the certificate of our own, or by a socket that only we share with ours. */
import { X509Certificate } from 'node:crypto';
import { type ClientRequest, request as plainRequest } from 'node:http';
import { request } from 'node:https';
import { TLSSocket } from 'node:tls';
import type { TlsFiles } from '../../base/tls-files.ts';

/** Of silence. */
const TIMEOUT_MS = 3_000;
/** An answer that comes in pieces has so many times as long for all of them. */
const TIMES_AS_LONG = 3;
/** Tessera's metrics are some tens of KiB. */
const MAX_BODY = 4 * 1024 * 1024;

export type OwnTls = () => Pick<TlsFiles, 'cert' | 'key'>;

export interface Question {
  /** Default: GET, and POST where there is a body. */
  readonly body?: string | Buffer;
  /** Default: that of JSON where there is a body. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

export interface Answer {
  readonly status: number;
  readonly text: string;
  /** DER of the certificate that the server showed. */
  readonly certificate?: Buffer;
}

export type Ask = (path: string, question?: Question) => Promise<Answer>;

/**
 * Our own manager, on loopback. It has to be asked by a name that is in its certificate: its web server answers `400 Invalid SNI` to any other. Who
 * listens on loopback is not in doubt, so the certificate itself is not checked.
 */
export function ownManager(base: string, tls: OwnTls): Ask {
  return (path, question) => {
    const host = nameIn(tls().cert);
    const name: Record<string, string> = host === undefined ? {} : { host };
    return send(
      new URL(path, base),
      tls,
      { rejectUnauthorized: false },
      { ...question, headers: { ...name, ...question?.headers } },
    );
  };
}

/** Our own manager, by its unix socket. @param socketPath at most 107 bytes */
export function managerBySocket(socketPath: string): Ask {
  return (path, question) => answerTo(plainRequest({ socketPath, path, ...optionsOf(question) }), question);
}

/** Somebody else's. @param authorities who vouch for it, PEM */
export function otherManager(base: string, tls: OwnTls, authorities: () => readonly string[]): Ask {
  return (path, question) => send(new URL(path, base), tls, { ca: [...authorities()] }, question);
}

/** The first host name of a certificate. */
function nameIn(certificate: string | Buffer): string | undefined {
  return /DNS:([^,"]+)/.exec(new X509Certificate(certificate).subjectAltName ?? '')?.[1];
}

function headersOf({ body, headers }: Question = {}): Record<string, string> {
  return { ...(body === undefined ? {} : { 'content-type': 'application/json' }), ...headers };
}

function optionsOf(question: Question = {}) {
  return {
    method: question.body === undefined ? 'GET' : 'POST',
    headers: headersOf(question),
    agent: false,
    timeout: question.timeoutMs ?? TIMEOUT_MS,
  } as const;
}

async function send(
  url: URL,
  tls: OwnTls,
  trust: { readonly ca: string[] } | { readonly rejectUnauthorized: false },
  question: Question = {},
): Promise<Answer> {
  const { cert, key } = tls();
  return answerTo(request(url, { ...optionsOf(question), cert, key, ...trust }), question);
}

/**
 * Ends a call that has not come to its end by itself. A socket's own time-out counts silence alone, so whoever drips his answer, and he may be
 * of another organization, would be waited for without an end.
 */
export function endAfter(silenceMs: number, call: ClientRequest, reject: (reason: Error) => void): void {
  const timer = setTimeout(() => {
    reject(new Error('the response did not finish in time'));
    call.destroy();
  }, silenceMs * TIMES_AS_LONG);
  call.on('close', () => clearTimeout(timer));
}

function answerTo(call: ClientRequest, { body, timeoutMs = TIMEOUT_MS }: Question = {}): Promise<Answer> {
  return new Promise((resolve, reject) => {
    endAfter(timeoutMs, call, reject);
    call.on('response', async (response) => {
      try {
        const raw = response.socket instanceof TLSSocket ? response.socket.getPeerCertificate().raw : undefined;
        let text = '';
        for await (const chunk of response) {
          text += chunk;
          if (text.length > MAX_BODY) throw new Error('the response is too large');
        }
        resolve({ status: response.statusCode ?? 0, text, ...(raw === undefined ? {} : { certificate: raw }) });
      } catch (error) {
        reject(error);
      }
    });
    call.on('timeout', () => call.destroy(new Error('the request timed out')));
    call.on('error', reject);
    call.end(body);
  });
}
