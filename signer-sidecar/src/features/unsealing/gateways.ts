import { lookup } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerCertificate } from 'node:tls';
import { backoff } from '@quorum-operator/common/base/backoff.ts';
import { type HttpResponse, httpRequest } from '@quorum-operator/common/base/http.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { TesseraKeysConfig } from '@quorum-operator/common/contracts/tessera-keys-config.ts';
import { publicKeyOf, type SealedKey } from '@quorum-operator/common/formats/sealed-key.ts';
import type { Logger } from 'pino';
import { dnsProblem } from '../../adapters/dns.ts';
import { rethrowRequestFailure } from '../../base/request-failure.ts';

const PATH = '/v1/tessera-keys/open';
const TIMEOUT_MS = 10_000;
const MAX_RESPONSE_BYTES = 64 * 1024;
const PAUSE = { firstMs: 250, maxMs: 5_000 };

/** A gateway refused permanently, so retrying is pointless. */
export class KeyRefusedError extends Error {
  override name = 'KeyRefusedError';
}

/** No gateway unsealed the key in time. */
export class GatewaysUnavailableError extends Error {
  override name = 'GatewaysUnavailableError';
}

export type UnsealParts = {
  readonly node: TesseraKeysConfig['node'];
  readonly tls: NonNullable<TesseraKeysConfig['tls']>;
  readonly log: Logger;
  /** `performance.now()` at which to give up. */
  readonly until: number;
};

/**
 * @returns the 32-byte private key, verified against `sealed.publicKey`
 * @throws KeyRefusedError or GatewaysUnavailableError, both with the gateways' responses
 */
export async function requestUnseal(
  gateways: readonly string[],
  sealed: SealedKey,
  parts: UnsealParts,
): Promise<Buffer> {
  for (let retries = 0; ; retries += 1) {
    const pause = backoff(retries, PAUSE.firstMs, PAUSE.maxMs);
    const failures: string[] = [];
    for (const url of gateways) {
      for (const address of await addressesOf(url, failures)) {
        const result = await requestKey(url, address, sealed, parts).catch((error: Error) => {
          if (error instanceof KeyRefusedError) throw error;
          return error.message;
        });
        if (typeof result !== 'string') return result;
        failures.push(`${address}: ${result}`);
      }
    }
    const why = [...new Set(failures)].slice(0, 4).join('; ');
    // Exiting is the only way for an init container to get a message into the status.
    const dns = why.includes('EAI_AGAIN') ? await dnsProblem() : undefined;
    if (dns) throw new GatewaysUnavailableError(dns);
    if (performance.now() + pause > parts.until) {
      throw new GatewaysUnavailableError(
        `timed out waiting for a signing gateway to unseal key ${sealed.name}: ${why}`,
      );
    }
    parts.log.warn({ name: sealed.name, why }, 'no gateway unsealed the key; retrying');
    await sleep(pause * (0.75 + Math.random() / 2));
  }
}

export async function addressesOf(url: string, failures: string[]): Promise<string[]> {
  const { hostname } = new URL(url);
  try {
    const found = await lookup(hostname.replace(/^\[|\]$/g, ''), { all: true });
    return found.map(({ address }) => address);
  } catch (error) {
    failures.push(`${hostname}: ${(error as NodeJS.ErrnoException).code ?? 'not found'}`);
    return [];
  }
}

/** @throws Error for a transient failure, KeyRefusedError for a permanent one */
async function requestKey(url: string, address: string, sealed: SealedKey, parts: UnsealParts): Promise<Buffer> {
  const { status, text } = await post(url, address, JSON.stringify(sealed), parts);
  const result = (parseJson(text) ?? {}) as { privateKey?: unknown; error?: unknown };
  if (status === 200) return checked(result.privateKey, sealed);
  const message = `${status} ${result.error ?? '(no reason given)'}`;
  // 401 and 404 are retried: that gateway's CAs may be about to rotate, or it does not sign while another does.
  if ([400, 403, 422].includes(status)) {
    throw new KeyRefusedError(`the signer refused to unseal key ${sealed.name}: ${message}`);
  }
  throw new Error(message);
}

function checked(privateKey: unknown, sealed: SealedKey): Buffer {
  const key = Buffer.from(typeof privateKey === 'string' ? privateKey : '', 'base64');
  if (key.length === 32 && publicKeyOf(key) === sealed.publicKey) return key;
  throw new Error('the gateway returned a different key');
}

function post(url: string, address: string, body: string, { node, tls }: UnsealParts): Promise<HttpResponse> {
  const { hostname, port } = new URL(url);
  return httpRequest(`https://${address.includes(':') ? `[${address}]` : address}:${port || 443}${PATH}`, {
    body,
    headers: { 'content-type': 'application/json' },
    silenceMs: TIMEOUT_MS,
    timeoutMs: 3 * TIMEOUT_MS,
    maxBytes: MAX_RESPONSE_BYTES,
    connect: {
      ...(/^[\d.:[\]]+$/.test(hostname) ? {} : { servername: hostname }),
      // Read for each request, because certificates can be renewed during the wait.
      ca: readFileSync(tls.organizationCaFile),
      cert: readFileSync(tls.certFile),
      key: readFileSync(tls.keyFile),
      minVersion: 'TLSv1.3',
      checkServerIdentity: (_, certificate) => checkGatewayIdentity(certificate, node),
    },
  }).catch(rethrowRequestFailure);
}

/** Accepts any gateway of this organization. The returned key is verified against its public key anyway. */
function checkGatewayIdentity(
  certificate: PeerCertificate,
  { consortium, organization }: UnsealParts['node'],
): Error | undefined {
  const own = ['node', 'signer'].map((role) => `URI:quorum-operator://${consortium}/${organization}/${role}/`);
  const names = (certificate.subjectaltname ?? '').split(', ');
  if (names.some((name) => own.some((prefix) => name.startsWith(prefix)))) return undefined;
  return new Error('the server certificate does not belong to a gateway of this organization');
}
