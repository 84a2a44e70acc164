import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';

export const GWEI = 1_000_000_000n;

/** A validator and a member of GoQuorum, on a genesis whose gas has a price. Clients use the member, which suggests 1 gwei. */
export class PricedChain {
  minimum: bigint = GWEI;
  readonly #flags = [`--gpo.maxprice=${GWEI}`, `--miner.gasprice=${GWEI}`, '--txpool.journal='];
  #network!: LocalNetwork;
  /** Set before `start`. */
  gcMode: 'Archive' | 'Full' = 'Archive';

  /** @param extraArgs further flags of both nodes */
  constructor(extraArgs: readonly string[] = []) {
    this.#flags.push(...extraArgs);
  }

  get network(): LocalNetwork {
    return this.#network;
  }

  /** Returns the member's URL. */
  async start(binary: string, funded: string): Promise<string> {
    const alloc = { [funded]: { balance: String(10n ** 24n) } };
    const options = { validators: 1, members: 1, blockPeriodSeconds: 1, alloc, extraArgs: this.#flags };
    this.#network = await LocalNetwork.start(binary, { ...options, gasHasPrice: true, gcMode: this.gcMode });
    await this.#untilBlocksArrive();
    return `http://127.0.0.1:${this.#network.nodes[1]!.httpPort}`;
  }

  /** Restarts the validator with another --miner.gasprice. */
  async setMinimum(wei: bigint): Promise<void> {
    this.minimum = wei;
    this.#flags[1] = `--miner.gasprice=${wei}`;
    await this.restart(0);
  }

  /** Restarts the validator (0) or the member (1). With `gcMode: Full`, that drops the state of old blocks. */
  async restart(index: 0 | 1): Promise<void> {
    await this.#network.stop(this.#network.nodes[index]!, 'SIGTERM');
    await this.#network.run(this.#network.nodes[index]!);
    await this.#untilBlocksArrive();
  }

  /** The validator seals this transaction at any price, and all of its sender's until it restarts. */
  sendToValidator(raw: string): Promise<string> {
    return this.#network.call(this.#network.nodes[0]!, 'eth_sendRawTransaction', [raw]);
  }

  stop(): Promise<void> {
    return this.#network.remove();
  }

  async #untilBlocksArrive(): Promise<void> {
    const head = (): Promise<number> => this.#network.blockNumber(this.#network.nodes[1]!);
    const from = await head().catch(() => 0);
    await this.#network.until('new blocks at the member', 120, async () => (await head()) > from + 1);
  }
}
