/**
 * Makes the pod's node offer its pool again when validators have dropped transactions (ADR 0077). geth does so only
 * when a peer connects. This covers every transaction in the pool, whichever gateway or tenant sent it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { Counter, type Registry } from 'prom-client';
import { type ChainClient, getGasPrice, getHead, getPeers } from '../../adapters/geth/chain.ts';
import { addPeer, getValidators, isSyncing, isValidator, removePeer } from '../../adapters/geth/peers.ts';
import { countPending, getPool } from '../../adapters/geth/pool.ts';
import type { RpcPeer } from '../../adapters/geth/rpc-types.ts';
import { Repeater } from '../../base/repeater.ts';
import { sealedBlock } from '../transactions/stranded.ts';
import { type Connection, peerToReconnect, ReconnectionSchedule } from './reconnections.ts';

const POLL_MS = 2_000;
/** Time for the peer to dial first. If both sides dial at once, each can close the connection that the other keeps. */
const REDIAL_MS = 1_000;

type Peer = RpcPeer & Connection;

export class Announcer {
  readonly #node: ChainClient;
  readonly #log: Logger;
  readonly #reconnections: Counter;
  readonly #schedule = new ReconnectionSchedule();
  readonly #repeater = new Repeater();
  /** By the connection's two socket addresses. */
  #peers = new Map<string, Peer>();
  #block: string | undefined;

  /** @param node the pod's own geth */
  constructor(node: ChainClient, registry: Registry, log: Logger) {
    this.#node = node;
    this.#log = log;
    this.#reconnections = new Counter({
      name: 'quorum_door_peer_reconnections_total',
      help: 'Times that the node reconnected to a peer, to offer it transactions that validators had left out.',
      registers: [registry],
    });
  }

  start(pollMs = POLL_MS): void {
    const poll = () => this.#poll().catch((err: unknown) => this.#log.debug({ err }, 'failed to check the pool'));
    this.#repeater.start(poll, pollMs);
  }

  stop(): Promise<void> {
    return this.#repeater.stop();
  }

  async #poll(): Promise<void> {
    const node = this.#node;
    const [peers, pending] = await Promise.all([getPeers(node), countPending(node)]);
    const now = performance.now();
    this.#follow(peers, now);
    // A validator mines its own pool. Its connections also carry consensus messages, which a member's never do.
    if (pending === 0 || (await isValidator(node))) return this.#schedule.clear();
    const head = await getHead(node);
    if (head.hash === this.#block) return;
    this.#block = head.hash;
    const [pool, gasPrice] = await Promise.all([getPool(node), getGasPrice(node)]);
    this.#schedule.observe(pool.pending, sealedBlock(head), now);
    const accounts = this.#schedule.due(gasPrice, now);
    if (accounts.length === 0 || (await isSyncing(node))) return;
    const validators = await getValidators(node);
    const peer = peerToReconnect([...this.#peers.values()], validators, now);
    if (peer === undefined) return;
    const fields = { peer: peer.address, isValidator: validators.includes(peer.address), account: accounts[0] };
    this.#log.warn(fields, 'validators leave out pending transactions; reconnecting to a peer to offer them again');
    this.#schedule.reconnected(now);
    this.#reconnections.inc();
    await this.#reconnect(peer);
  }

  #follow(peers: readonly RpcPeer[], now: number): void {
    const before = this.#peers;
    this.#peers = new Map(
      peers.map((peer) => {
        const key = `${peer.network?.localAddress} ${peer.network?.remoteAddress}`;
        return [key, before.get(key) ?? { ...peer, address: `0x${peer.id?.slice(-40)}`, since: now }];
      }),
    );
  }

  /**
   * geth also forgets a removed peer's address. An inbound connection does not show that address, but its peer dials
   * again, and the operator adds a peer that stays missing.
   */
  async #reconnect({ enode, network }: Peer): Promise<void> {
    await removePeer(this.#node, enode!);
    if (network?.inbound) return;
    await sleep(REDIAL_MS);
    await addPeer(this.#node, enode!);
  }
}
