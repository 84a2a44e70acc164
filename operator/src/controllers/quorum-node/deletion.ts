import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { CONFIGMAPS, NAMESPACES, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import type { ControllerDeps } from '../../domain/deps.ts';
import { allNodes, MEMBERS_KEY, parseDirectory } from '../../domain/directory/directory.ts';
import { type Reason, reasons } from '../../domain/reasons/quorum-node.ts';
import { nodesOf } from '../../domain/rollout/other-nodes.ts';
import { takeVote } from '../../domain/voting/ballot.ts';
import type { Decision } from '../../domain/voting/decide.ts';
import { RemovalLock } from '../../domain/voting/removal-lock.ts';
import { hasVoteOutFinalizer, isBeingCollected, VOTE_OUT_FINALIZER, votingNodes } from '../../domain/voting/voters.ts';
import { gatewayTarget } from '../../domain/workload/pod-status/gateway-target.ts';
import type { Verdict } from '../../runtime/conditions.ts';
import { destroyClaims, destroyIdentity, updateOwners } from './deletion-policy.ts';
import { isDeclaredValidator, mayValidate, orphansChildren } from './observation.ts';
import { confirmationOf, type Removal, removal, removalWithoutVote } from './removal.ts';

/**
 * Finalizes a validator's QuorumNode: votes it out, disconnects its peers, then removes the finalizer. Keys and volumes
 * are kept unless `deletionPolicy` is Delete.
 */
export class Deletion {
  readonly #deps: ControllerDeps;
  readonly #lock: RemovalLock;

  constructor(deps: ControllerDeps, lock = new RemovalLock()) {
    this.#deps = deps;
    this.#lock = lock;
  }

  async addFinalizer(node: QuorumNode): Promise<void> {
    if (hasVoteOutFinalizer(node) || !mayValidate({ node, consortium: this.#consortium(node) })) return;
    await this.#setFinalizers(node, [...(node.metadata.finalizers ?? []), VOTE_OUT_FINALIZER]);
  }

  async followPolicy(node: QuorumNode): Promise<void> {
    if (!this.#namespaceIsDeleted(node)) await updateOwners(this.#deps, { node, consortium: this.#consortium(node) });
  }

  forget(id: string): void {
    this.#lock.release(id);
  }

  /** Whether Kubernetes is deleting or releasing the children of a deleted node, so that none may be written. */
  isLosingChildren(node: QuorumNode): boolean {
    return isBeingCollected(node) || this.#namespaceIsDeleted(node);
  }

  /** Takes one step of the removal. Returns what the node waits for, or undefined once it is released. */
  async reconcile(node: QuorumNode, log: Logger): Promise<Verdict | undefined> {
    if (!hasVoteOutFinalizer(node)) return undefined;
    const id = keyString(keyOf(node));
    const consortium = this.#consortium(node);
    const basics = {
      consortiumLives: consortium !== undefined && consortium.metadata.deletionTimestamp === undefined,
      ran: node.status?.lastBlock !== undefined || node.status?.validator !== undefined,
      confirmation: confirmationOf(node),
    };
    const needsVote = removalWithoutVote(basics) === undefined;
    const lockedOut = needsVote && !this.#lock.take(node.spec.consortiumRef.name, id);
    const ballot =
      needsVote && !lockedOut ? await this.#voteOut(node, consortium, basics.confirmation !== 'none', log) : undefined;
    const decision = removal({
      ...basics,
      lockedOut,
      ballot,
      name: node.metadata.name,
      namespace: node.metadata.namespace,
      organizations: this.#organizations(node),
    });
    // Keep the lock while voting or clearing proposals. Release it while waiting for the user.
    if (ballot?.kind !== 'vote' && ballot?.kind !== 'settle') this.#lock.release(id);
    if (decision.kind === 'release') return this.#release(node, consortium, decision, log);
    return { ...decision, kind: decision.kind === 'stalled' ? 'stalled' : 'progressing' };
  }

  async #voteOut(
    node: QuorumNode,
    consortium: Consortium | undefined,
    confirmed: boolean,
    log: Logger,
  ): Promise<Decision | undefined> {
    const subject = node.status?.address;
    if (!subject) return undefined;
    const voters = votingNodes(this.#deps.informers, this.#nodes(node));
    // `lastBlock` falls when the node syncs again.
    const block = Math.max(node.status?.lastBlock?.number ?? 0, node.status?.lastStop?.block ?? 0);
    const selection = consortium?.status?.genesis?.validatorSelection;
    const beforeProposal = () => this.#deps.preconditions.requireUnchanged(node, consortium);
    const request = { subject, goal: 'out', confirmed, voters, block, selection, beforeProposal } as const;
    return takeVote(this.#deps.gateways, request, log);
  }

  /** The finalizer is removed last, so that an interrupted cleanup is repeated. */
  async #release(
    node: QuorumNode,
    consortium: Consortium | undefined,
    decision: Extract<Removal, { kind: 'release' }>,
    log: Logger,
  ): Promise<undefined> {
    if (decision.reason !== reasons.RemovalWithoutVote) await this.#removePeer(node, log);
    if (decision.reason === reasons.RemovedWithoutVote) await this.#withdraw(node, log);
    const absent = { kind: CONSORTIUMS.kind, metadata: { name: node.spec.consortiumRef.name } };
    await this.#deps.preconditions.requireUnchanged(node, consortium ?? absent);
    await this.#applyDeletionPolicy(node, consortium, decision.reason, log);
    const { reason, message, warning } = decision;
    this.#deps.events.event(node, { type: warning ? 'Warning' : 'Normal', reason, message, action: 'Delete' });
    const { finalizers = [] } = node.metadata;
    await this.#setFinalizers(
      node,
      finalizers.filter((finalizer) => finalizer !== VOTE_OUT_FINALIZER),
    );
  }

  /** Disconnects the node from the other nodes. Unreachable ones catch up from their peer list. */
  async #removePeer(node: QuorumNode, log: Logger): Promise<void> {
    const enode = node.status?.enode;
    if (!enode) return;
    const others = this.#nodes(node).filter(({ metadata }) => metadata.uid !== node.metadata.uid);
    await Promise.all(
      others.map(async (other) => {
        const target = gatewayTarget(this.#deps.informers, other);
        if (!target) return;
        await this.#deps.gateways.consensus(target, 'admin_removePeer', [enode]).catch((error: unknown) => {
          log.debug({ err: error, peer: other.metadata.name }, 'Failed to ask a peer to disconnect');
        });
      }),
    );
  }

  /** Discards the proposals of an abandoned vote. */
  async #withdraw(node: QuorumNode, log: Logger): Promise<void> {
    const subject = node.status?.address;
    if (!subject) return;
    const voters = votingNodes(this.#deps.informers, this.#nodes(node));
    await takeVote(this.#deps.gateways, { subject, goal: 'withdrawn', confirmed: false, voters }, log);
  }

  /** `deletionPolicy: Delete` destroys nothing that a validator in the set, or an orphaned pod, would need. */
  async #applyDeletionPolicy(
    node: QuorumNode,
    consortium: Consortium | undefined,
    reason: Reason,
    log: Logger,
  ): Promise<void> {
    const lives = consortium !== undefined && consortium.metadata.deletionTimestamp === undefined;
    const isDeclared = lives && isDeclaredValidator({ node, consortium });
    const isListed = membersOf(this.#deps, node).some(
      ({ name, namespace, validator, leaving }) =>
        (validator || leaving) && name === node.metadata.name && namespace === node.metadata.namespace,
    );
    const mayBeInSet =
      lives && reason !== reasons.VotedOut && (reason === reasons.RemovedWithoutVote || isDeclared || isListed);
    const statefulSet = this.#deps.informers.of(STATEFULSETS).get(keyOf(node));
    if (node.spec.deletionPolicy !== 'Delete' || mayBeInSet || orphansChildren({ node, statefulSet }))
      return this.followPolicy(node);
    await destroyClaims(this.#deps, node);
    if (isDeclared) log.info('Keeping the node key because the Consortium still declares this validator');
    else await destroyIdentity(this.#deps, node);
  }

  #namespaceIsDeleted({ metadata }: QuorumNode): boolean {
    return (
      this.#deps.informers.of(NAMESPACES).get({ name: metadata.namespace })?.metadata.deletionTimestamp !== undefined
    );
  }

  async #setFinalizers(node: QuorumNode, finalizers: string[]): Promise<void> {
    const { resourceVersion } = node.metadata;
    try {
      await this.#deps.client.patch(QUORUMNODES, keyOf(node), { metadata: { resourceVersion, finalizers } });
    } catch (error) {
      // NotFound means that the node is gone. After a conflict, the cache update triggers another reconcile.
      if (!(error instanceof KubeApiError && (error.isNotFound || error.isConflict))) throw error;
    }
  }

  #consortium(node: QuorumNode): Consortium | undefined {
    const { name } = node.spec.consortiumRef;
    return this.#deps.informers.of(CONSORTIUMS).get({ name });
  }

  #nodes(node: QuorumNode): QuorumNode[] {
    return nodesOf(this.#deps.informers, node.spec.consortiumRef.name);
  }

  #organizations(node: QuorumNode): Map<string, string> {
    return organizationsByAddress(this.#deps, node);
  }
}

export function organizationsByAddress(deps: Pick<ControllerDeps, 'informers'>, node: QuorumNode): Map<string, string> {
  return new Map(membersOf(deps, node).map((entry) => [entry.address.toLowerCase(), entry.organization]));
}

function membersOf(deps: Pick<ControllerDeps, 'informers'>, node: QuorumNode): ReturnType<typeof allNodes> {
  const key = { namespace: node.metadata.namespace, name: objectNames.members(node.spec.consortiumRef.name) };
  const text = deps.informers.of(CONFIGMAPS).get(key)?.data?.[MEMBERS_KEY];
  return typeof text === 'string' ? allNodes(parseDirectory(text)) : [];
}
