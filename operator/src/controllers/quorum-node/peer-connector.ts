import { bannedKeys } from '@quorum-operator/common/api/permissioning.ts';
import type { Logger } from 'pino';
import type { GatewayClient, GatewayTarget } from '../../domain/gateway-client/client.ts';
import { enodeOfKey } from './bans.ts';
import { expectedPeers } from './health.ts';
import type { NodeObservation } from './observation.ts';

/** Minimum interval between reconnects for one node. geth itself dials static peers about every 30 s. */
const MIN_INTERVAL_MS = 15_000;
/** A peer that is missing for this long may have moved before the operator started. geth has dialed it twice by then. */
const MISSING_MS = 60_000;

interface Peer {
  readonly enode: string;
  /** The address that geth has for the peer, compared with `enode`. */
  address: 'unknown' | 'outdated' | 'current';
  /** Unix time, in milliseconds. Undefined while the peer is connected. */
  missingSince?: number | undefined;
}

/**
 * Connects a node to members that it is missing. geth reads its static peers only at startup, so it would not dial
 * members added later. It also ignores a new address for a known static peer, so a moved peer is removed first.
 * Other peers are not: a removal also closes a connection that has just opened, and geth then waits 35 s to dial again.
 */
export class PeerConnector {
  readonly #gateways: Pick<GatewayClient, 'consensus'>;
  readonly #now: () => Date;
  readonly #last = new Map<string, number>();
  /** By node and then by the peer's public key. */
  readonly #peers = new Map<string, Map<string, Peer>>();

  constructor(gateways: Pick<GatewayClient, 'consensus'>, now: () => Date) {
    this.#gateways = gateways;
    this.#now = now;
  }

  async connectMissing(node: string, observation: NodeObservation, target: GatewayTarget, log: Logger): Promise<void> {
    const { gateway } = observation;
    if (!gateway?.status?.reachable || !gateway.status.peerIds) return;
    const connected = new Set(gateway.status.peerIds);
    const readAt = gateway.at.getTime();
    const peers = this.#peers.get(node) ?? new Map<string, Peer>();
    this.#peers.set(node, peers);
    const missing = expectedPeers(observation).flatMap(({ enode, name, publicKey }) => {
      const known = peers.get(publicKey);
      const peer: Peer = known?.enode === enode ? known : { enode, address: known ? 'outdated' : 'unknown' };
      peers.set(publicKey, peer);
      peer.missingSince = connected.has(publicKey) ? undefined : (peer.missingSince ?? readAt);
      return peer.missingSince === undefined ? [] : { name, peer, missingMs: readAt - peer.missingSince };
    });
    const now = this.#now().getTime();
    if (missing.length === 0 || now - (this.#last.get(node) ?? 0) < MIN_INTERVAL_MS) return;
    this.#last.set(node, now);
    const calls = missing.map(async ({ name, peer, missingMs }) => {
      try {
        if (peer.address === 'outdated' || (peer.address === 'unknown' && missingMs >= MISSING_MS)) {
          await this.#gateways.consensus(target, 'admin_removePeer', [peer.enode]);
          peer.address = 'current';
        }
        await this.#gateways.consensus(target, 'admin_addPeer', [peer.enode]);
      } catch (error) {
        log.debug({ err: error, peer: name }, 'Failed to add a peer, will retry');
      }
    });
    await Promise.all(calls);
  }

  /** geth checks its lists only at the handshake, so a new ban does not close an existing connection. */
  async disconnectBanned({ consortium, gateway }: NodeObservation, target: GatewayTarget, log: Logger): Promise<void> {
    const banned = bannedKeys(consortium?.spec);
    for (const peer of gateway?.status?.peerIds?.filter((id) => banned.has(id)) ?? []) {
      await this.#gateways
        .consensus(target, 'admin_removePeer', [enodeOfKey(peer)])
        .catch((err: unknown) => log.debug({ err, peer }, 'Failed to disconnect a banned peer, will retry'));
    }
  }

  forget(node: string): void {
    this.#last.delete(node);
    this.#peers.delete(node);
  }
}
