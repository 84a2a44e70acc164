import type { SelfTests } from '@quorum-operator/common/contracts/evidence.ts';
import { type Control, fail, MAX_AGE, pass, pending, unknown, type Verdict } from '../control.ts';
import type { GatewayObservation, Observations, SignerObservation } from '../observations.ts';
import { readGatewayEvidence } from './client-authorization.ts';
import { verdictOfAll } from './processes.ts';

/** Checks the gateway's self-test, which seals with a canary password and searches the stored data for it. */
export const userPasswords: Control = {
  id: 'user.passwords',
  sentence: 'Passwords that encrypt keys are never stored on the ledger host.',
  enforcedBy:
    'The signer derives a key from the password and then discards the password. The database holds only salted ciphertext, and logs are redacted.',
  notObserved:
    'Real passwords: the self-test uses its own. Passwords that applications keep in Secrets or files. HSM PINs, which are in a Secret. Swap on the Kubernetes node.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: {
    HsmSigner: (signer, observed) =>
      selfTest(signer, observed, 'passwords', 'the password appears in no stored data, log or output'),
  },
};

/** Maximum age of a self-test. Self-tests run every five minutes, so an older result means that one hangs. */
const MAX_AGE_SECONDS = 900;

type TestName = Exclude<keyof SelfTests, 'time'>;

export function selfTest(
  { gateways }: SignerObservation,
  { now }: Observations,
  name: TestName,
  passReason: string,
): Verdict {
  if (gateways.length === 0)
    return unknown('no gateway uses this signer', 'Name the HsmSigner in signerRef of a QuorumNode.');
  return verdictOfAll(gateways, (gateway) => selfTestOf(gateway, now, name, passReason));
}

function selfTestOf(observed: GatewayObservation, now: Date, name: TestName, passReason: string): Verdict {
  const remedy = 'The self-test of the signer failed. Check the log and the image of the gateway.';
  const gateway = readGatewayEvidence(observed);
  if (!gateway.known) return gateway.verdict;
  const { selfTests } = gateway.value;
  if (selfTests === undefined) return pending('no gateway has reported a self-test yet', remedy, '', gateway.at);
  if (now.getTime() - Date.parse(selfTests.time) > MAX_AGE_SECONDS * 1000) {
    const reason = `the last self-test of a gateway is older than ${MAX_AGE_SECONDS} seconds`;
    return fail(reason, remedy, selfTests.time, gateway.at);
  }
  const test = selfTests[name];
  if (test === undefined) return fail('a gateway does not run this self-test', remedy, '', gateway.at);
  if (test.needsDatabase) {
    const reason = 'a gateway cannot run its self-test without the database';
    return pending(reason, 'Check the conditions of the HsmSigner.', test.shown, gateway.at);
  }
  if (!test.ok) return fail('the self-test of a gateway failed', remedy, test.shown, gateway.at);
  return pass(passReason, test.shown, gateway.at);
}
