/** The `door` subcommand: wires up the gateway, starts it without waiting for its dependencies, and shuts it down. */
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { type DoorConfig, readDoorConfig, type SignerConfig } from '@quorum-operator/common/contracts/door-config.ts';
import type { SelfTests } from '@quorum-operator/common/contracts/evidence.ts';
import { ISSUERS_FILE_VARIABLE } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import { ChainedLog } from '@quorum-operator/common/formats/logs/chain.ts';
import { type LineOutput, noOutput } from '@quorum-operator/common/formats/logs/output.ts';
import type { Logger } from 'pino';
import { DnsWatch } from '../adapters/dns.ts';
import { StatusPoller } from '../adapters/geth/status-poller.ts';
import { type HsmRecords, type HsmTuning, startHsm } from '../adapters/hsm/client.ts';
import { GoodPin } from '../adapters/hsm/good-pin.ts';
import type { TestEntry } from '../adapters/hsm/test-digests.ts';
import type { AccountHsm, HsmClient, HsmOptions, ServiceHsm } from '../adapters/hsm/types.ts';
import { openStore } from '../adapters/store/open.ts';
import type { Store } from '../adapters/store/store.ts';
import { createLogger } from '../base/log.ts';
import { Metrics } from '../base/metrics.ts';
import type { RestRoute } from '../base/rest-route.ts';
import { readTlsFiles, TlsWatcher } from '../base/tls-files.ts';
import { checkpointKeys, healthCheckKeyIds } from '../domain/accounts/imported.ts';
import {
  accountCheckpointKey,
  type CheckpointKey,
  type CheckpointOptions,
  serviceCheckpointKey,
} from '../domain/audit/checkpoints.ts';
import { type ExportOptions, exportAudit } from '../domain/audit/export.ts';
import { beginSelfTest } from '../domain/audit/self-test.ts';
import { dumpStore } from '../domain/backup/store-dump.ts';
import type { DisabledUsers } from '../domain/credentials/disabled-users.ts';
import { type Credentials, openCredentials } from '../domain/credentials/open.ts';
import { SeparationWatch } from '../domain/credentials/separation-watch.ts';
import { pinMemoryKey, SharedPinMemory } from '../domain/credentials/shared-pin-memory.ts';
import { DatabaseFilterStore } from '../domain/filters/database-store.ts';
import { Filters } from '../domain/filters/filters.ts';
import { MemoryFilterStore } from '../domain/filters/memory-store.ts';
import { type Forwarding, openForwarding } from '../domain/forward/open.ts';
import { AuditCheck } from '../domain/ledger/audit-check.ts';
import { routesOfLedger, startLedger } from '../domain/ledger/run.ts';
import { LogSealer } from '../domain/logs/sealer.ts';
import { PolicyEngine } from '../domain/policies/engine.ts';
import { PolicyFile } from '../domain/policies/file.ts';
import { PolicyHistory } from '../domain/policies/history.ts';
import type { RepairOptions } from '../domain/signing/transactions/repair.ts';
import { Signer } from '../domain/signing/transactions/signer.ts';
import { Tracing } from '../domain/tracing/tracing.ts';
import { KeyOpening } from '../domain/unsealing/opening.ts';
import { CANARY } from '../server/evidence/canary.ts';
import { EvidenceCollector } from '../server/evidence/collector.ts';
import { runSelfTests } from '../server/evidence/self-tests.ts';
import { Authenticator } from '../server/gateway/authenticate.ts';
import { Dispatcher } from '../server/gateway/dispatch.ts';
import { Door } from '../server/gateway/door.ts';
import { type DrainTimes, defaultDrainTimes } from '../server/gateway/drain.ts';
import { FollowedIssuers } from '../server/gateway/followed-issuers.ts';
import { RestRouter } from '../server/gateway/rest.ts';
import { reportRoutes } from '../server/gateway/rest-reports.ts';
import { ticketRoutes } from '../server/gateway/rest-tickets.ts';
import { signerRoutes } from '../server/gateway/routes.ts';
import { Tickets } from '../server/gateway/tickets.ts';
import { nodeAnswers, nodeListens, ProbeServer, warmUp } from '../server/ops/probes.ts';
import { ReplicationWatch } from '../server/ops/replication.ts';
import { type AuditSource, type DumpSource, OpsServer } from '../server/ops/server.ts';
import { withObserved } from '../server/ops/signer-status.ts';

