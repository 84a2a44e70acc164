import type { CallEvidence, GatewayEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import { type Control, fail, listed, MAX_AGE, pass, pending, read, type Verdict } from '../control.ts';
import type { GatewayObservation, NodeObservation, Observations, SignerObservation } from '../observations.ts';
import { allOf } from './all-of.ts';
import { APPLY_SPEC_REMEDY } from './network-policies.ts';
import { CHECK_POD_REMEDY, everyPod } from './processes.ts';
import { sharedAudience } from './shared-audience.ts';

export const clientAuthorization: Control = {
  id: 'client.authorization',
  sentence: 'Each ledger module is protected by enterprise authorization.',
  enforcedBy:
    "Clients authenticate with a JWT or a client certificate. A call is denied unless the token or its issuer's grants have a matching scope (rpc://module_method). The admin, miner and personal modules are never exposed. The only exposed debug method is debug_traceTransaction, which needs a member node with spec.rpc.tracing and a scope that names the method.",
  notObserved:
    'Who gets which scopes, groups and roles from an issuer. Keys that an issuer has withdrawn since the operator last read them. Pods that still run after their resource was deleted or rejected, or after a change of placement.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { QuorumNode: verify, HsmSigner: verify },
};

const REMEDY = 'The gateway accepts calls that it should refuse. Check its issuers and its image.';

function verify(subject: NodeObservation | SignerObservation, observed: Observations): Verdict | undefined {
  const traces = subject.kind === 'QuorumNode' && subject.declared.spec.rpc.tracing?.enabled === true;
  const running = everyPod(subject, (gateway) => allOf(verifyCalls(gateway, traces), verifyWithinSpec(gateway)));
  return running && allOf(running, sharedAudience(subject, observed));
}

function verifyWithinSpec({ undeclaredAccess }: GatewayObservation): Verdict {
  const found = read(undeclaredAccess, 'the issuers of the gateway', `${CHECK_POD_REMEDY} ${APPLY_SPEC_REMEDY}`);
  if (!found.known) return found.verdict;
  if (found.value.length === 0) return pass('the gateway is within the spec', '', found.at);
  return fail(
    `the gateway accepts ${listed(found.value, 2)}, which the spec does not declare`,
    APPLY_SPEC_REMEDY,
    listed(found.value),
    found.at,
  );
}

function verifyCalls(gateway: GatewayObservation, traces: boolean): Verdict {
  const observed = readGatewayEvidence(gateway);
  if (!observed.known) return observed.verdict;
  const { withoutToken, foreignToken, wrongScope, neverExposed } = observed.value;
  const calls = [withoutToken, ...(foreignToken ? [foreignToken] : []), wrongScope, ...neverExposed];
  const evidence = calls.map(formatCall).join(', ');
  if (hasResponse(withoutToken) && withoutToken.status !== 401)
    return fail('a call without a token is not refused', REMEDY, evidence, observed.at);
  if (foreignToken && isLetThrough(foreignToken, ACCESS_DENIED))
    return fail('a token with an untrusted signature is not refused', REMEDY, evidence, observed.at);
  if (isLetThrough(wrongScope, ACCESS_DENIED))
    return fail('a call without the required scope is not refused', REMEDY, evidence, observed.at);
  const unblocked = neverExposed
    .filter((call) => isLetThrough(call, ACCESS_DENIED, METHOD_NOT_FOUND))
    .map(({ what }) => what);
  if (neverExposed.length === 0) return fail('the blocked methods were not tested', REMEDY, evidence, observed.at);
  if (unblocked.length > 0)
    return fail(`the gateway does not block ${unblocked.join(', ')}`, REMEDY, evidence, observed.at);
  if (!calls.every(hasResponse)) return noResponse(evidence, observed.at);
  const tracing = traces ? '; debug_traceTransaction is enabled and needs a scope that names it' : '';
  return pass(
    `calls without a token, without the required scope or to blocked modules are refused${tracing}`,
    evidence,
    observed.at,
  );
}

export function readGatewayEvidence(node: GatewayObservation) {
  const evidence = read(node.evidence, 'the access control of the gateway', CHECK_POD_REMEDY);
  if (!evidence.known) return evidence;
  const gateway: GatewayEvidence | undefined = evidence.value.door;
  if (gateway === undefined) {
    return {
      known: false as const,
      verdict: fail('the gateway does not run its self-test calls', CHECK_POD_REMEDY, '', evidence.at),
    };
  }
  return { known: true as const, at: evidence.at, value: gateway };
}

/** JSON-RPC error codes with which the gateway refuses a call. */
const ACCESS_DENIED = -32001;
const METHOD_NOT_FOUND = -32601;

/**
 * Whether a call got a response that is not a refusal by HTTP status or by one of `codes`. Any other error, such as
 * invalid params, may come from geth, so the call got through.
 */
function isLetThrough(call: CallEvidence, ...codes: readonly number[]): boolean {
  const { status, code } = call;
  return hasResponse(call) && status !== 401 && status !== 403 && !(code !== undefined && codes.includes(code));
}

/** False after a closed connection, a timeout or a request to retry, which show nothing about the gateway's decision. */
export function hasResponse({ status }: CallEvidence): boolean {
  return status > 0 && status !== 429 && status !== 503;
}

/** Verdict for test calls without a response. The gateway is starting, stopping or busy, and the next round retries. */
export function noResponse(evidence: string, at: Date): Verdict {
  const remedy =
    'Check the log of the gateway, whether it reaches its database, and whether its container has enough CPU.';
  return pending('the gateway does not answer every test call', remedy, evidence, at);
}

export function formatCall(call: CallEvidence): string {
  return `${call.what}: ${formatStatus(call)}${call.code === undefined ? '' : ` (${call.code})`}`;
}

export function formatStatus({ status }: CallEvidence): string {
  if (status === 0) return 'connection closed';
  return status < 0 ? 'no answer' : String(status);
}
