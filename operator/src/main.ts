import { readFile } from 'node:fs/promises';
import process from 'node:process';
import { HSMSIGNERS, QUORUMBACKUPS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { FIELD_MANAGER, LEASE_NAME } from '@quorum-operator/common/base/names.ts';
import { connect, type Fence, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Logger } from 'pino';
import { type OperatorConfig, readConfig } from './base/config.ts';
import { checkImages, checkInstallation } from './base/installation.ts';
import { createLogger } from './base/log.ts';
import { quorumBackupController } from './controllers/backup/controller.ts';
import { backupMetrics } from './controllers/backup/metrics.ts';
import { checklistController } from './controllers/checklist/controller.ts';
import { consortiumController } from './controllers/consortium/controller.ts';
import { RemoteValidatorVotes, validatorsController } from './controllers/consortium/voting/controller.ts';
import { hibernationController } from './controllers/hibernation/controller.ts';
import { hsmSignerController } from './controllers/hsm-signer/controller.ts';
import { issuersControllers } from './controllers/issuers/controller.ts';
import { protectionController } from './controllers/protection/controller.ts';
import { quorumNodeController } from './controllers/quorum-node/controller.ts';
import { recoveryController } from './controllers/quorum-node/recovery/controller.ts';
import { signerCheckController } from './controllers/signer-check/controller.ts';
import { tesseraNodeController } from './controllers/tessera-node/controller.ts';
import type { ControllerDeps } from './domain/deps.ts';
import { listForMetrics } from './domain/directory/accepted.ts';
import { GatewayClient } from './domain/gateway-client/client.ts';
import { operatorCredentials } from './domain/gateway-client/credentials.ts';
import { Informers } from './domain/informers.ts';
import { resourceMetrics } from './domain/monitoring/resource-metrics.ts';
import { volumeMetrics } from './domain/monitoring/volume-metrics.ts';
import { Preconditions } from './domain/preconditions.ts';
import { ConsortiumLock } from './domain/rollout/consortium-lock.ts';
import { PairedStops } from './domain/rollout/paired-stops.ts';
import { statusWriter } from './domain/status-writer.ts';
import { RemovalLock } from './domain/voting/removal-lock.ts';
import { Applier } from './runtime/apply.ts';
import { EventRecorder } from './runtime/events.ts';
import { serveHealth } from './runtime/health.ts';
import { LeaderElector } from './runtime/lease.ts';

/** Time for running reconciles to finish after SIGTERM. The pod's grace period is 30 s. */
const STOP_MS = 20_000;

function controllerDeps(
  client: KubeClient,
  config: OperatorConfig,
  log: Logger,
  fence: Fence | undefined,
): ControllerDeps {
  const now = () => client.clock.now();
  client.clock.onChange = (aheadSeconds) => {
    if (aheadSeconds === undefined) log.info("The clock matches the API server's again");
    else log.warn({ aheadSeconds }, "The clock differs from the API server's; using the API server's time");
  };
  const credentials = operatorCredentials(client, config.namespace, now);
  const informers = new Informers(client, { log });
  return {
    client,
    config,
    log,
    now,
    applier: new Applier(client, { fieldManager: FIELD_MANAGER, removeAdditions: true }),
    status: statusWriter(client, informers, config.leaderElection ? config.namespace : undefined),
    preconditions: new Preconditions(client, informers),
    events: new EventRecorder(client, { controller: 'quorum-operator.io/operator', instance: config.podName, log }),
    informers,
    gateways: new GatewayClient({ credentials, fence }),
  };
}

/** Aborts on the first SIGTERM or SIGINT. A second signal exits immediately. */
function stopSignal(log: Logger): AbortSignal {
  const stop = new AbortController();
  for (const name of ['SIGTERM', 'SIGINT'] as const) {
    process.on(name, () => {
      if (stop.signal.aborted) process.exit(1);
      log.info({ signal: name }, 'Stopping');
      stop.abort();
      setTimeout(() => {
        log.error('Timed out waiting for reconciles to finish');
        process.exit(1);
      }, STOP_MS).unref();
    });
  }
  return stop.signal;
}

/** Caches sync before leader election, so that a standby takes over immediately. Controllers run only on the leader. */
async function main(): Promise<void> {
  const config = readConfig(process.env, await readFile('/etc/resolv.conf', 'utf8').catch(() => ''));
  checkInstallation(process.env);
  const log = createLogger(config.logLevel);
  const signal = stopSignal(log);
  // A renewal has its own client, so that it does not queue behind thousands of lists when all watches expire at once.
  const leaseClient = connect({ userAgent: FIELD_MANAGER });
  const elector = new LeaderElector(leaseClient, {
    namespace: config.namespace,
    name: LEASE_NAME,
    log,
    onLost: () => process.exit(1),
  });
  const fence: Fence | undefined = config.leaderElection ? elector.fence.bind(elector) : undefined;
  const client = connect({ userAgent: FIELD_MANAGER, metrics: leaseClient.metrics, fence });
  await checkImages(process.env, client, log);
  client.metrics.collectProcessMetrics();
  const deps = controllerDeps(client, config, log, fence);
  const { informers } = deps;
  resourceMetrics(client.metrics.registry, {
    resources: () => [
      ...informers.consortiums.list(),
      ...listForMetrics(informers, QUORUMNODES),
      ...listForMetrics(informers, TESSERANODES),
      ...listForMetrics(informers, HSMSIGNERS),
      ...listForMetrics(informers, QUORUMBACKUPS),
    ],
    pods: () => informers.pods.list(),
  });
  volumeMetrics(client.metrics.registry, () => informers.pods.list());
  backupMetrics(client.metrics.registry, () => listForMetrics(informers, QUORUMBACKUPS));
  const lock = new ConsortiumLock(client, config.namespace, deps.now);
  const removals = new RemovalLock();
  const paired = new PairedStops(deps);
  const votes = new RemoteValidatorVotes(deps, removals);
  const controllers = [
    consortiumController(deps, votes),
    validatorsController(deps, votes),
    hsmSignerController(deps),
    signerCheckController(deps),
    tesseraNodeController(deps, paired),
    quorumNodeController(deps, lock, removals, paired),
    ...issuersControllers(deps),
    recoveryController(deps, lock),
    hibernationController(deps, lock),
    quorumBackupController(deps),
    checklistController(deps),
    protectionController(deps),
  ];
  const health = await serveHealth({
    healthPort: config.healthPort,
    metricsPort: config.metricsPort,
    registry: client.metrics.registry,
    alive: [
      {
        name: 'lease',
        check: () => (elector.isHealthy ? undefined : 'the renewal of the leader lease hangs'),
      },
    ],
    ready: [
      {
        name: 'caches',
        check: () => (informers.hasSynced ? undefined : `waiting for ${informers.waitingFor.join(', ')}`),
      },
    ],
  });
  informers.start(signal);
  log.info(
    { controllers: controllers.map(({ name }) => name), node: process.version, clusterDomain: config.clusterDomain },
    'The operator has started',
  );
  const leads = config.leaderElection ? await elector.acquire(signal) : true;
  if (leads) await Promise.all(controllers.map((controller) => controller.run(signal)));
  await deps.events.flush();
  if (config.leaderElection) await elector.release();
  await health.close();
  log.info('Stopped');
}

try {
  await main();
  process.exit(0);
} catch (error) {
  createLogger('info').fatal({ err: error }, error instanceof Error ? error.message : 'The operator failed');
  process.exit(1);
}