/** Time from a pod's deletion until every Kubernetes node has removed its endpoint. */
const ENDPOINT_REMOVAL_MS = 5_000;

/** Idle time that ends a drain in a pod. Long enough to catch clients that send one request per second. */
const QUIET_MS = 1_500;

/** Time to stop the HSM process and the database after the drain. With the drain it must fit the pod's grace period of 30 s. */
const CLEANUP_MS = 5_000;

/** A new pod waits this long for its signer before it reports ready without it. A node must not depend on the signer's database. */
const WARM_UP_MS = 15_000;

/** Time for which a starting gateway does not retry a service PIN that the token has refused. */
const SERVICE_PIN_SECONDS = 3_600;

/** Health-check signatures covered by one audit entry. Lasts two hours on an otherwise idle token. */
const HEALTH_CHECKS = 240;

/** Replacement parts and timings, mostly for tests. */
export interface DoorOverrides {
  hsm?: HsmClient;
  hsmTuning?: Partial<HsmTuning>;
  store?: Store;
  repair?: RepairOptions;
  checkpoints?: CheckpointOptions;
  /** The process's hash-chained log. Its head is signed if the gateway has a signer. */
  chained?: ChainedLog;
  /** Output for ledger event lines. They are discarded by default. */
  ledgerOutput?: LineOutput;
  /** Disables the ledger observer, which sends its own requests to the node. */
  ledger?: false;
  tlsPollMs?: number;
  /** Polling interval for the nodes. */
  lookMs?: number;
  /** Interval of the database replication check. */
  replicationMs?: number;
  drain?: Partial<DrainTimes>;
  /** Minimum duration of the preStop hook. */
  preStopMs?: number;
  /** How long readiness waits for the signer after the start. Default: 0. */
  warmUpMs?: number;
}

export interface RunningDoor {
  ports: { door: number; ops: number; probes: number };
  metrics: Metrics;
  /** Moves clients to other gateways, finishes what is in flight, and stops the HSM and the database. Takes at most 29 s. */
  stop(): Promise<void>;
}

/**
 * @throws Error if a TLS file cannot be read or a port is taken; all other dependencies are awaited in the background
 */
