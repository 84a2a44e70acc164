import { isDeepStrictEqual } from 'node:util';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, type KubeObject, keyOf } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import type { ControllerDeps } from '../../../domain/deps.ts';
import {
  allNodes,
  type MemberDirectory,
  type MemberNode,
  storedDirectory,
} from '../../../domain/directory/directory.ts';
import { votingReasons } from '../../../domain/reasons/voting.ts';
import { BY_CONSORTIUM, nodesOf } from '../../../domain/rollout/others.ts';
import { poll, takeVoteBy, type VotingNode } from '../../../domain/voting/ballot.ts';
import { agreedSet, type Voter } from '../../../domain/voting/decide.ts';
import { type Question, questions } from '../../../domain/voting/elsewhere.ts';
import { RemovalLock } from '../../../domain/voting/removal-lock.ts';
import { witnesses } from '../../../domain/voting/voters.ts';
import { type Answer, agreement, findingOf } from '../../../domain/voting/words.ts';
import { doorTarget } from '../../../domain/workload/door-target.ts';
import { Controller, type Outcome } from '../../../runtime/controller.ts';

/** Seconds until the set is looked at again: votes travel in blocks; people, and other clusters, take longer. */
const LOOK_AGAIN = { voting: 3, waiting: 15, agreed: 30 } as const;

/** A door that does not answer takes seconds. */
const CONCURRENCY = 4;

/** What the nodes here said last. */
export interface Standing {
  /** Whom the chain counts, lower-case addresses; undefined while none has answered. */
  readonly set?: readonly string[] | undefined;
  readonly condition?: ReturnType<typeof agreement>;
}

interface Known {
  readonly standing: Standing;
  /** What was voted about at the last look. */
  readonly voting: readonly Question[];
  /** Those that were voted out and may still be connected. */
  readonly out: readonly MemberNode[];
}

/** Votes with the validators here about those that have no QuorumNode here, as the Consortium declares them. */
export function validatorsController(deps: ControllerDeps, votes: VotesElsewhere): Controller {
  const consortiums = deps.informers.of<Consortium & KubeObject>(CONSORTIUMS);
  const nodes = deps.informers.of<KubeObject>(QUORUMNODES);
  nodes.addIndexer(BY_CONSORTIUM, ({ spec }) => [spec.consortiumRef.name]);
  return new Controller({
    name: 'validators',
    primary: consortiums,
    concurrency: CONCURRENCY,
    log: deps.log,
    now: deps.now,
    metrics: deps.client.metrics,
    // What is left of a QuorumNode that goes is a matter for this controller.
    watches: [{ informer: nodes, keys: goingFrom }],
    reconcile: async (key, { log }) => {
      const consortium = consortiums.get(key);
      return consortium ? votes.look(consortium, log) : votes.forget(key.name);
    },
  });
}

function goingFrom({ metadata, spec }: KubeObject): Key[] {
  return metadata.deletionTimestamp === undefined ? [] : [{ name: spec.consortiumRef.name }];
}

/** Remembers between two looks only what it tells; what is voted about is read from nodes, declaration and member directory each time. */
export class VotesElsewhere {
  readonly #deps: Pick<ControllerDeps, 'informers' | 'doors' | 'events'>;
  readonly #lock: RemovalLock;
  readonly #known = new Map<string, Known>();
  #tell: (key: Key) => void = () => undefined;

  /** @param lock the one that deleted QuorumNodes take */
  constructor(deps: Pick<ControllerDeps, 'informers' | 'doors' | 'events'>, lock = new RemovalLock()) {
    this.#deps = deps;
    this.#lock = lock;
  }

  /** @returns undefined until the first look */
  standing(consortium: string): Standing | undefined {
    return this.#known.get(consortium)?.standing;
  }

  /** @param listener is told the Consortium of each standing that is new */
  onNews(listener: (key: Key) => void): void {
    this.#tell = listener;
  }

