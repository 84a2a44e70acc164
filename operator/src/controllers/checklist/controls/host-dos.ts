import type { Evidence } from '@quorum-operator/common/contracts/evidence.ts';
import { type Control, fail, failUnmetRequirement, MAX_AGE, pass, pending, read, type Verdict } from '../control.ts';
import type { NodeObservation, Observations, ReplicaObservation, SignerObservation } from '../observations.ts';
import { CHECK_POD_REMEDY, everyPod, flagValue } from './processes.ts';

export const hostDos: Control = {
  id: 'host.dos',
  sentence: 'The service level is maintained during a denial-of-service attack.',
  enforcedBy:
    'The gateway limits the request rate, concurrency, body size and batch size. Pods have the Guaranteed QoS class, and geth limits its number of peers.',
  notObserved:
    'Behavior under load: the test sends one unauthenticated burst from inside the pod. Many callers at once. Floods of the peer port, the transaction pool or the network.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { QuorumNode: verify, HsmSigner: verify },
};

type Limits = NodeObservation['declared']['spec']['rpc']['limits'];

/** Fifty times the default. A higher rate per caller counts as no limit. */
const MAX_REQUESTS_PER_SECOND = 10_000;

function verify(subject: NodeObservation | SignerObservation, { now }: Observations): Verdict | undefined {
  return everyPod(subject, (pod) => verifyPod(pod, subject.declared.spec.rpc.limits, now));
}

/** The burst test covers only unauthenticated clients, so it passes however much a user may do. */
function unlimitedUse({ requestsPerSecond }: Limits, { processes }: Evidence, at: Date): Verdict | undefined {
  if (requestsPerSecond > MAX_REQUESTS_PER_SECOND) {
    const remedy = `Set spec.rpc.limits.requestsPerSecond to ${MAX_REQUESTS_PER_SECOND} or less.`;
    return fail(`one caller may send ${requestsPerSecond} requests per second`, remedy, '', at);
  }
  const geth = processes.find(({ container }) => container === 'geth')?.command ?? [];
  if (flagValue(geth, '--rpc.gascap') !== '0' || flagValue(geth, '--vm.calltimeout') !== '0') return undefined;
  const remedy = 'Set spec.geth.rpcGasCap or spec.geth.callTimeoutSeconds of the Consortium to more than 0.';
  return fail('geth limits neither the gas nor the time of eth_call', remedy, '', at);
}

function verifyPod(replica: ReplicaObservation, declared: Limits, now: Date): Verdict {
  const pod = read(replica.pod, 'the pod', CHECK_POD_REMEDY);
  if (!pod.known) return pod.verdict;
  const evidence = read(replica.evidence, 'the limits of the gateway', CHECK_POD_REMEDY);
  if (!evidence.known) return evidence.verdict;
  const { door: gateway, burst } = evidence.value;
  const times = [pod.at, evidence.at];
  if (gateway === undefined) return fail('the gateway does not report its limits', CHECK_POD_REMEDY, '', ...times);
  const limits = Object.entries(gateway.limits)
    .map(([name, value]) => `${name} ${value}`)
    .join(', ');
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
  const unlimited = unlimitedUse(declared, evidence.value, evidence.at);
  if (unlimited !== undefined) return unlimited;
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