export async function startDoor(config: DoorConfig, log: Logger, overrides: DoorOverrides = {}): Promise<RunningDoor> {
  let tls = readTlsFiles(config.tls);
  const metrics = new Metrics();
  const forwarding = openForwarding(config, () => tls, metrics, log, overrides);
  const { nodes, privates, state, own, close: closeForwarding } = forwarding;
  const answers = nodeAnswers(own);
  const listens = config.upstream === null ? answers : nodeListens(config.upstream.http);
  let serving: { door: Door; warm(): boolean } | undefined;
  const probes = new ProbeServer({
    ready: async () => serving?.warm() === true && (await answers()),
    geth: listens,
    preStop: async () => {
      await serving?.door.handOver(overrides.preStopMs ?? ENDPOINT_REMOVAL_MS);
      return true;
    },
  });
  const probesPort = await probes.listen(config.listen.probes);

  const signing =
    config.signer === undefined ? undefined : await startSigner(config, forwarding, metrics, log, overrides);
  const { tickets, disabled } = signing ?? {};
  const issuers = new FollowedIssuers(config.issuers, process.env[ISSUERS_FILE_VARIABLE], log);
  const authenticator = new Authenticator(issuers, tickets, config.node, () => tls);
  const filterStore = signing
    ? new DatabaseFilterStore(signing.store, config.node.organization)
    : new MemoryFilterStore();
  const filters = new Filters({ store: filterStore, nodes, state });
  const traces = config.tracing !== undefined && config.upstream !== null && config.node.role === 'Member';
  const tracing = traces ? new Tracing(config.upstream!.http, config.tracing!, forwarding.beforeReplay) : undefined;
  const dispatcher = new Dispatcher({
    nodes,
    privates,
    state,
    filters,
    tracing,
    signer: signing?.signer,
    disabled,
    metrics,
    log,
  });
  const rest = new RestRouter(signing?.routes ?? []);
  const drainTimes = { ...defaultDrainTimes, ...overrides.drain };
  const door = new Door({
    config,
    tls,
    authenticator,
    tickets,
    disabled,
    dispatcher,
    rest,
    nodes,
    metrics,
    log,
    drainTimes,
  });
  const status = new StatusPoller(own, config.chain.configHash, () => signing?.status());
  let listening = { door: config.listen.door.port, ops: config.listen.ops.port };
  const evidence = new EvidenceCollector({
    processes: config.evidence.processes.map(({ command, ...process }) => ({
      ...process,
      ...(command === undefined ? {} : { command }),
    })),
    tls: () => tls,
    listeners: () => [
      { name: 'door', port: listening.door, mutual: false },
      { name: 'ops', port: listening.ops, mutual: true },
    ],
    door: { config, issuers: () => issuers.issuers, port: () => listening.door, tls: () => tls, chain: own },
    selfTests: signing?.selfTests,
  });
  const dns = new DnsWatch();
  const ops = new OpsServer({
    config,
    tls: () => tls,
    status: { get: async () => ({ ...(await status.get()), ...dns.status() }) },
    evidence,
    issuers: () => issuers.status(),
    registry: metrics.registry,
    chain: own,
    audit: signing?.audit,
    dump: signing?.dump,
    keyOpening: signing?.keyOpening,
    log,
  });
  const reload = (files: typeof tls) => {
    door.reload(files);
    ops.reload(files);
    tls = files;
  };
  const watcher = new TlsWatcher(config.tls, tls, reload, log, overrides.tlsPollMs);
  let nodeUp = false;
  const watchNode = setInterval(async () => {
    nodeUp = await answers();
  }, overrides.lookMs ?? 5_000).unref();
  metrics.gauge('quorum_door_node_up', '1 if geth responded to a recent status check.', () => (nodeUp ? 1 : 0));
  listening = { door: await door.listen(), ops: await ops.listen() };
  serving = { door, warm: warmUp(() => signing?.status().ready ?? true, overrides.warmUpMs ?? 0) };
  const ports = { ...listening, probes: probesPort };
  const ledgerOutput = overrides.ledgerOutput ?? noOutput;
  const ledger =
    overrides.ledger === false
      ? undefined
      : startLedger({ config, chain: own, state, store: signing?.store, status, metrics, output: ledgerOutput, log });
  log.info({ ports, node: config.node, signer: config.signer?.name }, 'gateway listening');

  const stop = async () => {
    log.info('stopping: moving clients to other gateways');
    probes.drain();
    clearInterval(watchNode);
    dns.stop();
    await door.drain();
    await ledger?.stop();
    await signing?.stop();
    watcher.close();
    issuers.close();
    await ops.close();
    await probes.close();
    await tracing?.close();
    await closeForwarding();
    log.info('stopped');
  };
  return { ports, metrics, stop };
}

interface Signing {
  signer: Signer;
  audit: AuditSource;
  dump: DumpSource;
  keyOpening: KeyOpening | undefined;
  store: Store;
  tickets: Tickets;
  disabled: DisabledUsers | undefined;
  routes: RestRoute[];
  selfTests(all: boolean): Promise<SelfTests>;
  status(): SignerStatus;
  stop(): Promise<void>;
}

