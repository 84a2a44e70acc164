import { AGE, type Control, fail, pass, read, type Verdict } from '../control.ts';
import type { NodeSeen, Seen } from '../observations.ts';
import { gethArguments, hasFlag, LOOK_AT_POD } from './processes.ts';
import { strangersAt } from './world.ts';

/** Checks the running geth's discovery flags, and that its peers are members. */
export const clientDiscovery: Control = {
  id: 'client.discovery',
  sentence: 'Peer discovery is configured as the consortium requires.',
  enforcedBy: "The Consortium's spec.discovery is Static (the default) or Enabled, and is immutable.",
  maxAgeSeconds: AGE.look,
  verify: { QuorumNode: verify },
};

function verify(node: NodeSeen, seen: Seen): Verdict {
  const geth = gethArguments(node);
  if (!geth.known) return geth.verdict;
  const status = read(node.status, 'the peers', LOOK_AT_POD);
  if (!status.known) return status.verdict;
  const { discovery } = seen.consortium.declared.spec;
  const off = hasFlag(geth.value, '--nodiscover');
  const times = [geth.at, status.at];
  const { peerIds = [] } = status.value;
  const permissioned = hasFlag(geth.value, '--permissioned');
  const evidence = `discovery ${off ? 'off' : 'on'}, permissioned ${permissioned ? 'on' : 'off'}, peers: ${peerIds.length}`;
  const remedy = 'Delete the pod. It is recreated from the spec.';
  if (off !== (discovery === 'Static'))
    return fail(
      `discovery is ${off ? 'off' : 'on'}, but spec.discovery of the Consortium is ${discovery}`,
      remedy,
      evidence,
      ...times,
    );
  if (!permissioned) return fail('geth accepts unlisted peers', remedy, evidence, ...times);
  const strangers = strangersAt([node], seen, evidence, status.at);
  if (strangers !== undefined) return strangers;
  return pass(`peer discovery matches the Consortium (${discovery}), and all peers are members`, evidence, ...times);
}
