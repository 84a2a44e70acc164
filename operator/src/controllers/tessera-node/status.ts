import type { TesseraNodeStatus } from '@quorum-operator/common/api/tessera-node.ts';
import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { certificatesValid } from '../../domain/pki/condition.ts';
import type { EnsuredCertificate } from '../../domain/pki/request.ts';
import { certificateStatuses } from '../../domain/pki/status.ts';
import type { UserCertificate } from '../../domain/pki/user-certificate.ts';
import { type Reason, reasons } from '../../domain/reasons/tessera-node.ts';
import { withRisks } from '../../domain/retention/risks.ts';
import type { KeyInUse } from '../../domain/tessera/gather-keys.ts';
import { generationOf } from '../../domain/tessera/key-names.ts';
import { peerUrl } from '../../domain/tessera/parent.ts';
import { blameDns, type DnsCondition, dnsCondition } from '../../domain/workload/networking/dns.ts';
import { withClassCondition } from '../../domain/workload/networking/external-service.ts';
import { type Crash, crashOf } from '../../domain/workload/pod-status/crash.ts';
import { type PodProblem, podIsReady, podProblem, runningImage } from '../../domain/workload/pod-status/pod.ts';
import {
  implausibleResources,
  implausibleSize,
  type SettingWarnings,
  withSettingWarnings,
} from '../../domain/workload/sizing/setting-warnings.ts';
import { getCondition, readyFrom, setCondition, type Verdict } from '../../runtime/conditions.ts';
import { headline } from '../../runtime/finding.ts';
import { surgeSince } from './build/stateful-set.ts';
import {
  databaseReachable,
  keysAvailable,
  observedPeers,
  peersReachable,
  servedCertificateExpired,
  sidecarReports,
  versionSupported,
} from './conditions.ts';
import { decideIdentity, identityVerdict } from './database-identity.ts';
import { pinnedPublicKey, removedKeys } from './decide-keys.ts';
import { remnantProblem } from './decide-remnants.ts';
import { externalEndpoint } from './exposure.ts';
import type { Finding } from './finding.ts';
import { keysInUse } from './lineage.ts';
import { nodesCaCertificate, nodesCaRecreatedMessage, nodesCaRotationMessage } from './nodes-ca.ts';
import type { TesseraObservation } from './observation.ts';
import { parentOf, peersOf } from './plan.ts';
import { nextBaseline } from './rollout/baseline.ts';
import type { Rollout } from './rollout/decide.ts';
import { drain } from './rollout/drain.ts';
import { startFailure } from './start-failure.ts';

const progressing = (reason: Reason, message: string): Verdict => ({ kind: 'progressing', reason, message });
const failing = (reason: Reason, message: string): Verdict => ({ kind: 'failing', reason, message });

export function verdict(observation: TesseraObservation, findings: readonly Finding[], rollout: Rollout): Verdict {
  const result = healthVerdict(observation, findings, rollout);
  const eviction = drain(observation);
  return eviction.kind === 'none' ? result : { ...result, message: `${result.message} ${eviction.message}` };
}

function healthVerdict(observation: TesseraObservation, findings: readonly Finding[], rollout: Rollout): Verdict {
  const first = headline(findings);
  if (first) {
    const kept =
      observation.statefulSet && first.blocks === 'template' ? ' The running pod keeps its last configuration.' : '';
    return {
      kind: first.kind === 'stalled' ? 'stalled' : 'progressing',
      reason: first.reason,
      message: first.message + kept,
    };
  }
  const restart = rolloutVerdict(rollout);
  const problem = identityVerdict(observation) ?? blameDns(podVerdict(observation), dnsOf(observation));
  return problem ?? notWritable(observation, restart) ?? restart ?? serving(observation);
}

function dnsOf(observation: TesseraObservation): DnsCondition[] {
  const reports = sidecarReports(observation).map(({ pod, status }) => ({ pod, dns: status.dns }));
  return dnsCondition(observation.tessera.status?.conditions, reports, observation.pods);
}

/** Only a successful write clears this verdict: a sidecar that does not respond is no sign of recovery. */
function notWritable(observation: TesseraObservation, restart: Verdict | undefined): Verdict | undefined {
  const { tessera, database } = observation;
  const states = sidecarReports(observation).map(({ status }) => status.database.state);
  const before = getCondition(tessera.status?.conditions, 'Ready');
  const unrefuted = before?.reason === reasons.DatabaseNotWritable && !states.includes('reachable');
  if (!states.includes('readOnly') && !unrefuted) return undefined;
  const remedy =
    database.kind === 'postgres'
      ? `Check whether the Postgres server ${database.host} is out of disk or read-only.`
      : 'If the volume is full, increase spec.storage.size.';
  const message = `The database cannot store new payloads, so private transactions from and to this Tessera fail. Existing payloads stay readable. ${remedy}`;
  return failing(reasons.DatabaseNotWritable, restart ? `${message} ${restart.message}` : message);
}

