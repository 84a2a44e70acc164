import { AGE, type Control, fail, listed, notApplicable, pass, type Verdict } from '../control.ts';
import type { OrganizationSeen, Seen } from '../observations.ts';
import { hasNeighbours, nodesOfOrganization, readAll, strangersAt } from './world.ts';

/** Checks the peers that an organization's nodes report. */
export const consortiumMembersKnown: Control = {
  id: 'consortium.members-known',
  sentence: 'Every participant knows all members of the consortium.',
  enforcedBy:
    "The operator copies the member directory to every organization's namespace. geth accepts only listed peers.",
  maxAgeSeconds: AGE.look,
  verify: { Organization: verify },
};

function verify({ name, declared }: OrganizationSeen, seen: Seen): Verdict {
  if (!declared.hosted) return notApplicable('the organization runs in another cluster, where its nodes are checked');
  const nodes = nodesOfOrganization(seen, name);
  if (nodes.length === 0) return notApplicable('the organization has no node in this cluster');
  const status = readAll(nodes, (node) => node.status, 'the list of peers');
  if (!status.known) return status.verdict;
  const evidence = listed(status.value.map(({ of, value }) => `peers of ${of.name}: ${value.peerIds?.length ?? 0}`));
  const strangers = strangersAt(nodes, seen, evidence, status.at);
  if (strangers !== undefined) return strangers;
  const own = new Set(status.value.map(({ value }) => value.enodeId));
  const knowsOthers = status.value.some(({ value }) => value.peerIds?.some((id) => !own.has(id)));
  if (!knowsOthers && hasNeighbours(name, seen)) {
    const remedy = 'Check condition PeersConnected of its nodes, and whether they have the current member directory.';
    return fail('its nodes are connected to no other member', remedy, evidence, status.at);
  }
  return pass('all peers are members', evidence, status.at);
}
