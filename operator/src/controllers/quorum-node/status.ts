import { reportsServing } from '@quorum-operator/common/api/hibernation.ts';
import { declaredNetworkId } from '@quorum-operator/common/api/network-id.ts';
import type { QuorumNode, QuorumNodeStatus } from '@quorum-operator/common/api/quorum-node.ts';
import { isRestartRequested } from '@quorum-operator/common/api/restart-request.ts';
import { enodeUrl } from '@quorum-operator/common/ethereum/node-key.ts';
import { timestamp } from '../../base/timestamp.ts';
import { freshBlockLimit } from '../../domain/consensus/block-age.ts';
import { networkIdOf } from '../../domain/consensus/network-id.ts';
import { withIssuerKeysCondition } from '../../domain/gateway/issuer-status.ts';
import { withExposedCondition } from '../../domain/gateway-exposure/status.ts';
import { certificatesValid } from '../../domain/pki/condition.ts';
import { certificateStatuses } from '../../domain/pki/status.ts';
import { type Reason, reasons } from '../../domain/reasons/quorum-node.ts';
import { withRisks } from '../../domain/retention/risks.ts';
import type { Rollout } from '../../domain/rollout/rules.ts';
import { blameDns, type DnsCondition, dnsCondition } from '../../domain/workload/networking/dns.ts';
import { withClassCondition } from '../../domain/workload/networking/external-service.ts';
import { crashOf } from '../../domain/workload/pod-status/crash.ts';
import { podIsReady, podProblem, runningImage } from '../../domain/workload/pod-status/pod.ts';
import { withSettingWarnings } from '../../domain/workload/sizing/setting-warnings.ts';
import {
  isTrue,
  type NewCondition,
  readyFrom,
  removeCondition,
  setCondition,
  type Verdict,
} from '../../runtime/conditions.ts';
import { headline } from '../../runtime/finding.ts';
import { type Finding, requestedGenesis } from './decide.ts';
import { externalEndpoint } from './exposure.ts';
import {
  absentGenesisValidators,
  expectedPeers,
  freshness,
  isFresh,
  proposesNothing,
  rejectedBlocks,
  wrongNetworkId,
} from './health.ts';
import { integrityConditions } from './health-integrity.ts';
import type { NodeObservation } from './observation.ts';
import {
  loadingVerdict,
  noPeersHint,
  PERMISSIONING_ACTIVE,
  permissioningCondition,
  refusalVerdict,
} from './permissioning.ts';
import { matchesRemnants, risksOf } from './retention.ts';
import { rolloutRecord } from './rollout/record.ts';
import { startedAt } from './rollout/stops.ts';
import { sealingHeld } from './sealing-hold.ts';
import { settingWarnings } from './setting-warnings.ts';

/** Minimum interval between updates of `status.lastBlock`. Fast-changing values belong in metrics. */
export const LAST_BLOCK_SECONDS = 60;

const TESSERA_LOST = 112;

export const SUSPENDED: Verdict = {
  kind: 'suspended',
  reason: reasons.Suspended,
  message: 'Reconciliation is paused because spec.suspend is true. The node keeps running. Remove the field to resume.',
};

export const VOTE_AFTER_WAKING: Verdict = {
  kind: 'progressing',
  reason: reasons.Hibernating,
  message: 'The validator is voted out when its Consortium wakes. Set spec.hibernate of the Consortium to false.',
};

/** Updates only the readiness of the stored status. */
export function unobservedStatus(node: QuorumNode, result: Verdict, now: Date): QuorumNodeStatus {
  const previous = { ...node.status, conditions: node.status?.conditions ?? [] };
  return { ...node.status, ...readyFrom(previous, result, node.metadata.generation ?? 0, now) };
}

