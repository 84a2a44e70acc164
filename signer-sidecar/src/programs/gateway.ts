/** The `door` subcommand. */
import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { GATEWAY } from '@quorum-operator/common/base/names.ts';
import { type GatewayConfig, readGatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { ISSUERS_FILE_VARIABLE } from '@quorum-operator/common/contracts/issuers-file.ts';
import { ChainedLog } from '@quorum-operator/common/formats/logs/chain.ts';
import { type LineOutput, noOutput } from '@quorum-operator/common/formats/logs/output.ts';
import type { Logger } from 'pino';
import { DnsWatch } from '../adapters/dns.ts';
import { openForwarding } from '../adapters/geth/forward/open.ts';
import { bytesReadBy, GethProgress } from '../adapters/geth/progress.ts';
import { StatusPoller } from '../adapters/geth/status-poller.ts';
import { limitModuleLogs } from '../adapters/hsm/module-logs.ts';
import { cached } from '../base/cached.ts';
import { createLogger } from '../base/log.ts';
import { Metrics } from '../base/metrics.ts';
import { Repeater } from '../base/repeater.ts';
import { readTlsFiles, TlsWatcher } from '../base/tls-files.ts';
import { startLedger } from '../features/ledger/run.ts';
import { sizeLimit } from '../features/ledger/size-limit.ts';
import { Announcer } from '../features/repair/announcer.ts';
import { startStatements } from '../features/statements/run.ts';
import { CANARY } from '../server/evidence/canary.ts';
import { type DrainTimes, defaultDrainTimes } from '../server/gateway/drain.ts';
import { FollowedIssuers } from '../server/gateway/followed-issuers.ts';
import type { Gateway } from '../server/gateway/gateway.ts';
import { nodeListens, nodeResponds, ProbeServer, warmUp } from '../server/ops/probes.ts';
import { createOpsListener, createUserListener } from './gateway-listeners.ts';
import { type SignerOverrides, startSigner } from './gateway-signer.ts';

/** Time from a pod's deletion until every Kubernetes node has removed its endpoint. */
const ENDPOINT_REMOVAL_MS = 5_000;

/** Idle time that ends a drain in a pod. Long enough to catch clients that send one request per second. */
const QUIET_MS = 1_500;

/** Time to stop the HSM process and the database after the drain. With the drain it must fit the pod's grace period of 30 s. */
const CLEANUP_MS = 5_000;

/** A new pod waits this long for its signer before it reports ready without it. A node must not depend on the signer's database. */
const WARM_UP_MS = 15_000;

/** Replacement parts and timings, mostly for tests. */
export interface GatewayOverrides extends SignerOverrides {
  /** Output for ledger event lines. They are discarded by default. */
  ledgerOutput?: LineOutput;
  /** Disables the ledger observer and the statements, which send their own requests to the node. */
  ledger?: false;
  issuersFile?: string | undefined;
  tlsPollMs?: number;
  /** Polling interval for the nodes. */
  pollMs?: number;
  drain?: Partial<DrainTimes>;
  /** Minimum duration of the preStop hook. */
  preStopMs?: number;
  /** How long readiness waits for the signer after the start. Default: 0. */
  warmUpMs?: number;
}

export interface RunningGateway {
  ports: { door: number; ops: number; probes: number };
  /** In the order of `config.external`. */
  externalPorts: number[];
  metrics: Metrics;
  /** Moves clients to other gateways, finishes what is in flight, and stops the HSM and the database. Takes at most 29 s. */
  stop(): Promise<void>;
}

/** @throws Error if a TLS file is unreadable or a port is taken; other dependencies are awaited in the background */
export async function startGateway(
  config: GatewayConfig,
  log: Logger,
  overrides: GatewayOverrides = {},
): Promise<RunningGateway> {
  let tls = readTlsFiles(config.tls);
  const metrics = new Metrics();
  const forwarding = openForwarding(config, () => tls, metrics, log, overrides);
  const { nodes, state, own, permissioning, close: closeForwarding } = forwarding;
  const responds = nodeResponds(own);
  const listens = config.upstream === null ? responds : nodeListens(config.upstream.http);
  const progress = new GethProgress();
  const startAdvances = cached(
    async () =>
      config.upstream !== null && progress.observeStart(await bytesReadBy(config.upstream.metrics)) === 'advancing',
  );
  let serving: { gateway: Gateway; warm(): boolean } | undefined;
  // Without its host, a tenant must still be able to read its records, freeze its account and take backups.
  const hasNodeOrHost = async () => nodes.host !== undefined || responds();
  const canServe = async () => (await hasNodeOrHost()) && (await permissioning?.admits()) !== false;
  const probes = new ProbeServer({
    ready: async () => serving?.warm() === true && (await canServe()),
    geth: async () => (await listens()) || (await startAdvances()),
    preStop: async () => {
      await serving?.gateway.handOver(overrides.preStopMs ?? ENDPOINT_REMOVAL_MS);
      return true;
    },
  });
  const probesPort = await probes.listen(config.listen.probes);

  const issuers = new FollowedIssuers(config.issuers, overrides.issuersFile ?? process.env[ISSUERS_FILE_VARIABLE], log);
  const signing =
    config.signer === undefined
      ? undefined
      : await startSigner(config, forwarding, canServe, issuers, metrics, log, overrides);
  const parts = { config, tls: () => tls, forwarding, signing, issuers, metrics, log };
  const {
    listener: gateway,
    tracing,
    tenants,
  } = createUserListener(parts, { ...defaultDrainTimes, ...overrides.drain }, overrides.tlsPollMs);
  const status = new StatusPoller(own, config.chain.configHash, () => signing?.status());
  const dns = new DnsWatch();
  const statusWithDns = {
    get: async () => {
      const node = progress.describe(await status.get());
      return { ...node, ...dns.status(), permissioning: await permissioning?.status(node) };
    },
  };
  let listening = { users: config.listen.door.port, ops: config.listen.ops.port };
  const ops = createOpsListener(parts, statusWithDns, () => listening);
  const reload = (files: typeof tls) => {
    gateway.reload(files);
    ops.reload(files);
    tls = files;
    nodes.reconnect();
  };
  const watcher = new TlsWatcher(
    { files: config.tls, read: () => readTlsFiles(config.tls) },
    tls,
    reload,
    log,
    overrides.tlsPollMs,
  );
  let nodeUp = false;
  const watchNode = new Repeater();
  watchNode.startInterval(async () => {
    const polled = nodes.own ?? nodes.first();
    nodeUp = (polled?.up && polled.head !== undefined) || (await responds());
  }, overrides.pollMs ?? 5_000);
  metrics.gauge('quorum_door_node_up', '1 if geth responded to a recent status check.', () => (nodeUp ? 1 : 0));
  listening = { users: await gateway.listen(), ops: await ops.listen() };
  const isWarm = () => (signing?.status().ready ?? true) && (!nodes.host || nodes.first()?.head !== undefined);
  serving = { gateway, warm: warmUp(isWarm, overrides.warmUpMs ?? 0) };
  const ports = { door: listening.users, ops: listening.ops, probes: probesPort };
  const ledgerOutput = overrides.ledgerOutput ?? noOutput;
  const ledger =
    overrides.ledger === false
      ? undefined
      : startLedger({ config, chain: own, state, store: signing?.store, status, metrics, output: ledgerOutput, log });
  const statements =
    signing &&
    ledger &&
    startStatements({
      context: signing.signer.context,
      isLeader: ledger.isLeader,
      ledgerBytes: sizeLimit(config),
      registry: metrics.registry,
    });
  const announcer = nodes.own && new Announcer(own, metrics.registry, log);
  announcer?.start(overrides.pollMs);
  const moduleLogs = limitModuleLogs(config.signer?.writablePaths ?? [], log);
  const { externalPorts } = gateway;
  log.info({ ports, externalPorts, node: config.node, signer: config.signer?.name }, 'gateway listening');

  const stop = async () => {
    log.info('stopping: moving clients to other gateways');
    probes.drain();
    void watchNode.stop();
    dns.stop();
    await gateway.drain();
    await announcer?.stop();
    await statements?.stop();
    await ledger?.stop();
    await signing?.stop();
    await moduleLogs.stop();
    watcher.close();
    issuers.close();
    tenants.close();
    await ops.close();
    await probes.close();
    await tracing?.close();
    await closeForwarding();
    log.info('stopped');
  };
  return { ports, externalPorts, metrics, stop };
}

/** `door --config F`: runs until SIGTERM or SIGINT. */
export async function runGateway(configFile: string): Promise<void> {
  const config = readGatewayConfig(configFile);
  const { consortium, organization, name, role } = config.node;
  const writer = [consortium, organization, role === 'Signer' ? hostname() : name, Date.now().toString(36)].join('/');
  const chained = new ChainedLog(process.stdout, writer, CANARY);
  const log = createLogger(config.logging.level, GATEWAY, chained);
  // In a node's pod SIGTERM comes after geth has exited, and waiting then would keep a validator out of consensus.
  // There geth's preStop hook has waited for the endpoint's removal.
  const drain = { ...defaultDrainTimes, minMs: config.upstream === null ? ENDPOINT_REMOVAL_MS : 0, quietMs: QUIET_MS };
  const gateway = await startGateway(config, log, {
    chained,
    configuredAt: statSync(configFile).ctimeMs,
    ledgerOutput: chained.output,
    drain,
    warmUpMs: WARM_UP_MS,
  });
  const signal = await new Promise<string>((resolve) => {
    process.once('SIGTERM', resolve);
    process.once('SIGINT', resolve);
  });
  log.info({ signal }, 'shutdown requested');
  const forced = setTimeout(
    () => {
      log.error('shutdown timed out');
      process.exit(1);
    },
    drain.maxMs + drain.graceMs + CLEANUP_MS,
  );
  await gateway.stop();
  clearTimeout(forced);
}