async function startSigner(
  config: DoorConfig,
  { nodes, privates, state }: Forwarding,
  metrics: Metrics,
  log: Logger,
  overrides: DoorOverrides,
): Promise<Signing> {
  const signerConfig = config.signer!;
  const store = overrides.store ?? openStore(signerConfig.database, log);
  const pinKey = pinMemoryKey(signerConfig.database);
  // Called only after a token login, by which time `signer` is initialized.
  const testEntry: TestEntry = ({ address, id }) =>
    beginSelfTest(signer.context.audit, { address, keyId: id }, 'health check of the token', HEALTH_CHECKS);
  const pins = new SharedPinMemory(store, pinKey);
  const testKeyIds = healthCheckKeyIds(signerConfig.accounts);
  const keys = signerConfig.accounts.map(({ keyId, address }) => ({ id: keyId, address }));
  const hsm =
    overrides.hsm ??
    (await startHsm(defined(signerConfig.hsm), log, overrides.hsmTuning, { pins, testEntry, keys, testKeyIds }));
  // The service PIN comes only from its file. After correcting it on the token, an administrator restarts a gateway.
  const servicePins = new SharedPinMemory(store, pinKey, SERVICE_PIN_SECONDS);
  const service =
    signerConfig.service && (await startService(signerConfig.service, metrics, log, { pins: servicePins, testEntry }));
  const policies = followPolicies(signerConfig.policiesFile, metrics, log);
  const history = policies && new PolicyHistory(store, config.node.organization, policies.file);
  history?.start();
  const account = accountOf(hsm);
  let credentials: Credentials | undefined;
  const signer = new Signer({
    config: signerConfig,
    chainConfig: config.chain,
    // Replicas of a signer Deployment share one configuration, so each is named after its pod.
    ...(config.node.role === 'Signer' ? { node: hostname(), replicaOf: config.node.name } : { node: config.node.name }),
    organization: config.node.organization,
    hsm,
    store,
    chain: nodes,
    privates,
    state,
    log,
    ...(overrides.repair === undefined ? {} : { repair: overrides.repair }),
    ...(overrides.checkpoints === undefined ? {} : { checkpoints: overrides.checkpoints }),
    ...(service === undefined ? {} : { checkpointKey: service.key }),
    onAudit: {
      entries: (entries) => metrics.auditEntries(entries.map(({ purpose }) => purpose.kind)),
      checkpoint: (seconds) => metrics.auditCheckpoint(seconds),
      failure: (what) => metrics.auditFailure(what),
    },
    policies: policies?.engine,
    authorizers: account === undefined ? [] : [{ authorize: (caller) => credentials!.access.authorize(caller) }],
    onRefusal: (rule) => metrics.policyRefusal(rule),
    onSignature: (purpose, seconds, ok) => metrics.signature(purpose, seconds, ok),
    onReport: (account, report) => metrics.report(account.address, report),
    onForeign: (address, count) => metrics.foreign(address, count),
  });
  const usable = () => hsm.ready() || hsm.idle?.() === true;
  metrics.gauge('quorum_signer_hsm_ready', '1 if the HSM can sign for an open session.', () => (usable() ? 1 : 0));
  const failing = new Set(['PIN_INCORRECT', 'PIN_LOCKED', 'PIN_UNREADABLE', 'TOKEN_NOT_FOUND', 'MODULE_NOT_LOADED']);
  metrics.gauge(
    'quorum_signer_hsm_login_failing',
    '1 if login to the token fails because of the PIN, the token or the module.',
    () => (failing.has(hsm.lastError()?.code ?? '') ? 1 : 0),
  );
  metrics.gauge('quorum_signer_logged_in', '1 while the account token is logged in.', () => (hsm.ready() ? 1 : 0));
  metrics.gauge('quorum_signer_database_up', '1 if the database is reachable.', () => (store.ready() ? 1 : 0));
  if (account !== undefined) {
    const { audit } = signer.context;
    credentials = openCredentials({
      node: { ...config.node, name: signer.context.node },
      signer: signerConfig,
      store,
      hsm: account,
      audit,
      metrics,
      log,
    });
  }
  const publicKeys = () =>
    [...checkpointKeys(hsm.keys(), signer.context.accounts.all()), ...(service?.hsm.keys() ?? [])].map(
      ({ publicKey }) => publicKey,
    );
  const auditCheck = new AuditCheck({ store, publicKeys, registry: metrics.registry, log });
  auditCheck.start();
  const key = service?.key ?? accountCheckpointKey(hsm, signer.context.accounts.all()[0]!);
  const { chained } = overrides;
  const sealer = chained && new LogSealer({ chained, key, audit: signer.context.audit, store, log });
  sealer?.start();
  signer.start();
  const separation =
    service &&
    new SeparationWatch({
      service: service.hsm,
      accounts: signer.context.accounts.all(),
      audit: signer.context.audit,
      log,
    });
  separation?.start();
  const stop = async () => {
    credentials?.stop();
    separation?.stop();
    tickets.stop();
    history?.stop();
    policies?.file.close();
    await Promise.all([auditCheck.stop(), sealer?.stop()]);
    await signer.stop();
    await Promise.all([hsm.stop(), service?.hsm.stop()]);
    await store.close();
  };
  const keyOpening =
    service &&
    new KeyOpening({
      organization: config.node.organization,
      tokenLabel: signerConfig.service!.hsm.tokenLabel,
      hsm: service.hsm,
      audit: signer.context.audit,
      registry: metrics.registry,
      log,
    });
  const audit: AuditSource = (write, options: ExportOptions) => exportAudit(store, write, options);
  const dump: DumpSource = (write) => dumpStore(store, write);
  const reports = service === undefined ? [] : reportRoutes(signer.context, config.node.organization, service.key);
  const tickets = new Tickets(store, config.node.organization);
  tickets.start();
  const more = [...(credentials?.routes ?? []), ...ticketRoutes(tickets), ...reports, ...routesOfLedger(config, store)];
  const routes = signerRoutes(signer.context, more).map((route) => credentials?.guard(route) ?? route);
  const { database } = signerConfig;
  const replication = database.kind === 'postgres' ? new ReplicationWatch(store, overrides.replicationMs) : undefined;
  const status = () =>
    withObserved(withPolicies(signer.status(), policies?.file), {
      hsm,
      database,
      replication,
      separation: separation?.latest(),
    });
  const { organization } = config.node;
  const written = chained && { log: chained, folder: tmpdir() };
  const selfTests = (all: boolean) =>
    runSelfTests(
      { organization, queries: store, chain: nodes, key: service?.key, audit: signer.context.audit, written },
      all,
    );
  return {
    signer,
    audit,
    dump,
    keyOpening,
    store,
    tickets,
    disabled: credentials?.disabled,
    routes,
    selfTests,
    status,
    stop,
  };
}

