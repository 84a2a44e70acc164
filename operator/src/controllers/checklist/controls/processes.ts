import type { Evidence, ListeningSocket, ProcessEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import { fail, listed, pass, read, unknown, type Verdict } from '../control.ts';
import type { NodeObservation, ReplicaObservation } from '../observations.ts';
import { podsOf, type WithPods } from '../transient.ts';

export const CHECK_POD_REMEDY =
  'Check with kubectl describe pod that the pod runs, and that its sidecar answers the operator on port 9443.';

/** Returns undefined for a signer whose gateways run in node pods. */
export function everyPod(subject: WithPods, check: (pod: ReplicaObservation) => Verdict): Verdict | undefined {
  if (subject.kind === 'HsmSigner' && subject.declared.spec.placement !== 'Deployment') return undefined;
  return subject.kind === 'QuorumNode' ? check(subject) : verdictOfAll(podsOf(subject), check);
}

/** The evidence names all pods, or only the failing ones. An observed failure outranks a pending one. */
export function verdictOfAll<P extends Pick<ReplicaObservation, 'name' | 'pod'>>(
  pods: readonly P[],
  check: (pod: P) => Verdict,
): Verdict {
  const results = pods.map((pod) => ({ name: pod.name, pod, verdict: check(pod) }));
  const [first] = results;
  if (first === undefined) return unknown('it has no pod', CHECK_POD_REMEDY);
  const failing = results.filter(({ verdict }) => verdict.verdict === 'Fail');
  const observed = failing.filter(({ verdict }) => !verdict.pending);
  // A failure that Development relaxes must not hide another failure, and a silent pod must not hide a violation.
  const required = observed.filter(({ verdict }) => verdict.lacks === undefined);
  const worst = required.find(({ verdict }) => !verdict.unknown) ?? required[0] ?? observed[0] ?? failing[0];
  const of = worst ? failing.filter(({ verdict }) => verdict.reason === worst.verdict.reason) : results;
  const evidence = of.map(({ name, verdict }) => [name, verdict.evidence].filter(Boolean).join(': ')).join('; ');
  if (worst?.verdict.unknown) {
    const unobservedPods = failing.filter(({ verdict }) => verdict.unknown).map(({ pod }) => pod);
    return { ...worst.verdict, evidence, unobservedPods };
  }
  if (worst !== undefined) return { ...worst.verdict, evidence };
  const other = results.find(({ verdict }) => verdict.verdict !== 'Pass');
  if (other !== undefined) return other.verdict;
  return pass(first.verdict.reason, evidence, ...results.flatMap(({ verdict }) => verdict.observedAt ?? []));
}

export function everyProcess(
  subject: Pick<ReplicaObservation, 'evidence'>,
  problemOf: (process: ProcessEvidence, evidence: Evidence) => string | undefined,
  texts: { readonly reason: string; readonly remedy: string; readonly shown: (process: ProcessEvidence) => string },
): Verdict {
  const observed = read(subject.evidence, 'the processes in the pod', CHECK_POD_REMEDY);
  if (!observed.known) return observed.verdict;
  const { processes, missing } = observed.value;
  if (missing.length > 0 || processes.length === 0) {
    return unknown(`no process of container ${listed(missing)} was found`, CHECK_POD_REMEDY, '', observed.at);
  }
  const wrong = processes.flatMap((process) => {
    const problem = problemOf(process, observed.value);
    return problem === undefined ? [] : [`${process.container}: ${problem}`];
  });
  const evidence = listed(processes.map((process) => `${process.container} ${texts.shown(process)}`));
  if (wrong.length > 0) return fail(listed([...new Set(wrong)]), texts.remedy, evidence, observed.at);
  return pass(texts.reason, evidence, observed.at);
}

const NO_CAPABILITIES = /^0*$/;

export function hardeningProblem(process: ProcessEvidence, evidence: Evidence): string | undefined {
  const { uid, capabilities, noNewPrivileges, seccomp } = process;
  if ([uid.real, uid.effective, uid.saved, uid.filesystem].includes(0)) return 'runs as root';
  for (const [set, bits] of Object.entries(capabilities)) {
    // The bounding set matters only for file capabilities, which no_new_privs disables.
    if (set !== 'bounding' && !NO_CAPABILITIES.test(bits)) return `has capabilities (${set})`;
  }
  if (noNewPrivileges !== true) return 'may gain privileges';
  if (seccomp !== 'filter' && seccomp !== 'strict') return 'has no seccomp filter';
  if (process.readOnlyRoot === false) return 'may write to its root file system';
  if (process.readOnlyRoot === undefined && !evidence.own.readOnlyRoot) return 'may write to its root file system';
  return undefined;
}

export function formatHardening({
  uid,
  capabilities,
  noNewPrivileges,
  seccomp,
  readOnlyRoot,
}: ProcessEvidence): string {
  return `uid ${uid.effective}, CapEff ${capabilities.effective}, NoNewPrivs ${noNewPrivileges ? 1 : 0}, Seccomp ${seccomp}${readOnlyRoot === undefined ? '' : `, root file system ${readOnlyRoot ? 'read-only' : 'writable'}`}`;
}

export function coreDumpProblem({ coreLimit, coredumpFilter }: ProcessEvidence): string | undefined {
  if (coreLimit === undefined) return 'RLIMIT_CORE cannot be read';
  if (coreLimit.soft !== 0) return 'RLIMIT_CORE is not 0';
  if (coredumpFilter !== undefined && !/^0+$/.test(coredumpFilter)) return 'coredump_filter is not 0';
  return undefined;
}

export function gethArguments(node: NodeObservation) {
  const observed = read(node.evidence, 'the arguments of geth', CHECK_POD_REMEDY);
  if (!observed.known) return observed;
  const geth = observed.value.processes.find(({ container }) => container === 'geth');
  if (geth === undefined) {
    const verdict = unknown('no process of container geth was found', CHECK_POD_REMEDY, '', observed.at);
    return { known: false as const, verdict };
  }
  return { known: true as const, at: observed.at, value: geth.command };
}

/** Whether a boolean flag is on. As in geth, the last occurrence counts. */
export function hasFlag(command: readonly string[], flag: string): boolean {
  const last = command.findLast((part) => part.split('=')[0] === flag);
  return last !== undefined && !/=(0|f|false)$/i.test(last);
}

/** Returns the value of the last `--flag value` or `--flag=value`. */
export function flagValue(command: readonly string[], flag: string): string | undefined {
  const index = command.findLastIndex((part) => part.split('=')[0] === flag);
  if (index < 0) return undefined;
  return command[index] === flag ? command[index + 1] : command[index]!.slice(flag.length + 1);
}

export function flagsLike(command: readonly string[], pattern: RegExp): string[] {
  return command.filter((part) => pattern.test(part)).map((part) => part.split('=')[0]!);
}

/** Returns a pod's listening sockets, also as text for the evidence, or the verdict if they are unknown. */
export function readOpenPorts(
  pod: Pick<ReplicaObservation, 'evidence'>,
): Verdict | { listening: readonly ListeningSocket[]; sockets: string; at: Date } {
  const evidence = read(pod.evidence, 'the open ports of the pod', CHECK_POD_REMEDY);
  if (!evidence.known) return evidence.verdict;
  const { listening } = evidence.value;
  if (!listening) return fail('the open ports of the pod cannot be read', CHECK_POD_REMEDY, '', evidence.at);
  const sockets = listening.map(({ address, port }) => `${address}:${port}`);
  return { listening, sockets: listed(sockets, 16), at: evidence.at };
}
