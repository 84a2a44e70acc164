import { dirname, join } from 'node:path';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { SENDERS_FILE } from '@quorum-operator/common/contracts/tessera-sender.ts';
import type { Logger } from 'pino';
import type { Metrics } from '../../../base/metrics.ts';
import type { TlsFiles } from '../../../base/tls-files.ts';
import { TesseraClient } from '../../tessera/client.ts';
import type { ChainClient } from '../chain.ts';
import { Permissioning } from '../permissioning.ts';
import { pollGatewaysFile } from './gateways-file.ts';
import { Nodes } from './nodes.ts';
import { PayloadGuard } from './payload-guard.ts';
import { PrivateRoute } from './private-route.ts';
import { PrivateState } from './private-state.ts';

export interface Forwarding {
  nodes: Nodes;
  privates: PrivateRoute;
  state: PrivateState;
  /** Client for the pod's own node, without failover, for reports about that node. Any node if the pod has none. */
  own: ChainClient;
  /** Absent unless the pod's node may use contract permissioning. */
  permissioning: Permissioning | undefined;
  /** See PayloadGuard. Absent if the node has no Tessera. */
  beforeReplay: ((hash: string) => Promise<void>) | undefined;
  close(): Promise<void>;
}

export interface ForwardingOptions {
  /** Polling interval for the nodes' heads and for the list of gateways. */
  pollMs?: number;
}

export function openForwarding(
  config: GatewayConfig,
  tls: () => TlsFiles,
  metrics: Metrics,
  log: Logger,
  options: ForwardingOptions = {},
): Forwarding {
  const sendersFile = config.doorsFile && join(dirname(config.doorsFile), SENDERS_FILE);
  const tessera = config.tessera === undefined ? undefined : new TesseraClient(config.tessera, sendersFile);
  const own = config.upstream ?? undefined;
  const guard = own && tessera && new PayloadGuard(own, tessera);
  const nodes = new Nodes({ own, ownUpstream: guard, tessera: config.tessera?.name, tls, log, ...options });
  const permissioning =
    nodes.own && config.permissioning && new Permissioning(nodes.own.upstream, config.permissioning);
  if (permissioning) nodes.own!.admit = () => permissioning.admit();
  const file =
    config.doorsFile === undefined
      ? undefined
      : pollGatewaysFile(config.doorsFile, (gateways, host) => nodes.setOthers(gateways, host), log, options.pollMs);
  nodes.start();
  metrics.gauge(
    'quorum_door_nodes_up',
    "Nodes that respond, including the gateway's own node and those behind other gateways.",
    () => {
      return nodes.all().filter(({ up, head }) => up && head !== undefined).length;
    },
  );
  metrics.gauge(
    'quorum_door_own_node_lags',
    "1 when the gateway's own node is down or behind, so that requests go to other nodes first.",
    () => (nodes.ownLags() ? 1 : 0),
  );
  const close = async () => {
    file?.close();
    await nodes.close();
    await tessera?.close();
  };
  const state = new PrivateState(nodes, config.tessera?.name);
  return {
    nodes,
    privates: new PrivateRoute(nodes, tessera),
    state,
    own: nodes.own?.upstream ?? nodes,
    permissioning,
    beforeReplay: guard?.beforeReplay.bind(guard),
    close,
  };
}