export function verdict(observation: NodeObservation, findings: readonly Finding[], rollout: Rollout): Verdict {
  const first = headline(findings);
  if (first) {
    const kept =
      observation.statefulSet && first.blocks !== 'start' ? ' The running node keeps its last configuration.' : '';
    const kind = first.kind === 'stalled' ? 'stalled' : 'progressing';
    return { kind, reason: first.reason, message: first.message + kept };
  }
  if (rollout.kind === 'failed') {
    const reason = rollout.rolledBack ? reasons.RolledBack : reasons.RolloutFailed;
    const lost =
      rollout.rolledBack && !observation.statefulSet
        ? ' The StatefulSet with the previous configuration was deleted. Correct the spec to recreate it.'
        : '';
    const cause = wrongNetworkId(observation);
    if (cause) return { kind: 'stalled', reason: reasons.NetworkIdMismatch, message: cause };
    return { kind: 'stalled', reason, message: rollout.message + lost };
  }
  if (observation.heldFor) {
    const message = `geth is stopped until TesseraNode ${observation.heldFor.name} has restarted, because it exits when Tessera is unavailable.`;
    return progressing(reasons.TesseraNotReady, message);
  }
  // geth needs DNS only to reach Tessera.
  const pod = podVerdict(observation);
  const needsDns = observation.node.spec.tesseraRef !== undefined && pod?.kind === 'failing';
  const restart = rolloutVerdict(rollout, isRestartRequested(observation.node, observation.pod));
  return (
    (needsDns ? blameDns(pod, dnsOf(observation)) : pod) ??
    unreadableVerdict(observation, restart) ??
    gatewayVerdict(observation) ??
    restart ??
    serving(observation)
  );
}

function dnsOf({ node, pod, gateway }: NodeObservation): DnsCondition[] {
  return dnsCondition(node.status?.conditions, pod ? [{ pod: pod.metadata.name, dns: gateway?.status?.dns }] : []);
}

const progressing = (reason: Reason, message: string): Verdict => ({ kind: 'progressing', reason, message });
const failing = (reason: Reason, message: string): Verdict => ({ kind: 'failing', reason, message });

function podVerdict({ node, pod, gateway }: NodeObservation): Verdict | undefined {
  if (!pod) return progressing(reasons.PodStarting, `Pod ${node.metadata.name}-0 is being created.`);
  if (pod.metadata.deletionTimestamp) {
    return progressing(
      reasons.RolloutUnderway,
      `Pod ${pod.metadata.name} is stopping. geth has up to three minutes to save its state.`,
    );
  }
  const problem = podProblem(pod);
  if (problem?.kind === 'unschedulable') {
    return failing(reasons.PodUnschedulable, `Pod ${pod.metadata.name} cannot be scheduled: ${problem.message}`);
  }
  const crash = crashOf(pod, gateway?.status ? { door: true, geth: gateway.status.reachable } : {});
  const fault = problem ?? (crash?.repeats ? crash : undefined);
  if (fault?.container === 'geth' && fault.exitCode === TESSERA_LOST) {
    return failing(
      reasons.TransactionManagerLost,
      `geth exited with code 112 because Tessera did not answer. Check TesseraNode ${node.spec.tesseraRef?.name ?? ''}.`,
    );
  }
  if (fault) return failing(reasons.ContainerFailing, `Pod ${pod.metadata.name}, ${fault.message}`);
  return crash && progressing(reasons.PodStarting, `Pod ${pod.metadata.name}, ${crash.message}`);
}

/** Only a new pod ends this state, so the message includes what its restart waits for. */
function unreadableVerdict({ gateway }: NodeObservation, restart: Verdict | undefined): Verdict | undefined {
  if (!gateway?.unreadable) return undefined;
  const problem = `${gateway.error}.`;
  return restart
    ? progressing(reasons.StatusUnreadable, `${restart.message} ${problem}`)
    : failing(reasons.StatusUnreadable, problem);
}

