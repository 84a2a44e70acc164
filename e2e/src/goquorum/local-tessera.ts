import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { tesseraCertificate } from '../../fixtures/tessera/certificate.ts';
import { discover, NO_POLLING } from '../../fixtures/tessera/discovery.ts';
import { writeKeyPair } from '../../fixtures/tessera/key-pair.ts';
import { type RunningTessera, runTessera } from '../../fixtures/tessera/run.ts';

interface GroupOptions {
  readonly privacyEnhancements?: boolean;
}

/** One organization's Tessera stand-in on loopback, with mutual TLS. */
export class LocalTessera {
  readonly folder = mkdtempSync(join(tmpdir(), 'tessera-'));
  readonly name: string;
  /** URL of the Q2T server. */
  url = '';
  /** Base64. */
  publicKey = '';
  running: RunningTessera | undefined;

  readonly #privacyEnhancements: boolean;
  #peers: LocalTessera[] = [];

  private constructor(name: string, privacyEnhancements = false) {
    this.name = name;
    this.#privacyEnhancements = privacyEnhancements;
  }

  peerUrl = '';

  static pair(names: readonly [string, string], options?: GroupOptions): Promise<[LocalTessera, LocalTessera]> {
    return LocalTessera.group(names, options) as Promise<[LocalTessera, LocalTessera]>;
  }

  /** Starts Tesseras that are each other's peers. */
  static async group(names: readonly string[], options: GroupOptions = {}): Promise<LocalTessera[]> {
    const all = names.map((name) => new LocalTessera(name, options.privacyEnhancements));
    for (const each of all) await each.#createCertificates();
    const trusted = all.map((each) => each.tls.caFile);
    for (const each of all) each.peerUrl = `https://127.0.0.1:${await freePort()}`;
    for (const each of all) {
      each.#peers = all.filter((other) => other !== each);
      await each.#writeConfig(
        trusted,
        each.#peers.map(({ peerUrl }) => peerUrl),
      );
    }
    for (const each of all) await each.run();
    return all;
  }

  static async start(name = 'alpha-tessera'): Promise<LocalTessera> {
    const tessera = new LocalTessera(name);
    await tessera.#createCertificates();
    await tessera.#writeConfig();
    await tessera.run();
    return tessera;
  }

  file(name: string): string {
    return join(this.folder, name);
  }

  /** TLS files for a client (geth or the gateway). */
  get tls(): { caFile: string; certFile: string; keyFile: string } {
    return { caFile: this.file('ca.crt'), certFile: this.file('tls.crt'), keyFile: this.file('tls.key') };
  }

  async run(): Promise<void> {
    this.running = await runTessera(['-configfile', this.file('config.json')], () => {});
    await discover([this.running, ...this.#peers.map(({ running }) => running)]);
  }

  /** The flags that connect geth to this Tessera. */
  get gethFlags(): string[] {
    return [
      ...['--ptm.url', this.url, '--ptm.tls.mode', 'strict', '--ptm.tls.rootca', this.tls.caFile],
      ...['--ptm.tls.clientcert', this.tls.certFile, '--ptm.tls.clientkey', this.tls.keyFile],
    ];
  }

  /** Writes a key pair that `restart` can load. Returns the public key in base64. */
  generateKey(name: string): string {
    return writeKeyPair(this.file(name));
  }

  /**
   * Restarts on the same database with these keys; the initial key is `tm`. With `q2tSocket`, Q2T listens there instead
   * of on `url`.
   */
  async restart(keys: readonly string[], q2tSocket?: string): Promise<void> {
    this.stop();
    const config = JSON.parse(readFileSync(this.file('config.json'), 'utf8'));
    config.keys.keyData = keys.map((name) => ({
      privateKeyPath: this.file(`${name}.key`),
      publicKeyPath: this.file(`${name}.pub`),
    }));
    if (q2tSocket)
      config.serverConfigs[1] = { app: 'Q2T', communicationType: 'REST', serverAddress: `unix:${q2tSocket}` };
    writeFileSync(this.file('config.json'), JSON.stringify(config));
    await this.run();
  }

  stop(): void {
    this.running?.stop();
    this.running = undefined;
  }

  remove(): void {
    this.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Each CA needs a unique name, because Tessera trusts only the last of two CAs with the same name. */
  async #createCertificates(): Promise<void> {
    const ca = await createCa({ commonName: this.name, now: new Date(), days: 1 });
    const issued = await tesseraCertificate(ca, 'alpha');
    writeFileSync(this.file('ca.crt'), ca.certificatePem);
    writeFileSync(this.file('tls.crt'), issued.certificatePem);
    writeFileSync(this.file('tls.key'), issued.keyPem);
  }

  async #writeConfig(peerCas: readonly string[] = [this.tls.caFile], peers: readonly string[] = []): Promise<void> {
    this.publicKey = this.generateKey('tm');
    this.url = `https://127.0.0.1:${await freePort()}`;
    const { caFile, certFile, keyFile } = this.tls;
    const ssl = {
      tls: 'STRICT',
      sslConfigType: 'SERVER_AND_CLIENT',
      serverTrustMode: 'CA',
      serverTlsKeyPath: keyFile,
      serverTlsCertificatePath: certFile,
      clientTrustMode: 'CA',
      clientTlsKeyPath: keyFile,
      clientTlsCertificatePath: certFile,
    };
    const server = (app: string, serverAddress: string, trusted: readonly string[]) => ({
      app,
      communicationType: 'REST',
      serverAddress,
      sslConfig: { ...ssl, serverTrustCertificates: trusted, clientTrustCertificates: trusted },
      properties: NO_POLLING,
    });
    if (this.peerUrl === '') this.peerUrl = `https://127.0.0.1:${await freePort()}`;
    const config = {
      features: { enablePrivacyEnhancements: this.#privacyEnhancements },
      jdbc: { url: `jdbc:h2:${this.file('h2')}/tessera` },
      serverConfigs: [server('P2P', this.peerUrl, peerCas), server('Q2T', this.url, [caFile])],
      peer: peers.map((url) => ({ url: `${url}/` })),
      keys: { keyData: [{ privateKeyPath: this.file('tm.key'), publicKeyPath: this.file('tm.pub') }] },
    };
    writeFileSync(this.file('config.json'), JSON.stringify(config));
  }
}
