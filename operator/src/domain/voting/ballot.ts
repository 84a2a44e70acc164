import { selectingContract, type ValidatorSelection } from '@quorum-operator/common/api/validator-selection.ts';
import type { Logger } from 'pino';
import type { GatewayClient, GatewayTarget } from '../gateway-client/client.ts';
import {
  type Ballot,
  type CastVote,
  type Decision,
  decide,
  LAGGING_BLOCKS,
  type Voter,
  type VoterResponse,
} from './decide.ts';

export interface VotingNode extends Omit<Voter, 'answer'> {
  /** Absent while the node has no pod with an IP. */
  readonly target?: GatewayTarget | undefined;
}

type Gateways = Pick<GatewayClient, 'consensus'>;

/** Result of `istanbul_getSnapshot`. */
interface Snapshot {
  readonly number: number;
  readonly validators: readonly string[];
  readonly votes?: readonly CastVote[] | null;
}

export interface BallotRequest extends Pick<Ballot, 'goal' | 'confirmed'> {
  /** Address of the node being voted on. */
  readonly subject: string;
  readonly voters: readonly VotingNode[];
  readonly selection?: ValidatorSelection | undefined;
  /** Runs before any proposal, and throws if the vote is no longer wanted. A block can count a proposal at once. */
  readonly beforeProposal?: () => Promise<void>;
}

interface PolledBallotRequest extends BallotRequest {
  /** A known block height. Nodes that lag behind it have an outdated validator set and are ignored. */
  readonly block?: number | undefined;
}

/** Polls all voters, decides, and makes or discards proposals. The next call retries any proposal that failed. */
export async function takeVote(gateways: Gateways, request: PolledBallotRequest, log: Logger): Promise<Decision> {
  const { voters, block = 0 } = request;
  const current = (await poll(gateways, voters, log)).map((voter) =>
    voter.response && voter.response.block < block - LAGGING_BLOCKS ? { ...voter, response: undefined } : voter,
  );
  return takeVoteWith(current, gateways, request, log);
}

export async function poll(gateways: Gateways, nodes: readonly VotingNode[], log: Logger): Promise<Voter[]> {
  return Promise.all(
    nodes.map(async ({ target, ...voter }) => {
      return { ...voter, address: voter.address.toLowerCase(), response: await queryVoter(gateways, target, log) };
    }),
  );
}

/** Like `takeVote`, but with existing poll results, so that several votes can share one poll. */
export async function takeVoteWith(
  voters: readonly Voter[],
  gateways: Gateways,
  request: BallotRequest,
  log: Logger,
): Promise<Decision> {
  const nodes = request.voters;
  const subject = request.subject.toLowerCase();
  const { goal, confirmed } = request;
  const idle = goal === 'out' ? await idleRemoteValidators(gateways, nodes, voters, log) : [];
  const decision = decide({ subject, goal, confirmed, voters, idle, contract: contractOf(request.selection, voters) });
  const targetOf = (voter: Voter) => nodes.find(({ name }) => name === voter.name)?.target;
  const call = async (voter: Voter, method: 'istanbul_propose' | 'istanbul_discard', params: unknown[]) => {
    const target = targetOf(voter);
    if (!target) return;
    await gateways.consensus(target, method, params).catch((error: unknown) => {
      log.debug({ err: error, voter: voter.name, method }, 'Failed to submit a vote, will retry');
    });
  };
  if (decision.kind === 'vote' && decision.propose.length > 0) {
    await request.beforeProposal?.();
    await Promise.all(decision.propose.map((voter) => call(voter, 'istanbul_propose', [subject, goal === 'in'])));
  }
  if (decision.kind !== 'done' && decision.kind !== 'unknown') {
    await Promise.all(decision.discard.map((voter) => call(voter, 'istanbul_discard', [subject])));
  }
  return decision;
}

/** Returns the contract that selects the validators at the newest block that a voter reports. */
export function contractOf(selection: ValidatorSelection | undefined, voters: readonly Voter[]): string | undefined {
  return selectingContract(selection, Math.max(0, ...voters.map(({ response }) => response?.block ?? 0)));
}

async function queryVoter(
  gateways: Gateways,
  target: GatewayTarget | undefined,
  log: Logger,
): Promise<VoterResponse | undefined> {
  if (!target) return undefined;
  try {
    const [snapshot, candidates] = await Promise.all([
      gateways.consensus(target, 'istanbul_getSnapshot', ['latest']) as Promise<Snapshot>,
      gateways.consensus(target, 'istanbul_candidates') as Promise<Record<string, boolean> | null>,
    ]);
    const lower = (address: string) => address.toLowerCase();
    return {
      block: snapshot.number,
      validators: snapshot.validators.map(lower),
      proposals: Object.fromEntries(Object.entries(candidates ?? {}).map(([address, vote]) => [lower(address), vote])),
      votes: (snapshot.votes ?? []).map(({ validator, address, authorize }) => ({
        validator: lower(validator),
        address: lower(address),
        authorize,
      })),
    };
  } catch (error) {
    log.debug({ err: error, door: target.servername }, 'Failed to read the validator set from a validator');
    return undefined;
  }
}

/** Remote validators that proposed no recent block, the only sign of their health. One gateway is enough to query. */
async function idleRemoteValidators(
  gateways: Gateways,
  nodes: readonly VotingNode[],
  voters: readonly Voter[],
  log: Logger,
): Promise<string[]> {
  const witness = voters.find(({ response }) => response !== undefined);
  const target = nodes.find(({ name }) => name === witness?.name)?.target;
  const here = new Set(voters.map(({ address }) => address));
  const remote = (witness?.response?.validators ?? []).filter((address) => !here.has(address));
  if (!target || remote.length === 0) return [];
  try {
    const status = (await gateways.consensus(target, 'istanbul_status')) as { sealerActivity?: Record<string, number> };
    const proposed = new Map(
      Object.entries(status.sealerActivity ?? {}).map(([address, blocks]) => [address.toLowerCase(), blocks]),
    );
    return remote.filter((address) => !proposed.get(address));
  } catch (error) {
    log.debug({ err: error, door: target.servername }, 'Failed to read the recent block proposers');
    return remote;
  }
}
