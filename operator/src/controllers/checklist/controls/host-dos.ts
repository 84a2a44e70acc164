import { type Control, fail, failUnmetRequirement, MAX_AGE, pass, pending, read, type Verdict } from '../control.ts';
import type { NodeObservation, Observations } from '../observations.ts';
import { CHECK_POD_REMEDY } from './processes.ts';

export const hostDos: Control = {
  id: 'host.dos',
  sentence: 'The service level is maintained during a denial-of-service attack.',
  enforcedBy:
    'The gateway limits the request rate, concurrency, body size and batch size. Pods have the Guaranteed QoS class, and geth limits its number of peers.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { QuorumNode: verify },
};

function verify(node: NodeObservation, { now }: Observations): Verdict {
  const pod = read(node.pod, 'the pod', CHECK_POD_REMEDY);
  if (!pod.known) return pod.verdict;
  const evidence = read(node.evidence, 'the limits of the gateway', CHECK_POD_REMEDY);
  if (!evidence.known) return evidence.verdict;
  const { door: gateway, burst } = evidence.value;
  const times = [pod.at, evidence.at];
  if (gateway === undefined) return fail('the gateway does not report its limits', 'Update the sidecar.', '', ...times);
  const limits = Object.entries(gateway.limits)
    .map(([name, value]) => `${name} ${value}`)
    .join(', ');
  const declared = node.declared.spec.rpc.limits;
  const differs = Object.entries(declared).filter(
    ([name, value]) => gateway.limits[name as keyof typeof gateway.limits] !== value,
  );
  if (differs.length > 0) {
    return fail(
      `the gateway uses other limits than spec.rpc.limits (${differs.map(([name]) => name).join(', ')})`,
      'Wait for the rollout, or check kubectl quorum rollout status.',
      limits,
      ...times,
    );
  }
  const remedy =
    'Check the metrics quorum_door_* of the node. Its limits must refuse one caller and still serve the others.';
  if (burst === undefined) return pending('the rate limit has not been tested yet', remedy, limits, ...times);
  const summary = `${limits}; refused ${burst.refused} of ${burst.sent} concurrent requests; QoS class ${pod.value.qosClass ?? 'unknown'}`;
  if (now.getTime() - Date.parse(burst.time) > MAX_AGE.burst * 1000) {
    return fail(`the last rate limit test is older than ${MAX_AGE.burst} seconds`, remedy, summary, ...times);
  }
  if (burst.refused === 0) return fail('a burst of requests is not refused', remedy, summary, ...times);
  if (!burst.othersServed)
    return fail('other clients were not served during a burst of requests', remedy, summary, ...times);
  if (pod.value.qosClass !== 'Guaranteed') {
    return failUnmetRequirement(
      'resources',
      'the QoS class of the pod is not Guaranteed',
      'Set resources.requests equal to resources.limits, or use environment Production.',
      summary,
      ...times,
    );
  }
  return pass('a burst is refused while other clients are served', summary, ...times);
}
