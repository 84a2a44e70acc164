/** A GoQuorum network that was started without the operator, on a host outside the cluster. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { Wallet } from 'ethers';
import { PlainNode } from '../goquorum/plain-node.ts';
import { type Call, callGethInNetwork } from './geth-rpc.ts';
import { quorumInProcessNetwork } from './kubectl-quorum.ts';
import { OUTSIDE, type Outside } from './outside.ts';

export interface NetworkShape {
  readonly chainId: number;
  genesis(validators: readonly string[]): string;
  readonly flags: readonly string[];
}

const BATCH = 5;

/** Four validators and one member. The member receives the load and observes the chain. */
export class ExistingNetwork {
  readonly folder: string;
  readonly validators: readonly PlainNode[];
  readonly member: PlainNode;
  readonly #outside: Outside;
  #loaded = false;

  private constructor(outside: Outside, folder: string, nodes: readonly PlainNode[]) {
    this.#outside = outside;
    this.folder = folder;
    this.validators = nodes.slice(1);
    this.member = nodes[0]!;
  }

  static async start(binary: string, outside: Outside, shape: NetworkShape): Promise<ExistingNetwork> {
    const folder = await mkdtemp(join(tmpdir(), 'goquorum-outside-'));
    const geth = join(folder, 'geth');
    await writeFile(geth, `#!/bin/sh\nexec nsenter --net --target ${outside.pid} -- ${binary} "$@"\n`, { mode: 0o755 });
    const nodes: PlainNode[] = [];
    while (nodes.length < 5) nodes.push(await PlainNode.create(geth, generateNodeKey().nodekey));
    const network = new ExistingNetwork(outside, folder, nodes);
    const genesis = shape.genesis(network.validators.map(({ key }) => key.address));
    for (const node of nodes) if (!(await node.init(genesis))) throw new Error('geth init rejects the genesis');
    await network.restart(shape.flags);
    return network;
  }

  async restart(flags: readonly string[]): Promise<void> {
    const nodes = [this.member, ...this.validators];
    await Promise.all(nodes.map((node) => node.stop()));
    for (const [index, node] of nodes.entries()) {
      const peers = nodes.slice(0, index).map((peer) => peer.enode(OUTSIDE.member));
      node.start([...flags, '--nat', `extip:${OUTSIDE.member}`], peers);
    }
  }

  ask<T>(calls: readonly Call[], node: PlainNode = this.member): Promise<T[]> {
    return callGethInNetwork<T>(this.#outside.pid, node.httpPort, calls);
  }

  /** The member's latest block number, or -1 while it does not respond. */
  head(): Promise<number> {
    return this.ask([{ method: 'eth_blockNumber' }]).then(
      ([number]) => Number(number),
      () => -1,
    );
  }

  /** Sends about `batch` transactions per second, without retries. The returned function stops and returns the hashes. */
  load(chainId: number, wallet = Wallet.createRandom(), batch = BATCH): () => Promise<string[]> {
    const transfer = { to: wallet.address, gasLimit: 21_000n, gasPrice: 0n, type: 0, chainId };
    const hashes: string[] = [];
    this.#loaded = true;
    const running = (async () => {
      while (this.#loaded) {
        const nonces = Array.from({ length: batch }, (_, index) => hashes.length + index);
        const signed = await Promise.all(nonces.map((nonce) => wallet.signTransaction({ ...transfer, nonce })));
        hashes.push(
          ...(await this.ask<string>(signed.map((raw) => ({ method: 'eth_sendRawTransaction', params: [raw] })))),
        );
        await sleep(1_000);
      }
    })();
    // A failure is reported when the load is stopped.
    running.catch(() => undefined);
    return async () => {
      this.#loaded = false;
      await running;
      return hashes;
    };
  }

  /** Runs `kubectl quorum import plan` on the outside host, with the command line of the first validator. */
  async plan({ name, organization }: { name: string; organization: string }, out: string, ...flags: string[]) {
    const commandLine = join(this.folder, 'cmdline');
    await writeFile(commandLine, ['geth', ...this.validators[0]!.args].join('\0'));
    return quorumInProcessNetwork(
      this.#outside.pid,
      ...['import', 'plan', ...this.validators.flatMap(({ url }) => ['--rpc', url])],
      ...['--genesis', this.member.genesisFile, '--command-line', commandLine, '--out', out, '-o', 'json', ...flags],
      ...['--name', name, '--organization', organization, '--environment', 'Development'],
    );
  }

  async remove(): Promise<void> {
    this.#loaded = false;
    await Promise.all([this.member, ...this.validators].map((node) => node.remove()));
    await rm(this.folder, { recursive: true });
  }
}