  forget(consortium: string): Outcome {
    for (const { subject } of this.#known.get(consortium)?.voting ?? []) this.#lock.release(subject);
    this.#known.delete(consortium);
    return { kind: 'done' };
  }

  /** One look at the set, and the next step towards the declared one. */
  async look(consortium: Consortium & KubeObject, log: Logger): Promise<Outcome> {
    const { metadata, spec, status } = consortium;
    if (metadata.deletionTimestamp || spec.suspend) return this.forget(metadata.name);
    // What is declared before the genesis is in use says nothing of this chain.
    if (!status?.genesis) return { kind: 'done' };
    const voters = witnesses(this.#deps.informers, this.#nodes(metadata.name));
    const answers = await poll(this.#deps.doors, voters, log);
    const set = agreedSet(answers.filter(({ answer }) => answer !== undefined));
    const directory = this.#directory(metadata.name);
    if (!directory) return { kind: 'requeue', afterSeconds: LOOK_AGAIN.waiting };
    const asked = questions({
      consortium,
      directory,
      nodes: this.#nodes(metadata.name),
      set: set ?? [],
      proposals: answers.flatMap(({ answer }) => Object.entries(answer?.proposals ?? {})),
      connected: await this.#connected(consortium, set, voters, log),
    });
    const results = await this.#vote(metadata.name, asked, answers, voters, log);
    return this.#conclude(consortium, directory, set, results, log);
  }

  /** One removal after the other, also with those of QuorumNodes here. */
  async #vote(
    consortium: string,
    asked: readonly Question[],
    answers: readonly Voter[],
    voters: readonly VotingNode[],
    log: Logger,
  ): Promise<{ question: Question; answer: Answer }[]> {
    const results: { question: Question; answer: Answer }[] = [];
    for (const question of asked) {
      const { subject, goal } = question;
      const lockedOut = goal === 'out' && !this.#lock.take(consortium, subject);
      const answer: Answer = lockedOut
        ? { kind: 'locked-out' }
        : await takeVoteBy(answers, this.#deps.doors, { ...question, voters }, log);
      if (goal !== 'out' || answer.kind !== 'vote') this.#lock.release(subject);
      results.push({ question, answer });
    }
    return results;
  }

  async #conclude(
    consortium: Consortium & KubeObject,
    directory: MemberDirectory,
    set: readonly string[] | undefined,
    results: readonly { question: Question; answer: Answer }[],
    log: Logger,
  ): Promise<Outcome> {
    const { name } = consortium.metadata;
    const before = this.#known.get(name);
    const organizations = new Map(allNodes(directory).map(({ address, organization }) => [address, organization]));
    // Before the first validator has started there is nothing to tell of those elsewhere.
    const told = set ? results : results.filter(({ question }) => question.goal === 'out');
    const findings = told.flatMap(({ question, answer }) => findingOf(question, answer, name, organizations) ?? []);
    const voting = results.flatMap(({ question, answer }) => (answer.kind === 'vote' ? question : []));
    for (const { subject } of before?.voting ?? []) {
      if (!results.some(({ question }) => question.subject === subject)) this.#lock.release(subject);
    }
    if (set) this.#tellEnds(consortium, before?.voting ?? [], set);
    const standing = { set: set ?? before?.standing.set, condition: agreement(findings) };
    const out = await this.#hangUp(name, directory, set, before?.out ?? [], log);
    this.#known.set(name, { standing, voting, out });
    if (!isDeepStrictEqual(before?.standing, standing)) this.#tell(keyOf(consortium));
    const underWay = voting.length > 0 || out.length > 0 || results.some(({ answer }) => answer.kind === 'settle');
    if (underWay) return { kind: 'requeue', afterSeconds: LOOK_AGAIN.voting };
    return { kind: 'requeue', afterSeconds: findings.length > 0 ? LOOK_AGAIN.waiting : LOOK_AGAIN.agreed };
  }

  #tellEnds(consortium: Consortium & KubeObject, voting: readonly Question[], set: readonly string[]): void {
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
   * geth reads the list of peers at a handshake alone, so who was voted out stays connected until a node is told to hang up: once the directory lacks it, or it
   * would come back.
   * @param before who was out at the last look
   * @returns who is out and still in the directory
   */
  async #hangUp(
    consortium: string,
    directory: MemberDirectory,
    set: readonly string[] | undefined,
    before: readonly MemberNode[],
    log: Logger,
  ): Promise<readonly MemberNode[]> {
    if (!set) return before;
    const members = allNodes(directory);
    const gone = before.filter(({ publicKey }) => !members.some((member) => member.publicKey === publicKey));
    const { informers, doors } = this.#deps;
    const targets = gone.length > 0 ? this.#nodes(consortium).flatMap((node) => doorTarget(informers, node) ?? []) : [];
    const calls = gone.flatMap(({ enode }) =>
      targets.map((target) => doors.consensus(target, 'admin_removePeer', [enode])),
    );
    for (const result of await Promise.allSettled(calls)) {
      if (result.status === 'rejected') log.debug({ err: result.reason }, 'Failed to ask a peer to disconnect');
    }
    return members.filter(({ leaving, address }) => leaving && !set.includes(address));
  }

  /** With whom the nodes here are connected; asked only while somebody declared elsewhere has no seat. */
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
      return (await this.#deps.doors.consensus(target, 'admin_peers')) as { readonly id: string }[];
    });
    const answers = await Promise.allSettled(peers);
    return new Set(
      answers.flatMap((answer) => {
        if (answer.status === 'fulfilled') return answer.value.map(({ id }) => addressOfNodeId(id));
        log.debug({ err: answer.reason }, 'Failed to read the peers of a node');
        return [];
      }),
    );
  }

  #nodes(consortium: string): QuorumNode[] {
    return nodesOf(this.#deps.informers.of<KubeObject>(QUORUMNODES), consortium);
  }

  #directory(consortium: string): MemberDirectory | undefined {
    const namespaces = new Set(this.#nodes(consortium).map(({ metadata }) => metadata.namespace!));
    const name = objectNames.members(consortium);
    const configMaps = this.#deps.informers.of(CONFIGMAPS);
    return storedDirectory([...namespaces].map((namespace) => configMaps.get({ namespace, name })));
  }
}

/** `admin_peers` names peers by the hash of their key, whose last 20 bytes are the address. */
function addressOfNodeId(id: string): string {
  return `0x${id.slice(-40).toLowerCase()}`;
}
