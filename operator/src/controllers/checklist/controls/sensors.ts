import type { Reading } from '../../../domain/backup/looks.ts';
import { fail, lacking, pass, read, type Verdict } from '../control.ts';
import type { PodSeen, SensorSeen } from '../observations.ts';
import { LOOK_AT_POD } from './processes.ts';

/** Checks that a sensor or collector is ready on the pod's Kubernetes node. */
export function watchedMachine(
  subject: { readonly pod?: Reading<PodSeen> },
  watchers: Reading<readonly SensorSeen[] | undefined> | undefined,
  { what, remedy }: { readonly what: string; readonly remedy: string },
): Verdict {
  const pod = read(subject.pod, 'the pod', LOOK_AT_POD);
  if (!pod.known) return pod.verdict;
  const seen = read(watchers, `the ${what}`, remedy);
  if (!seen.known) return seen.verdict;
  if (seen.value === undefined) return lacking('platform', `no ${what} is configured`, remedy, '', pod.at, seen.at);
  const { kubeNode } = pod.value;
  const here = seen.value.filter((one) => one.kubeNode === kubeNode);
  const evidence = here.map(({ name, ready }) => `${name} ${ready ? 'ready' : 'not ready'}`).join(', ');
  if (kubeNode === undefined) return fail('the pod is not scheduled', LOOK_AT_POD, '', pod.at);
  if (here.length === 0)
    return fail(`no ${what} runs on its Kubernetes node`, remedy, `Kubernetes node ${kubeNode}`, pod.at, seen.at);
  if (!here.some(({ ready }) => ready))
    return fail(`the ${what} on its Kubernetes node is not ready`, remedy, evidence, pod.at, seen.at);
  return pass(`the ${what} is ready on its Kubernetes node`, `${evidence} on ${kubeNode}`, pod.at, seen.at);
}
