import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { identityOfPublicKey, parseEnode } from '@quorum-operator/common/ethereum/node-key.ts';
import { allNodes, type MemberDirectory } from '../directory/directory.ts';
import type { Ballot } from './decide.ts';

/** On a Consortium: the address of a validator without a QuorumNode here that may go although fewer than four remain, or although it was never declared. */
export const CONFIRM_REMOVAL_ANNOTATION = 'quorum-operator.io/confirm-removal';

/**
 * On a QuorumNode its own name, on a Consortium the address of a validator without a QuorumNode here: it may join although the chain has fewer than four
 * validators even with it.
 */
export const CONFIRM_JOINING_ANNOTATION = 'quorum-operator.io/confirm-joining';

/** What is known of the validators when it is asked who of those without a QuorumNode here shall be one. Addresses in lower case. */
export interface Electorate {
  readonly consortium: Pick<Consortium, 'metadata' | 'spec'>;
  /** As it was stored last: it remembers who was declared before. */
  readonly directory: MemberDirectory;
  /** QuorumNodes of the consortium in this cluster: these see to their own seats. */
  readonly nodes: readonly QuorumNode[];
  /** Whom the chain counts. */
  readonly set: readonly string[];
  /** What nodes here propose: address and whether it shall be one. */
  readonly proposals: readonly (readonly [address: string, authorize: boolean])[];
  /** With whom a node here is connected. */
  readonly connected: ReadonlySet<string>;
}

/** A question to the validators here, and why it is not asked where it is not. */
export interface Question extends Pick<Ballot, 'subject' | 'goal' | 'confirmed'> {
  readonly obstacle?: 'not-connected' | 'never-declared' | undefined;
}

/**
 * What the declaration asks of the chain for validators that have no QuorumNode here: those of other clusters, and those whose QuorumNode went without
 * a vote. One that was declared once and is no longer is to go; one that nobody ever declared here may be of an imported network, or declared by
 * others first, so it goes only by a person's word.
 */
export function questions(electorate: Electorate): Question[] {
  const { consortium, directory, set, proposals, connected } = electorate;
  const { here, staying } = nodesHere(electorate);
  const elsewhere = new Set(consortium.spec.validators.flatMap(({ address }) => address?.toLowerCase() ?? []));
  const declared = declaredAddresses(consortium, directory);
  const { annotations } = consortium.metadata;
  const word = annotations?.[CONFIRM_REMOVAL_ANNOTATION]?.toLowerCase();
  const joining = annotations?.[CONFIRM_JOINING_ANNOTATION]?.toLowerCase();
  const left = allNodes(directory).flatMap(({ address, validator, leaving }) => (validator || leaving ? address : []));
  const ask = (subject: string): Question => {
    const question = { subject, confirmed: word === subject };
    const seated = set.includes(subject);
    if (here.has(subject)) return { ...question, goal: 'withdrawn' };
    // A validator that does not run would count against the network's fault tolerance at once.
    if (elsewhere.has(subject))
      return seated || connected.has(subject)
        ? { subject, goal: 'in', confirmed: joining === subject }
        : { ...question, goal: 'withdrawn', obstacle: 'not-connected' };
    if (!declared || declared.has(subject)) return { ...question, goal: 'withdrawn' };
    if (left.includes(subject) || word === subject) return { ...question, goal: 'out' };
    return { ...question, goal: 'withdrawn', obstacle: seated ? 'never-declared' : undefined };
  };
  // Of a node that went without a vote and is back, nobody wants the removal any more.
  const returned = proposals.flatMap(([subject, authorize]) => (!authorize && staying.has(subject) ? subject : []));
  const others = [...elsewhere, ...left, ...set, ...proposals.map(([subject]) => subject)];
  return [...new Set([...returned, ...others.filter((subject) => !here.has(subject))])].sort().map(ask);
}

/** Addresses of all QuorumNodes, and of those that nobody deletes. One that was just made is known by its name alone. */
function nodesHere({ nodes, directory }: Electorate): Record<'here' | 'staying', ReadonlySet<string>> {
  const members = allNodes(directory);
  const known = nodes.flatMap(({ metadata, status }) => {
    const named = members.filter(({ namespace, name }) => namespace === metadata.namespace && name === metadata.name);
    const addresses = status?.address ? [status.address.toLowerCase()] : named.map(({ address }) => address);
    return addresses.map((address) => ({ address, stays: metadata.deletionTimestamp === undefined }));
  });
  const addresses = (of: typeof known) => new Set(of.map(({ address }) => address));
  return { here: addresses(known), staying: addresses(known.filter(({ stays }) => stays)) };
}

/**
 * Addresses of all declared validators.
 * @returns undefined while that of one hosted here is not known: it may be any of those that seem to be declared no longer.
 */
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

/** Where somebody wrote the address of one node and the enode of another, neither is meant to go. */
function addressOfEnode(enode: string | undefined): string | undefined {
  const parsed = enode === undefined ? undefined : parseEnode(enode);
  return parsed && identityOfPublicKey(parsed.publicKey).address;
}