/** Returns the first problem with the pods. With two replicas, both must serve. */
function podVerdict(observation: TesseraObservation): Verdict | undefined {
  const { tessera, pods } = observation;
  if (pods.length === 0) return progressing(reasons.PodStarting, `Pod ${tessera.metadata.name}-0 is being created.`);
  for (const pod of pods) {
    const { name, deletionTimestamp } = pod.metadata;
    if (deletionTimestamp) return progressing(reasons.RolloutUnderway, `Pod ${name} is stopping.`);
    const problem = podProblem(pod);
    // An unschedulable temporary second pod is not a failure: the restart proceeds without it.
    if (problem?.kind === 'unschedulable' && pod !== pods[0] && surgeSince(observation.statefulSet))
      return progressing(
        reasons.RolloutUnderway,
        `Pod ${name} will serve during a restart and is waiting to be scheduled.`,
      );
    if (problem?.kind === 'unschedulable')
      return failing(reasons.PodUnschedulable, `Pod ${name} cannot be scheduled: ${problem.message}`);
    if (problem) return failing(reasons.ContainerFailing, `Pod ${name}, ${describeProblem(observation, pod, problem)}`);
    if (podIsReady(pod)) continue;
    const database = databaseReachable(observation);
    if (database.status === 'False') return failing(reasons.DatabaseUnreachable, database.message);
    const crash = crashIn(observation, pod);
    if (!crash) return progressing(reasons.PodStarting, `Pod ${name} is starting.`);
    const message = `Pod ${name}, ${describeProblem(observation, pod, crash)}`;
    return crash.repeats ? failing(reasons.ContainerFailing, message) : progressing(reasons.PodStarting, message);
  }
  return undefined;
}

function crashIn(observation: TesseraObservation, pod: Pod): Crash | undefined {
  const responded = sidecarReports(observation).some((report) => report.pod === pod.metadata.name);
  return crashOf(pod, responded ? { companion: true } : {});
}

/** Prefers the message of the key or database condition, which quotes the startup error and adds context. */
function describeProblem(
  observation: TesseraObservation,
  pod: Pod,
  problem: Pick<PodProblem, 'container' | 'message'>,
): string {
  const crash = crashIn(observation, pod);
  const failure = problem.container === 'tessera' ? startFailure({ ...observation, pods: [pod] }) : undefined;
  const cause = [keysAvailable(observation), databaseReachable(observation)].find(({ status }) => status === 'False');
  const isQuoted = failure
    ? (cause?.message ?? failure.message).includes(failure.message)
    : problem.container === 'keys';
  const explanation = cause?.message ?? failure?.message;
  if (explanation === undefined) return problem.message;
  return `${isQuoted && crash?.container === problem.container ? crash?.summary : problem.message}; ${explanation}`;
}

function rolloutVerdict(rollout: Rollout): Verdict | undefined {
  if (rollout.kind === 'wait') {
    return progressing(
      reasons.RolloutWaiting,
      `The pod runs the previous configuration and is waiting to restart: ${rollout.message}`,
    );
  }
  if (rollout.kind === 'restart')
    return progressing(reasons.RolloutUnderway, `Pod ${rollout.pod.metadata.name} is being replaced.`);
  if (rollout.kind === 'underway') return progressing(reasons.RolloutUnderway, 'A pod is being replaced.');
  if (rollout.kind !== 'none') return progressing(reasons.RolloutUnderway, rollout.message);
  return undefined;
}

function serving(observation: TesseraObservation): Verdict {
  const peers = peerCount(observation);
  const configured = peers === undefined ? '' : ` Configured with ${peers} Tessera ${peers === 1 ? 'peer' : 'peers'}.`;
  const { current, decrypting } = keysInUse(observation);
  const keys = `${current.length} ${current.length === 1 ? 'key' : 'keys'}`;
  const others = decrypting.length > 0 ? ` and ${decrypting.length} for decryption only` : '';
  return {
    kind: 'ready',
    reason: reasons.Serving,
    message: `Serving with ${keys}${others}.${configured}`,
  };
}

function peerCount(observation: TesseraObservation): number | undefined {
  return observation.directory && peersOf(observation.directory, parentOf(observation)).length;
}

