import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { Agent } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import { post, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import type { TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { keccak256 } from 'ethers';
import { startGateway } from '../gateway-process.ts';
import { cpuSecondsOf, descendants, treeCpuSeconds } from '../processes.ts';
import { type Generator, startGenerator } from './generator.ts';
import { type Sample, sample } from './sample.ts';
import { IN_FLIGHT, type SigningMethod } from './signing-methods.ts';
import { DATA, GAS, TO } from './transactions.ts';

/** Must match the password that bootstrapAndOpenSession sets. */
const PASSWORD = 'correct horse battery staple';

/** Makes the gateway collect garbage on SIGUSR2, so that its retained memory can be measured. */
const COLLECTED = 'data:text/javascript,process.on("SIGUSR2",()=>globalThis.gc())';

export interface GatewayMethods {
  /** eth_signTransaction */
  readonly https: SigningMethod;
  /** eth_sendTransaction, with a nonce from Postgres */
  readonly send: SigningMethod;
  /** Sends eth_signTransaction from a separate process. */
  readonly generator: Generator;
  /** Costs one password derivation. */
  openSession(): Promise<void>;
  /** Process IDs of the gateway, followed by its descendants. */
  readonly processes: readonly number[];
  collect(): Promise<void>;
  readonly target: { readonly port: number; readonly caFile: string };
  /** CPU seconds of Postgres since its start. Postgres is not in `processes`. */
  databaseCpuSeconds(): number;
}

/**
 * Starts the gateway as its own process, with TLS, tokens, rate limits and one audit entry in Postgres per signature.
 * Samples exclude the CPU time of the load generator (this process), the node stand-in and the database.
 */
export async function gatewayMethods(token: TestToken): Promise<GatewayMethods> {
  const [postgres, node] = await Promise.all([TestPostgres.start(), startNode()]);
  const host = `127.0.0.1:${(node.address() as AddressInfo).port}`;
  const gateway = await startGateway({
    token,
    database: postgres.config,
    upstream: { http: `http://${host}`, ws: `ws://${host}` },
    receiver: TO,
    logLevel: 'warn',
    nodeFlags: ['--expose-gc', '--import', COLLECTED],
  });
  const { pki, port, bearer, session } = gateway;
  const agent = new Agent({ keepAlive: true, maxSockets: IN_FLIGHT });
  const common = { from: gateway.address, to: TO, gas: hex(GAS), gasPrice: '0x0', data: DATA };
  const call = async (method: string, fields: object) => {
    const reply = await post(port, pki, rpc(method, [{ ...common, ...fields }]), {
      token: bearer,
      agent,
      headers: { 'quorum-session': session },
    });
    if (reply.body?.result === undefined) throw new Error(`${method} was refused: ${reply.status} ${reply.text}`);
  };
  const sign = (nonce: number) => call('eth_signTransaction', { nonce: hex(nonce) });
  const processes = [gateway.pid, ...descendants(gateway.pid)];

  const [before, after] = JSON.stringify(rpc('eth_signTransaction', [{ ...common, nonce: 'NONCE' }])).split('NONCE');
  const generator = startGenerator({
    endpoint: gateway.endpoint,
    connections: IN_FLIGHT,
    before: before!,
    after: after!,
  });

  const stop = async () => {
    agent.destroy();
    await generator.stop();
    await gateway.stop();
    node.closeAllConnections();
    node.close();
    await postgres.stop();
  };
  const signingMethod = (one: (index: number) => Promise<void>): SigningMethod => ({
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
    https: signingMethod(sign),
    generator,
    openSession,
    processes,
    collect: async () => {
      // The second collection frees what the first one released.
      for (let time = 0; time < 2; time += 1) {
        process.kill(gateway.pid, 'SIGUSR2');
        await sleep(500);
      }
    },
    send: signingMethod(() => call('eth_sendTransaction', {})),
    target: { port, caFile: pki.file('organization-ca.crt') },
    databaseCpuSeconds: () => treeCpuSeconds(postgres.pid!),
  };
}

/** Starts a node stand-in that accepts every transaction immediately and never mines any. */
async function startNode(): Promise<Server> {
  const block = { number: '0x1', gasLimit: '0x3938700', timestamp: '0x1' };
  const resultFor = (method: string, params: string[]): unknown => {
    if (method === 'eth_sendRawTransaction') return keccak256(params[0]!);
    if (method === 'eth_getBlockByNumber') return block;
    if (method === 'eth_getTransactionReceipt' || method === 'eth_getTransactionByHash') return null;
    return method === 'eth_chainId' ? '0x1450a' : '0x0';
  };
  const server = createServer(async (request, response) => {
    type Call = { id: unknown; method: string; params: string[] };
    const body = (await json(request)) as Call | Call[];
    const one = ({ id, method, params }: Call) => ({ jsonrpc: '2.0', id, result: resultFor(method, params) });
    response.writeHead(200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(Array.isArray(body) ? body.map(one) : one(body)));
  });
  server.on('upgrade', (_, socket) => socket.destroy());
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server;
}
