import type { LineOutput } from '@quorum-operator/common/formats/logs/output.ts';
import type { Logger } from 'pino';
import { Gauge, type Registry } from 'prom-client';
import { type ChainClient, getEnode, getPeers } from '../../adapters/geth/chain.ts';
import { nodeId } from '../../adapters/geth/status-poller.ts';
import { Repeater } from '../../base/repeater.ts';
import { scrapedGauge } from '../../base/scraped-gauge.ts';
import { type LineContext, lineHead } from './events.ts';
import type { Members } from './members.ts';
import type { LedgerStore } from './store.ts';
import type { ObservedEvent } from './store-types.ts';

/** Maximum number of events buffered for the database. Standard output always gets all of them. */
const MAX_WAITING = 10_000;
/** Interval at which connected peers are reported again, so that the retained events still list them. */
const PRESENT_MS = 86_400_000;
/** Maximum age of the peer list in metrics, so that a node that is down does not appear connected. */
const FRESH_MS = 20_000;
/** Maximum number of members with their own series. */
const MAX_MEMBERS = 200;

interface Peer {
  address: string;
  direction: 'inbound' | 'outbound';
  client: string;
}

export interface PeerWatcherParts {
  chain: ChainClient;
  members: Members;
  output: LineOutput;
  context: LineContext;
  registry: Registry;
  log: Logger;
  /** Absent if the organization has no database. Events then go only to the log. */
  store?: LedgerStore | undefined;
  /** Returns the Unix time in milliseconds. */
  now?: () => number;
}

export class PeerWatcher {
  readonly #parts: PeerWatcherParts;
  readonly #now: () => number;
  /** Makes event IDs unique across restarts. */
  readonly #start: string;
  #peers: Map<string, Peer> | undefined;
  #polledAt = 0;
  #known: Set<string> | undefined;
  #waiting: ObservedEvent[] = [];
  #sequence = 0;
  #presentAt = 0;
  #own: string | undefined;
  #dropped = 0;
  readonly #repeater = new Repeater();

  constructor(parts: PeerWatcherParts) {
    this.#parts = parts;
    this.#now = parts.now ?? Date.now;
    this.#start = this.#now().toString(36);
    this.#metrics(parts.registry);
  }

  start(everyMs = 5_000): void {
    const failed = (err: unknown): void => this.#parts.log.debug({ err }, "failed to check the node's peers");
    this.#repeater.start(() => this.poll().catch(failed), everyMs);
  }

  async stop(): Promise<void> {
    await this.#repeater.stop();
  }

  /** If the node does not respond, no peer is reported as lost. */
  async poll(): Promise<void> {
    const { chain, context, output, store, members } = this.#parts;
    const now = await readPeers(chain);
    this.#own ??= nodeId(await getEnode(chain));
    await this.#loadStoredPeers();
    const before = this.#peers;
    const events: ObservedEvent[] = [];
    const add = (event: string, id: string, peer?: Peer) => events.push(this.#event(event, id, peer));
    for (const [id, peer] of now) if (!before?.has(id) && !this.#known?.has(id)) add('peer_connected', id, peer);
    for (const id of before?.keys() ?? this.#known ?? []) if (!now.has(id)) add('peer_lost', id, before?.get(id));
    if (this.#now() - this.#presentAt > PRESENT_MS) {
      this.#presentAt = this.#now();
      for (const [id, peer] of now) if (!events.some(({ subject }) => subject === id)) add('peer_present', id, peer);
    }
    this.#peers = now;
    this.#polledAt = this.#now();
    this.#known = undefined;
    await output.write(
      events.map(({ time, id, event, subject, member, detail }) => {
        const line = { event, id, subject, member, organizationOf: members.byId(subject)?.organization, ...detail };
        return lineHead(context, time) + JSON.stringify(line).slice(1);
      }),
    );
    if (store === undefined) return;
    this.#waiting.push(...events);
    const excess = this.#waiting.length - MAX_WAITING;
    if (excess > 0) this.#dropped += this.#waiting.splice(0, excess).length;
    if (this.#waiting.length === 0 || !store.ready()) return;
    const sent = this.#waiting.slice();
    await store.events(sent);
    this.#waiting = this.#waiting.slice(sent.length);
  }

  /** Loads the last stored peers before the first poll, so that peers lost during a restart are reported. */
  async #loadStoredPeers(): Promise<void> {
    const { store, context } = this.#parts;
    if (this.#peers !== undefined || this.#known !== undefined || store === undefined || !store.ready()) return;
    this.#known = new Set(await store.peersOf(context.node));
  }

  #event(event: string, id: string, peer: Peer | undefined): ObservedEvent {
    this.#sequence += 1;
    const member = this.#parts.members.byId(id)?.node;
    return {
      id: `${this.#parts.context.node}/${this.#start}/${this.#sequence}`,
      time: new Date(this.#now()).toISOString(),
      event,
      node: this.#parts.context.node,
      subject: id,
      ...(member === undefined ? {} : { member }),
      detail: peer ?? {},
    };
  }

  #fresh(): Map<string, Peer> | undefined {
    return this.#now() - this.#polledAt > FRESH_MS ? undefined : this.#peers;
  }

  #metrics(registry: Registry): void {
    const { members } = this.#parts;
    scrapedGauge(registry, 'quorum_node_peers', 'Peers that the node is connected to.', () => this.#fresh()?.size);
    scrapedGauge(registry, 'quorum_node_unknown_peers', 'Peers that are not in the member directory.', () => {
      if (members.all().length === 0) return undefined;
      const peers = this.#fresh();
      return peers && [...peers.keys()].filter((id) => members.byId(id) === undefined).length;
    });
    scrapedGauge(
      registry,
      'quorum_ledger_events_dropped',
      'Peer events that were dropped while the database was unavailable.',
      () => this.#dropped,
    );
    const connected: Gauge = new Gauge({
      name: 'quorum_node_peer_connected',
      help: '1 when the node is connected to this member of the network.',
      labelNames: ['peer', 'peer_organization'],
      registers: [registry],
      collect: () => {
        connected.reset();
        const peers = this.#fresh();
        if (peers === undefined) return;
        for (const { id, node, organization } of members.all().slice(0, MAX_MEMBERS)) {
          if (id === this.#own) continue;
          connected.set({ peer: node, peer_organization: organization }, peers.has(id) ? 1 : 0);
        }
      },
    });
  }
}

async function readPeers(chain: ChainClient): Promise<Map<string, Peer>> {
  const peers = new Map<string, Peer>();
  for (const { enode, name, network } of await getPeers(chain)) {
    const id = nodeId(enode);
    if (id === undefined) continue;
    peers.set(id, {
      address: String(network?.remoteAddress ?? '').slice(0, 100),
      direction: network?.inbound === true ? 'inbound' : 'outbound',
      client: String(name ?? '').slice(0, 100),
    });
  }
  return peers;
}
