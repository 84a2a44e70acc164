import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { identityOfPublicKey, parseEnode } from '@quorum-operator/common/ethereum/node-key.ts';
import { allNodes, type MemberDirectory } from '../directory/directory.ts';
import type { Ballot } from './decide.ts';

/**
 * Consortium annotation with the address of a validator that has no QuorumNode in this cluster. It allows the removal
 * even if fewer than four validators remain or it was never declared.
 */
export const CONFIRM_REMOVAL_ANNOTATION = 'quorum-operator.io/confirm-removal';

/**
 * Annotation that lets a validator join a set that stays below four. The value is the QuorumNode's own name or, on a
 * Consortium, the address of a validator without a QuorumNode in this cluster.
 */
export const CONFIRM_JOINING_ANNOTATION = 'quorum-operator.io/confirm-joining';

/** Inputs for deciding the votes on validators that have no QuorumNode in this cluster. Addresses are lowercase. */
export interface Electorate {
  readonly consortium: Pick<Consortium, 'metadata' | 'spec'>;
  /** The stored member directory, which records previously declared validators. */
  readonly directory: MemberDirectory;
  /** The consortium's QuorumNodes in this cluster. The QuorumNode controller conducts their votes. */
  readonly nodes: readonly QuorumNode[];
  readonly set: readonly string[];
  readonly proposals: readonly (readonly [address: string, authorize: boolean])[];
  /** Addresses of the hosted nodes' connected peers. */
  readonly connected: ReadonlySet<string>;
}

/** A vote for the hosted validators to take. `obstacle` explains why it is withheld. */
export interface PendingVote extends Pick<Ballot, 'subject' | 'goal' | 'confirmed'> {
  readonly obstacle?: 'not-connected' | 'never-declared' | undefined;
}

/**
 * Lists the votes needed for validators without a QuorumNode in this cluster: remote ones, and those deleted without a
 * vote. A validator removed from the spec is voted out. One that was never declared needs confirmation, because it may
 * come from an imported network or have been declared in another cluster first.
 */
export function pendingVotes(electorate: Electorate): PendingVote[] {
  const { consortium, directory, set, proposals, connected } = electorate;
  const { here, staying } = hostedAddresses(electorate);
  const remote = new Set(consortium.spec.validators.flatMap(({ address }) => address?.toLowerCase() ?? []));
  const declared = declaredAddresses(consortium, directory);
  const { annotations } = consortium.metadata;
  const confirmedRemoval = annotations?.[CONFIRM_REMOVAL_ANNOTATION]?.toLowerCase();
  const joining = annotations?.[CONFIRM_JOINING_ANNOTATION]?.toLowerCase();
  const left = allNodes(directory).flatMap(({ address, validator, leaving }) => (validator || leaving ? address : []));
  const voteOn = (subject: string): PendingVote => {
    const vote = { subject, confirmed: confirmedRemoval === subject };
    const inSet = set.includes(subject);
    if (here.has(subject)) return { ...vote, goal: 'withdrawn' };
    // Vote in only a connected validator. One that is not running would immediately reduce fault tolerance.
    if (remote.has(subject))
      return inSet || connected.has(subject)
        ? { subject, goal: 'in', confirmed: joining === subject }
        : { ...vote, goal: 'withdrawn', obstacle: 'not-connected' };
    if (!declared || declared.has(subject)) return { ...vote, goal: 'withdrawn' };
    if (left.includes(subject) || confirmedRemoval === subject) return { ...vote, goal: 'out' };
    return { ...vote, goal: 'withdrawn', obstacle: inSet ? 'never-declared' : undefined };
  };
  // Withdraw the removal of a node that was deleted without a vote and then recreated.
  const returned = proposals.flatMap(([subject, authorize]) => (!authorize && staying.has(subject) ? subject : []));
  const others = [...remote, ...left, ...set, ...proposals.map(([subject]) => subject)];
  return [...new Set([...returned, ...others.filter((subject) => !here.has(subject))])].sort().map(voteOn);
}

/** Addresses of all QuorumNodes, and of those not being deleted. A node without a status is looked up by name. */
function hostedAddresses({ nodes, directory }: Electorate): Record<'here' | 'staying', ReadonlySet<string>> {
  const members = allNodes(directory);
  const known = nodes.flatMap(({ metadata, status }) => {
    const named = members.filter(({ namespace, name }) => namespace === metadata.namespace && name === metadata.name);
    const addresses = status?.address ? [status.address.toLowerCase()] : named.map(({ address }) => address);
    return addresses.map((address) => ({ address, stays: metadata.deletionTimestamp === undefined }));
  });
  const addresses = (of: typeof known) => new Set(of.map(({ address }) => address));
  return { here: addresses(known), staying: addresses(known.filter(({ stays }) => stays)) };
}

/** Undefined while a hosted validator's address is unknown, because it could be one that appears to be removed. */
function declaredAddresses(
  { spec }: Electorate['consortium'],
  directory: MemberDirectory,
): ReadonlySet<string> | undefined {
  const hosted = allNodes(directory).filter(({ namespace, leaving }) => namespace !== undefined && !leaving);
  const addresses = spec.validators.map(({ organization, node, address, enode }) => {
    if (node === undefined) return [address?.toLowerCase(), addressOfEnode(enode)];
    return [hosted.find((entry) => entry.organization === organization && entry.name === node)?.address];
  });
  if (addresses.some(([first]) => first === undefined)) return undefined;
  return new Set(addresses.flat().filter((address) => address !== undefined));
}

/** Counting the enode's address as declared protects both nodes if a declaration mixes up address and enode. */
function addressOfEnode(enode: string | undefined): string | undefined {
  const parsed = enode === undefined ? undefined : parseEnode(enode);
  return parsed && identityOfPublicKey(parsed.publicKey).address;
}
