import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { HSM_DAEMON } from '@quorum-operator/common/base/names.ts';
import {
  CHECK_STEPS,
  type CheckFinding,
  type CheckProgress,
  type CheckReport,
  checkProgressSchema,
  type PinOutcome,
} from '@quorum-operator/common/contracts/signer-check.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { jobCondition } from '../../domain/workload/jobs/stuck-job.ts';
import { podProblem, type Terminated } from '../../domain/workload/pod-status/pod.ts';

/** An image pull or an autoscaler may recover within this time. */
const START_GRACE_SECONDS = 90;

export interface CheckOutcome {
  readonly findings: readonly CheckFinding[];
  readonly pins: CheckProgress['pins'];
  /** Set if the pod is still pending, so the Job must be deleted before it tries a PIN. */
  readonly stop?: true;
}

/** @param pins `untried` only if the check container certainly never ran */
export function podFailure(pins: PinOutcome, message: string, advice: string): CheckOutcome {
  return { findings: [{ step: 'pod', result: 'fail', message, advice }], pins: { account: pins, service: pins } };
}

/** @returns the check's result, or undefined while it runs */
export function checkOutcome(job: Job | undefined, pod: Pod | undefined, now: Date): CheckOutcome | undefined {
  const rerunAdvice = 'Run the check again.';
  if (!job) return podFailure('unknown', 'The Job was deleted before its report was read.', rerunAdvice);
  const state = pod?.status?.containerStatuses?.[0]?.state;
  if (state?.terminated && state.terminated.reason !== 'ContainerStatusUnknown')
    return outcomeFromTermination(state.terminated);
  const copy = pod?.status?.initContainerStatuses?.[0]?.state?.terminated;
  if (copy?.exitCode) {
    return podFailure(
      'untried',
      `The module cannot be copied from its image: ${copy.message?.trim().slice(0, 600) || `exit code ${copy.exitCode}`}`,
      'spec.module.path and each of spec.module.libraries must be a file in the image that uid 10003 can read, with a unique file name. The image must contain /bin/cp.',
    );
  }
  const failed = jobCondition(job, 'Failed');
  if (failed) return podFailure('unknown', `The Job failed without a report: ${failed.message}.`, rerunAdvice);
  const age = (now.getTime() - Date.parse(job.metadata.creationTimestamp ?? '')) / 1000;
  return pod && !state?.running ? stuck(pod, age) : undefined;
}

function stuck(pod: Pod, ageSeconds: number): CheckOutcome | undefined {
  const problem = podProblem(pod);
  // A volume that cannot be mounted shows only in events, and looks like a slow image pull.
  if (ageSeconds < (problem ? START_GRACE_SECONDS : 3 * START_GRACE_SECONDS)) return undefined;
  const advice =
    problem?.kind === 'failing' && problem.container === HSM_DAEMON
      ? 'Check spec.module.daemon. Its image needs /bin/sh, and the daemon must run in the foreground, without root, on a read-only file system.'
      : 'Check the images, spec.pod (imagePullSecrets, nodeSelector, tolerations), and the objects in spec.module.config.';
  const message = `The pod does not start: ${problem?.message ?? 'it is waiting for an image or a volume'}.`;
  return { ...podFailure('untried', message, advice), stop: true };
}

function outcomeFromTermination({ message = '', reason, exitCode }: Terminated): CheckOutcome {
  const interrupted = podFailure(
    'unknown',
    `The check was interrupted (${reason ?? 'no reason given'}, exit code ${exitCode}).`,
    'See the log of the Job, and run the check again.',
  );
  const progress = checkProgressSchema.safeParse(parseJson(message)).data;
  if (!progress) return interrupted;
  return { pins: progress.pins, findings: [...progress.findings, ...(progress.complete ? [] : interrupted.findings)] };
}

export function reportOf({ metadata }: HsmSigner, found: readonly CheckFinding[], now: Date): CheckReport {
  const findings = CHECK_STEPS.flatMap((step): CheckFinding[] => {
    const own = found.filter((one) => one.step === step);
    if (own.length > 0 || step === 'pod') return own.toSorted((a, b) => (a.token ?? '').localeCompare(b.token ?? ''));
    return [{ step, result: 'skip', message: 'Not run: it depends on an earlier step.' }];
  });
  const passed = findings.every(({ result }) => result !== 'fail');
  return { signer: metadata.name, namespace: metadata.namespace, finishedAt: now.toISOString(), passed, findings };
}
