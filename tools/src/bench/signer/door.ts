import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { Agent } from 'node:https';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { policy as policySchema } from '@quorum-operator/common/api/policies.ts';
import { policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { until } from '@quorum-operator/common/test/programs/process.ts';
import {
  beginAndOpen,
  makeIssuer,
  post,
  rpc,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/door-fixture.ts';
import { TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import type { TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { keccak256 } from 'ethers';
import { inParallel } from '../parallel.ts';
import { cpuSeconds, cpuSecondsOf, descendants } from '../processes.ts';
import { type Generator, startGenerator } from './generator.ts';
import { type Sample, sample } from './sample.ts';
import { DATA, GAS, TO } from './transactions.ts';
import { IN_FLIGHT, type Way } from './ways.ts';

/** As beginAndOpen sets it. */
const PASSWORD = 'correct horse battery staple';
/** Looked at for each request: user, method, receiver, function and value. */
const POLICY = policySchema.parse({
  name: 'payments',
  users: [{ subject: 'bob' }, { subject: 'alice' }],
  methods: ['eth_signTransaction', 'eth_sendTransaction'],
  receivers: [TO],
  selectors: ['transfer(address,uint256)'],
  maxValuePerTransaction: '1000000000000000000',
});

/** On SIGUSR2 the door collects its garbage: what is left is what it holds. */
const COLLECTED = 'data:text/javascript,process.on("SIGUSR2",()=>globalThis.gc())';
const PROGRAM = fileURLToPath(new URL('../../../../signer-sidecar/src/main.ts', import.meta.url));

export interface DoorWays {
  /** eth_signTransaction */
  readonly https: Way;
  /** eth_sendTransaction, with a nonce from Postgres */
  readonly send: Way;
  /** eth_signTransaction, from a process of its own. */
  readonly generator: Generator;
  /** Has a password derived. */
  openSession(): Promise<void>;
  /** The door's, itself first. */
  readonly processes: readonly number[];
  /** Has the door collect its garbage. */
  collect(): Promise<void>;
  /** Where the door is, and the authority of its certificate. */
  readonly target: { readonly port: number; readonly caFile: string };
  /** CPU seconds of Postgres since its start; it is not among the door's processes. */
  databaseCpuSeconds(): number;
}

/**
 * The door as its own process, with TLS, tokens, limits and an audit entry a signature in Postgres. The load generator is
 * this process and is not counted, nor is the stand-in for the node or the database.
 */
export async function doorWays(token: TestToken): Promise<DoorWays> {
  const [pki, postgres, issuer, node] = await Promise.all([
    TestPki.create(),
    TestPostgres.start(),
    makeIssuer(),
    startNode(),
  ]);
  const [port, probes] = [await freePort(), await freePort()];
  const host = '127.0.0.1';
  const key = token.record.keys[0]!;
  const { pinFile, ...hsm } = token.options;
  const policiesFile = pki.file('policies.json');
  writeFileSync(policiesFile, policiesDocument([POLICY]));
  const config = testConfig(pki, {
    issuers: issuer.config,
    listen: { door: { host, port }, ops: { host, port: 0 }, probes: { host, port: probes } },
    upstream: { http: `http://${host}:${(node.address() as AddressInfo).port}` },
    limits: { requestsPerSecond: 100_000, burst: 100_000 },
    logging: { level: 'warn' },
    signer: {
      name: 'alpha-signer',
      accounts: [{ name: 'default', address: key.address, keyId: key.id }],
      hsm,
      database: postgres.config,
      policiesFile,
    },
  });
  const configFile = pki.file('door.json');
  writeFileSync(configFile, JSON.stringify(config));
  const door = spawn(
    process.execPath,
    ['--expose-gc', '--import', COLLECTED, PROGRAM, 'door', '--config', configFile],
    {
      stdio: ['ignore', 'ignore', 'inherit'],
      env: { ...process.env, ...environmentOfImage() },
    },
  );
  const bearer = await issuer.token('alice', 'rpc://eth_* signer:admin');
  let session = '';
  const agent = new Agent({ keepAlive: true, maxSockets: IN_FLIGHT });
  const common = { from: key.address, to: TO, gas: `0x${GAS.toString(16)}`, gasPrice: '0x0', data: DATA };
  const call = async (method: string, fields: object) => {
    const reply = await post(port, pki, rpc(method, [{ ...common, ...fields }]), {
      token: bearer,
      agent,
      headers: { 'quorum-session': session },
    });
    if (reply.body?.result === undefined) throw new Error(`${method} was refused: ${reply.status} ${reply.text}`);
  };
  const sign = (nonce: number) => call('eth_signTransaction', { nonce: `0x${nonce.toString(16)}` });
  const isUp = async () => {
    session ||= await beginAndOpen(port, pki, bearer, readFileSync(pinFile, 'utf8').trim());
    return sign(0).then(() => true);
  };
  await until(isUp, { timeoutMs: 60_000, what: 'the door' });
  const processes = [door.pid!, ...descendants(door.pid!)];
  const server = descendants(process.pid, 'postgres');

  const [before, after] = JSON.stringify(rpc('eth_signTransaction', [{ ...common, nonce: 'NONCE' }])).split('NONCE');
  const generator = startGenerator({
    port,
    ca: readFileSync(pki.file('organization-ca.crt'), 'utf8'),
    connections: IN_FLIGHT,
    headers: [`authorization: Bearer ${bearer}`, `quorum-session: ${session}`, 'content-type: application/json'],
    before: before!,
    after: after!,
  });

  const stop = async () => {
    agent.destroy();
    await generator.stop();
    const ended = door.exitCode === null ? once(door, 'exit') : undefined;
    door.kill('SIGTERM');
    await ended;
    node.closeAllConnections();
    node.close();
    await postgres.stop();
    pki.remove();
  };
  const way = (one: (index: number) => Promise<void>): Way => ({
    measure: (signatures): Promise<Sample> =>
      sample(
        signatures,
        () => cpuSecondsOf(processes),
        () => inParallel(signatures, IN_FLIGHT, one),
      ),
    stop,
  });
  const openSession = async () => {
    const body = { password: PASSWORD, seconds: 600 };
    const reply = await post(port, pki, body, { path: '/v1/sessions', token: bearer, agent });
    if (reply.status !== 201) throw new Error(`no session was opened: ${reply.status}`);
  };
  return {
    https: way(sign),
    generator,
    openSession,
    processes,
    collect: async () => {
      // once more for what was let go by the first
      for (let time = 0; time < 2; time += 1) {
        door.kill('SIGUSR2');
        await sleep(500);
      }
    },
    send: way(() => call('eth_sendTransaction', {})),
    target: { port, caFile: pki.file('organization-ca.crt') },
    databaseCpuSeconds: () => server.reduce((sum, pid) => sum + cpuSeconds(pid), 0),
  };
}

/** What the signer-sidecar's image sets: how much memory the door may take. */
function environmentOfImage(): Record<string, string> {
  const text = readFileSync(new URL('../../../../Dockerfile', import.meta.url), 'utf8');
  const target = text.slice(text.indexOf('FROM signer-sidecar-runtime AS signer-sidecar\n'));
  const found = /^ENV NODE_OPTIONS="([^"]+)" MALLOC_ARENA_MAX=(\d+)$/m.exec(
    target.slice(0, target.indexOf('ENTRYPOINT')),
  );
  if (found === null) throw new Error('the Dockerfile sets no NODE_OPTIONS for signer-sidecar any more');
  return { NODE_OPTIONS: found[1]!, MALLOC_ARENA_MAX: found[2]! };
}

/** A stand-in for the node: takes every transaction, at once, and knows of no block that holds them. */
async function startNode(): Promise<Server> {
  const block = { number: '0x1', gasLimit: '0x3938700', timestamp: '0x1' };
  const answer = (method: string, params: string[]): unknown => {
    if (method === 'eth_sendRawTransaction') return keccak256(params[0]!);
    if (method === 'eth_getBlockByNumber') return block;
    if (method === 'eth_getTransactionReceipt' || method === 'eth_getTransactionByHash') return null;
    return method === 'eth_chainId' ? '0x1450a' : '0x0';
  };
  const server = createServer(async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    type Call = { id: unknown; method: string; params: string[] };
    const body = JSON.parse(Buffer.concat(chunks).toString()) as Call | Call[];
    const one = ({ id, method, params }: Call) => ({ jsonrpc: '2.0', id, result: answer(method, params) });
    response.writeHead(200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(Array.isArray(body) ? body.map(one) : one(body)));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server;
}
