import { ports } from '@quorum-operator/common/base/names.ts';
import { type Control, fail, listed, MAX_AGE, pass, read, type Verdict } from '../control.ts';
import type { NodeObservation, Observations } from '../observations.ts';
import { isLoopback, listedConnect, refusedIngress } from './connectivity.ts';
import { CHECK_POD_REMEDY } from './processes.ts';

const LOOPBACK_ONLY: readonly number[] = [ports.gethHttp, ports.gethWebSocket, ports.gethMetrics];
const MAY_LISTEN: readonly number[] = [ports.door, ports.ops, ports.probes, ports.peer];

export const hostRpcFirewall: Control = {
  id: 'host.rpc-firewall',
  sentence: 'Only previously identified systems can reach JSON-RPC.',
  enforcedBy: 'geth listens on loopback. Each node has a NetworkPolicy that allows the clients in spec.rpc.clients.',
  maxAgeSeconds: MAX_AGE.ingressProbe,
  dependsOnPolicies: true,
  verify: { QuorumNode: verify },
};

function verify(node: NodeObservation, observed: Observations): Verdict {
  const evidence = read(node.evidence, 'the open ports of the pod', CHECK_POD_REMEDY);
  if (!evidence.known) return evidence.verdict;
  const { listening } = evidence.value;
  if (listening === undefined)
    return fail('the open ports of the pod cannot be read', 'Update the sidecar.', '', evidence.at);
  const shown = listed(
    listening.map(({ address, port }) => `${address}:${port}`),
    16,
  );
  const open = listening.filter(({ address, port }) => !isLoopback(address) && !MAY_LISTEN.includes(port));
  const remedy = 'An unexpected process listens in the pod. Delete the pod, and find out what started the process.';
  if (open.length > 0) {
    const which = open.map(({ port }) => port);
    const rpc = which.some((port) => LOOPBACK_ONLY.includes(port));
    const reason = rpc ? 'geth listens beyond loopback' : 'an undeclared port is open in the pod';
    return fail(reason, remedy, shown, evidence.at);
  }
  const outside = refusedIngress(
    node.ingressProbe,
    [ports.door, ports.gethHttp, ports.gethWebSocket],
    observed.policyBreach,
  );
  if (outside.verdict !== 'Pass') return outside;
  // The operator is a listed client and has just connected. Another node of the organization may have too.
  const allowed = listedConnect(node, observed);
  if ('verdict' in allowed) return allowed.verdict;
  const answered = ['the operator is an allowed client and can connect', allowed.shown].filter(Boolean).join('; ');
  return pass(
    'unauthorized clients cannot connect, and geth listens on loopback',
    `${outside.evidence}; ${answered}; listening: ${shown}`,
    evidence.at,
    outside.observedAt!,
  );
}