function gatewayVerdict(observation: NodeObservation): Verdict | undefined {
  const { pod, gateway, consortium } = observation;
  const status = gateway?.status;
  if (!status) {
    if (!podIsReady(pod!)) return progressing(reasons.PodStarting, `Pod ${pod!.metadata.name} is starting.`);
    return progressing(reasons.DoorUnreachable, gateway?.error ?? 'The gateway has not been queried yet.');
  }
  if (!status.reachable) {
    return progressing(
      reasons.NodeUnreachable,
      `The gateway cannot reach geth: ${status.upstreamError ?? 'no reason given'}.`,
    );
  }
  if (status.peers === undefined || freshness(observation) === undefined) {
    const missing = status.peers === undefined ? 'peers' : 'latest block';
    return progressing(reasons.NodeUnreachable, `geth did not report its ${missing} to the gateway.`);
  }
  const expected = expectedPeers(observation).length;
  const wrongId = wrongNetworkId(observation);
  if (wrongId) return failing(reasons.NetworkIdMismatch, wrongId);
  const absent = absentGenesisValidators(observation);
  if (absent) return failing(reasons.GenesisValidatorsAbsent, absent);
  const rejected = rejectedBlocks(observation);
  if (rejected) return failing(reasons.BlocksRejected, rejected);
  const held = sealingHeld(observation);
  if (held) return held;
  if (expected > 0 && status.peers === 0) {
    // Without a node that receives blocks, nothing in this cluster shows which ID the peers use.
    const isUnproved = consortium !== undefined && consortium.status?.networkId === undefined;
    const hint =
      isUnproved &&
      (consortium.spec.genesis.import ||
        consortium.spec.networkId !== undefined ||
        consortium.spec.organizations.some(({ hosted }) => !hosted))
        ? ` Peers reject a node with a different network ID. This node uses ${networkIdOf(pod) ?? declaredNetworkId(consortium)} (spec.networkId of the Consortium).`
        : '';
    return (
      refusalVerdict(observation) ??
      progressing(
        reasons.NoPeers,
        `None of the ${expected} other nodes in the member directory is connected.${hint}${noPeersHint(observation)}`,
      )
    );
  }
  const loading = loadingVerdict(observation);
  if (loading) return loading;
  if (!isFresh(observation)) {
    const limit = consortium ? freshBlockLimit(consortium, status.blockNumber) : 0;
    return progressing(
      reasons.BlocksStale,
      // Leave the block's age out, or the message would change and cause a write on every reconcile.
      `The latest block, ${status.blockNumber ?? 'none'}, is older than ${limit} s. Either the network is not producing blocks or this node is not syncing.`,
    );
  }
  if (proposesNothing(observation)) {
    return progressing(
      reasons.NotProposing,
      'This validator is in the validator set but is not proposing blocks, so the network tolerates one failure fewer.',
    );
  }
  if (observation.lastStop?.headVerified === false) {
    const { block, graceful } = observation.lastStop;
    const cause = graceful === undefined ? "geth's last exit was not observed" : 'geth did not shut down cleanly';
    return progressing(
      reasons.HeadUnverified,
      `${graceful ? 'The node may have lost blocks in a restart' : cause}. The node becomes Ready once it has reached block ${block}, can read the state of its head block, and agrees with the other nodes on that block.`,
    );
  }
  if (!podIsReady(pod!)) return progressing(reasons.PodStarting, `Pod ${pod!.metadata.name} is not Ready yet.`);
  return undefined;
}

/** A node that waits for its restart still serves, but is not Ready because it does not match its spec. */
function rolloutVerdict(rollout: Rollout, isRequested: boolean): Verdict | undefined {
  const state = isRequested ? 'The pod has a restart request' : 'The pod still runs the previous configuration';
  if (rollout.kind === 'wait' && rollout.drain) return undefined;
  if (rollout.kind === 'wait' && rollout.paused)
    return progressing(reasons.RolloutPaused, `${state}: ${rollout.message}`);
  if (rollout.kind === 'wait')
    return progressing(reasons.RolloutWaiting, `${state} and is waiting to restart: ${rollout.message}`);
  if (rollout.kind === 'restart')
    return progressing(reasons.RolloutUnderway, `The pod is being replaced: ${rollout.why}.`);
  if (rollout.kind !== 'underway') return undefined;
  return progressing(reasons.RolloutUnderway, rollout.message ?? 'The pod is being replaced.');
}

function serving({ node, gateway }: NodeObservation): Verdict {
  const peers = gateway?.status?.peers ?? 0;
  return {
    kind: 'ready',
    reason: reasons.Serving,
    message: `${node.spec.role} is running with ${peers} ${peers === 1 ? 'peer' : 'peers'}.`,
  };
}

/**
 * @param serves the verdict without the vote, so that a node waiting to be voted in still completes its rollout
 * @param rejected whether the API server rejected a write for the node
 */
