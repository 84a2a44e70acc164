import { AGE, type Control, fail, read, type Verdict } from '../control.ts';
import type { NodeSeen, Seen, SignerSeen } from '../observations.ts';
import { listenersVerdict } from './listeners.ts';
import { everyPod, LOOK_AT_POD } from './processes.ts';

/** Checks TLS handshakes with the gateway's ports. */
export const clientTls: Control = {
  id: 'client.tls',
  sentence: 'JSON-RPC traffic is encrypted with TLS in both directions.',
  enforcedBy:
    'The gateway is the only way to reach JSON-RPC, and it requires TLS 1.2 or later. Certificates are rotated without a restart.',
  maxAgeSeconds: AGE.look,
  verify: { QuorumNode: verify, HsmSigner: verify },
};

function verify(subject: NodeSeen | SignerSeen, { now }: Seen): Verdict | undefined {
  return everyPod(subject, (door) => {
    const evidence = read(door.evidence, 'the TLS handshake', LOOK_AT_POD);
    if (!evidence.known) return evidence.verdict;
    const { listeners } = evidence.value;
    if (listeners === undefined)
      return fail('the sidecar does not report TLS handshakes', 'Update the sidecar.', '', evidence.at);
    return listenersVerdict(listeners, ['door', 'ops'], now, evidence.at);
  });
}
