import { bannedKeys } from '@quorum-operator/common/api/permissioning.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { identityOfPublicKey, parseEnode } from '@quorum-operator/common/ethereum/node-key.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import { fail, listed, pending, unknown, type Verdict } from '../control.ts';
import type {
  NodeObservation,
  Observations,
  OrganizationObservation,
  ReplicaObservation,
  SignerObservation,
  TesseraObservation,
} from '../observations.ts';

type Named = Pick<ReplicaObservation, 'name' | 'pod'>;

type All<S, T> =
  | { readonly known: true; readonly at: Date; readonly value: readonly { readonly of: S; readonly value: T }[] }
  | { readonly known: false; readonly verdict: Verdict };

/** Reads the same observation from several objects. Fails if any is missing. */
export function readAll<S extends Named, T>(
  subjects: readonly S[],
  of: (subject: S) => Reading<T> | undefined,
  description: string,
): All<S, T> {
  const remedy = 'Check the pods and the log of the operator.';
  if (subjects.length === 0)
    return { known: false, verdict: pending(`${description} could not be observed yet`, remedy) };
  const readings = subjects.map((subject) => ({ of: subject, reading: of(subject) }));
  const unavailable = readings.filter(({ reading }) => reading === undefined || 'error' in reading);
  if (unavailable.length > 0) {
    const errors = unavailable.map(
      ({ of: { name }, reading }) => `${name}: ${reading && 'error' in reading ? reading.error : 'not observed yet'}`,
    );
    return {
      known: false,
      verdict: {
        ...unknown(`${description} cannot be observed for every pod`, remedy, listed(errors, 4)),
        unobservedPods: unavailable.map(({ of: subject }) => subject),
      },
    };
  }
  const value = readings.flatMap(({ of: subject, reading }) =>
    reading !== undefined && 'value' in reading ? [{ of: subject, value: reading.value, at: reading.at }] : [],
  );
  return { known: true, value, at: new Date(Math.min(...value.map(({ at }) => at.getTime()))) };
}

/** Picks the status of the node with the newest block. A node that is cut off or syncing reports old state. */
export function atHead<T extends { readonly value: NodeStatus }>(reported: readonly T[]): T | undefined {
  return reported.toSorted((a, b) => (b.value.blockNumber ?? -1) - (a.value.blockNumber ?? -1))[0];
}

export function organizationOf(observed: Observations, name: string): OrganizationObservation | undefined {
  return observed.organizations.find((organization) => organization.name === name);
}

/** In lower case. */
export function addressOf({ status }: NodeObservation): string | undefined {
  return status !== undefined && 'value' in status ? status.value.address?.toLowerCase() : undefined;
}

export function nodesOfOrganization(observed: Observations, organization: string): readonly NodeObservation[] {
  return observed.nodes.filter((node) => node.organization === organization);
}

export function tesseraOf(observed: Observations, node: NodeObservation): TesseraObservation | undefined {
  const { name, namespace = node.namespace } = node.declared.spec.tesseraRef ?? {};
  return observed.tesseras.find((tessera) => tessera.name === name && tessera.namespace === namespace);
}

/** Returns the signers whose service tokens decrypt the Tessera's keys. */
export function sealingSigners(
  observed: Observations,
  { declared, organization }: TesseraObservation,
): SignerObservation[] {
  const names = declared.spec.keys.map(({ hsmSealed }) => hsmSealed?.signerRef.name);
  return observed.signers.filter((signer) => signer.organization === organization && names.includes(signer.name));
}

export function reported({ status }: Pick<NodeObservation, 'status'>): Partial<NodeStatus> {
  return status !== undefined && 'value' in status ? status.value : {};
}

interface Members {
  readonly keys: ReadonlySet<string | undefined>;
  /** Validator addresses reported by any node. */
  readonly validatorAddresses: ReadonlySet<string>;
}

/** Cache, so that members are computed once per round and not once per node. */
const membersOf = new WeakMap<Observations, Members>();

/** Local nodes count by their reported keys, remote nodes by their declared enodes. */
function members(observed: Observations): Members {
  const known = membersOf.get(observed);
  if (known) return known;
  const { organizations, validators } = observed.consortium.declared.spec;
  const enodes = [
    ...organizations.flatMap(({ remote }) => remote?.enodes ?? []),
    ...validators.map(({ enode }) => enode),
  ];
  const found = {
    keys: new Set([
      ...observed.nodes.map((node) => reported(node).enodeId),
      ...enodes.map((enode) => enode && parseEnode(enode)?.publicKey),
    ]),
    validatorAddresses: new Set(observed.nodes.flatMap((node) => reported(node).validators ?? [])),
  };
  membersOf.set(observed, found);
  return found;
}

export function verifyPeersAreMembers(
  nodes: readonly NodeObservation[],
  observed: Observations,
  evidence: string,
  at: Date,
): Verdict | undefined {
  const { keys, validatorAddresses } = members(observed);
  const banned = bannedKeys(observed.consortium.declared.spec);
  const peersWhere = (matches: (id: string, approved: readonly string[] | undefined) => boolean) =>
    nodes.flatMap((node) => {
      const { peerIds = [], permissioning } = reported(node);
      return peerIds
        .filter((id) => matches(id, permissioning?.approvedPeers))
        .map((id) => `peer ${id.slice(0, 16)} of ${node.name}`);
    });
  const remedy = 'Identify the peer, restart the node to disconnect it, and find out why it was admitted.';
  const refused = peersWhere((id, approved) => banned.has(id) || approved?.includes(id) === false);
  if (refused.length > 0) {
    const refusedEvidence = [evidence, listed(refused)].filter(Boolean).join('; ');
    return fail('a peer is banned, or the permission contracts do not approve it', remedy, refusedEvidence, at);
  }
  // Where geth enforces permission contracts, they define the members.
  const nonMembers = peersWhere(
    (id, approved) => !approved && !keys.has(id) && !validatorAddresses.has(identityOfPublicKey(id).address),
  );
  if (nonMembers.length === 0) return undefined;
  const peerEvidence = [evidence, listed(nonMembers)].filter(Boolean).join('; ');
  const silent = observed.nodes.filter((node) => reported(node).enodeId === undefined);
  const keyless = [...silent.map(({ name }) => name), ...observed.leaving];
  if (keyless.length > 0) {
    const pendingEvidence = `${peerEvidence}; unknown node keys: ${listed(keyless)}`;
    const reason = 'a peer may be a starting or stopping node whose key is not known yet';
    return { ...pending(reason, remedy, pendingEvidence, at), unobservedPods: silent };
  }
  return fail('a peer is not a member of the consortium', remedy, peerEvidence, at);
}

export function hasOtherOrganizations(organization: string, observed: Observations): boolean {
  return observed.nodes.some((node) => node.organization !== organization && reported(node).enodeId !== undefined);
}
