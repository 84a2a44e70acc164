/**
 * Stand-in for a QBFT network: JSON-RPC servers on loopback that share one chain, sealed by the running validators. As
 * in QBFT, a validator that is down costs a round, and the chain halts below the quorum. It has neither a consensus
 * protocol nor an EVM.
 */

import { createServer, type Server } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { type WebSocket, WebSocketServer } from 'ws';
import {
  readTransaction,
  receiptOf,
  type SealedBlock,
  type SealedTransaction,
  sealBlock,
  sealingKey,
} from './sealed-block-fixture.ts';

export interface SealedNode {
  readonly key: ReturnType<typeof sealingKey>;
  /** JSON-RPC, WebSocket and metrics share one port. */
  readonly httpPort: number;
  readonly wsPort: number;
  readonly metricsPort: number;
  server: Server | undefined;
}

export interface SealedChainOptions {
  readonly validators: number;
  readonly members?: number;
  readonly periodMs: number;
  /** Timeout of the first round. It doubles with each further round. */
  readonly requestTimeoutMs: number;
}

interface Call {
  id: number;
  method: string;
  params: unknown[];
}

const CHAIN_ID = 83210;

export class SealedChain {
  readonly nodes: readonly SealedNode[];
  readonly #options: SealedChainOptions;
  readonly #blocks: SealedBlock[] = [];
  readonly #waiting: SealedTransaction[] = [];
  readonly #mined = new Map<string, SealedBlock>();
  readonly #proposals = new Map<SealedNode, Map<string, boolean>>();
  readonly #tally = new Map<string, Set<string>>();
  readonly #listeners = new Set<WebSocket>();
  #validators: string[];
  #stopped = false;
  #running: Promise<void> = Promise.resolve();

  private constructor(nodes: readonly SealedNode[], options: SealedChainOptions) {
    this.nodes = nodes;
    this.#options = options;
    this.#validators = nodes
      .slice(0, options.validators)
      .map(({ key }) => key.address)
      .sort();
    this.#seal({ proposer: `0x${'00'.repeat(20)}`, round: 0, committers: [] });
  }

  static async start(options: SealedChainOptions): Promise<SealedChain> {
    const nodes: SealedNode[] = [];
    for (let index = 0; index < options.validators + (options.members ?? 0); index += 1) {
      const port = await freePort();
      nodes.push({ key: sealingKey(), httpPort: port, wsPort: port, metricsPort: port, server: undefined });
    }
    const chain = new SealedChain(nodes, options);
    for (const node of nodes) await chain.run(node);
    chain.#running = chain.#work();
    return chain;
  }

