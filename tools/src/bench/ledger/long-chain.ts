/**
 * Stand-in for a node with a long chain of empty blocks, because neither anvil nor GoQuorum can mine 100,000 in
 * minutes. It serves only the observer's requests. Its head grows by one block per second.
 */
import { hash } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

interface Call {
  id: number;
  method: string;
  params: string[];
}

export class LongChain {
  readonly url: string;
  readonly #server: Server;
  readonly #timer: NodeJS.Timeout;

  private constructor(server: Server, timer: NodeJS.Timeout) {
    this.#server = server;
    this.#timer = timer;
    this.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  static async start(blocks: number): Promise<LongChain> {
    let head = blocks;
    const genesisTime = Math.floor(Date.now() / 1000) - blocks - 10;
    const hashOf = (number: number) => `0x${hash('sha256', String(number), 'hex')}`;
    const zeros = (bytes: number) => `0x${'00'.repeat(bytes)}`;
    const blockOf = (number: number) =>
      number > head
        ? null
        : {
            number: `0x${number.toString(16)}`,
            hash: hashOf(number),
            parentHash: hashOf(number - 1),
            sha3Uncles: zeros(32),
            miner: zeros(20),
            stateRoot: zeros(32),
            transactionsRoot: zeros(32),
            receiptsRoot: zeros(32),
            logsBloom: zeros(256),
            difficulty: '0x1',
            gasLimit: '0x3938700',
            gasUsed: '0x0',
            timestamp: `0x${(genesisTime + number).toString(16)}`,
            extraData: '0x',
            mixHash: zeros(32),
            nonce: zeros(8),
            size: '0x200',
            totalDifficulty: '0x1',
            uncles: [],
            transactions: [],
          };
    const respond = ({ id, method, params }: Call) => ({
      jsonrpc: '2.0',
      id,
      result: method === 'eth_blockNumber' ? `0x${head.toString(16)}` : blockOf(Number(params[0])),
    });
    const server = createServer(async (request, response) => {
      let text = '';
      for await (const chunk of request) text += chunk;
      const calls = JSON.parse(text) as Call | Call[];
      response.end(JSON.stringify(Array.isArray(calls) ? calls.map(respond) : respond(calls)));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const timer = setInterval(() => {
      head += 1;
    }, 1_000);
    return new LongChain(server, timer);
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
