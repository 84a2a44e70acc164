import type { CallEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import { type Control, fail, MAX_AGE, pass, type Verdict } from '../control.ts';
import type { NodeObservation } from '../observations.ts';
import { formatStatus, hasResponse, noResponse, readGatewayEvidence } from './client-authorization.ts';

export const clientCors: Control = {
  id: 'client.cors',
  sentence: 'Cross-origin access (CORS) is configured.',
  enforcedBy: 'Only exact https origins can be allowed. The schema rejects the wildcard origin.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { QuorumNode: verify },
};

function verify(node: NodeObservation): Verdict {
  const gateway = readGatewayEvidence(node);
  if (!gateway.known) return gateway.verdict;
  const { listedOrigin, unlistedOrigin, origins } = gateway.value;
  const remedy = 'List the exact origins in spec.rpc.cors, and check which configuration the gateway runs with.';
  const formatCall = (call: CallEvidence & { readonly origin: string }) =>
    `${call.origin}: ${formatStatus(call)}, Access-Control-Allow-Origin ${call.allowedOrigin ?? 'not set'}`;
  const calls = listedOrigin ? [listedOrigin, unlistedOrigin] : [unlistedOrigin];
  const evidence = calls.map(formatCall).join('; ');
  if (hasResponse(unlistedOrigin) && (unlistedOrigin.allowedOrigin !== undefined || unlistedOrigin.status < 400)) {
    return fail('an unlisted web origin is allowed', remedy, evidence, gateway.at);
  }
  const declared = [...node.declared.spec.rpc.cors].sort().join();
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
