/** Client for the local Tessera's P2P server. */
import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { CertificateFacts, DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { SendRequest } from './http-client.ts';
import { encodePartyInfo, type PartyInfo, readPartyInfo } from './party-info.ts';

/** Longer than Tessera's pool waits for a connection (30 s), so that Tessera's own error is received. */
const DATABASE_TIMEOUT_MS = 45_000;
/** During the request, Tessera challenges the peer to prove each key. */
const INTRODUCTION_TIMEOUT_MS = 10_000;
/**
 * Tessera compares API versions by name, and `/version/api` drops the "v" of the first two (VersionResource). Later names have none. Without
 * `v2`, RestPayloadPublisher refuses to send a peer a payload with a privacyFlag.
 */
const VERSION_NAMES: Readonly<Record<string, string>> = { '1.0': 'v1', '2.0': 'v2' };

export class P2p {
  readonly #send: SendRequest;

  constructor(send: SendRequest) {
    this.#send = send;
  }

  async partyInfo(): Promise<PartyInfo | undefined> {
    return readPartyInfo(this.#send).catch(() => undefined);
  }

  async knownParties(): Promise<string[] | undefined> {
    const known = await this.partyInfo();
    if (known === undefined) return undefined;
    const urls = [...known.peers, ...known.keys.map(({ url }) => url)];
    return [...new Set(urls.filter((url) => hostOf(url) !== hostOf(known.url)))].sort();
  }

  /**
   * Posts a peer's party info to the local Tessera, as the peer itself would. Tessera accepts a key only after the peer
   * proves that it has it.
   * @param apiVersions the peer's versions, as its `/version/api` lists them
   * @throws Error with Tessera's response if it refuses
   */
  async introduce(other: PartyInfo, apiVersions: readonly string[]): Promise<void> {
    const headers = {
      'content-type': 'application/octet-stream',
      tesseraSupportedApiVersions: apiVersions.map((version) => VERSION_NAMES[version] ?? version).join(','),
    };
    const body = encodePartyInfo(other);
    const { status, text } = await this.#send('/partyinfo', { body, headers, timeoutMs: INTRODUCTION_TIMEOUT_MS });
    if (status !== 200) throw new Error(`Tessera returned HTTP ${status}: ${text.slice(0, 300)}`);
  }

  /**
   * Checks Tessera's database by requesting a random payload hash: 404 means that the lookup ran, 500 that it failed.
   * The sidecar therefore needs neither access to the database nor its credentials.
   * @param publicKey one of Tessera's own keys, in base64; the request must name a recipient
   */
  async database(publicKey: string): Promise<DatabaseState> {
    const body = JSON.stringify({ type: 'INDIVIDUAL', publicKey, key: randomBytes(64).toString('base64') });
    try {
      const { status, text } = await this.#send('/resend', { body, timeoutMs: DATABASE_TIMEOUT_MS });
      // A 404 for an unknown path would not prove a database lookup.
      if (status === 404 && /hash/i.test(text)) return { state: 'reachable' };
      // Strip the varying duration, so that the status does not change on every check.
      const message = `Tessera returned HTTP ${status}: ${text.slice(0, 300).replace(/ after \d+ms/, '')}`;
      return status >= 500 ? { state: 'unreachable', message } : { state: 'unknown', message };
    } catch (error) {
      return { state: 'unknown', message: messageOf(error) };
    }
  }

  /** Returns the certificate that Tessera serves. Tessera reads its certificate files only at startup. */
  async servedCertificate(): Promise<CertificateFacts | undefined> {
    try {
      const { certificate } = await this.#send('/upcheck');
      return certificate && factsOf(certificate);
    } catch {
      return undefined;
    }
  }
}

/** Includes the port, because Tesseras behind one ingress may differ only in that. */
const hostOf = (url: string) => (URL.canParse(url) ? new URL(url).host : url);

/** @param certificate PEM or DER */
export function factsOf(certificate: string | Buffer): CertificateFacts {
  const { validTo, raw } = new X509Certificate(certificate);
  return { notAfter: new Date(validTo).toISOString(), sha256: createHash('sha256').update(raw).digest('hex') };
}
