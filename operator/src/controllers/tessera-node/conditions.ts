import { vaultAddress } from '@quorum-operator/common/api/tessera-vault.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { DATABASE_EMPTY } from '@quorum-operator/common/contracts/tessera-keys-config.ts';
import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { type Reason, reasons } from '../../domain/reasons/tessera-node.ts';
import { crashOf } from '../../domain/workload/pod-status/crash.ts';
import type { NewCondition } from '../../runtime/conditions.ts';
import { KEY_POLICIES } from './decide.ts';
import { databaseUsable } from './decide-database.ts';
import { rotationProblem } from './decide-keys.ts';
import { keysInUse } from './lineage.ts';
import type { TesseraObservation } from './observation.ts';
import { startFailure } from './start-failure.ts';
import { isSupported, versionProblem } from './versions.ts';

type TesseraCondition = Omit<NewCondition, 'observedGeneration'>;

const condition = (
  type: string,
  status: TesseraCondition['status'],
  reason: Reason,
  message: string,
): TesseraCondition => ({
  type,
  status,
  reason,
  message,
});

export function sidecarReports({
  pods,
  tesseraSidecars,
}: TesseraObservation): { pod: string; status: TesseraStatus }[] {
  return pods.flatMap(({ metadata }, index) => {
    const status = tesseraSidecars?.[index]?.status;
    return status ? [{ pod: metadata.name, status }] : [];
  });
}

function noResponseMessage({ pods, tesseraSidecars }: TesseraObservation): string {
  if (pods.length === 0) return 'No pod is running yet.';
  const [crash] = pods.flatMap((pod) => crashOf(pod) ?? []);
  if (crash) return `The pod is not responding: ${crash.summary}.`;
  const error = tesseraSidecars?.find((reading) => reading?.error)?.error;
  return error ? `The Tessera sidecar is not observed: ${error}.` : 'The Tessera sidecar has not been queried yet.';
}

/** KeysAvailable is true when all keys exist and the running pods have loaded them. */
export function keysAvailable(observation: TesseraObservation): TesseraCondition {
  const type = 'KeysAvailable';
  const [finding] = KEY_POLICIES.flatMap((policy) => policy(observation) ?? []);
  if (finding) return condition(type, 'False', finding.reason, finding.message);
  const ended = keysContainerFailure(observation);
  if (ended) return condition(type, 'False', reasons.KeysNotLoaded, ended);
  const notFetched = vaultFailure(observation);
  if (notFetched) return condition(type, 'False', reasons.KeysNotLoaded, notFetched);
  const problem = rotationProblem(observation);
  const { current, decrypting } = keysInUse(observation);
  const missing = sidecarReports(observation).flatMap(({ pod, status }) =>
    status.reachable && status.missingKeys.length > 0 ? [`${pod} is missing ${status.missingKeys.join(', ')}`] : [],
  );
  if (missing.length > 0) {
    return condition(type, 'False', reasons.KeysNotLoaded, `Tessera has not loaded all keys: ${missing.join('; ')}.`);
  }
  if (current.length === 0)
    return condition(type, 'Unknown', reasons.NotObserved, 'The keys have not been checked yet.');
  const count = `${current.map(({ name }) => name).join(', ')} in use${decrypting.length > 0 ? `, ${decrypting.length} for decryption only` : ''}`;
  if (problem) {
    return condition(
      type,
      'True',
      reasons.KeyNotRotated,
      `${count}. The requested key rotation is not possible: ${problem}.`,
    );
  }
  const all = sidecarReports(observation);
  if (!all.some(({ status }) => status.reachable)) {
    const why = all.length > 0 ? 'Tessera is not responding yet.' : noResponseMessage(observation);
    return condition(
      type,
      'Unknown',
      reasons.NotObserved,
      `All keys exist, but it is unknown whether Tessera has loaded them. ${why}`,
    );
  }
  return condition(type, 'True', reasons.KeysPresent, `${count}.`);
}

/** Returns the termination message of a failed `keys` container. It names files and gateways, never key material. */
function keysMessage({ status }: Pod): string | undefined {
  const keys = status?.initContainerStatuses?.find(({ name }) => name === 'keys');
  if (!keys || keys.ready) return undefined;
  const ended = [keys.state?.terminated, keys.lastState?.terminated].find((one) => one && one.exitCode !== 0);
  return ended && (ended.message?.trim() || `exit code ${ended.exitCode}`);
}

export function foundEmptyDatabase(pod: Pod): boolean {
  return keysMessage(pod)?.startsWith(DATABASE_EMPTY) === true;
}

function keysContainerFailure({ pods }: TesseraObservation): string | undefined {
  const pod = pods.find((one) => keysMessage(one) !== undefined && !foundEmptyDatabase(one));
  return pod && `Pod ${pod.metadata.name} cannot load its keys: ${keysMessage(pod)}`;
}

/**
 * Describes a startup failure of a Tessera with vault keys. Tessera exits if it cannot fetch a key, and logs the
 * vault's response. That response names neither path nor role, so this message adds them.
 */
function vaultFailure(observation: TesseraObservation): string | undefined {
  const locations = observation.tessera.spec.keys.flatMap(({ name, vault }) =>
    vault ? [`${name} (${vaultAddress(vault)})`] : [],
  );
  const failure = locations.length > 0 ? startFailure(observation) : undefined;
  if (failure?.subject !== 'keys') return undefined;
  return `Tessera in pod ${failure.pod} exited before loading vault ${locations.length === 1 ? 'key' : 'keys'} ${locations.join(', ')}: ${failure.message}`;
}

