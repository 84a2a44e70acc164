import { type Control, fail, listed, MAX_AGE, pass, pending, unknown, type Verdict } from '../control.ts';
import type { GatewayObservation, Observations, SignerObservation } from '../observations.ts';
import { formatCall, hasResponse, noResponse, readGatewayEvidence } from './client-authorization.ts';
import { withSignerSecrets } from './key-access.ts';
import { reported } from './lookups.ts';
import { verdictOfAll } from './processes.ts';
import { sharedAudience } from './shared-audience.ts';

/** Each gateway must refuse a well-formed JWT of an unknown issuer. Its service login must not sign for accounts. */
export const hsmTrust: Control = {
  id: 'hsm.trust',
  sentence: "Only the organization's users can use its account.",
  enforcedBy:
    "The gateway accepts only JWTs from the organization's issuers, with the expected audience or client ID. It applies policies and writes an audit entry for each signature. The service PIN cannot sign for accounts.",
  notObserved:
    "To whom a trusted issuer gives tokens, roles and groups. Whether grants or policies are too permissive. Direct access to the HSM. Access to Secrets by named users and groups, by the organization's or the platform's ServiceAccounts, or through impersonation or cloud IAM.",
  maxAgeSeconds: MAX_AGE.observation,
  verify: { HsmSigner: (signer, observed) => withSignerSecrets(verify(signer, observed), signer, observed) },
};

function verify(signer: SignerObservation, observed: Observations): Verdict {
  const { gateways } = signer;
  if (gateways.length === 0)
    return unknown('no gateway uses this signer', 'Name the HsmSigner in signerRef of a QuorumNode.');
  // A gateway in a node's pod also signs for the users of the node's own issuers.
  const nodes = observed.nodes.filter(
    ({ namespace, name }) => namespace === signer.namespace && gateways.some((one) => one.name === name),
  );
  const shared = [signer, ...nodes].map((one) => sharedAudience(one, observed)).find(Boolean);
  if (shared !== undefined) return shared;
  return verdictOfAll(gateways, (gateway) => {
    const refuses = refusesForeignToken(gateway);
    return refuses.verdict === 'Fail' && !refuses.pending ? refuses : (serviceLoginProblem(gateway) ?? refuses);
  });
}

/** Every signing pod mounts the service PIN. */
function serviceLoginProblem({ status }: GatewayObservation): Verdict | undefined {
  if (status === undefined || !('value' in status)) return undefined;
  const separation = status.value.signer?.separation;
  if (separation === undefined || separation.state === 'separate') return undefined;
  if (separation.state === 'unchecked') {
    const remedy = "Check the gateway's log, and whether it reaches the service token and the database.";
    return pending('the service login has not been tested yet', remedy, separation.problem, status.at);
  }
  return fail(
    'the service PIN can sign for accounts',
    'Give the service login no access to account keys (docs/runbooks/LoginsNotSeparated.md).',
    `the service login signed for ${listed(separation.accounts)}`,
    status.at,
  );
}

function refusesForeignToken(observed: GatewayObservation): Verdict {
  const gateway = readGatewayEvidence(observed);
  if (!gateway.known) return gateway.verdict;
  const { foreignToken } = gateway.value;
  const evidence = formatCall(foreignToken);
  if (!hasResponse(foreignToken)) return noResponse(evidence, gateway.at);
  const remedy = 'Check spec.issuers and the configuration of the gateway.';
  if (foreignToken.status !== 401)
    return fail('a gateway accepts a token of an unknown issuer', remedy, evidence, gateway.at);
  return pass(
    'tokens of other issuers are refused',
    `${evidence}; administrator quorum: ${quorumText(observed)}`,
    gateway.at,
  );
}

function quorumText(gateway: GatewayObservation): string {
  const { signer } = reported(gateway);
  if (signer === undefined || signer.quorum === null) return 'unknown';
  const { required, knownPin } = signer.quorum ?? {};
  if (!required) return 'off';
  return `on, ${required} must confirm${knownPin ? `; the account PIN is known to ${knownPin}` : ''}`;
}