  async run(node: SealedNode): Promise<void> {
    const server = createServer(async (request, response) => {
      if (request.url?.startsWith('/debug/metrics')) return void response.end(this.#metrics(node));
      let text = '';
      for await (const part of request) text += part;
      const calls = JSON.parse(text) as Call | Call[];
      const results = Array.isArray(calls) ? calls.map((call) => this.#reply(node, call)) : this.#reply(node, calls);
      response.end(JSON.stringify(results));
    });
    new WebSocketServer({ server }).on('connection', (socket) => {
      this.#listeners.add(socket);
      socket.on('message', (text) => {
        const { id } = JSON.parse(String(text)) as Call;
        socket.send(JSON.stringify({ jsonrpc: '2.0', id, result: '0x1' }));
      });
      socket.on('close', () => this.#listeners.delete(socket));
    });
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(node.httpPort, '127.0.0.1', resolve);
    });
    node.server = server;
  }

  async stop(node: SealedNode, _signal?: NodeJS.Signals): Promise<void> {
    const { server } = node;
    node.server = undefined;
    if (server === undefined) return;
    for (const socket of this.#listeners) socket.terminate();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }

  async call<T>(node: SealedNode, method: string, params: readonly unknown[] = []): Promise<T> {
    if (node.server === undefined) throw new Error('the node is down');
    return this.#resultOf(node, method, [...params]) as T;
  }

  async blockNumber(node: SealedNode): Promise<number> {
    return Number(await this.call<string>(node, 'eth_blockNumber'));
  }

  async until(description: string, seconds: number, holds: () => Promise<boolean>): Promise<void> {
    for (const deadline = performance.now() + seconds * 1000; performance.now() < deadline; await sleep(100)) {
      if (await holds().catch(() => false)) return;
    }
    throw new Error(`not within ${seconds} s: ${description}; ${await this.describeNodes()}`);
  }

  async describeNodes(): Promise<string> {
    const running = this.nodes.filter(({ server }) => server !== undefined).length;
    return `block ${this.#blocks.length - 1}, ${running} of ${this.nodes.length} nodes run`;
  }

  async remove(): Promise<void> {
    this.#stopped = true;
    await this.#running;
    await Promise.all(this.nodes.map((node) => this.stop(node)));
  }

  async #work(): Promise<void> {
    const { periodMs, requestTimeoutMs } = this.#options;
    while (!this.#stopped) {
      await sleep(periodMs);
      for (let round = 0; !this.#stopped; ) {
        const alive = this.nodes.filter(({ server, key }) => server && this.#validators.includes(key.address));
        const quorum = quorumSize(this.#validators.length);
        const proposer = this.#turn(round);
        if (alive.length < quorum) await sleep(100);
        else if (alive.some(({ key }) => key.address === proposer)) {
          const committers = alive.slice(0, quorum).map(({ key }) => key.signing);
          this.#seal({ proposer, round, committers });
          break;
        } else {
          await sleep(requestTimeoutMs * 2 ** round);
          round += 1;
        }
      }
    }
  }

  /** Returns the round-robin proposer: the validator after the last proposer, advancing by one per round. */
  #turn(round: number): string {
    const last = this.#validators.indexOf(this.#blocks.at(-1)!.miner);
    return this.#validators[(last + 1 + round) % this.#validators.length]!;
  }

  #seal(by: Pick<Parameters<typeof sealBlock>[0], 'proposer' | 'round' | 'committers'>): void {
    const parent = this.#blocks.at(-1);
    const vote = this.#voteOf(by.proposer);
    const timestamp = Math.max(Math.floor(Date.now() / 1000), Number(parent?.timestamp ?? 0));
    const block = sealBlock({
      ...by,
      number: this.#blocks.length,
      parentHash: parent?.hash ?? `0x${'00'.repeat(32)}`,
      timestamp: parent === undefined ? timestamp - 60 : timestamp,
      validators: this.#validators,
      vote,
      transactions: this.#waiting.splice(0),
    });
    this.#blocks.push(block);
    for (const { hash } of block.transactions) this.#mined.set(hash, block);
    if (vote !== undefined) this.#count(by.proposer, vote);
    const head = { jsonrpc: '2.0', method: 'eth_subscription', params: { subscription: '0x1', result: {} } };
    for (const socket of this.#listeners) socket.send(JSON.stringify(head));
  }

  #voteOf(proposer: string): { recipient: string; authorize: boolean } | undefined {
    const node = this.nodes.find(({ key }) => key.address === proposer);
    const open = [...(node === undefined ? [] : (this.#proposals.get(node) ?? []))];
    const vote = open.find(([recipient, authorize]) => this.#validators.includes(recipient) !== authorize);
    return vote && { recipient: vote[0], authorize: vote[1] };
  }

  /** Counts a vote. A majority changes the validator set from the next block on. */
  #count(voter: string, { recipient, authorize }: { recipient: string; authorize: boolean }): void {
    const voters = this.#tally.get(recipient) ?? new Set();
    this.#tally.set(recipient, voters.add(voter));
    if (voters.size <= this.#validators.length / 2) return;
    this.#tally.delete(recipient);
    const others = this.#validators.filter((one) => one !== recipient);
    this.#validators = authorize ? [...others, recipient].sort() : others;
  }

  #reply(node: SealedNode, { id, method, params }: Call): object {
    try {
      return { jsonrpc: '2.0', id, result: this.#resultOf(node, method, params) };
    } catch (error) {
      return { jsonrpc: '2.0', id, error: { code: -32000, message: (error as Error).message } };
    }
  }

  #resultOf(node: SealedNode, method: string, params: unknown[]): unknown {
    const head = this.#blocks.length - 1;
    switch (method) {
      case 'eth_blockNumber':
        return `0x${head.toString(16)}`;
      case 'eth_getBlockByNumber': {
        const block = this.#blocks[params[0] === 'latest' ? head : Number(params[0])];
        if (block === undefined) return null;
        return params[1] === true ? block : { ...block, transactions: block.transactions.map(({ hash }) => hash) };
      }
      case 'eth_getTransactionReceipt': {
        const block = this.#mined.get(String(params[0]));
        const transaction = block?.transactions.find(({ hash }) => hash === params[0]);
        return transaction === undefined ? null : receiptOf(transaction, block!);
      }
      case 'eth_sendRawTransaction': {
        const transaction = readTransaction(String(params[0]));
        this.#waiting.push(transaction);
        return transaction.hash;
      }
      case 'eth_syncing':
        return false;
      case 'eth_chainId':
        return `0x${CHAIN_ID.toString(16)}`;
      case 'admin_nodeInfo':
        return { enode: enodeOf(node) };
      case 'admin_peers':
        return this.nodes.filter((one) => one !== node && one.server !== undefined).map(peerOf);
      case 'istanbul_getValidators':
        return this.#validators;
      case 'istanbul_nodeAddress':
        return node.key.address;
      case 'istanbul_propose':
        return void this.#propose(node, String(params[0]).toLowerCase(), params[1] === true);
      case 'istanbul_status':
        return this.#status(Number(params[0]), Number(params[1]));
      default:
        throw new Error(`the method ${method} does not exist/is not available`);
    }
  }

  #propose(node: SealedNode, address: string, authorize: boolean): void {
    this.#proposals.set(node, (this.#proposals.get(node) ?? new Map()).set(address, authorize));
  }

  #status(from: number, to: number): object {
    const sealerActivity = Object.fromEntries(this.#validators.map((one) => [one, 0]));
    for (const { miner } of this.#blocks.slice(from, to)) sealerActivity[miner] = (sealerActivity[miner] ?? 0) + 1;
    return { numBlocks: to - from, sealerActivity };
  }

  #metrics(node: SealedNode): string {
    const peers = this.nodes.filter((one) => one !== node && one.server !== undefined).length;
    const values = { chain_head_block: this.#blocks.length - 1, chain_reorg_executes: 0, p2p_peers: peers };
    return Object.entries(values)
      .map(([name, value]) => `# TYPE ${name} gauge\n${name} ${value}\n`)
      .join('\n');
  }
}

const enodeOf = ({ key, httpPort }: SealedNode) => `enode://${key.publicKey}@127.0.0.1:${httpPort}?discport=0`;

function peerOf(node: SealedNode): object {
  const network = { remoteAddress: `127.0.0.1:${node.httpPort}`, inbound: false };
  return { enode: enodeOf(node), name: 'Geth/stand-in', network };
}
