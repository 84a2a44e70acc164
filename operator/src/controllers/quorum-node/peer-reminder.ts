import type { Logger } from 'pino';
import type { DoorClient, DoorTarget } from '../../domain/gateway-client/client.ts';
import { expectedPeers } from './health.ts';
import type { NodeObservation } from './observation.ts';

/** Minimum interval between reconnects for one node. geth itself dials static peers about every 30 s. */
const EVERY_MS = 15_000;

/**
 * Connects a node to members that it is missing. geth reads its static peers only at startup, so it would not dial
 * members added later. It also ignores a new address for a known static peer, so a moved peer is removed first.
 */
export class PeerReminder {
  readonly #doors: Pick<DoorClient, 'consensus'>;
  readonly #now: () => Date;
  readonly #last = new Map<string, number>();
  /** Enodes already added, by node and then by the peer's public key. */
  readonly #told = new Map<string, Map<string, string>>();

  constructor(doors: Pick<DoorClient, 'consensus'>, now: () => Date) {
    this.#doors = doors;
    this.#now = now;
  }

  async remind(node: string, observation: NodeObservation, target: DoorTarget, log: Logger): Promise<void> {
    const { status } = observation.door ?? {};
    if (!status?.reachable || !status.peerIds) return;
    const connected = new Set(status.peerIds);
    const missing = expectedPeers(observation).filter((peer) => !connected.has(peer.publicKey));
    const now = this.#now().getTime();
    if (missing.length === 0 || now - (this.#last.get(node) ?? 0) < EVERY_MS) return;
    this.#last.set(node, now);
    const told = this.#told.get(node) ?? new Map<string, string>();
    this.#told.set(node, told);
    const calls = missing.map(async ({ enode, name, publicKey }) => {
      try {
        if (told.get(publicKey) !== enode) await this.#doors.consensus(target, 'admin_removePeer', [enode]);
        await this.#doors.consensus(target, 'admin_addPeer', [enode]);
        told.set(publicKey, enode);
      } catch (error) {
        log.debug({ err: error, peer: name }, 'Failed to add a peer, will retry');
      }
    });
    await Promise.all(calls);
  }

  forget(node: string): void {
    this.#last.delete(node);
    this.#told.delete(node);
  }
}
