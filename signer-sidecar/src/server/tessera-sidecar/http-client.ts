/** HTTP clients for Tessera: mutual TLS with this pod's certificate, or the local Tessera's Unix socket. */
import { X509Certificate } from 'node:crypto';
import { type ClientRequest, request as plainRequest } from 'node:http';
import { request } from 'node:https';
import { TLSSocket } from 'node:tls';
import type { TlsFiles } from '../../base/tls-files.ts';

/** Socket inactivity timeout. */
const TIMEOUT_MS = 3_000;
/** Deadline for the whole response, as a multiple of the inactivity timeout. */
const DEADLINE_FACTOR = 3;
/** Tessera's metrics are some tens of KiB. */
const MAX_BODY = 4 * 1024 * 1024;

export type OwnTls = () => Pick<TlsFiles, 'cert' | 'key'>;

export interface TesseraRequest {
  /** A request with a body is a POST, otherwise a GET. */
  readonly body?: string | Buffer;
  /** The content type defaults to JSON if there is a body. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

export interface TesseraResponse {
  readonly status: number;
  readonly text: string;
  /** The server's certificate, in DER. */
  readonly certificate?: Buffer;
}

export type SendRequest = (path: string, tesseraRequest?: TesseraRequest) => Promise<TesseraResponse>;

/**
 * Client for the local Tessera on loopback. The Host header must be a name in Tessera's certificate, or its web server
 * responds with `400 Invalid SNI`. The certificate is not verified, because the peer is in this pod.
 */
export function localTessera(base: string, tls: OwnTls): SendRequest {
  return (path, tesseraRequest) => {
    const host = firstDnsName(tls().cert);
    const name: Record<string, string> = host === undefined ? {} : { host };
    return send(
      new URL(path, base),
      tls,
      { rejectUnauthorized: false },
      { ...tesseraRequest, headers: { ...name, ...tesseraRequest?.headers } },
    );
  };
}

/** @param socketPath at most 107 bytes */
export function tesseraBySocket(socketPath: string): SendRequest {
  return (path, tesseraRequest) =>
    readResponse(plainRequest({ socketPath, path, ...optionsOf(tesseraRequest) }), tesseraRequest);
}

/** @param trustedCas returns the CAs that may issue the peer's certificate, as PEM */
export function peerTessera(base: string, tls: OwnTls, trustedCas: () => readonly string[]): SendRequest {
  return (path, tesseraRequest) => send(new URL(path, base), tls, { ca: [...trustedCas()] }, tesseraRequest);
}

function firstDnsName(certificate: string | Buffer): string | undefined {
  return /DNS:([^,"]+)/.exec(new X509Certificate(certificate).subjectAltName ?? '')?.[1];
}

function headersOf({ body, headers }: TesseraRequest = {}): Record<string, string> {
  return { ...(body === undefined ? {} : { 'content-type': 'application/json' }), ...headers };
}

function optionsOf(tesseraRequest: TesseraRequest = {}) {
  return {
    method: tesseraRequest.body === undefined ? 'GET' : 'POST',
    headers: headersOf(tesseraRequest),
    agent: false,
    timeout: tesseraRequest.timeoutMs ?? TIMEOUT_MS,
  } as const;
}

async function send(
  url: URL,
  tls: OwnTls,
  trust: { readonly ca: string[] } | { readonly rejectUnauthorized: false },
  tesseraRequest: TesseraRequest = {},
): Promise<TesseraResponse> {
  const { cert, key } = tls();
  return readResponse(request(url, { ...optionsOf(tesseraRequest), cert, key, ...trust }), tesseraRequest);
}

/** A socket timeout covers only inactivity, so a peer of another organization could trickle its response forever. */
export function setDeadline(silenceMs: number, call: ClientRequest, reject: (reason: Error) => void): void {
  const timer = setTimeout(() => {
    reject(new Error('the response did not finish in time'));
    call.destroy();
  }, silenceMs * DEADLINE_FACTOR);
  call.on('close', () => clearTimeout(timer));
}

function readResponse(
  call: ClientRequest,
  { body, timeoutMs = TIMEOUT_MS }: TesseraRequest = {},
): Promise<TesseraResponse> {
  return new Promise((resolve, reject) => {
    setDeadline(timeoutMs, call, reject);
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