/** Recorded keys stay in the status, so that a lost key can be detected. */
export function status(observation: TesseraObservation, result: Verdict, now: Date): TesseraNodeStatus {
  const { tessera, pods } = observation;
  const previous = tessera.status;
  let conditions: Condition[] = previous?.conditions ?? [];
  for (const condition of conditionsOf(observation, now)) {
    conditions = setCondition(conditions, { ...condition, observedGeneration: tessera.metadata.generation ?? 0 }, now);
  }
  const service = { settings: tessera.spec.exposure, live: observation.externalService };
  conditions = withClassCondition(conditions, service, tessera.metadata.generation ?? 0, now);
  conditions = withSettingWarnings(conditions, settingWarnings(observation), tessera.metadata.generation ?? 0, now);
  conditions = withRisks(conditions, observation.retained?.risks, tessera.metadata.generation ?? 0, now);
  const readiness = readyFrom({ ...previous, conditions }, result, tessera.metadata.generation ?? 0, now);
  const running = runningImage(pods.find(podIsReady) ?? pods[0], 'tessera');
  const fields = {
    url: urlOf(observation),
    ...keyFields(observation),
    image: running.image ?? previous?.image,
    digest: running.digest ?? previous?.digest,
    ...observedFields(observation),
    replicas: pods.filter(podIsReady).length,
    baseline: nextBaseline(observation),
  };
  const known = Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
  const certificates = certificateStatuses(
    issuedTo(observation),
    previous?.certificates,
    userCertificatesOf(observation),
  );
  return {
    ...readiness,
    ...certificates,
    ...known,
  } as TesseraNodeStatus;
}

export function settingWarnings({ tessera }: TesseraObservation): SettingWarnings {
  const { resources, storage, database } = tessera.spec;
  return {
    QuantityImplausible: [
      ...implausibleResources('spec.resources', resources),
      ...implausibleResources('spec.sidecar.resources', tessera.spec.sidecar?.resources),
      ...implausibleSize('spec.storage.size', database.embedded && storage.size),
    ],
  };
}

/** Keeps the previous URL while the external address is unknown. */
function urlOf(observation: TesseraObservation): string | undefined {
  const { kind } = externalEndpoint(observation);
  return kind === 'known' || kind === 'none' ? peerUrl(parentOf(observation)) : observation.tessera.status?.url;
}

function keyFields(observation: TesseraObservation): Pick<TesseraNodeStatus, 'publicKeys' | 'keys'> {
  const previous = observation.tessera.status;
  // A key in the status would end the comparison with the remnants.
  if (remnantProblem(observation)) return {};
  // Keep removed keys in the status. The pod still uses them, and the next reconcile must detect the removal too.
  if (removedKeys(observation).length > 0) return { publicKeys: previous?.publicKeys, keys: previous?.keys };
  const { current, decrypting } = keysInUse(observation);
  // Keep the first recorded public key, so that a Secret holding a different key is detected.
  const withRecordedKey = (key: KeyInUse) => ({
    ...key,
    publicKey: pinnedPublicKey(observation, key) ?? key.publicKey,
  });
  const read = new Map([...current, ...decrypting].map((key) => [key.name, key]));
  const reported = [...current, ...decrypting].map((key) => keyStatus(withRecordedKey(key), current.includes(key)));
  // A key whose Secret is lost stays current while its pod runs. A forgotten key does not.
  const isInUse = (name: string) => {
    const { lineage } = generationOf(name);
    const isListed = observation.tessera.spec.keys.some((entry) => entry.name === lineage);
    return isListed && !current.some((key) => key.lineage === lineage);
  };
  const gone = (previous?.keys ?? [])
    .filter(({ name }) => !read.has(name))
    .map((key) => ({ ...key, current: key.current && isInUse(key.name) }));
  const keys = [...reported, ...gone];
  const complete = observation.keys.length > 0 && observation.keys.every(({ kind }) => kind === 'ok');
  const publicKeys = complete ? reported.map(({ publicKey }) => publicKey) : previous?.publicKeys;
  return { publicKeys, keys: keys.length > 0 ? keys : undefined };
}

function keyStatus({ name, publicKey, source, secretName, createdAt }: KeyInUse, current: boolean) {
  return {
    name,
    publicKey,
    source,
    ...(secretName ? { secretName } : {}),
    ...(createdAt ? { createdAt } : {}),
    current,
  };
}

