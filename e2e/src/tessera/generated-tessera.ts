/**
 * A Tessera process on this host, with the configuration, certificates and environment that the operator generates for
 * its pod. Only host names and paths differ.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ports } from '@quorum-operator/common/base/names.ts';
import { tesseraSidecarConfigSchema } from '@quorum-operator/common/contracts/tessera-sidecar-config.ts';
import { type Ca, createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { configSecret } from '@quorum-operator/operator/controllers/tessera-node/build/config.ts';
import { tesseraContainer } from '@quorum-operator/operator/controllers/tessera-node/build/containers.ts';
import {
  Q2T_SOCKET,
  THIRD_PARTY_SOCKET,
  tesseraPaths,
} from '@quorum-operator/operator/controllers/tessera-node/build/paths.ts';
import type { TesseraPodPlan } from '@quorum-operator/operator/controllers/tessera-node/build/pod-plan.ts';
import type { TesseraPlan } from '@quorum-operator/operator/controllers/tessera-node/build/tessera-config.ts';
import { hostNames, peerUrl, type TesseraParent } from '@quorum-operator/operator/domain/tessera/parent.ts';
import { encryptProperty } from '@quorum-operator/signer-sidecar/features/unsealing/jasypt.ts';
import {
  localTessera,
  peerTessera,
  type SendRequest,
  tesseraBySocket,
} from '@quorum-operator/signer-sidecar/server/tessera-sidecar/http-client.ts';
import { IdentityCheck } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/identity.ts';
import { Introductions } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/introductions.ts';
import { P2p } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/p2p.ts';
import { q2tRelay } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/q2t-relay.ts';
import { Tessera } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/tessera.ts';
import { pino } from 'pino';
import { writeKeyPair } from '../../fixtures/tessera/key-pair.ts';
import { slowLink } from './slow-link.ts';

const now = new Date();

interface Options {
  /** Number of keys per Tessera. Default 1. */
  readonly keys?: number;
  /** Delay between the Tesseras. Default none. */
  readonly roundTripMs?: number;
  /** Omits the generated `partyInfoInterval`. */
  readonly defaultInterval?: boolean;
}

export class GeneratedTessera {
  readonly folder = mkdtempSync(join(tmpdir(), 'tessera-generated-'));
  readonly publicKey: string;
  readonly #parent: TesseraParent;
  readonly #command: readonly string[];
  readonly #options: Options;
  readonly #keys: TesseraPlan['keys'];
  /** Peers connect to `advertised`, which differs from `p2p` only with a delay. */
  readonly #ports = { p2p: 0, advertised: 0, q2t: 0 };
  #stopLink: (() => void) | undefined;
  #ca!: Ca;
  #nodesCa!: Ca;
  #own!: { cert: string; key: string };
  #node!: { cert: string; key: string };
  #env: Record<string, string> = {};
  /** The container's start script, changed to exec its arguments. */
  #script = '';
  #child: ChildProcess | undefined;
  #relay: Server | undefined;
  identityCheck!: IdentityCheck;
  output = '';

