import { setTimeout as sleep } from 'node:timers/promises';
import { Wallet } from 'ethers';
import { CHAIN_ID, type LocalNetwork, type LocalNode } from './local-network.ts';

/** Gas price is 0 in these networks, so accounts need no balance. */
const TRANSFER = { to: `0x${'42'.repeat(20)}`, value: 0n, gasLimit: 21_000n, gasPrice: 0n, type: 0, chainId: CHAIN_ID };

interface Sender {
  readonly wallet: ReturnType<typeof Wallet.createRandom>;
  /** Index of the sender's preferred node. */
  readonly node: number;
  nonce: number;
}

/**
 * Constant load from one account per node, in rotation. If a node refuses a transaction, the next node gets it, as with
 * a client that has several endpoints. An accepted transaction is never resent, so losses are visible.
 */
export class Load {
  readonly #network: LocalNetwork;
  readonly #everyMs: number;
  readonly #senders: Sender[];
  readonly #sent: string[] = [];
  #running: Promise<void> | undefined;
  #stop = false;

  constructor(network: LocalNetwork, perSecond: number) {
    this.#network = network;
    this.#everyMs = 1000 / perSecond;
    this.#senders = network.nodes.map((_, node) => ({ wallet: Wallet.createRandom(), node, nonce: 0 }));
  }

  start(): void {
    this.#running = this.#run();
  }

  /** Returns the number of accepted transactions. */
  async stop(): Promise<number> {
    this.#stop = true;
    await this.#running;
    return this.#sent.length;
  }

  /** Returns the transactions that have no receipt on any node after waiting up to `seconds`. */
  async lost(seconds = 60): Promise<string[]> {
    let missing = this.#sent;
    const deadline = performance.now() + seconds * 1000;
    for (;;) {
      const receipts = await Promise.all(missing.map((hash) => this.#mined(hash)));
      missing = missing.filter((_, index) => !receipts[index]);
      if (missing.length === 0 || performance.now() > deadline) return missing;
      await sleep(1_000); // half a block period
    }
  }

  async #mined(hash: string): Promise<boolean> {
    for (const node of this.#network.nodes) {
      const receipt = await this.#network.call(node, 'eth_getTransactionReceipt', [hash]).catch(() => undefined);
      if (receipt) return true;
    }
    return false;
  }

  async #run(): Promise<void> {
    for (let turn = 0; !this.#stop; turn++) {
      const started = Date.now();
      await this.#send(this.#senders[turn % this.#senders.length]!);
      await sleep(Math.max(0, this.#everyMs - (Date.now() - started)));
    }
  }

  async #send(sender: Sender): Promise<void> {
    const raw = await sender.wallet.signTransaction({ ...TRANSFER, nonce: sender.nonce });
    const { nodes } = this.#network;
    const order: LocalNode[] = [...nodes.slice(sender.node), ...nodes.slice(0, sender.node)];
    for (const node of order) {
      const hash = await this.#network.call<string>(node, 'eth_sendRawTransaction', [raw]).catch(() => undefined);
      if (hash === undefined) continue;
      this.#sent.push(hash);
      sender.nonce += 1;
      return;
    }
  }
}
