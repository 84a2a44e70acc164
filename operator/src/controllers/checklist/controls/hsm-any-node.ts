import { AGE, type Control, fail, listed, pass, type Verdict } from '../control.ts';
import type { SignerSeen } from '../observations.ts';
import { doorsSay } from './signers.ts';

/** Counts the gateways that are ready to sign. */
export const hsmAnyNode: Control = {
  id: 'hsm.any-node',
  sentence: 'Users are not tied to one node.',
  enforcedBy: 'Any ready signing gateway of the organization can serve a user, so one gateway can replace another.',
  maxAgeSeconds: AGE.look,
  verify: { HsmSigner: verify },
};

function verify(signer: SignerSeen): Verdict {
  const gateways = doorsSay(signer);
  if (!gateways.known) return gateways.verdict;
  const ready = gateways.value.filter((door) => door.ready).map(({ node }) => node);
  const evidence = `ready gateways (${ready.length} of ${gateways.value.length}): ${listed(ready) || 'none'}`;
  const remedy =
    'Name the HsmSigner in signerRef of at least two nodes on different Kubernetes nodes, and check why any of them is not Ready.';
  if (ready.length >= 2) return pass('two or more gateways are ready to sign', evidence, gateways.at);
  if (ready.length === 1 && signer.restarting) {
    return pass('a gateway is ready to sign, and another one is restarting', evidence, gateways.at);
  }
  return fail('fewer than two gateways are ready to sign', remedy, evidence, gateways.at);
}
