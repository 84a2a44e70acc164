/** HTTP clients for Tessera: mutual TLS with this pod's certificate, or the local Tessera's Unix socket. */
import { X509Certificate } from 'node:crypto';
import { type ClientRequest, request as plainRequest } from 'node:http';
import { request } from 'node:https';
import { TLSSocket } from 'node:tls';
import type { TlsFiles } from '../../base/tls-files.ts';

/** Socket inactivity timeout. */
const TIMEOUT_MS = 3_000;
/** Deadline for the whole response, as a multiple of the inactivity timeout. */
const TIMES_AS_LONG = 3;
/** Tessera's metrics are some tens of KiB. */
const MAX_BODY = 4 * 1024 * 1024;

export type OwnTls = () => Pick<TlsFiles, 'cert' | 'key'>;

export interface Question {
  /** A request with a body is a POST, otherwise a GET. */
  readonly body?: string | Buffer;
  /** The content type defaults to JSON if there is a body. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

export interface Answer {
  readonly status: number;
  readonly text: string;
  /** The server's certificate, in DER. */
  readonly certificate?: Buffer;
}

export type Ask = (path: string, question?: Question) => Promise<Answer>;

/**
 * Client for the local Tessera on loopback. The Host header must be a name in Tessera's certificate, or its web server
 * responds with `400 Invalid SNI`. The certificate is not verified, because the peer is in this pod.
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

/** Client for the local Tessera's Unix socket. @param socketPath at most 107 bytes */
export function managerBySocket(socketPath: string): Ask {
  return (path, question) => answerTo(plainRequest({ socketPath, path, ...optionsOf(question) }), question);
}

/** Client for a peer Tessera. @param trustedCas returns the CAs that may issue its certificate, as PEM */
export function otherManager(base: string, tls: OwnTls, authorities: () => readonly string[]): Ask {
  return (path, question) => send(new URL(path, base), tls, { ca: [...authorities()] }, question);
}

/** Returns the first DNS name of a certificate. */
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
 * Sets a deadline for a whole request. A socket timeout covers only inactivity, so a peer, possibly of another
 * organization, could otherwise trickle its response forever.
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