  private constructor(organization: string, command: readonly string[], options: Options) {
    const namespace = `demo-${organization}`;
    const name = `${organization}-tessera`;
    const owner = { apiVersion: 'v1', kind: 'TesseraNode', metadata: { name, namespace, uid: 'u' } };
    this.#parent = {
      owner,
      name,
      namespace,
      consortium: 'demo',
      organization,
      environment: 'Development',
      clusterDomain: 'cluster.local',
    };
    this.#command = command;
    this.#options = options;
    for (const path of ['config', 'tls', 'data', 'keys']) mkdirSync(join(this.folder, path));
    this.#keys = Array.from({ length: options.keys ?? 1 }, (_, index) => {
      const publicKey = writeKeyPair(join(this.folder, 'keys', `key-${index}`));
      return { name: `key-${index}`, publicKey, source: 'secretRef', secretName: `key-${index}` };
    });
    this.publicKey = this.#keys[0]!.publicKey;
  }

  /** The Tesseras are each other's peers. `-configfile FILE` is appended to `command`. */
  static async prepare(
    organizations: readonly string[],
    command: readonly string[],
    options: Options = {},
  ): Promise<GeneratedTessera[]> {
    const tesseras = organizations.map((organization) => new GeneratedTessera(organization, command, options));
    for (const tessera of tesseras) await tessera.#createCertificates();
    for (const tessera of tesseras) await tessera.#choosePorts();
    for (const tessera of tesseras) await tessera.#configure(tesseras);
    return tesseras;
  }

  start(): void {
    const args = [...this.#command, '-configfile', join(this.folder, 'keys/config.json')];
    const env = { PATH: process.env.PATH ?? '', JAVA_HOME: process.env.JAVA_HOME ?? '', ...this.#env };
    const child = spawn('/bin/sh', ['-c', this.#script, 'tessera', ...args], { cwd: this.folder, env });
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk) => {
        this.output += chunk;
      });
    }
    this.#child = child;
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    const child = this.#child;
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    child.kill(signal);
    await once(child, 'exit');
  }

  async remove(): Promise<void> {
    await this.stop();
    this.#stopLink?.();
    this.#relay?.close().closeAllConnections();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Client for the ThirdParty socket, as the Tessera sidecar uses it. */
  get thirdParty(): Tessera {
    return new Tessera(tesseraBySocket(this.socket));
  }

  get socket(): string {
    return join(this.folder, 'tessera.sock');
  }

  get #q2tSocket(): string {
    return join(this.folder, 'q2t.sock');
  }

  get p2p(): P2p {
    return new P2p(localTessera(`https://127.0.0.1:${this.#ports.p2p}`, () => this.#own));
  }

  introductions(others: readonly GeneratedTessera[]): Introductions {
    const peers = others.map((other) => ({ name: other.#parent.name, url: other.#peerUrl }));
    const cas = others.map((other) => other.#ca.certificatePem);
    const clientFor = (url: string) =>
      peerTessera(
        url,
        () => this.#own,
        () => cas,
      );
    return new Introductions({ peers, p2p: this.p2p, clientFor, log: pino({ level: 'silent' }) });
  }

  /** Client for one of Tessera's ports that presents a node's certificate. */
  asNode(port: 'p2p' | 'q2t' = 'q2t'): SendRequest {
    return peerTessera(
      `https://localhost:${this.#ports[port]}`,
      () => this.#node,
      () => [this.#ca.certificatePem],
    );
  }

  get #peerUrl(): string {
    return `https://localhost:${this.#ports.advertised}/`;
  }

  #write(file: string, content: string | Buffer): string {
    writeFileSync(join(this.folder, file), content);
    return join(this.folder, file);
  }

  async #createCertificates(): Promise<void> {
    // All CAs have the same name, as two organizations' own CAs might.
    this.#ca = await createCa({ commonName: 'CA', now, days: 1 });
    this.#nodesCa = await createCa({ commonName: 'nodes', now, days: 1 });
    const subject = {
      commonName: this.#parent.name,
      dnsNames: [...hostNames(this.#parent), 'localhost'],
      now,
      days: 1,
    };
    const own = await issueCertificate({
      ...subject,
      ca: this.#ca,
      usages: ['server', 'client'],
      keyKind: 'rsa',
    });
    const node = await issueCertificate({ ...subject, ca: this.#nodesCa, usages: ['client'] });
    this.#own = { cert: own.certificatePem, key: own.keyPem };
    this.#node = { cert: node.certificatePem, key: node.keyPem };
    this.#write('tls/tls.crt', own.certificatePem);
    this.#write('tls/tls.key', own.keyPem);
  }

  async #choosePorts(): Promise<void> {
    const { roundTripMs } = this.#options;
    const p2p = await freePort();
    Object.assign(this.#ports, { p2p, advertised: roundTripMs ? await freePort() : p2p, q2t: await freePort() });
    if (roundTripMs) this.#stopLink = await slowLink(this.#ports.advertised, p2p, roundTripMs);
  }

  async #configure(all: readonly GeneratedTessera[]): Promise<void> {
    const others = all.filter((other) => other !== this);
    const plan: TesseraPlan = {
      peers: others.map((other) => ({ name: other.#parent.name, url: peerUrl(other.#parent) })),
      keys: this.#keys,
      database: { kind: 'embedded' },
      memberCas: all.map((one) => one.#ca.certificatePem),
      nodesCa: this.#nodesCa.certificatePem,
      privacyEnhancements: true,
    };
    const secret = configSecret(this.#parent, plan);
    for (const [file, content] of Object.entries(secret.data!)) {
      this.#write(`config/${file}`, Buffer.from(content, 'base64'));
    }
    const config = JSON.parse(this.#localize(Buffer.from(secret.data!['config.json']!, 'base64').toString(), all));
    if (this.#options.defaultInterval) delete config.serverConfigs[0].properties;
    const masterSecret = randomBytes(32).toString('base64url');
    config.jdbc.password = encryptProperty('of the embedded database', masterSecret);
    this.#write('keys/config.json', JSON.stringify(config));
    this.#takeContainer(this.#write('keys/master-secret', masterSecret));
    await this.#startRelay(Buffer.from(secret.data!['companion.json']!, 'base64').toString());
  }

  async #startRelay(sidecarConfig: string): Promise<void> {
    const config = tesseraSidecarConfigSchema.parse(JSON.parse(sidecarConfig)).q2tRelay!;
    const socket = this.#q2tSocket;
    const expectedFile = this.#write('database.json', JSON.stringify({ create: true, closed: false }));
    this.identityCheck = new IdentityCheck(expectedFile, tesseraBySocket(socket), this.thirdParty);
    this.#relay = q2tRelay({ ...config, socket }, this.#own, this.identityCheck);
    await once(this.#relay.listen(this.#ports.q2t, 'localhost'), 'listening');
  }

  #localize(text: string, all: readonly GeneratedTessera[]): string {
    const paths = {
      [tesseraPaths.config]: 'config',
      [tesseraPaths.tls]: 'tls',
      [tesseraPaths.keyFiles]: 'keys',
    };
    let here = text
      .replace(`jdbc:h2:${tesseraPaths.data}/`, `jdbc:h2:${this.folder}/data/`)
      .replace(THIRD_PARTY_SOCKET, this.socket)
      .replace(Q2T_SOCKET, this.#q2tSocket);
    for (const [inPod, path] of Object.entries(paths)) here = here.replaceAll(`"${inPod}/`, `"${this.folder}/${path}/`);
    for (const one of all) {
      for (const host of hostNames(one.#parent)) {
        here = here.replaceAll(`//${host}:${ports.tesseraPeer}`, `//localhost:${one.#ports.advertised}`);
      }
    }
    return here.replace(`//0.0.0.0:${ports.tesseraPeer}`, `//0.0.0.0:${this.#ports.p2p}`);
  }

  /** Copies the environment and start script from the pod's Tessera container. */
  #takeContainer(masterSecretFile: string): void {
    const pod = {
      images: { tessera: 'tessera', sidecar: 'sidecar' },
      vaults: [],
      password: { secretName: 'password', key: 'password' },
    } as Partial<TesseraPodPlan> as TesseraPodPlan;
    const { env, command } = tesseraContainer(this.#parent, pod);
    const [, , script = '', program = ''] = command!;
    this.#script = script
      .replace(THIRD_PARTY_SOCKET, this.socket)
      .replace(Q2T_SOCKET, this.#q2tSocket)
      .replace(`exec ${program} `, 'exec ');
    this.#env = {
      ...Object.fromEntries(env!.map(({ name, value }) => [name, value!])),
      TESSERA_CONFIG_SECRET: masterSecretFile,
    };
  }
}
