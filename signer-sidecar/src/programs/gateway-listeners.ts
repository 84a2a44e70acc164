/** A gateway has TLS listeners for users, and one for the operator and monitoring. */

import { GATEWAY } from '@quorum-operator/common/base/names.ts';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';
import type { Forwarding } from '../adapters/geth/forward/open.ts';
import type { StatusPoller } from '../adapters/geth/status-poller.ts';
import { Tracing } from '../adapters/geth/tracing/tracing.ts';
import type { Metrics } from '../base/metrics.ts';
import { probeAddresses } from '../base/probe-addresses.ts';
import type { TlsFiles } from '../base/tls-files.ts';
import { DatabaseFilterStore } from '../features/filters/database-store.ts';
import { Filters } from '../features/filters/filters.ts';
import { MemoryFilterStore } from '../features/filters/memory-store.ts';
import { TenantCalls } from '../features/tenants/calls.ts';
import { Tenants } from '../features/tenants/tenants.ts';
import { EvidenceCollector } from '../server/evidence/collector.ts';
import { Authenticator } from '../server/gateway/authenticate.ts';
import { Dispatcher } from '../server/gateway/dispatch.ts';
import type { DrainTimes } from '../server/gateway/drain.ts';
import type { FollowedIssuers } from '../server/gateway/followed-issuers.ts';
import { Gateway } from '../server/gateway/gateway.ts';
import { RestRouter } from '../server/gateway/rest.ts';
import { OpsServer } from '../server/ops/server.ts';
import type { Signing } from './gateway-signer.ts';

export interface ListenerParts {
  config: GatewayConfig;
  /** Returns the current TLS files, which change on reload. */
  tls: () => TlsFiles;
  forwarding: Forwarding;
  signing: Signing | undefined;
  issuers: FollowedIssuers;
  metrics: Metrics;
  log: Logger;
}

/** The caller must close `tracing` and `tenants` at shutdown. */
export function createUserListener(
  { config, tls, forwarding, signing, issuers, metrics, log }: ListenerParts,
  drainTimes: DrainTimes,
  tlsPollMs?: number,
): { listener: Gateway; tracing: Tracing | undefined; tenants: Tenants } {
  const { nodes, privates, state } = forwarding;
  const { signer, tickets, disabled } = signing ?? { disabled: issuers.disabled };
  const tenants = new Tenants(config, log, tlsPollMs);
  const tenantCalls = new TenantCalls(forwarding.own, nodes.ownOnly(), () => tenants.limits, metrics.registry);
  const authenticator = new Authenticator(issuers, tickets, config.node, tls, tenants);
  const filterStore = signing
    ? new DatabaseFilterStore(signing.store, config.node.organization)
    : new MemoryFilterStore();
  const filters = new Filters({ store: filterStore, nodes, state });
  const traces = config.tracing !== undefined && config.upstream !== null && config.node.role === 'Member';
  const tracing = traces ? new Tracing(config.upstream!.http, config.tracing!, forwarding.beforeReplay) : undefined;
  const dispatcher = new Dispatcher({
    chainId: config.chain.chainId,
    nodes,
    privates,
    state,
    filters,
    tracing,
    signer,
    disabled,
    tenantCalls,
    metrics,
    log,
  });
  const rest = new RestRouter(signing?.routes ?? []);
  const listener = new Gateway({
    config,
    tls: tls(),
    authenticator,
    tickets,
    disabled,
    dispatcher,
    rest,
    nodes,
    metrics,
    log,
    drainTimes,
    isOutdated: signing?.isOutdated,
    onClient: signing?.onClient,
    tlsPollMs,
  });
  return { listener, tracing, tenants };
}

/** @param ports returns the bound ports, which are known only after listening */
export function createOpsListener(
  { config, tls, forwarding: { own }, signing, issuers, metrics, log }: ListenerParts,
  status: Pick<StatusPoller, 'get'>,
  ports: () => { users: number; ops: number },
): OpsServer {
  const evidence = new EvidenceCollector({
    processes: config.evidence.processes.map(({ command, ...process }) => ({
      ...process,
      ...(command === undefined ? {} : { command }),
    })),
    tls,
    listeners: () => [
      { name: GATEWAY, port: ports().users, mutual: false, localAddress: probeAddresses.caller },
      { name: 'ops', port: ports().ops, mutual: true },
    ],
    gateway: { config, issuers: () => issuers.issuers, port: () => ports().users, tls, chain: own },
    selfTests: signing?.selfTests,
  });
  return new OpsServer({
    config,
    tls,
    status,
    evidence,
    issuers: () => ({
      ...issuers.status(),
      ...(signing === undefined && { removedUsersVersion: issuers.disabledVersion }),
      removedUsers: signing?.disabled?.current(),
    }),
    registry: metrics.registry,
    chain: own,
    audit: signing?.audit,
    dump: signing?.dump,
    load: signing?.load,
    keyOpening: signing?.keyOpening,
    log,
  });
}
