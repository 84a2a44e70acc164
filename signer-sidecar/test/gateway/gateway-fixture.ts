import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import { Agent, request } from 'node:https';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type GatewayConfig,
  type GatewayConfigInput,
  parseGatewayConfig,
} from '@quorum-operator/common/contracts/gateway-config.ts';
import { type Ca, createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { FetchRequest, JsonRpcProvider } from 'ethers';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { assertDocumented } from './openapi-fixture.ts';
import { type TestSigner, withSignerFiles } from './signer-files.ts';

export const CHAIN_ID = 83210;
export const OPERATOR_URI = 'quorum-operator://operator/operator/operator/quorum-operator';
export const AUDIENCE = 'quorum-operator:demo:alpha';
export const ISSUER = 'https://login.alpha.example';
export const nodeUri = (role: string, organization = 'alpha') => `quorum-operator://demo/${organization}/${role}/x`;

/** The organization's and the operator's CAs, and the gateway's certificate files as kubelet mounts them. */
export class TestPki {
  readonly directory = mkdtempSync(join(tmpdir(), 'quorum-door-'));
  readonly organization: Ca;
  readonly operator: Ca;

  private constructor(organization: Ca, operator: Ca) {
    this.organization = organization;
    this.operator = operator;
  }

  static async create(): Promise<TestPki> {
    const now = new Date();
    const [organization, operator] = await Promise.all(
      ['organization', 'operator'].map((commonName) => createCa({ commonName, now, days: 2 })),
    );
    const pki = new TestPki(organization!, operator!);
    writeFileSync(pki.file('organization-ca.crt'), pki.organization.certificatePem);
    writeFileSync(pki.file('operator-ca.crt'), pki.operator.certificatePem);
    await pki.renewServer();
    return pki;
  }

  file(name: string): string {
    return join(this.directory, name);
  }

  async renewServer(): Promise<void> {
    const { certificatePem, keyPem } = await this.issue(this.organization, nodeUri('node'));
    writeFileSync(this.file('tls.key'), keyPem);
    writeFileSync(this.file('tls.crt'), certificatePem);
  }

  issue(ca: Ca, uri: string) {
    return issueCertificate({
      ca,
      now: new Date(),
      days: 1,
      commonName: 'test',
      dnsNames: ['localhost'],
      ipAddresses: ['127.0.0.1'],
      uris: [uri],
      usages: ['client', 'server'],
    });
  }

  get tls(): GatewayConfig['tls'] {
    return {
      certFile: this.file('tls.crt'),
      keyFile: this.file('tls.key'),
      organizationCaFile: this.file('organization-ca.crt'),
      operatorCaFile: this.file('operator-ca.crt'),
    };
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

export type TokenMaker = (subject: string, scope: string, changes?: Record<string, unknown>) => Promise<string>;

export async function makeIssuer(): Promise<{ config: GatewayConfigInput['issuers']; token: TokenMaker }> {
  const { publicKey, privateKey } = await generateKeyPair('ES256', { extractable: true });
  const key = { ...(await exportJWK(publicKey)), kid: 'one', alg: 'ES256' } as { kty: 'EC' };
  const token: TokenMaker = (sub, scope, changes = {}) =>
    new SignJWT({ iss: ISSUER, aud: AUDIENCE, sub, scope, exp: Math.floor(Date.now() / 1000) + 600, ...changes })
      .setProtectedHeader({ alg: 'ES256', kid: 'one' })
      .sign(privateKey);
  return { config: [{ issuer: ISSUER, audience: AUDIENCE, jwks: { keys: [key] } }], token };
}

/** Resolves the binary instead of its npm launcher, so that signals reach it. */
function anvilBinary(): string {
  const arch = process.arch === 'x64' ? 'amd64' : process.arch;
  const found = createRequire(import.meta.url).resolve(`@foundry-rs/anvil-${process.platform}-${arch}/package.json`);
  return join(dirname(found), 'bin', 'anvil');
}

/** anvil, a real EVM, with free gas as in a consortium. Mines a block per second, or on demand with `--no-mining`. */
export class TestChain {
  readonly url: string;
  readonly #process: ChildProcess;

  private constructor(url: string, process: ChildProcess) {
    this.url = url;
    this.#process = process;
  }

  /** @param hardfork `istanbul` matches GoQuorum with privacy, which has only legacy transactions */
  static async start(hardfork: string, more: string[] = []): Promise<TestChain> {
    const flags = [
      '--port',
      '0',
      '--chain-id',
      `${CHAIN_ID}`,
      '--accounts',
      '0',
      ...(more.includes('--no-mining') ? [] : ['--block-time', '1']),
      '--hardfork',
      hardfork,
      // Its default of 2 MB is below GoQuorum's.
      '--no-request-size-limit',
    ];
    const free = ['--gas-price', '0', ...(hardfork === 'london' ? ['--block-base-fee-per-gas', '0'] : [])];
    const process = spawn(anvilBinary(), [...flags, ...free, ...more], { stdio: ['ignore', 'pipe', 'ignore'] });
    // Kill anvil even if a test fails before its cleanup.
    globalThis.process.once('exit', () => process.kill('SIGKILL'));
    let output = '';
    const port = await new Promise<string>((resolve, reject) => {
      process.stdout!.on('data', (chunk: Buffer) => {
        output += chunk;
        const match = /Listening on [\d.]+:(\d+)/.exec(output);
        if (match !== null) resolve(match[1]!);
      });
      process.once('exit', () => reject(new Error(`anvil ended: ${output}`)));
    });
    process.stdout!.removeAllListeners('data').resume();
    return new TestChain(`http://127.0.0.1:${port}`, process);
  }

  async rpc(method: string, params: unknown[] = []): Promise<unknown> {
    const response = await fetch(this.url, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
    });
    const { result, error } = (await response.json()) as { result?: unknown; error?: { message: string } };
    if (error !== undefined) throw new Error(error.message);
    return result;
  }

  async stop(): Promise<void> {
    if (this.#process.exitCode !== null) return;
    const ended = once(this.#process, 'exit');
    this.#process.kill('SIGTERM');
    await ended;
  }
}

export function testConfig(
  pki: TestPki,
  { signer, ...changes }: Partial<Omit<GatewayConfigInput, 'signer'>> & { signer?: TestSigner | undefined },
): GatewayConfig {
  const any = { host: '127.0.0.1', port: 0 };
  const input: GatewayConfigInput = {
    node: { name: 'alpha-member', namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo', role: 'Member' },
    chain: { chainId: CHAIN_ID, genesisSha256: 'genesis', configHash: 'config' },
    listen: { door: any, ops: any, probes: any },
    tls: pki.tls,
    logging: { level: 'silent' },
    ...changes,
    ...(signer && { signer: withSignerFiles(signer, pki.directory) }),
  };
  return parseGatewayConfig(input, 'test');
}

/** A signer with a database in memory. Its HSM settings are placeholders for a gateway that is given an HSM client. */
export function testSigner(account: TestSigner['accounts'][number], changes: Partial<TestSigner> = {}): TestSigner {
  const hsm = { modulePath: 'none', tokenLabel: 'none', tokenSerial: '' };
  return {
    name: 'alpha-signer',
    accounts: [account],
    hsm,
    database: { kind: 'embedded', directory: 'memory://' },
    ...changes,
  };
}

/** A signer with the first key of a test token. It has no PIN file, so users unlock it. */
export function tokenSigner(
  token: {
    options: TestSigner['hsm'] & { pinFile: string };
    record: { keys: readonly { id: string; address: string }[] };
  },
  changes: Partial<TestSigner> = {},
): TestSigner {
  const { id, address } = token.record.keys[0]!;
  const { pinFile: _, ...hsm } = token.options;
  return testSigner({ name: 'default', address, keyId: id }, { hsm, ...changes });
}

export function provider(port: number, pki: TestPki, token: string, session?: string): JsonRpcProvider {
  const connection = new FetchRequest(`https://localhost:${port}/`);
  connection.setHeader('authorization', `Bearer ${token}`);
  if (session !== undefined) connection.setHeader('quorum-session', session);
  const agent = new Agent({ ca: pki.organization.certificatePem, keepAlive: true });
  connection.getUrlFunc = FetchRequest.createGetUrlFunc({ agent });
  return new JsonRpcProvider(connection, undefined, { pollingInterval: 100 });
}

export interface Reply {
  status: number;
  headers: IncomingHttpHeaders;
  text: string;
  // biome-ignore lint/suspicious/noExplicitAny: tests inspect responses of any shape
  body: any;
}

export interface Send {
  token?: string;
  headers?: Record<string, string>;
  method?: string;
  path?: string;
  client?: { certificatePem: string; keyPem: string };
  agent?: Agent;
}

/** A body that is not a string or Buffer is sent as JSON. */
export function post(port: number, pki: TestPki, body: unknown, send: Send = {}): Promise<Reply> {
  const { token, headers, method = 'POST', path = '/', client, agent } = send;
  const text = typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body);
  const authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const options = {
    host: '127.0.0.1',
    servername: 'localhost',
    port,
    path,
    method,
    ca: pki.organization.certificatePem,
    headers: { 'content-type': 'application/json', ...authorization, ...headers },
    ...(client === undefined ? {} : { cert: client.certificatePem, key: client.keyPem }),
    ...(agent === undefined ? { agent: false as const } : { agent }),
  };
  return new Promise((resolve, reject) => {
    const outgoing = request(options, async (response) => {
      try {
        const responseText = (await buffer(response)).toString();
        const isJson = /^application\/(problem\+)?json$/.test(response.headers['content-type'] ?? '');
        const reply = {
          status: response.statusCode!,
          headers: response.headers,
          text: responseText,
          body: isJson && responseText !== '' ? JSON.parse(responseText) : undefined,
        };
        assertDocumented(method, path, reply);
        resolve(reply);
      } catch (error) {
        reject(error);
      }
    });
    outgoing.on('error', reject);
    outgoing.end(method === 'GET' ? undefined : text);
  });
}

/**
 * Retries while the gateway starts, and returns the first administrator's session secret.
 * @param token JWT with the scope signer:admin
 */
export async function bootstrapAndOpenSession(port: number, pki: TestPki, token: string, pin: string): Promise<string> {
  const password = 'correct horse battery staple';
  const create = async (path: string, body: object) => {
    const reply = await post(port, pki, body, { path, token });
    if (![201, 409].includes(reply.status)) throw new Error(`${path} was refused: ${reply.status} ${reply.text}`);
    return reply.body;
  };
  for (const deadline = performance.now() + 170_000; ; await sleep(100)) {
    try {
      await create('/v1/bootstrap', { pin, password });
      const { secret } = await create('/v1/sessions', { password, seconds: 3_600 });
      return secret;
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
  }
}

export const rpc = (method: string, params: unknown = [], id: unknown = 1) => ({ jsonrpc: '2.0', id, method, params });
