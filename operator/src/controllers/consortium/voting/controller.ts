import { isDeepStrictEqual } from 'node:util';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { isHibernating } from '@quorum-operator/common/api/hibernation.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { declaresValidators } from '@quorum-operator/common/api/validator-selection.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, keyOf } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import type { ControllerDeps } from '../../../domain/deps.ts';
import {
  allNodes,
  type MemberDirectory,
  type MemberNode,
  storedDirectory,
} from '../../../domain/directory/directory.ts';
import { votingReasons } from '../../../domain/reasons/voting.ts';
import { BY_CONSORTIUM, nodesOf } from '../../../domain/rollout/other-nodes.ts';
import { contractOf, poll, takeVoteWith, type VotingNode } from '../../../domain/voting/ballot.ts';
import { agreedSet, type Voter } from '../../../domain/voting/decide.ts';
import { agreement, findingOf, type VoteOutcome } from '../../../domain/voting/messages.ts';
import { type PendingVote, pendingVotes } from '../../../domain/voting/remote-validators.ts';
import { RemovalLock } from '../../../domain/voting/removal-lock.ts';
import { queryableNodes } from '../../../domain/voting/voters.ts';
import { gatewayTarget } from '../../../domain/workload/pod-status/gateway-target.ts';
import { Controller, type Outcome } from '../../../runtime/controller.ts';

/** Requeue delays by state, in seconds. Votes land with each block, while users and other clusters take longer. */
const REQUEUE_SECONDS = { voting: 3, waiting: 15, agreed: 30 } as const;

/** An unresponsive gateway blocks a reconcile for seconds. */
const CONCURRENCY = 4;

type VoteDeps = Pick<ControllerDeps, 'informers' | 'gateways' | 'events' | 'preconditions'>;

export interface VoteState {
  /** Lowercase addresses of the validator set. Undefined until a node has responded. */
  readonly set?: readonly string[] | undefined;
  readonly condition?: ReturnType<typeof agreement>;
}

interface VoteHistory {
  readonly state: VoteState;
  /** Votes in progress at the last reconcile. */
  readonly voting: readonly PendingVote[];
  /** Validators that were voted out and may still be connected. */
  readonly out: readonly MemberNode[];
}

/** Votes in or out the validators that have no QuorumNode in this cluster, following the Consortium's spec. */
export function validatorsController(deps: ControllerDeps, votes: RemoteValidatorVotes): Controller {
  const consortiums = deps.informers.of(CONSORTIUMS);
  const nodes = deps.informers.of(QUORUMNODES);
  nodes.addIndexer(BY_CONSORTIUM, ({ spec }) => [spec.consortiumRef.name]);
  return new Controller({
    name: 'validators',
    primary: consortiums,
    concurrency: CONCURRENCY,
    log: deps.log,
    now: deps.now,
    metrics: deps.client.metrics,
    watches: [
      // Once a deleted QuorumNode is gone, this controller takes over any remaining vote.
      { informer: nodes, keys: consortiumOfDeleted },
      { informer: nodes, keys: (node: QuorumNode) => consortiumOfChangedSet(node, votes) },
    ],
    reconcile: async (key, { log }) => {
      const consortium = consortiums.get(key);
      return consortium ? votes.reconcile(consortium, log) : votes.forget(key.name);
    },
  });
}

function consortiumOfDeleted({ metadata, spec }: QuorumNode): Key[] {
  return metadata.deletionTimestamp === undefined ? [] : [{ name: spec.consortiumRef.name }];
}

/** A node that contradicts the known validator set has the set read again, so that the counts follow a vote at once. */
function consortiumOfChangedSet({ spec, status }: QuorumNode, votes: RemoteValidatorVotes): Key[] {
  const { name } = spec.consortiumRef;
  if (status?.validator === undefined || status.address === undefined) return [];
  return votes.state(name)?.set?.includes(status.address.toLowerCase()) === status.validator ? [] : [{ name }];
}

/** Keeps only what it reports. Each reconcile derives the pending votes from the nodes, the spec and the directory. */
export class RemoteValidatorVotes {
  readonly #deps: VoteDeps;
  readonly #lock: RemovalLock;
  readonly #known = new Map<string, VoteHistory>();
  #notify: (key: Key) => void = () => undefined;

