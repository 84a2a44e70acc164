import { ports } from '@quorum-operator/common/base/names.ts';
import { type Control, fail, MAX_AGE, pass, type Verdict } from '../control.ts';
import type { GatewayObservation, NodeObservation, Observations, SignerObservation } from '../observations.ts';
import { allOf } from './all-of.ts';
import { isLoopback, refusedIngress, verifyListedClientsConnect } from './connectivity.ts';
import { declaredListeners, runningPorts, verifyProxy, verifySourceRanges } from './gateway-exposure.ts';
import { BEYOND_POLICIES, policiesWithinSpec } from './network-policies.ts';
import { signerOf } from './node-signer.ts';
import { everyPod, readOpenPorts } from './processes.ts';

const LOOPBACK_ONLY: readonly number[] = [ports.gethHttp, ports.gethWebSocket, ports.gethMetrics];
const MAY_LISTEN: readonly number[] = [ports.gateway, ports.ops, ports.probes, ports.peer];

export const hostRpcFirewall: Control = {
  id: 'host.rpc-firewall',
  sentence: 'Only previously identified systems can reach JSON-RPC.',
  enforcedBy:
    'geth listens on loopback. Each node and each signer Deployment has a NetworkPolicy that allows the clients in spec.rpc.clients, the gateways of its own organization and of its tenants, and the source ranges or proxy of spec.rpc.exposure. No other policy may add to it, and no ranges may allow everyone.',
  notObserved: `${BEYOND_POLICIES} Who can run a pod that matches a listed client, and whom a listed proxy serves. Connections from outside the cluster, and whether a proxy or load balancer reports their true addresses.`,
  maxAgeSeconds: MAX_AGE.ingressProbe,
  dependsOnPolicies: true,
  verify: { QuorumNode: verifyNode, HsmSigner: verifySigner },
};

function verifyNode(node: NodeObservation, observed: Observations): Verdict {
  // A signer without pods of its own has no row, so its nodes answer for its database.
  const signer = signerOf(node, observed);
  const database = signer && signer.declared.spec.placement !== 'Deployment' ? policiesWithinSpec(signer) : undefined;
  const probed = verify(node, observed, 'unauthorized clients cannot connect, and geth listens on loopback');
  return withExposure(allOf(probed, policiesWithinSpec(node), database), node, [node], observed);
}

function verifySigner(signer: SignerObservation, observed: Observations): Verdict | undefined {
  const probed = everyPod(signer, (gateway) => verify(gateway, observed, 'unauthorized clients cannot connect'));
  return probed && withExposure(allOf(probed, policiesWithinSpec(signer)), signer, signer.gateways, observed);
}

/** An exposure gives the reason of a Pass, because no probe connects from outside the cluster. */
function withExposure(
  inCluster: Verdict,
  subject: NodeObservation | SignerObservation,
  gateways: readonly GatewayObservation[],
  observed: Observations,
): Verdict {
  const listeners = declaredListeners(subject, observed);
  const ranges = verifySourceRanges(listeners);
  const proxies = listeners.flatMap((listener) => gateways.map((gateway) => verifyProxy(listener, gateway, observed)));
  return ranges ? allOf(ranges, inCluster, ...proxies) : inCluster;
}

function verify(gateway: GatewayObservation, observed: Observations, passReason: string): Verdict {
  const evidence = readOpenPorts(gateway);
  if ('verdict' in evidence) return evidence;
  const { listening, sockets } = evidence;
  const expected = [...MAY_LISTEN, ...runningPorts(gateway)];
  const open = listening.filter(({ address, port }) => !isLoopback(address) && !expected.includes(port));
  const remedy = 'An unexpected process listens in the pod. Delete the pod, and find out what started the process.';
  if (open.length > 0) {
    const openPorts = open.map(({ port }) => port);
    const rpc = openPorts.some((port) => LOOPBACK_ONLY.includes(port));
    const reason = rpc ? 'geth listens beyond loopback' : 'an undeclared port is open in the pod';
    return fail(reason, remedy, sockets, evidence.at);
  }
  const ingress = refusedIngress(
    gateway.ingressProbe,
    [ports.gateway, ports.gethHttp, ports.gethWebSocket],
    observed.policyBreach,
  );
  if (ingress.verdict !== 'Pass') return ingress;
  // The operator is a listed client and has just connected. Another node of the organization may have too.
  const allowed = verifyListedClientsConnect(gateway, observed);
  if ('verdict' in allowed) return allowed.verdict;
  const allowedEvidence = ['the operator is an allowed client and can connect', allowed.shown]
    .filter(Boolean)
    .join('; ');
  return pass(
    passReason,
    `${ingress.evidence}; ${allowedEvidence}; listening: ${sockets}`,
    evidence.at,
    ingress.observedAt!,
  );
}
