import { AGE, type Control, fail, read, type Verdict } from '../control.ts';
import type { NodeSeen, Seen, SignerSeen } from '../observations.ts';
import { listenersVerdict } from './listeners.ts';
import { everyPod, LOOK_AT_POD } from './processes.ts';

/** Handshakes with the door's ports. */
export const clientTls: Control = {
  id: 'client.tls',
  sentence: 'TLS to and from JSON-RPC.',
  enforcedBy: 'The sidecar is the only door; TLS 1.2 or later; certificates are rotated without a restart.',
  maxAgeSeconds: AGE.look,
  verify: { QuorumNode: verify, HsmSigner: verify },
};

function verify(subject: NodeSeen | SignerSeen, { now }: Seen): Verdict | undefined {
  return everyPod(subject, (door) => {
    const evidence = read(door.evidence, 'the handshake', LOOK_AT_POD);
    if (!evidence.known) return evidence.verdict;
    const { listeners } = evidence.value;
    if (listeners === undefined) return fail('no handshake was tried', 'Update the sidecar.', '', evidence.at);
    return listenersVerdict(listeners, ['door', 'ops'], now, evidence.at);
  });
}