  constructor(deps: VoteDeps, lock = new RemovalLock()) {
    this.#deps = deps;
    this.#lock = lock;
  }

  /** @returns undefined until the first reconcile */
  state(consortium: string): VoteState | undefined {
    return this.#known.get(consortium)?.state;
  }

  onChange(listener: (key: Key) => void): void {
    this.#notify = listener;
  }

  forget(consortium: string): Outcome {
    for (const { subject } of this.#known.get(consortium)?.voting ?? []) this.#lock.release(subject);
    this.#known.delete(consortium);
    return { kind: 'done' };
  }

  /** Reads the validator set and takes one step towards the declared set. */
  async reconcile(consortium: Consortium, log: Logger): Promise<Outcome> {
    const { metadata, spec, status } = consortium;
    if (metadata.deletionTimestamp || spec.suspend || isHibernating(consortium)) return this.forget(metadata.name);
    // Until the genesis is recorded, the declared validators may not belong to this chain.
    if (!status?.genesis) return { kind: 'done' };
    const voters = queryableNodes(this.#deps.informers, this.#nodes(metadata.name));
    const responses = await poll(this.#deps.gateways, voters, log);
    const set = agreedSet(responses.filter(({ response: result }) => result !== undefined));
    const directory = this.#directory(metadata.name);
    if (!directory) return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.waiting };
    if (!declaresValidators(spec)) return this.#conclude(consortium, directory, set, [], log);
    const pending = pendingVotes({
      consortium,
      directory,
      nodes: this.#nodes(metadata.name),
      set: set ?? [],
      proposals: responses.flatMap(({ response: result }) => Object.entries(result?.proposals ?? {})),
      connected: await this.#connected(consortium, set, voters, log),
    });
    const results = await this.#vote(consortium, pending, responses, voters, log);
    const contract = contractOf(status.genesis.validatorSelection, responses);
    return this.#conclude(consortium, directory, set, results, log, contract);
  }

  /** Removals run one at a time, under the lock shared with QuorumNode deletions. */
  async #vote(
    consortium: Consortium,
    pending: readonly PendingVote[],
    responses: readonly Voter[],
    voters: readonly VotingNode[],
    log: Logger,
  ): Promise<{ vote: PendingVote; result: VoteOutcome }[]> {
    const results: { vote: PendingVote; result: VoteOutcome }[] = [];
    const { metadata, status } = consortium;
    const selection = status?.genesis?.validatorSelection;
    const beforeProposal = () => this.#deps.preconditions.requireUnchanged(consortium);
    for (const vote of pending) {
      const { subject, goal } = vote;
      const lockedOut = goal === 'out' && !this.#lock.take(metadata.name, subject);
      const result: VoteOutcome = lockedOut
        ? { kind: 'locked-out' }
        : await takeVoteWith(responses, this.#deps.gateways, { ...vote, voters, selection, beforeProposal }, log);
      if (goal !== 'out' || result.kind !== 'vote') this.#lock.release(subject);
      results.push({ vote, result });
    }
    return results;
  }

  async #conclude(
    consortium: Consortium,
    directory: MemberDirectory,
    set: readonly string[] | undefined,
    results: readonly { vote: PendingVote; result: VoteOutcome }[],
    log: Logger,
    contract?: string,
  ): Promise<Outcome> {
    const { name } = consortium.metadata;
    const before = this.#known.get(name);
    const organizations = new Map(allNodes(directory).map(({ address, organization }) => [address, organization]));
    // Until a hosted node reports the validator set, report only removals.
    const reportable = set ? results : results.filter(({ vote }) => vote.goal === 'out');
    const findings = reportable.flatMap(
      ({ vote, result }) => findingOf(vote, result, name, organizations, contract) ?? [],
    );
    const voting = results.flatMap(({ vote, result }) => (result.kind === 'vote' ? vote : []));
    for (const { subject } of before?.voting ?? []) {
      if (!results.some(({ vote }) => vote.subject === subject)) this.#lock.release(subject);
    }
    if (set) this.#emitResults(consortium, before?.voting ?? [], set);
    const state = { set: set ?? before?.state.set, condition: agreement(findings) };
    const out = await this.#disconnect(name, directory, set, before?.out ?? [], log);
    this.#known.set(name, { state, voting, out });
    if (!isDeepStrictEqual(before?.state, state)) this.#notify(keyOf(consortium));
    const inProgress = voting.length > 0 || out.length > 0 || results.some(({ result }) => result.kind === 'settle');
    if (inProgress) return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.voting };
    return { kind: 'requeue', afterSeconds: findings.length > 0 ? REQUEUE_SECONDS.waiting : REQUEUE_SECONDS.agreed };
  }

