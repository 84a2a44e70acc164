import { signTransaction } from '@quorum-operator/signer-sidecar/features/accounts/sign.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { getCreateAddress, toBeHex, toQuantity } from 'ethers';
import { CHAIN_ID, LocalNetwork, type LocalNetworkOptions, type LocalNode } from '../../goquorum/local-network.ts';
import { callBody, type Endpoint } from '../connections.ts';

const GAS = 60_000n;
const SHARE = 10n ** 12n;
export const PAYEE = `0x${'44'.repeat(20)}`;

const word = (value: string | bigint): string => toBeHex(value, 32).slice(2);
const transferData = (to: string, amount: bigint): string => `0xa9059cbb${word(to)}${word(amount)}`;
const TRANSFER = transferData(PAYEE, 1n);

export type Genesis = Partial<LocalNetworkOptions>;

export interface Receipt {
  readonly blockNumber: string;
  readonly status: string;
}

export interface ChainNode {
  readonly pid: number;
  readonly upstream: { http: string; ws: string };
}

function upstreamOf({ httpPort, wsPort }: LocalNode): ChainNode['upstream'] {
  return { http: `http://127.0.0.1:${httpPort}`, ws: `ws://127.0.0.1:${wsPort}` };
}

/** Real GoQuorum, by default one validator, with the operator's genesis and flags, and an ERC-20 token that the accounts under test hold. */
export class TokenChain {
  readonly contract: string;
  readonly #network: LocalNetwork;
  readonly #node: LocalNode;
  /** Signs the transactions that go directly to the node. */
  readonly #key = new MemoryHsm(1);
  #nonce = 0;

  private constructor(network: LocalNetwork) {
    this.#network = network;
    this.#node = network.nodes[0]!;
    this.contract = getCreateAddress({ from: this.#key.account.address, nonce: 0 }).toLowerCase();
  }

  /** @param holders accounts that receive tokens, each with its nonce in the genesis */
  static async start(
    binary: string,
    holders: Readonly<Record<string, number>>,
    graphql = true,
    genesis?: Genesis,
  ): Promise<TokenChain> {
    const alloc = Object.fromEntries(
      Object.entries(holders).map(([address, nonce]) => [address, { balance: '0', nonce }]),
    );
    const chain = new TokenChain(await LocalNetwork.start(binary, { validators: 1, graphql, alloc, ...genesis }));
    try {
      await chain.#deploy(Object.keys(holders));
      return chain;
    } catch (error) {
      await chain.stop();
      throw error;
    }
  }

  async #deploy(holders: readonly string[]): Promise<void> {
    await this.#network.until('GoQuorum answers', 60, async () => (await this.#network.blockNumber(this.#node)) >= 0);
    const raws = [await this.#sign({ data: tokenCreation(this.#key.account.address, SHARE * 100n), gas: 1_000_000n })];
    for (const holder of holders) {
      raws.push(await this.#sign({ to: this.contract, data: transferData(holder, SHARE), gas: GAS }));
    }
    raws.push(await this.#sign({ to: this.contract, data: TRANSFER, gas: GAS }));
    let hash = '';
    for (const raw of raws) hash = await this.call('eth_sendRawTransaction', raw);
    await this.mined(hash);
  }

  async #sign(fields: { to?: string; data: string; gas: bigint }): Promise<string> {
    const body = { type: 0 as const, chainId: CHAIN_ID, gasPrice: 0n, value: 0n, ...fields };
    return (await signTransaction(this.#key, this.#key.account, body, this.#nonce++)).raw;
  }

  /** Sends a transaction directly to the node, waits for it, and returns the address of a contract that it creates. */
  async send(fields: { to?: string; data: string; gas: bigint }): Promise<string> {
    const created = getCreateAddress({ from: this.#key.account.address, nonce: this.#nonce }).toLowerCase();
    await this.mined(await this.call('eth_sendRawTransaction', await this.#sign(fields)));
    return created;
  }

  get pid(): number {
    return this.#node.process!.pid!;
  }

  get endpoint(): Endpoint {
    return { port: this.#node.httpPort };
  }

  get upstream(): ChainNode['upstream'] {
    return upstreamOf(this.#node);
  }

  /** Waits until the members have the first validator's blocks. */
  async members(): Promise<ChainNode[]> {
    const head = await this.#network.blockNumber(this.#node);
    const members = this.#network.nodes.slice(this.#network.validators.length);
    for (const node of members)
      await this.#network.until('a member is synced', 120, async () => (await this.#network.blockNumber(node)) >= head);
    return members.map((node) => ({ pid: node.process!.pid!, upstream: upstreamOf(node) }));
  }

  /** Builds `eth_sendRawTransaction` requests with the next nonces. The caller must send all of them. */
  async presigned(count: number): Promise<string[]> {
    const calls: string[] = [];
    while (calls.length < count) {
      calls.push(callBody('eth_sendRawTransaction', await this.#sign({ to: this.contract, data: TRANSFER, gas: GAS })));
    }
    return calls;
  }

  /** Builds an `eth_sendTransaction` request for the same transfer. */
  unsigned(from: string, payee: string = PAYEE): string {
    return callBody('eth_sendTransaction', {
      from,
      to: this.contract,
      data: transferData(payee, 1n),
      gas: toQuantity(GAS),
    });
  }

  /** An `eth_call` of `balanceOf`, and its result for a holder that has sent nothing. */
  balanceOf(holder: string): { call: string; result: string } {
    const call = callBody('eth_call', { to: this.contract, data: `0x70a08231${word(holder)}` }, 'latest');
    return { call, result: `0x${word(SHARE)}` };
  }

  call<Result>(method: string, ...params: unknown[]): Promise<Result> {
    return this.#network.call(this.#node, method, params);
  }

  /** Waits for the receipt, and returns the block number. Throws if the transaction reverted. */
  async mined(hash: string): Promise<number> {
    const read = () => this.call<Receipt | null>('eth_getTransactionReceipt', hash);
    await this.#network.until(`a receipt for ${hash}`, 120, async () => (await read()) !== null);
    const { status, blockNumber } = (await read())!;
    if (status !== '0x1') throw new Error(`transaction ${hash} reverted`);
    return Number(blockNumber);
  }

  stop(): Promise<void> {
    return this.#network.remove();
  }
}