/** Starts the second HSM process, for the service token, which needs no user session. */
async function startService(
  { hsm: options, keyId }: NonNullable<SignerConfig['service']>,
  metrics: Metrics,
  log: Logger,
  records: HsmRecords,
): Promise<{ hsm: ServiceHsm; key: CheckpointKey }> {
  // Allows a login while the database is down. The account token needs no equivalent: its sessions are in the database.
  const goodPin = new GoodPin(join(tmpdir(), `service-pin-${encodeURIComponent(options.tokenSerial)}`));
  const hsm = await startHsm(
    defined(options),
    log.child({ token: 'service' }),
    {},
    { ...records, goodPin, testKeyIds: [keyId] },
  );
  const help = '1 if the service token can sign audit log checkpoints.';
  metrics.gauge('quorum_signer_service_hsm_ready', help, () => (hsm.ready() ? 1 : 0));
  return { hsm, key: serviceCheckpointKey(hsm, keyId) };
}

/** Drops undefined fields, as the HSM client's options require. */
function defined(options: SignerConfig['hsm']): HsmOptions {
  return Object.fromEntries(
    Object.entries(options).filter(([, value]) => value !== undefined),
  ) as unknown as HsmOptions;
}

/** Returns the HSM client if users unlock it with credentials. Only test stand-ins lack that. */
function accountOf(hsm: HsmClient): AccountHsm | undefined {
  return 'credential' in hsm ? (hsm as AccountHsm) : undefined;
}

function followPolicies(
  path: string | undefined,
  metrics: Metrics,
  log: Logger,
): { file: PolicyFile; engine: PolicyEngine } | undefined {
  if (path === undefined) return undefined;
  const file = new PolicyFile(path, log);
  metrics.policies(
    () => file.status(),
    () => file.failures(),
  );
  return { file, engine: new PolicyEngine(() => file.snapshot()) };
}

/** Adds the policy status. A signer without loaded policies signs nothing, so it is not ready. */
function withPolicies(status: SignerStatus, file: PolicyFile | undefined): SignerStatus {
  if (file === undefined) return status;
  const policies = file.status();
  if (policies.hash !== undefined) return { ...status, policies };
  return { ...status, policies, ready: false, lastError: policies.error ?? 'no policies are loaded' };
}

/** `door --config F`: runs until SIGTERM or SIGINT. */
export async function runDoor(configFile: string): Promise<void> {
  const config = readDoorConfig(configFile);
  const { consortium, organization, name, role } = config.node;
  const writer = [consortium, organization, role === 'Signer' ? hostname() : name, Date.now().toString(36)].join('/');
  const chained = new ChainedLog(process.stdout, writer, CANARY);
  const log = createLogger(config.logging.level, 'door', chained);
  // In a node's pod SIGTERM comes after geth has exited, and waiting then would keep a validator out of consensus.
  // There geth's preStop hook has waited for the endpoint's removal.
  const drain = { ...defaultDrainTimes, minMs: config.upstream === null ? ENDPOINT_REMOVAL_MS : 0, quietMs: QUIET_MS };
  const door = await startDoor(config, log, { chained, ledgerOutput: chained.output, drain, warmUpMs: WARM_UP_MS });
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
  await door.stop();
  clearTimeout(forced);
}
