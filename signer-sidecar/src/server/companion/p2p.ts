/** The P2P server of our own transaction manager. */
import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import type { CertificateFacts, DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Ask } from './ask.ts';
import { encodePartyInfo, type PartyInfo, readPartyInfo } from './party-info.ts';

/** Longer than Tessera's pool waits for a connection (30 s), so that it comes to say why there is none. */
const DATABASE_TIMEOUT_MS = 45_000;
/** It has the other manager prove each key meanwhile. */
const INTRODUCTION_TIMEOUT_MS = 10_000;
/**
 * Tessera compares API versions by name, and `/version/api` drops the "v" of the first two (VersionResource). Later names have none. Without
 * `v2`, RestPayloadPublisher refuses to send a peer a payload with a privacyFlag.
 */
const VERSION_NAMES: Readonly<Record<string, string>> = { '1.0': 'v1', '2.0': 'v2' };

export class P2p {
  readonly #ask: Ask;

  constructor(ask: Ask) {
    this.#ask = ask;
  }

  /** What our manager knows of itself and others; undefined when it does not answer. */
  async partyInfo(): Promise<PartyInfo | undefined> {
    return readPartyInfo(this.#ask).catch(() => undefined);
  }

  /** URLs of the managers that ours knows, without its own; undefined when it does not answer. */
  async knownParties(): Promise<string[] | undefined> {
    const known = await this.partyInfo();
    if (known === undefined) return undefined;
    const urls = [...known.peers, ...known.keys.map(({ url }) => url)];
    return [...new Set(urls.filter((url) => hostOf(url) !== hostOf(known.url)))].sort();
  }

  /**
   * Tells our manager of another one, as that one does itself. It believes a key only when the other manager proves to have it.
   * @param apiVersions that the other one speaks, as its `/version/api` lists them
   * @throws Error with what it says against it
   */
  async introduce(other: PartyInfo, apiVersions: readonly string[]): Promise<void> {
    const headers = {
      'content-type': 'application/octet-stream',
      tesseraSupportedApiVersions: apiVersions.map((version) => VERSION_NAMES[version] ?? version).join(','),
    };
    const body = encodePartyInfo(other);
    const { status, text } = await this.#ask('/partyinfo', { body, headers, timeoutMs: INTRODUCTION_TIMEOUT_MS });
    if (status !== 200) throw new Error(`Tessera returned HTTP ${status}: ${text.slice(0, 300)}`);
  }

  /**
   * Whether its database answers, by asking for a payload that nobody has: it looks the hash up and says 404, or fails with 500.
   * Nothing but the transaction manager itself needs a way to the database for that, nor its credentials.
   * @param publicKey one of its own, base64: the request has to name a recipient
   */
  async database(publicKey: string): Promise<DatabaseState> {
    const body = JSON.stringify({ type: 'INDIVIDUAL', publicKey, key: randomBytes(64).toString('base64') });
    try {
      const { status, text } = await this.#ask('/resend', { body, timeoutMs: DATABASE_TIMEOUT_MS });
      // a path that is not there is no answer of the database
      if (status === 404 && /hash/i.test(text)) return { state: 'reachable' };
      // a number that differs each time would be news each time
      const message = `Tessera returned HTTP ${status}: ${text.slice(0, 300).replace(/ after \d+ms/, '')}`;
      return status >= 500 ? { state: 'unreachable', message } : { state: 'unknown', message };
    } catch (error) {
      return { state: 'unknown', message: (error as Error).message };
    }
  }

  /** The certificate that it goes by: it reads its files at its start only. */
  async servedCertificate(): Promise<CertificateFacts | undefined> {
    try {
      const { certificate } = await this.#ask('/upcheck');
      return certificate && factsOf(certificate);
    } catch {
      return undefined;
    }
  }
}

/** With its port: managers behind one gateway differ by that alone. */
const hostOf = (url: string) => (URL.canParse(url) ? new URL(url).host : url);

/** @param certificate PEM or DER */
export function factsOf(certificate: string | Buffer): CertificateFacts {
  const { validTo, raw } = new X509Certificate(certificate);
  return { notAfter: new Date(validTo).toISOString(), sha256: createHash('sha256').update(raw).digest('hex') };
}