export function status(
  observation: NodeObservation,
  result: Verdict,
  now: Date,
  decision: Rollout = { kind: 'none' },
  serves: Verdict = result,
  rejected = false,
): QuorumNodeStatus {
  const { node, peerService, gateway, pod } = observation;
  const identity = matchesRemnants(observation) ? undefined : observation.identity;
  const generation = node.metadata.generation ?? 0;
  const previous = node.status;
  const address = peerService?.spec?.clusterIP;
  const external = externalEndpoint(observation);
  const observed = gateway?.status?.reachable ? gateway.status : undefined;
  let conditions = previous?.conditions ?? [];
  for (const condition of [
    ...domainConditions(observation),
    ...integrityConditions(observation.integrity ?? {}),
    ...certificateCondition(observation, now),
    ...dataCondition(observation),
    ...dnsOf(observation),
  ]) {
    conditions = setCondition(conditions, { ...condition, observedGeneration: generation }, now);
  }
  const permissioning = permissioningCondition(observation);
  conditions = permissioning
    ? setCondition(conditions, { ...permissioning, observedGeneration: generation }, now)
    : removeCondition(conditions, PERMISSIONING_ACTIVE);
  const service = { settings: node.spec.exposure, live: observation.externalService };
  conditions = withClassCondition(conditions, service, generation, now);
  conditions = withExposedCondition(conditions, observation.exposure, generation, now);
  conditions = withIssuerKeysCondition(conditions, observation.issuers, generation, now);
  conditions = withSettingWarnings(conditions, settingWarnings(observation), generation, now);
  conditions = withRisks(conditions, risksOf(observation), generation, now);
  const readiness = readyFrom({ ...previous, conditions }, result, generation, now);
  const running = runningImage(pod, 'geth');
  return {
    ...readiness,
    ...certificateStatuses(observation.certificates, previous?.certificates, observation.exposure?.given),
    ...defined({
      // Keep the recorded address, which is how a lost key is detected.
      address: previous?.address ?? identity?.address,
      nodeId: identity?.publicKey ?? previous?.nodeId,
      enode: identity && address ? enodeUrl(identity.publicKey, address) : previous?.enode,
      externalEnode:
        identity && external.kind === 'known' ? enodeUrl(identity.publicKey, external.host, external.port) : undefined,
      externalUrl: observation.exposure ? observation.exposure.url : previous?.externalUrl,
      peers: observed?.peers,
      consortiumGeneration: observation.consortium?.metadata.generation,
      networkId: (observed && networkIdOf(pod)) ?? previous?.networkId,
      validator: observed?.isValidator ?? previous?.validator,
      lastBlock: lastBlock(observation, result.kind === 'ready' && !rejected),
      image: running.image ?? previous?.image,
      digest: running.digest ?? previous?.digest,
      clientVersion: observed?.clientVersion ?? previous?.clientVersion,
      genesisHash: observed?.genesisHash ?? previous?.genesisHash,
      requestedGenesis: requestedGenesis(observation),
      configHash: configHash(observation),
      transitions: observation.integrity?.transitions ?? previous?.transitions,
      tenants: node.spec.tenants && (observation.integrity?.tenantUse ?? previous?.tenants),
      adoption: adoptionRecord(observation),
      startedAt: (observation.pod && startedAt(observation.pod)) ?? previous?.startedAt,
      lastStop: observation.lastStop ?? previous?.lastStop,
      rollout: rolloutRecord(observation, decision, serves.kind === 'ready', now, rejected),
    }),
  };
}

/** The record is dropped while the data is validated again against a corrected genesis. */
function adoptionRecord({ node, adoption }: NodeObservation): QuorumNodeStatus['adoption'] {
  if (!adoption) return node.status?.adoption;
  return adoption.kind === 'fits' ? adoption.record : undefined;
}

/** Keeps the recorded hash until geth's configuration is checked again. It is cleared if the configuration differs. */
function configHash({ node, integrity }: NodeObservation): string | undefined {
  return integrity?.differences === undefined ? node.status?.configHash : integrity.configHash;
}

/** Absent until the namespace is prepared and the certificates are checked. */
function certificateCondition(
  { node, certificates, certificateProblem, exposure }: NodeObservation,
  now: Date,
): Domain[] {
  const known = node.status?.certificates;
  if (!certificates && !certificateProblem && !known) return [];
  return [
    certificatesValid({ owner: node, now, certificates, known, given: exposure?.given, problem: certificateProblem }),
  ];
}

