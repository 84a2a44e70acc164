import { permissionsInForce } from '@quorum-operator/common/api/permissioning.ts';
import type { PermissioningState } from '@quorum-operator/common/contracts/permissioning.ts';
import { type Control, fail, listed, MAX_AGE, notApplicable, pass, pending, type Verdict } from '../control.ts';
import type { Observations, OrganizationObservation } from '../observations.ts';
import { unknownIfSilent } from '../silence.ts';
import { hasOtherOrganizations, nodesOfOrganization, readAll, verifyPeersAreMembers } from './lookups.ts';

export const consortiumMembersKnown: Control = {
  id: 'consortium.members-known',
  sentence: 'Every participant knows all members of the consortium.',
  enforcedBy:
    "The operator copies the member directory to every organization's namespace. geth accepts only listed peers or, with contract permissioning, those that the contracts approve.",
  notObserved: "The peers of nodes outside this cluster. Tessera's peers. Who holds a listed node key.",
  maxAgeSeconds: MAX_AGE.observation,
  verify: { Organization: verify },
};

function verify({ name, declared }: OrganizationObservation, observed: Observations): Verdict {
  if (!declared.hosted) return notApplicable('the organization runs in another cluster, where its nodes are checked');
  const nodes = nodesOfOrganization(observed, name);
  if (nodes.length === 0) return notApplicable('the organization has no node in this cluster');
  const status = readAll(nodes, (node) => node.status, 'the list of peers');
  if (!status.known) return status.verdict;
  const evidence = listed(
    status.value.map(({ of, value }) => `peers of ${of.name}: ${value.peerIds?.length ?? 'unknown'}`),
  );
  const unreachable = status.value
    .filter(({ value }) => !value.reachable && value.peerIds === undefined)
    .map(({ of }) => of);
  const states = status.value
    .filter(({ of }) => !unreachable.includes(of))
    .map(({ of, value }) => ({
      node: of.name,
      state: value.permissioning?.state ?? 'absent',
    }));
  const contracts = verifyContracts(states, observed, status.at);
  if (contracts !== undefined) return contracts;
  const nonMembers = verifyPeersAreMembers(nodes, observed, evidence, status.at);
  if (nonMembers !== undefined) return nonMembers;
  if (unreachable.length > 0) {
    const remedy = 'Check why geth does not answer.';
    return unknownIfSilent(unreachable, fail('a node does not report its peers', remedy, evidence, status.at));
  }
  const own = new Set(status.value.map(({ value }) => value.enodeId));
  const knowsOthers = status.value.some(({ value }) => value.peerIds?.some((id) => !own.has(id)));
  if (!knowsOthers && hasOtherOrganizations(name, observed)) {
    const remedy = 'Check condition PeersConnected of its nodes, and whether they have the current member directory.';
    return fail('its nodes are connected to no other member', remedy, evidence, status.at);
  }
  const byContract = states.every(({ state }) => state === 'enforced');
  return pass(byContract ? 'the permission contracts approve all peers' : 'all peers are members', evidence, status.at);
}

function verifyContracts(
  states: readonly { readonly node: string; readonly state: PermissioningState }[],
  observed: Observations,
  at: Date,
): Verdict | undefined {
  const { spec } = observed.consortium.declared;
  const some = (wanted: PermissioningState) => states.some(({ state }) => state === wanted);
  const evidence = listed(states.map(({ node, state }) => `permission contracts of ${node}: ${state}`));
  if (!spec.permissionConfig && states.some(({ state }) => state !== 'absent')) {
    const remedy = 'Copy permission-config.json to spec.permissionConfig of the Consortium.';
    return fail('a node uses permission contracts that the Consortium does not declare', remedy, evidence, at);
  }
  if (!permissionsInForce(spec)) return undefined;
  const remedy = 'Check condition PermissioningActive of its nodes.';
  if (some('absent')) return fail('a node runs without the declared permission contracts', remedy, evidence, at);
  return some('loading')
    ? pending('a node has not loaded the permission contracts yet', remedy, evidence, at)
    : undefined;
}