/** Previous values are kept while no sidecar responds. */
function observedFields(observation: TesseraObservation): Partial<TesseraNodeStatus> {
  const previous = observation.tessera.status;
  const all = sidecarReports(observation);
  const { reachable, unreachable } = observedPeers(observation);
  const first = all[0]?.status;
  return {
    version: first?.version ?? previous?.version,
    peers:
      all.length === 0
        ? previous?.peers
        : { reachable: [...reachable], unreachable: unreachable.map(({ name }) => name) },
    database: databaseStatus(observation),
    jvm: jvmOfAll(all.map(({ status }) => status)) ?? previous?.jvm,
  };
}

function databaseStatus(observation: TesseraObservation): TesseraNodeStatus['database'] {
  const { database } = observation;
  if (database.kind === 'unread') return observation.tessera.status?.database;
  const condition = databaseReachable(observation);
  const reachable =
    condition.status === 'Unknown'
      ? {}
      : {
          reachable: condition.status === 'True',
          ...(condition.status === 'False' ? { message: condition.message.slice(0, 1024) } : {}),
        };
  const { expected, state = observation.tessera.status?.database?.state } = decideIdentity(observation);
  const identity = { ...(expected.id && { id: expected.id }), ...(state && { state }) };
  if (database.kind === 'embedded') return { kind: 'Embedded', ...reachable, ...identity };
  return {
    kind: database.cloudNativePg ? 'CloudNativePG' : 'Postgres',
    host: database.host,
    authentication: database.authentication.kind === 'password' ? 'Password' : 'Certificate',
    ...reachable,
    ...identity,
  };
}

/** Reports a pod that can leave a dump, if any. Prefers running pods: at startup the process is not yet the JVM. */
function jvmOfAll(all: readonly TesseraStatus[]): TesseraNodeStatus['jvm'] {
  const running = all.filter(({ reachable }) => reachable);
  const reported = (running.length > 0 ? running : all).map(({ jvm }) => jvmStatus(jvm));
  return reported.find((jvm) => !jvm.dumpsOff) ?? reported[0];
}

/** For a process that is not a JVM, only the kernel settings are meaningful. */
function jvmStatus(jvm: TesseraStatus['jvm']): NonNullable<TesseraNodeStatus['jvm']> {
  const { runtime, coreLimitZero, coreFilterZero, heapDumpOnOutOfMemory, coreDumpOnCrash, attachDisabled, perfData } =
    jvm;
  const kernel = coreLimitZero === true && coreFilterZero === true;
  const heapOpenedBy = jvm.heapOpenedBy?.slice(0, 32).map((option) => option.slice(0, 128));
  return {
    runtime,
    dumpsOff: runtime === 'java' && kernel && heapOpenedBy?.length === 0,
    ...(heapOpenedBy?.length ? { heapOpenedBy } : {}),
    ...(coreLimitZero === undefined ? {} : { coreLimitZero }),
    ...(coreFilterZero === undefined ? {} : { coreFilterZero }),
    heapDumpOnOutOfMemory,
    coreDumpOnCrash,
    attachDisabled,
    perfData,
  };
}

function conditionsOf(observation: TesseraObservation, now: Date) {
  if (observation.database.kind === 'unread') return certificateCondition(observation, now);
  return [
    ...certificateCondition(observation, now),
    keysAvailable(observation),
    databaseReachable(observation),
    peersReachable(observation, peerCount(observation)),
    versionSupported(observation),
    ...dnsOf(observation),
  ];
}

function issuedTo(observation: TesseraObservation): EnsuredCertificate[] | undefined {
  return observation.certificates && [...observation.certificates, ...nodesCaCertificate(observation)];
}

function certificateCondition(observation: TesseraObservation, now: Date) {
  const { tessera, certificateProblem: problem } = observation;
  const certificates = issuedTo(observation);
  const known = tessera.status?.certificates;
  const given = userCertificatesOf(observation);
  if (!certificates && !problem && !known && !given) return [];
  const condition = certificatesValid({ owner: tessera, now, certificates, known, given, problem });
  if (condition.status !== 'True') return [condition];
  const { type, status, reason } = condition;
  const recreated = nodesCaRecreatedMessage(observation);
  if (recreated !== undefined)
    return [{ type, status: 'False' as const, reason: reasons.AuthorityRotating, message: recreated }];
  const rotating = nodesCaRotationMessage(observation);
  const reported =
    rotating !== undefined && reason === reasons.CertificatesValid
      ? { type, status, reason: reasons.AuthorityRotating, message: `${rotating}.` }
      : condition;
  return [servedCertificateExpired(observation, now) ?? reported];
}

function userCertificatesOf({ database }: TesseraObservation): UserCertificate[] | undefined {
  if (database.kind !== 'postgres' || database.authentication.kind !== 'certificate') return undefined;
  const { given } = database.authentication;
  return given && [given];
}
