import { HSM_DAEMON } from '@quorum-operator/common/base/names.ts';
import { type Control, fail, listed, MAX_AGE, read, type Verdict } from '../control.ts';
import type { ReplicaObservation } from '../observations.ts';
import type { WithPods } from '../transient.ts';
import { additionsTo } from './pod-additions.ts';
import { CHECK_POD_REMEDY, everyPod, everyProcess, formatHardening, hardeningProblem } from './processes.ts';

/** Checks the processes as the kernel reports them, and the pod as the API server reports it. */
export const hostHardened: Control = {
  id: 'host.hardened',
  sentence: 'The host is hardened: it runs no unnecessary service, and no process runs as root.',
  enforcedBy:
    'Pods meet the restricted Pod Security Standard. They run as non-root users with a read-only root file system and a seccomp profile. They have no capabilities and no service account token.',
  notObserved:
    "The operating system and other pods of the Kubernetes node: the host is the pod here. The contents of images. A changed command or image in one of the operator's init containers. The HSM daemon's variables. Jobs and database pods.",
  maxAgeSeconds: MAX_AGE.observation,
  verify: { QuorumNode: hardenedPods, HsmSigner: hardenedPods },
};

const REMEDY = 'Delete the pod. It is recreated from the spec. The audit log of the API server shows who changed it.';

function hardenedPods(subject: WithPods): Verdict | undefined {
  return everyPod(subject, (pod) => hardened(pod, subject.kind));
}

export function hardenedPod(subject: Exclude<WithPods, { kind: 'HsmSigner' }>): Verdict {
  return hardenedPods(subject)!;
}

function hardened(subject: ReplicaObservation, kind: WithPods['kind']): Verdict {
  const pod = read(subject.pod, 'the pod', CHECK_POD_REMEDY);
  if (!pod.known) return pod.verdict;
  if (pod.value.serviceAccountToken) {
    return fail('a service account token is mounted', REMEDY, '', pod.at);
  }
  if (pod.value.ephemeral.length > 0) {
    return fail('a debug container was added to the pod', REMEDY, pod.value.ephemeral.join(', '), pod.at);
  }
  const added = additionsTo(pod.value, kind, declaredDaemon(subject));
  if (added.length > 0) {
    const webhook = 'Exclude the namespace from the admission webhook that changes new pods, then delete the pod.';
    return fail(`the pod has ${listed(added, 3)}`, webhook, listed(added), pod.at);
  }
  return (
    unexpectedProcesses(subject) ??
    everyProcess(subject, hardeningProblem, {
      reason: 'no process has more privileges than it needs',
      remedy: REMEDY,
      shown: formatHardening,
    })
  );
}

/**
 * The HSM daemon is declared if the configuration of the pod's gateway names it. The signer's spec may be ahead of the
 * pod. Without evidence the daemon is assumed declared, and the control fails for the missing evidence.
 */
function declaredDaemon({ evidence }: ReplicaObservation): string[] {
  const observed = read(evidence, 'the processes in the pod', CHECK_POD_REMEDY);
  if (!observed.known) return [HSM_DAEMON];
  const { processes, missing } = observed.value;
  return [...processes.map(({ container }) => container), ...missing].filter((name) => name === HSM_DAEMON);
}

/** Fails if the pod has a process that belongs to none of its programs, such as one started by exec. */
function unexpectedProcesses({ evidence }: ReplicaObservation): Verdict | undefined {
  const observed = read(evidence, 'the processes in the pod', CHECK_POD_REMEDY);
  if (!observed.known) return observed.verdict;
  const { others, missing } = observed.value;
  // While a program is missing, the other processes may be its init containers.
  if (others.length === 0 || missing.length > 0) return undefined;
  const evidenceText = listed(others.map(({ program, uid, pid }) => `${program} (uid ${uid}, pid ${pid})`));
  return fail('an unexpected process runs in the pod', REMEDY, evidenceText, observed.at);
}
