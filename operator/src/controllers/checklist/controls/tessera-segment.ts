import { ports } from '@quorum-operator/common/base/names.ts';
import type { ListeningSocket } from '@quorum-operator/common/contracts/evidence.ts';
import { type Control, fail, MAX_AGE, pass, type Verdict } from '../control.ts';
import type { Observations, TesseraPodObservation } from '../observations.ts';
import { allOf } from './all-of.ts';
import { isLoopback, refusedIngress } from './connectivity.ts';
import { BEYOND_POLICIES, policiesWithinSpec, unrestrictedRanges } from './network-policies.ts';
import { readOpenPorts, verdictOfAll } from './processes.ts';

const TESSERA_PORTS: readonly number[] = [ports.tesseraPeer, ports.tesseraQ2T];
const MAY_LISTEN: readonly number[] = [...TESSERA_PORTS, ports.ops, ports.probes];

export const tesseraSegment: Control = {
  id: 'tessera.segment',
  sentence: 'Tessera runs in an independent network segment.',
  enforcedBy:
    'Tessera runs in separate pods, with NetworkPolicies for ingress and egress. It can also run in a separate namespace.',
  notObserved: `${BEYOND_POLICIES} The network of a database outside the organization's namespaces, and the egress of a database that you run.`,
  maxAgeSeconds: MAX_AGE.ingressProbe,
  dependsOnPolicies: true,
  verify: {
    TesseraNode: (tessera, observed) =>
      allOf(
        verdictOfAll(tessera.pods, (pod) => verify(pod, observed)),
        policiesWithinSpec(tessera),
        unrestrictedRanges(tessera, ['Ingress']),
      ),
  },
};

export function undeclaredSockets(listening: readonly ListeningSocket[]): ListeningSocket[] {
  return listening.filter(({ address, port }) => !isLoopback(address) && !MAY_LISTEN.includes(port));
}

function verify(pod: TesseraPodObservation, observed: Observations): Verdict {
  const evidence = readOpenPorts(pod);
  if ('verdict' in evidence) return evidence;
  const { listening, sockets } = evidence;
  if (undeclaredSockets(listening).length > 0) {
    return fail(
      'an undeclared port is open in the pod',
      'Delete the pod, and find out what changed it.',
      sockets,
      evidence.at,
    );
  }
  const ingress = refusedIngress(pod.ingressProbe, TESSERA_PORTS, observed.policyBreach);
  if (ingress.verdict !== 'Pass') return ingress;
  return pass(
    'connections from outside the segment are blocked',
    `${ingress.evidence}; listening: ${sockets}`,
    evidence.at,
    ingress.observedAt!,
  );
}
