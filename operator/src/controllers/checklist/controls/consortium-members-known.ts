import { type Control, fail, listed, MAX_AGE, notApplicable, pass, type Verdict } from '../control.ts';
import type { Observations, OrganizationObservation } from '../observations.ts';
import { hasOtherOrganizations, nodesOfOrganization, readAll, verifyPeersAreMembers } from './lookups.ts';

export const consortiumMembersKnown: Control = {
  id: 'consortium.members-known',
  sentence: 'Every participant knows all members of the consortium.',
  enforcedBy:
    "The operator copies the member directory to every organization's namespace. geth accepts only listed peers.",
  maxAgeSeconds: MAX_AGE.observation,
  verify: { Organization: verify },
};

function verify({ name, declared }: OrganizationObservation, observed: Observations): Verdict {
  if (!declared.hosted) return notApplicable('the organization runs in another cluster, where its nodes are checked');
  const nodes = nodesOfOrganization(observed, name);
  if (nodes.length === 0) return notApplicable('the organization has no node in this cluster');
  const status = readAll(nodes, (node) => node.status, 'the list of peers');
  if (!status.known) return status.verdict;
  const evidence = listed(status.value.map(({ of, value }) => `peers of ${of.name}: ${value.peerIds?.length ?? 0}`));
  const nonMembers = verifyPeersAreMembers(nodes, observed, evidence, status.at);
  if (nonMembers !== undefined) return nonMembers;
  const own = new Set(status.value.map(({ value }) => value.enodeId));
  const knowsOthers = status.value.some(({ value }) => value.peerIds?.some((id) => !own.has(id)));
  if (!knowsOthers && hasOtherOrganizations(name, observed)) {
    const remedy = 'Check condition PeersConnected of its nodes, and whether they have the current member directory.';
    return fail('its nodes are connected to no other member', remedy, evidence, status.at);
  }
  return pass('all peers are members', evidence, status.at);
}
