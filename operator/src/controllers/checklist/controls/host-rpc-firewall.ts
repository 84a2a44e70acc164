import { ports } from '@quorum-operator/common/base/names.ts';
import { type Control, fail, listed, MAX_AGE, pass, read, type Verdict } from '../control.ts';
import type { NodeObservation, Observations } from '../observations.ts';
import { isLoopback, refusedIngress, verifyListedClientsConnect } from './connectivity.ts';
import { CHECK_POD_REMEDY } from './processes.ts';

const LOOPBACK_ONLY: readonly number[] = [ports.gethHttp, ports.gethWebSocket, ports.gethMetrics];
const MAY_LISTEN: readonly number[] = [ports.gateway, ports.ops, ports.probes, ports.peer];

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
  const sockets = listed(
    listening.map(({ address, port }) => `${address}:${port}`),
    16,
  );
  const open = listening.filter(({ address, port }) => !isLoopback(address) && !MAY_LISTEN.includes(port));
  const remedy = 'An unexpected process listens in the pod. Delete the pod, and find out what started the process.';
  if (open.length > 0) {
    const openPorts = open.map(({ port }) => port);
    const rpc = openPorts.some((port) => LOOPBACK_ONLY.includes(port));
    const reason = rpc ? 'geth listens beyond loopback' : 'an undeclared port is open in the pod';
    return fail(reason, remedy, sockets, evidence.at);
  }
  const ingress = refusedIngress(
    node.ingressProbe,
    [ports.gateway, ports.gethHttp, ports.gethWebSocket],
    observed.policyBreach,
  );
  if (ingress.verdict !== 'Pass') return ingress;
  // The operator is a listed client and has just connected. Another node of the organization may have too.
  const allowed = verifyListedClientsConnect(node, observed);
  if ('verdict' in allowed) return allowed.verdict;
  const allowedEvidence = ['the operator is an allowed client and can connect', allowed.shown]
    .filter(Boolean)
    .join('; ');
  return pass(
    'unauthorized clients cannot connect, and geth listens on loopback',
    `${ingress.evidence}; ${allowedEvidence}; listening: ${sockets}`,
    evidence.at,
    ingress.observedAt!,
  );
}
