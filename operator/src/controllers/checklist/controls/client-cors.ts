import type { CallEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import { AGE, type Control, fail, pass, type Verdict } from '../control.ts';
import type { NodeSeen } from '../observations.ts';
import { doorOf, hasAnswer, noAnswer, shownStatus } from './client-authorization.ts';

/** Checks the gateway's responses to a listed and an unlisted web origin. */
export const clientCors: Control = {
  id: 'client.cors',
  sentence: 'Cross-origin access (CORS) is configured.',
  enforcedBy: 'Only exact https origins can be allowed. The schema rejects the wildcard origin.',
  maxAgeSeconds: AGE.look,
  verify: { QuorumNode: verify },
};

function verify(node: NodeSeen): Verdict {
  const door = doorOf(node);
  if (!door.known) return door.verdict;
  const { listedOrigin, unlistedOrigin, origins } = door.value;
  const remedy = 'List the exact origins in spec.rpc.cors, and check which configuration the gateway runs with.';
  const shown = (call: CallEvidence & { readonly origin: string }) =>
    `${call.origin}: ${shownStatus(call)}, Access-Control-Allow-Origin ${call.allowedOrigin ?? 'not set'}`;
  const calls = listedOrigin ? [listedOrigin, unlistedOrigin] : [unlistedOrigin];
  const evidence = calls.map(shown).join('; ');
  if (hasAnswer(unlistedOrigin) && (unlistedOrigin.allowedOrigin !== undefined || unlistedOrigin.status < 400)) {
    return fail('an unlisted web origin is allowed', remedy, evidence, door.at);
  }
  const declared = [...node.declared.spec.rpc.cors].sort().join();
  if ([...origins].sort().join() !== declared) {
    return fail(
      'the allowed origins of the gateway differ from spec.rpc.cors',
      remedy,
      `${origins.join(', ')}; ${evidence}`,
      door.at,
    );
  }
  if (listedOrigin && hasAnswer(listedOrigin) && listedOrigin.allowedOrigin !== listedOrigin.origin) {
    return fail(
      'the gateway does not return a listed origin in Access-Control-Allow-Origin',
      remedy,
      evidence,
      door.at,
    );
  }
  if (!calls.every(hasAnswer)) return noAnswer(evidence, door.at);
  return pass('only listed web origins are allowed', evidence, door.at);
}
