import { GATEWAY } from '@quorum-operator/common/base/names.ts';
import { type Control, MAX_AGE, read, type Verdict } from '../control.ts';
import type { NodeObservation, Observations, SignerObservation } from '../observations.ts';
import { allOf } from './all-of.ts';
import { declaredListeners, verifyExternalCertificates } from './gateway-exposure.ts';
import { listenersVerdict } from './listeners.ts';
import { CHECK_POD_REMEDY, everyPod } from './processes.ts';

export const clientTls: Control = {
  id: 'client.tls',
  sentence: 'JSON-RPC traffic is encrypted with TLS in both directions.',
  enforcedBy:
    'The gateway is the only way to reach JSON-RPC, and it requires TLS 1.2 or later. Certificates are rotated without a restart.',
  notObserved:
    "Traffic between a client and a proxy that terminates TLS. Whether clients verify the gateway's certificate. Handshakes on an external port, where only the certificate's expiry is checked. Other open ports, which host.rpc-firewall checks.",
  maxAgeSeconds: MAX_AGE.observation,
  verify: { QuorumNode: verify, HsmSigner: verify },
};

function verify(subject: NodeObservation | SignerObservation, observed: Observations): Verdict | undefined {
  const { now } = observed;
  return everyPod(subject, (gateway) => {
    const evidence = read(gateway.evidence, 'the TLS handshake', CHECK_POD_REMEDY);
    if (!evidence.known) return evidence.verdict;
    const { listeners } = evidence.value;
    const external = verifyExternalCertificates(declaredListeners(subject, observed), gateway, now);
    return allOf(listenersVerdict(listeners, [GATEWAY, 'ops'], now, evidence.at), ...external);
  });
}