/**
 * While blocks arrive, updated once a minute or when readiness changes. For a syncing or halted node it is always
 * current, so that users can compare heights.
 */
function lastBlock(observation: NodeObservation, ready: boolean): QuorumNodeStatus['lastBlock'] {
  const { node, gateway } = observation;
  const previous = node.status?.lastBlock;
  const observed = gateway?.status;
  if (observed?.blockNumber === undefined || observed.blockTime === undefined) return previous;
  const wasReady = isTrue(node.status?.conditions, 'Ready');
  const age = previous ? observed.blockTime - Date.parse(previous.time) / 1000 : Number.POSITIVE_INFINITY;
  if (previous && isFresh(observation) && ready === wasReady && age < LAST_BLOCK_SECONDS && age >= 0) return previous;
  return {
    number: observed.blockNumber,
    time: timestamp(new Date(observed.blockTime * 1000)),
  };
}

function dataCondition({ adoption }: NodeObservation): Domain[] {
  if (!adoption) return [];
  const type = 'DataAdopted';
  if (adoption.kind === 'fits')
    return [{ type, status: 'True', reason: reasons.DataAdopted, message: adoption.record.message }];
  const reason = { refused: reasons.DataRefused, used: reasons.DataInUse, checking: reasons.DataUnderProof };
  return [{ type, status: 'False', reason: reason[adoption.kind], message: adoption.message }];
}

type Domain = Omit<NewCondition, 'observedGeneration'>;

function domainConditions(observation: NodeObservation): Domain[] {
  const observed = observation.gateway?.status?.reachable ? observation.gateway.status : undefined;
  const conditions: Domain[] = [];
  const known = (type: string) =>
    (observation.node.status?.conditions ?? []).some((condition) => condition.type === type);
  // The rollout of other nodes reads this reason from condition Sealing.
  const isUnreadable = observation.gateway?.unreadable === true;
  const unobserved: [Reason, string] = isUnreadable
    ? [reasons.StatusUnreadable, "The operator cannot read the gateway's status."]
    : [reasons.NotObserved, 'The node is not responding.'];
  const add = (type: string, holds: boolean | undefined, yes: [Reason, string], no: [Reason, string]) => {
    if (holds === undefined && !known(type) && !isUnreadable) return;
    const [reason, message] = holds === undefined ? unobserved : holds ? yes : no;
    conditions.push({ type, status: holds === undefined ? 'Unknown' : holds ? 'True' : 'False', reason, message });
  };
  const expected = expectedPeers(observation).length;
  add(
    'PeersConnected',
    observed?.peers === undefined ? undefined : expected === 0 || observed.peers > 0,
    [
      reasons.Connected,
      expected === 0 ? 'No other node is known.' : `At least one of ${expected} other nodes is connected.`,
    ],
    [reasons.NoPeers, `None of ${expected} other nodes is connected.`],
  );
  add(
    'InValidatorSet',
    observed?.isValidator,
    [reasons.InSet, 'This node is in the validator set.'],
    [reasons.NotInSet, 'This node is not in the validator set.'],
  );
  add(
    'Sealing',
    freshness(observation) && !proposesNothing(observation),
    [reasons.RecentBlocks, 'New blocks are arriving.'],
    observed && isFresh(observation)
      ? [reasons.NotProposing, 'New blocks are arriving, but this validator is not proposing any.']
      : [reasons.BlocksStale, 'No new block has arrived within the expected time.'],
  );
  if (observation.node.spec.tesseraRef) {
    const tessera = observation.tessera;
    add(
      'TesseraReachable',
      reportsServing(tessera),
      [reasons.Reachable, `TesseraNode ${tessera?.metadata.name} is Ready.`],
      [
        tessera ? reasons.TesseraNotReady : reasons.TesseraNotFound,
        `TesseraNode ${observation.node.spec.tesseraRef.name} ${tessera ? 'is not Ready' : 'does not exist'}.`,
      ],
    );
  }
  return conditions;
}

function defined<T extends object>(fields: T): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}