/** Reasons reported by DatabaseReachable. Problems with an existing certificate belong to CertificatesValid. */
const DATABASE_REASONS: ReadonlySet<Reason> = new Set([reasons.DatabaseCredentialsNotFound, reasons.KeyLost]);

export function databaseReachable(observation: TesseraObservation): TesseraCondition {
  const type = 'DatabaseReachable';
  const finding = databaseUsable(observation);
  if (finding && DATABASE_REASONS.has(finding.reason)) return condition(type, 'False', finding.reason, finding.message);
  const all = sidecarReports(observation);
  const lost = all.flatMap(({ pod, status }) =>
    status.database.state === 'unreachable' ? [`from ${pod}: ${status.database.message}`] : [],
  );
  const { database } = observation;
  const subject =
    database.kind === 'postgres' ? `Database ${database.name} at ${database.host}` : 'The embedded database';
  if (lost.length > 0) {
    const reason = reasons.DatabaseUnreachable;
    return condition(
      type,
      'False',
      reason,
      `${subject} is unreachable ${lost.join('; ')}. No data is lost, and the connection is retried.`,
    );
  }
  const full = all.flatMap(({ pod, status }) =>
    status.database.state === 'readOnly' ? [`from ${pod}: ${status.database.message}`] : [],
  );
  if (full.length > 0) {
    const message = `${subject} is readable but rejects writes (${full.join('; ')}). Check whether its disk is full. Existing data is kept, but private transactions are rejected.`;
    return condition(type, 'False', reasons.DatabaseUnreachable, message);
  }
  const failure = startFailure(observation);
  if (failure?.subject === 'database') {
    const message = `${subject} cannot be used by Tessera in pod ${failure.pod}, which exits at startup: ${failure.message}`;
    return condition(type, 'False', reasons.DatabaseUnreachable, message);
  }
  if (all.some(({ status }) => status.database.state === 'reachable'))
    return condition(type, 'True', reasons.DatabaseReachable, `${subject} is reachable.`);
  return condition(type, 'Unknown', reasons.NotObserved, noResponseMessage(observation));
}

/** A peer is reachable if any pod reaches it. */
export function observedPeers(observation: TesseraObservation): {
  readonly reachable: readonly string[];
  readonly unreachable: readonly { readonly name: string; readonly error?: string | undefined }[];
} {
  const all = sidecarReports(observation).flatMap(({ status }) => status.peers);
  const names = [...new Set(all.map(({ name }) => name))].sort();
  const reachable = names.filter((name) => all.some((peer) => peer.name === name && peer.reachable));
  const unreachable = names
    .filter((name) => !reachable.includes(name))
    .map((name) => ({ name, error: all.find((peer) => peer.name === name)?.error }));
  return { reachable, unreachable };
}

export function peersReachable(observation: TesseraObservation, expected: number | undefined): TesseraCondition {
  const type = 'PeersReachable';
  if (expected === 0)
    return condition(type, 'True', reasons.OnlyManager, 'This is the only Tessera in the consortium.');
  const { reachable, unreachable } = observedPeers(observation);
  if (unreachable.length > 0) {
    const named = unreachable.map(({ name, error }) => (error ? `${name} (${error})` : name)).join(', ');
    return condition(
      type,
      'False',
      reasons.PeersUnreachable,
      `Unreachable peers: ${named}. Private transactions to them are rejected.`,
    );
  }
  if (reachable.length === 0) return condition(type, 'Unknown', reasons.NotObserved, noResponseMessage(observation));
  return condition(type, 'True', reasons.PeersReachable, `Reachable peers: ${reachable.join(', ')}.`);
}

/** Tessera reads its certificate only at startup, so it serves an expired one if a restart is blocked for weeks. */
export function servedCertificateExpired(observation: TesseraObservation, now: Date): TesseraCondition | undefined {
  const ended = sidecarReports(observation).flatMap(({ pod, status }) => {
    const { served } = status.certificate;
    return served && Date.parse(served.notAfter) <= now.getTime() ? [`pod ${pod} since ${served.notAfter}`] : [];
  });
  if (ended.length === 0) return undefined;
  const { name, namespace } = observation.tessera.metadata;
  const message = `Tessera is serving an expired certificate: ${ended.join(', ')}. Secret ${namespace}/${objectNames.tls(name)} contains a newer one, which Tessera loads when it restarts. See the Ready condition for what delays the restart, or delete the pod.`;
  return condition('CertificatesValid', 'False', reasons.CertificateExpired, message);
}

export function versionSupported(observation: TesseraObservation): TesseraCondition {
  const type = 'VersionSupported';
  const versions = sidecarReports(observation).flatMap(({ status }) => status.version ?? []);
  const version = versions.find((one) => !isSupported(one)) ?? versions[0];
  if (version === undefined) return condition(type, 'Unknown', reasons.NotObserved, noResponseMessage(observation));
  const problem = versionProblem(version);
  const [status, reason] = isSupported(version)
    ? (['True', reasons.VersionSupported] as const)
    : (['False', reasons.VersionUnsupported] as const);
  return condition(type, status, reason, problem ? `${problem}.` : `${version} is the newest supported release.`);
}
