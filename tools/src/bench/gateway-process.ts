import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Policy, policy } from '@quorum-operator/common/api/policies.ts';
import { GATEWAY } from '@quorum-operator/common/base/names.ts';
import type {
  DatabaseConfig,
  GatewayConfig,
  GatewayConfigInput,
} from '@quorum-operator/common/contracts/gateway-config.ts';
import { ISSUERS_FILE_VARIABLE } from '@quorum-operator/common/contracts/issuers-file.ts';
import { DATABASE_FILE } from '@quorum-operator/common/contracts/signer-database.ts';
import { POLICIES_FILE, policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import { readIdentity } from '@quorum-operator/signer-sidecar/features/database/rows.ts';
import {
  bootstrapAndOpenSession,
  makeIssuer,
  post,
  rpc,
  TestPki,
  type TokenMaker,
  testConfig,
  tokenSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import type { TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { pino } from 'pino';
import type { Endpoint } from './connections.ts';
import { profilingFlags } from './profiling.ts';

const PROGRAM = fileURLToPath(new URL('../../../signer-sidecar/src/main.ts', import.meta.url));
const HOST = '127.0.0.1';
const TRANSFER = '0xa9059cbb';

export interface GatewayOptions {
  readonly token: TestToken;
  readonly database: DatabaseConfig;
  readonly upstream: GatewayConfigInput['upstream'];
  /** The only contract whose `transfer` the policy allows. */
  readonly receiver: string;
  /** Further policies, for users other than alice and bob. */
  readonly policies?: readonly Policy[] | undefined;
  readonly logLevel: GatewayConfig['logging']['level'];
  readonly nodeFlags?: readonly string[];
  /** A command that runs the gateway as its own process, such as `MemoryCgroup.launcher`. */
  readonly launcher?: readonly string[];
  readonly tracing?: GatewayConfigInput['tracing'];
  /** Gateways that share a database need different names. */
  readonly name?: string;
  /** The gateway of the node to use if `upstream` is null, as with `placement: Deployment`. */
  readonly through?: NodeGateway | undefined;
  /** The main file of another release. */
  readonly program?: string;
  /** Changes the configuration, and writes further files, before the gateway starts. */
  readonly prepare?: (config: GatewayConfig, pki: TestPki) => Promise<GatewayConfig>;
}

export interface NodeGateway {
  readonly pid: number;
  readonly port: number;
  readonly pki: TestPki;
  stop(): Promise<void>;
}

export interface Gateway {
  readonly pid: number;
  readonly port: number;
  readonly opsPort: number;
  readonly pki: TestPki;
  readonly address: string;
  readonly bearer: string;
  readonly session: string;
  /** The gateway's endpoint, with the token and the session as headers. */
  readonly endpoint: Endpoint;
  /** Issues tokens for further users. */
  readonly token: TokenMaker;
  stop(): Promise<void>;
}

/**
 * Starts a signing gateway as its own process, with the memory settings of its image, and waits until it signs. Each request passes TLS,
 * the token, the rate limit, the session and a policy on user, method, receiver, function and value.
 */
export async function startGateway(options: GatewayOptions): Promise<Gateway> {
  const pki = options.through?.pki ?? (await TestPki.create());
  const [issuer, port, opsPort] = await Promise.all([makeIssuer(), freePort(), freePort()]);
  const config = signingConfig(options, pki, issuer.config, port, opsPort);
  await recordDatabase(options.database, config.signer!.policiesFile);
  const child = spawnGateway((await options.prepare?.(config, pki)) ?? config, pki, options);
  const stop = async () => {
    await child.stop();
    if (options.through === undefined) pki.remove();
  };
  try {
    const { address } = options.token.record.keys[0]!;
    const bearer = await issuer.token('alice', 'rpc://eth_* signer:admin', {
      exp: Math.floor(Date.now() / 1000) + 3_600,
    });
    const session = await bootstrapAndOpenSession(
      port,
      pki,
      bearer,
      readFileSync(options.token.pinFile, 'utf8').trim(),
    );
    const fields = { from: address, to: options.receiver, data: TRANSFER, gas: '0xea60', nonce: '0x0' };
    const signs = async () => {
      const headers = { 'quorum-session': session };
      const reply = await post(port, pki, rpc('eth_signTransaction', [fields]), { token: bearer, headers });
      if (reply.body?.result === undefined) throw new Error(reply.text);
      return true;
    };
    await poll(signs, { timeoutMs: 60_000, what: 'the gateway' });
    await recordDatabase(options.database, config.signer!.policiesFile);
    const headers = [`authorization: Bearer ${bearer}`, `quorum-session: ${session}`];
    const endpoint = { port, ca: pki.organization.certificatePem, headers };
    return { pid: child.pid, port, opsPort, pki, address, bearer, session, endpoint, token: issuer.token, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Writes database.json as the operator does. The gateway creates its own schema, because it may be of another release. */
async function recordDatabase(database: DatabaseConfig, policiesFile: string): Promise<void> {
  // An embedded database is always new, and only its gateway can open it.
  const store =
    database.kind === 'postgres' && new PostgresStore(database, pino({ level: 'silent' }), { guard: async () => {} });
  const found = store ? await store.unguarded(readIdentity).finally(() => store.close()) : 'empty';
  const id = typeof found === 'object' ? found.id : undefined;
  const file = join(dirname(policiesFile), DATABASE_FILE);
  writeFileSync(`${file}.new`, JSON.stringify({ id, create: found === 'empty', closed: false }));
  renameSync(`${file}.new`, file);
}

/** Starts the gateway of a node that has no signer. Does not wait until it listens. */
export async function startNodeGateway(upstream: GatewayConfigInput['upstream']): Promise<NodeGateway> {
  const [pki, port] = await Promise.all([TestPki.create(), freePort()]);
  const doorsFile = pki.file('doors.json');
  writeFileSync(doorsFile, JSON.stringify({ doors: [] }));
  const config = testConfig(pki, { upstream, doorsFile, listen: listeners(port, 0), logging: { level: 'info' } });
  const { pid, stop } = spawnGateway(config, pki, {});
  return { pid, port, pki, stop: () => stop().then(() => pki.remove()) };
}

export function spawnGateway(
  config: GatewayConfig,
  pki: TestPki,
  { nodeFlags = [], launcher = [], program = PROGRAM }: Pick<GatewayOptions, 'nodeFlags' | 'launcher' | 'program'>,
): { pid: number; stop(signal?: NodeJS.Signals): Promise<void> } {
  const file = pki.file(`${config.node.name}.json`);
  writeFileSync(file, JSON.stringify(config));
  const issuersFile = pki.file(`${config.node.name}-issuers.json`);
  writeFileSync(issuersFile, JSON.stringify({ issuers: config.issuers }));
  const flags = [...nodeFlags, ...profilingFlags()];
  const command = [...launcher, process.execPath, ...flags, program, GATEWAY, '--config', file];
  const child = spawn(command[0]!, command.slice(1), {
    stdio: ['ignore', 'ignore', 'inherit'],
    env: { ...process.env, ...environmentOfImage(), [ISSUERS_FILE_VARIABLE]: issuersFile },
  });
  const exited = once(child, 'exit');
  const stop = async (signal: NodeJS.Signals = 'SIGTERM') => {
    child.kill(signal);
    await exited;
  };
  return { pid: child.pid!, stop };
}

export function listeners(port: number, opsPort: number): GatewayConfig['listen'] {
  return { door: { host: HOST, port }, ops: { host: HOST, port: opsPort }, probes: { host: HOST, port: 0 } };
}

function writeGatewaysFile({ pki, port }: NodeGateway): string {
  const file = pki.file('gateways.json');
  writeFileSync(file, JSON.stringify({ doors: [{ name: 'node', url: `https://${HOST}:${port}` }] }));
  return file;
}

function signingConfig(
  { token, database, upstream, receiver, policies = [], logLevel, tracing, name, through }: GatewayOptions,
  pki: TestPki,
  issuers: GatewayConfigInput['issuers'],
  port: number,
  opsPort: number,
): GatewayConfig {
  const payments = policy.parse({
    name: 'payments',
    users: [{ subject: 'bob' }, { subject: 'alice' }],
    methods: ['eth_signTransaction', 'eth_sendTransaction'],
    receivers: [receiver],
    selectors: ['transfer(address,uint256)'],
    maxValuePerTransaction: '1000000000000000000',
  });
  const policiesFile = join(mkdtempSync(pki.file('policies-')), POLICIES_FILE);
  writeFileSync(policiesFile, policiesDocument([payments, ...policies]));
  const config = testConfig(pki, {
    issuers,
    listen: listeners(port, opsPort),
    doorsFile: through && writeGatewaysFile(through),
    upstream,
    tracing,
    limits: { requestsPerSecond: 100_000, burst: 100_000 },
    logging: { level: logLevel },
    signer: tokenSigner(token, { database, policiesFile }),
  });
  return { ...config, node: { ...config.node, name: name ?? config.node.name } };
}

function environmentOfImage(): Record<string, string> {
  const text = readFileSync(new URL('../../../Dockerfile', import.meta.url), 'utf8');
  const target = text.slice(text.indexOf('FROM signer-sidecar-runtime AS signer-sidecar\n'));
  const found = /^ENV NODE_OPTIONS="([^"]+)" MALLOC_ARENA_MAX=(\d+) MALLOC_MMAP_THRESHOLD_=(\d+)$/m.exec(
    target.slice(0, target.indexOf('ENTRYPOINT')),
  );
  if (found === null) throw new Error('the Dockerfile sets no NODE_OPTIONS for signer-sidecar any more');
  return { NODE_OPTIONS: found[1]!, MALLOC_ARENA_MAX: found[2]!, MALLOC_MMAP_THRESHOLD_: found[3]! };
}
