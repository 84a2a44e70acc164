import { hostname, tmpdir } from 'node:os';
import type { SelfTests } from '@quorum-operator/common/contracts/evidence.ts';
import type { GatewayConfig, SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import type { ChainedLog } from '@quorum-operator/common/formats/logs/chain.ts';
import type { Logger } from 'pino';
import type { Forwarding } from '../adapters/geth/forward/open.ts';
import type { AccountHsm } from '../adapters/hsm/types.ts';
import type { Store } from '../adapters/store/store.ts';
import type { Metrics } from '../base/metrics.ts';
import type { RestRoute } from '../base/rest-route.ts';
import { checkpointKeys } from '../features/accounts/imported.ts';
import { ApprovalMetrics } from '../features/approvals/metrics.ts';
import { AuditCheck } from '../features/audit/audit-check.ts';
import { accountCheckpointKey, type CheckpointOptions } from '../features/audit/checkpoints.ts';
import { exportAudit } from '../features/audit/export.ts';
import type { AuditLog } from '../features/audit/log.ts';
import { LogSealer } from '../features/audit/log-sealer.ts';
import { dumpStore, loadStore } from '../features/backup/store-dump.ts';
import { ChainComparison } from '../features/database/compare.ts';
import { ReplicationWatch } from '../features/database/replication.ts';
import { SignerDatabase } from '../features/database/signer-database.ts';
import { PartyEvidence } from '../features/doubts/party-evidence.ts';
import { insertUserEvent } from '../features/events/users.ts';
import { ControlsWatch } from '../features/freezes/controls.ts';
import { tesseraStatesFile } from '../features/ledger/network-tesseras.ts';
import type { RepairOptions } from '../features/repair/context.ts';
import { keepingStops } from '../features/stops/route-guard.ts';
import { Tickets } from '../features/tickets/tickets.ts';
import { KeyOpening } from '../features/unsealing/opening.ts';
import { type Credentials, openCredentials } from '../features/users/open.ts';
import { SeparationWatch } from '../features/users/separation-watch.ts';
import type { StoredDisabledUsers } from '../features/users/stored-disabled-users.ts';
import { runSelfTests } from '../server/evidence/self-tests.ts';
import type { FollowedIssuers } from '../server/gateway/followed-issuers.ts';
import type { AuditSource, DumpSource, DumpTarget } from '../server/ops/server.ts';
import { withObserved } from '../server/ops/signer-status.ts';
import { signerRoutes } from '../server/signer/routes.ts';
import { Signer } from '../server/signer/signer.ts';
import { GatewayConfiguration } from './gateway-configuration.ts';
import { accountOf, type HsmOverrides, registerAccountTokenMetrics, startTokens, type Tokens } from './gateway-hsm.ts';

export interface SignerOverrides extends HsmOverrides {
  /** Is used as it is, without a check of its identity. */
  store?: Store;
  repair?: RepairOptions;
  checkpoints?: CheckpointOptions;
  /** The process's hash-chained log. Its head is signed if the gateway has a signer. */
  chained?: ChainedLog;
  /** Unix time, in milliseconds, at which the pod got its configuration. A container that restarts has no newer one. */
  configuredAt?: number;
  replicationMs?: number;
}

export interface Signing {
  signer: Signer;
  audit: AuditSource;
  dump: DumpSource;
  load: DumpTarget | undefined;
  keyOpening: KeyOpening | undefined;
  store: Store;
  tickets: Tickets;
  disabled: StoredDisabledUsers | undefined;
  routes: RestRoute[];
  selfTests(all: boolean): Promise<SelfTests>;
  status(): SignerStatus;
  isOutdated(): boolean;
  /** Call it for each request by a user. */
  onClient(): void;
  stop(): Promise<void>;
}

interface SignerParts extends Tokens {
  config: GatewayConfig;
  signerConfig: SignerConfig;
  forwarding: Forwarding;
  database: SignerDatabase | undefined;
  store: Store;
  metrics: Metrics;
  log: Logger;
  overrides: SignerOverrides;
}

export async function startSigner(
  config: GatewayConfig,
  forwarding: Forwarding,
  canServe: () => Promise<boolean>,
  issuers: FollowedIssuers,
  metrics: Metrics,
  log: Logger,
  overrides: SignerOverrides,
): Promise<Signing> {
  const signerConfig = config.signer!;
  const { organization } = config.node;
  const database = overrides.store === undefined ? new SignerDatabase(signerConfig, log) : undefined;
  const configuration = new GatewayConfiguration(config, metrics, log);
  let account: AccountHsm | undefined;
  if (database) {
    database.canServe = canServe;
    database.beforeUse = (queries) => {
      account?.forget();
      return configuration.enforcement.read(queries);
    };
  }
  const store = overrides.store ?? database!.store;
  const { beforeComparison = store, forBackup = store } = database ?? {};
  // `signer` and `credentials` are created below, before the first call of the callbacks that use them.
  const audit = (): AuditLog => signer.context.audit;
  const { hsm, service } = await startTokens(signerConfig, { store: beforeComparison, audit, metrics, log }, overrides);
  account = accountOf(hsm);
  const parts: SignerParts = {
    config,
    signerConfig,
    forwarding,
    database,
    store,
    hsm,
    service,
    metrics,
    log,
    overrides,
  };
  const signer: Signer = createSigner(parts, configuration, () => credentials);
  registerAccountTokenMetrics(hsm, metrics);
  metrics.gauge('quorum_signer_database_up', '1 if the database is reachable.', () => (store.ready() ? 1 : 0));
  const credentials = startCredentials(parts, signer);
  const auditing = startAuditing(parts, signer);
  signer.start();
  const comparison = database && new ChainComparison(database, signer.context);
  comparison?.start();
  const accounts = signer.context.accounts.all();
  const separation = service && new SeparationWatch({ service: service.hsm, accounts, audit: audit(), log });
  separation?.start();
  const controls = new ControlsWatch(store, accounts, metrics.registry);
  const approvalMetrics = new ApprovalMetrics(store, () => signer.accounts.known(), metrics.registry);
  const keyOpening = createKeyOpening(parts, signer);
  const tickets = new Tickets(store, organization);
  tickets.start();
  const routes = signerRoutes({
    context: signer.context,
    tickets,
    changes: configuration.start(signer.context, issuers, overrides.configuredAt),
    users: credentials?.services,
    reportKey: service?.key,
    hasLedger: config.ledger.enabled,
  });
  const written = overrides.chained && { log: overrides.chained, folder: tmpdir() };
  const demanded = (): Store => {
    database?.demand('cluster');
    return forBackup;
  };
  return {
    signer,
    audit: (write, options) => exportAudit(demanded(), write, options),
    dump: (write) => dumpStore(demanded(), write),
    load: database && ((lines, closed) => loadStore(database, lines, closed)),
    keyOpening,
    store,
    tickets,
    disabled: credentials?.disabled,
    routes: routes.map((route) => keepingStops(credentials?.guard(route) ?? route, signer)),
    selfTests: (all) =>
      runSelfTests(
        { organization, queries: store, chain: forwarding.nodes, key: service?.key, audit: audit(), written },
        all,
      ),
    status: statusReader(parts, signer, configuration, separation, controls),
    isOutdated: () => database?.isOutdated() === true,
    onClient: () => database?.demand('client'),
    async stop() {
      credentials?.stop();
      separation?.stop();
      tickets.stop();
      controls.stop();
      approvalMetrics.stop();
      await configuration.stop();
      await comparison?.stop();
      await auditing.stop();
      await signer.stop();
      await Promise.all([hsm.stop(), service?.hsm.stop()]);
      await store.close();
    },
  };
}

function createSigner(
  { config, signerConfig, forwarding, database, store, hsm, service, metrics, log, overrides }: SignerParts,
  configuration: GatewayConfiguration,
  credentials: () => Credentials | undefined,
): Signer {
  const { policies, enforcement } = configuration;
  const { nodes, privates, state } = forwarding;
  return new Signer({
    config: signerConfig,
    chainConfig: config.chain,
    // Replicas of a signer Deployment share one configuration, so each is named after its pod.
    ...(config.node.role === 'Signer' ? { node: hostname(), replicaOf: config.node.name } : { node: config.node.name }),
    organization: config.node.organization,
    hsm,
    store,
    isValidator: config.node.role === 'Validator',
    auditStore: database?.beforeComparison,
    isOutdated: () => database?.isOutdated() === true,
    chain: nodes,
    privates,
    state,
    partyEvidence: new PartyEvidence({ store, state, privates, tesserasFile: tesseraStatesFile(config) }),
    log,
    ...(overrides.repair === undefined ? {} : { repair: overrides.repair }),
    ...(overrides.checkpoints === undefined ? {} : { checkpoints: overrides.checkpoints }),
    ...(service === undefined ? {} : { checkpointKey: service.key }),
    onAudit: {
      entries: (entries) => metrics.auditEntries(entries.map(({ purpose }) => purpose.kind)),
      checkpoint: (seconds) => metrics.auditCheckpoint(seconds),
      failure: (kind) => metrics.auditFailure(kind),
    },
    policies,
    assertPolicies: () => configuration.assertCurrent(),
    assertMaySign: (account) => enforcement.assertMaySign(account),
    rulesSource: enforcement,
    onRestored: () => Promise.all([enforcement.read(store), credentials()?.refresh()]),
    authorizers:
      accountOf(hsm) === undefined
        ? []
        : [
            {
              authorize: (caller) => credentials()!.access.authorize(caller),
              recheckOf: (caller) => credentials()!.access.recheckOf(caller),
              holdLogin: (caller, milliseconds) => credentials()!.access.holdLogin(caller, milliseconds),
            },
          ],
    onRefusal: (rule) => metrics.policyRefusal(rule),
    onSignature: (purpose, seconds, ok) => metrics.signature(purpose, seconds, ok),
    onReport: (account, report) => metrics.report(account.address, report),
    onForeign: (address, count) => metrics.foreign(address, count),
  });
}

function startCredentials(
  { config, signerConfig, database, store, hsm, metrics, log }: SignerParts,
  { context }: Signer,
): Credentials | undefined {
  const account = accountOf(hsm);
  if (account === undefined) return undefined;
  const node = { ...config.node, name: context.node };
  return openCredentials({
    ...{ node, signer: signerConfig, store, hsm: account, audit: context.audit, metrics, log },
    readStore: database?.forBackup,
    onEntry: (queries, entry) => insertUserEvent(queries, entry, context.accounts.all()[0]!.address),
  });
}

function startAuditing(
  { store, hsm, service, metrics, log, overrides: { chained } }: SignerParts,
  { context: { accounts, audit } }: Signer,
): { stop(): Promise<unknown> } {
  const publicKeys = () =>
    [...checkpointKeys(hsm.keys(), accounts.all()), ...(service?.hsm.keys() ?? [])].map(({ publicKey }) => publicKey);
  const auditCheck = new AuditCheck({ store, publicKeys, own: audit.own, registry: metrics.registry, log });
  auditCheck.start();
  const key = service?.key ?? accountCheckpointKey(hsm, accounts.all()[0]!);
  const sealer = chained && new LogSealer({ chained, key, audit, store, log });
  sealer?.start();
  return { stop: () => Promise.all([auditCheck.stop(), sealer?.stop()]) };
}

function createKeyOpening(
  { config, signerConfig, database, service, metrics, log }: SignerParts,
  { context }: Signer,
): KeyOpening | undefined {
  if (service === undefined) return undefined;
  return new KeyOpening({
    organization: config.node.organization,
    tokenLabel: signerConfig.service!.hsm.tokenLabel,
    hsm: service.hsm,
    audit: {
      write: (entry) => {
        // The node cannot start before its Tessera.
        database?.demand('cluster');
        return context.audit.write(entry);
      },
    },
    registry: metrics.registry,
    log,
  });
}

function statusReader(
  { signerConfig: { database }, database: signerDatabase, store, hsm, overrides }: SignerParts,
  signer: Signer,
  configuration: GatewayConfiguration,
  separation: SeparationWatch | undefined,
  controls: ControlsWatch,
): () => SignerStatus {
  const replication = database.kind === 'postgres' ? new ReplicationWatch(store, overrides.replicationMs) : undefined;
  return () =>
    withObserved(
      { ...configuration.addTo(signer.status()), controls: controls.latest(), fence: signerDatabase?.fence() },
      {
        hsm,
        database,
        identity: signerDatabase?.identity(),
        isUncompared: signerDatabase?.uncompared() !== undefined,
        replication,
        separation: separation?.latest(),
      },
    );
}
