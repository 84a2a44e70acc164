import type { CallEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import { type Control, fail, MAX_AGE, pass, type Verdict } from '../control.ts';
import type { GatewayObservation, NodeObservation, SignerObservation } from '../observations.ts';
import { formatStatus, hasResponse, noResponse, readGatewayEvidence } from './client-authorization.ts';
import { everyPod } from './processes.ts';

export const clientCors: Control = {
  id: 'client.cors',
  sentence: 'Cross-origin access (CORS) is configured.',
  enforcedBy: 'Only exact https origins can be allowed. The schema rejects the wildcard origin.',
  notObserved: 'Who controls a listed origin. Headers that a proxy in front of the gateway adds or removes.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { QuorumNode: verify, HsmSigner: verify },
};

function verify(subject: NodeObservation | SignerObservation): Verdict | undefined {
  return everyPod(subject, (pod) => verifyOrigins(pod, subject.declared.spec.rpc.cors));
}

function verifyOrigins(pod: GatewayObservation, cors: readonly string[]): Verdict {
  const gateway = readGatewayEvidence(pod);
  if (!gateway.known) return gateway.verdict;
  const { listedOrigin, unlistedOrigin, origins, page } = gateway.value;
  const remedy = 'List the exact origins in spec.rpc.cors, and check which configuration the gateway runs with.';
  const formatCall = (call: CallEvidence & { readonly origin: string }) =>
    `${call.origin}: ${formatStatus(call)}, Access-Control-Allow-Origin ${call.allowedOrigin ?? 'not set'}`;
  const calls = listedOrigin ? [listedOrigin, unlistedOrigin] : [unlistedOrigin];
  const own = page
    ? [`the gateway's own origin serves the payments page, with sign-in at ${page.issuer} as client ${page.clientId}`]
    : [];
  const evidence = [...own, ...calls.map(formatCall)].join('; ');
  if (hasResponse(unlistedOrigin) && (unlistedOrigin.allowedOrigin !== undefined || unlistedOrigin.status < 400)) {
    return fail('an unlisted web origin is allowed', remedy, evidence, gateway.at);
  }
  const declared = [...cors].sort().join();
  if ([...origins].sort().join() !== declared) {
    return fail(
      'the allowed origins of the gateway differ from spec.rpc.cors',
      remedy,
      `${origins.join(', ')}; ${evidence}`,
      gateway.at,
    );
  }
  if (listedOrigin && hasResponse(listedOrigin) && listedOrigin.allowedOrigin !== listedOrigin.origin) {
    return fail(
      'the gateway does not return a listed origin in Access-Control-Allow-Origin',
      remedy,
      evidence,
      gateway.at,
    );
  }
  if (!calls.every(hasResponse)) return noResponse(evidence, gateway.at);
  return pass('only listed web origins are allowed', evidence, gateway.at);
}