  #emitResults(consortium: Consortium, voting: readonly PendingVote[], set: readonly string[]): void {
    for (const { subject, goal } of voting) {
      if (set.includes(subject) !== (goal === 'in')) continue;
      const [reason, message] =
        goal === 'in'
          ? [
              votingReasons.VotedIn,
              `Validator ${subject} was voted in. The validator set now has ${set.length} validators.`,
            ]
          : [votingReasons.VotedOut, `Validator ${subject} was voted out. ${set.length} validators remain.`];
      this.#deps.events.event(consortium, { type: 'Normal', reason, message, action: 'Vote' });
    }
  }

  /**
   * Disconnects validators that were voted out, because geth checks its peer list only at the handshake. Waits until
   * the directory no longer lists them, or they would reconnect.
   * @param before validators that were voted out as of the last reconcile
   * @returns validators that are voted out but still in the directory
   */
  async #disconnect(
    consortium: string,
    directory: MemberDirectory,
    set: readonly string[] | undefined,
    before: readonly MemberNode[],
    log: Logger,
  ): Promise<readonly MemberNode[]> {
    if (!set) return before;
    const members = allNodes(directory);
    const gone = before.filter(({ publicKey }) => !members.some((member) => member.publicKey === publicKey));
    const { informers, gateways } = this.#deps;
    const targets =
      gone.length > 0 ? this.#nodes(consortium).flatMap((node) => gatewayTarget(informers, node) ?? []) : [];
    const calls = gone.flatMap(({ enode }) =>
      targets.map((target) => gateways.consensus(target, 'admin_removePeer', [enode])),
    );
    for (const result of await Promise.allSettled(calls)) {
      if (result.status === 'rejected') log.debug({ err: result.reason }, 'Failed to ask a peer to disconnect');
    }
    return members.filter(({ leaving, address }) => leaving && !set.includes(address));
  }

  /** Addresses of the hosted nodes' peers. Queried only while a declared remote validator is not in the set. */
  async #connected(
    { spec }: Consortium,
    set: readonly string[] | undefined,
    voters: readonly VotingNode[],
    log: Logger,
  ): Promise<ReadonlySet<string>> {
    const waiting = spec.validators.some(({ address }) => address && set && !set.includes(address.toLowerCase()));
    if (!waiting) return new Set();
    const peers = voters.map(async ({ target }) => {
      if (!target) return [];
      return (await this.#deps.gateways.consensus(target, 'admin_peers')) as { readonly id: string }[];
    });
    const responses = await Promise.allSettled(peers);
    return new Set(
      responses.flatMap((result) => {
        if (result.status === 'fulfilled') return result.value.map(({ id }) => addressOfNodeId(id));
        log.debug({ err: result.reason }, 'Failed to read the peers of a node');
        return [];
      }),
    );
  }

  #nodes(consortium: string): QuorumNode[] {
    return nodesOf(this.#deps.informers, consortium);
  }

  #directory(consortium: string): MemberDirectory | undefined {
    const namespaces = new Set(this.#nodes(consortium).map(({ metadata }) => metadata.namespace));
    const name = objectNames.members(consortium);
    const configMaps = this.#deps.informers.of(CONFIGMAPS);
    return storedDirectory([...namespaces].map((namespace) => configMaps.get({ namespace, name })));
  }
}

/** `admin_peers` identifies a peer by the hash of its public key, whose last 20 bytes are the address. */
function addressOfNodeId(id: string): string {
  return `0x${id.slice(-40).toLowerCase()}`;
}
