/** HTTP clients for Tessera: mutual TLS with this pod's certificate, or the local Tessera's Unix socket. */
import { X509Certificate } from 'node:crypto';
import { type HttpRequest, httpRequest } from '@quorum-operator/common/base/http.ts';
import { rethrowRequestFailure } from '../../base/request-failure.ts';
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
  readonly onCertificate?: HttpRequest['onCertificate'];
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
  return async (path, tesseraRequest) => {
    const host = firstDnsName(tls().cert);
    const name: Record<string, string> = host === undefined ? {} : { host };
    return send(
      new URL(path, base),
      { ...ownCertificate(tls), rejectUnauthorized: false },
      { ...tesseraRequest, headers: { ...name, ...tesseraRequest?.headers } },
    );
  };
}

/** @param socketPath at most 107 bytes */
export function tesseraBySocket(socketPath: string): SendRequest {
  return (path, tesseraRequest) => send(new URL(path, 'http://localhost'), { socketPath }, tesseraRequest);
}

/** @param trustedCas returns the CAs that may issue the peer's certificate, as PEM, or undefined to accept any */
export function peerTessera(base: string, tls: OwnTls, trustedCas: () => readonly string[] | undefined): SendRequest {
  return async (path, tesseraRequest) => {
    const ca = trustedCas();
    const trust = ca === undefined ? { rejectUnauthorized: false } : { ca: [...ca] };
    return send(new URL(path, base), { ...ownCertificate(tls), ...trust }, tesseraRequest);
  };
}

function firstDnsName(certificate: string | Buffer): string | undefined {
  return /DNS:([^,"]+)/.exec(new X509Certificate(certificate).subjectAltName ?? '')?.[1];
}

function ownCertificate(tls: OwnTls): ReturnType<OwnTls> {
  const { cert, key } = tls();
  return { cert, key };
}

async function send(
  url: URL,
  connect: NonNullable<HttpRequest['connect']>,
  { body, headers, timeoutMs = TIMEOUT_MS, onCertificate }: TesseraRequest = {},
): Promise<TesseraResponse> {
  const served: { certificate?: Buffer } = {};
  const { status, text } = await httpRequest(url, {
    connect,
    body,
    headers: { ...(body === undefined ? {} : { 'content-type': 'application/json' }), ...headers },
    silenceMs: timeoutMs,
    timeoutMs: timeoutMs * DEADLINE_FACTOR,
    maxBytes: MAX_BODY,
    onCertificate: (certificate) => {
      served.certificate = certificate;
      onCertificate?.(certificate);
    },
  }).catch(rethrowRequestFailure);
  return { status, text, ...served };
}
