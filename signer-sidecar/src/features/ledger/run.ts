/** The observer runs only if the gateway has a database, and the ledger is on. Peer events and metrics need none. */
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { type LineOutput, noOutput } from '@quorum-operator/common/formats/logs/output.ts';
import type { Logger } from 'pino';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { startSnapshotRepair } from '../../adapters/geth/snapshot-repair.ts';
import type { StatusPoller } from '../../adapters/geth/status-poller.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { Metrics } from '../../base/metrics.ts';
import type { LineContext } from './events.ts';
import { HeadSignal } from './heads.ts';
import { holdLease } from './lease.ts';
import { Members } from './members.ts';
import { LedgerMetrics } from './metrics.ts';
import { NetworkTesseras, tesseraStatesFile } from './network-tesseras.ts';
import { nodeMetrics } from './node-metrics.ts';
import { Observer } from './observer.ts';
import { PeerWatcher } from './peers.ts';
import { PrivateOutcomes } from './private-outcomes.ts';
import { sizeLimit } from './size-limit.ts';
import { LedgerStore } from './store.ts';
import { TesseraWatcher } from './tessera-watcher.ts';

export interface LedgerParts {
  config: GatewayConfig;
  /** The pod's own node, or the organization's nodes if the pod has none. */
  chain: ChainClient;
  state?: PrivateState | undefined;
  /** Absent if the gateway has no database. Other gateways then observe the ledger. */
  store: Store | undefined;
  status: StatusPoller;
  metrics: Metrics;
  output: LineOutput;
  log: Logger;
}

export interface Ledger {
  /** Whether this gateway holds the observer's lease. */
  isLeader(): boolean;
  stop(): Promise<void>;
}

export function startLedger({ config, chain, state, store, status, metrics, log, ...parts }: LedgerParts): Ledger {
  const { registry } = metrics;
  const { node } = config;
  const members = new Members(config.ledger.membersFile, log);
  const { enabled = true } = config.ledger;
  const output = enabled ? parts.output : noOutput;
  const tables = store && enabled ? new LedgerStore(store) : undefined;
  const context: LineContext = {
    consortium: node.consortium,
    organization: node.organization,
    node: node.name,
    memberOf: (address) => members.nameOf(address),
  };
  const hasNode = config.upstream !== null;
  if (hasNode) nodeMetrics(registry, status);
  const stopRepair = hasNode ? startSnapshotRepair(chain, log) : undefined;
  const peers = hasNode
    ? new PeerWatcher({ chain, members, output, context, registry, log, store: tables })
    : undefined;
  peers?.start();
  const tesseraWatcher =
    config.tessera && new TesseraWatcher({ config: config.tessera, context, output, registry, store: tables });
  tesseraWatcher?.start();
  const file = tesseraStatesFile(config);
  const tesseras =
    file && store && tables
      ? new NetworkTesseras({ file, ownUrl: config.tessera?.url, context, output, database: store, store: tables, log })
      : undefined;
  tesseras?.start();
  const heads = new HeadSignal(tables === undefined ? undefined : config.upstream?.ws, log);
  const lease = {
    holder: `${node.name}/${Date.now().toString(36)}`,
    chainKey: `${config.chain.genesisSha256}/${config.chain.configHash}`,
    earlierChainKeys: config.chain.earlier,
  };
  const observer =
    tables === undefined
      ? undefined
      : new Observer({
          chain,
          store: tables,
          outcomes: store && state && new PrivateOutcomes(store, state, output, context),
          output,
          metrics: new LedgerMetrics(registry, members),
          members,
          heads,
          ...context,
          node: node.name,
          ...lease,
          log,
          options: {
            retentionDays: config.ledger.retentionDays,
            startBlock: config.ledger.startBlock ?? 0,
            maxBytes: sizeLimit(config),
          },
        });
  observer?.start();
  const holder = observer ?? (store && holdLease({ ...lease, store: new LedgerStore(store) }, log));
  return {
    isLeader: () => holder?.isLeader === true,
    stop: async () => {
      heads.close();
      stopRepair?.();
      await Promise.all([holder?.stop(), peers?.stop(), tesseraWatcher?.stop(), tesseras?.stop()]);
      members.close();
    },
  };
}
