import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { timingInForce } from '../consensus/timing-in-force.ts';
import type { GatewayClient, GatewayTarget } from '../gateway-client/client.ts';
import { contractSelects, proposersChanged } from './contract-changes.ts';
import { nextHaltedTurn, nextTurn, turnSeconds } from './pace.ts';
import type { Turn } from './rules.ts';
import { block, type Seals } from './seals.ts';

type Gateways = Pick<GatewayClient, 'consensus'>;

interface TurnInput {
  readonly consortium: Pick<Consortium, 'spec' | 'status'>;
  /** Address of the validator, lower case. */
  readonly own: string;
  /** Addresses of the consortium's nodes in this cluster, lower case. */
  readonly here: ReadonlySet<string>;
  readonly seals: Seals;
  readonly halted?: boolean | undefined;
  readonly now: Date;
}

/**
 * Whether operators in other clusters also restart validators of the chain.
 * @param validators the validator set, lower case
 * @param here addresses of the consortium's nodes in this cluster, lower case
 */
export function spansClusters(
  { spec }: Pick<Consortium, 'spec'>,
  validators: readonly string[],
  here: ReadonlySet<string>,
): boolean {
  return spec.organizations.some(({ hosted }) => !hosted) && validators.some((address) => !here.has(address));
}

/**
 * Computes a validator's turn to stop.
 *
 * Operators in different clusters share no lock, and may all see at once that every validator is proposing. Time is
 * therefore divided into one turn per validator, in address order, which every operator computes identically. A
 * validator stops only in its turn, and only once a whole seal window lies within that turn. A validator stopped in an
 * earlier turn is then missing from the window, however late an operator sees blocks. In a halted chain, only the clock
 * is used.
 * @returns undefined if the lock is enough: all validators are in this cluster, or the node is not a validator
 * @throws GatewayError if the node does not respond
 */
export async function turnOf(gateways: Gateways, target: GatewayTarget, input: TurnInput): Promise<Turn | undefined> {
  const { consortium, own, here, seals, halted } = input;
  const { validators, head, headTime, fromTime } = seals;
  if (!spansClusters(consortium, validators, here) || !validators.includes(own)) return undefined;
  const length = turnSeconds(validators.length, timingInForce(consortium, head));
  // The head's timestamp corrects a slow clock, which could pick a turn that is already over.
  const now = Math.max(input.now.getTime() / 1000, headTime);
  const { from, until } = halted ? nextHaltedTurn(validators, own, now) : nextTurn(validators, own, now, length);
  const windowStart = halted ? now : fromTime;
  if (windowStart < from) {
    const time = (seconds: number) => new Date(seconds * 1000).toISOString().slice(11, 19);
    return {
      kind: 'later',
      why: `its turn to restart is from ${time(from)} to ${time(until)} UTC, because this consortium also has validators in other clusters.`,
    };
  }
  if (!halted && (await scheduleChanged(gateways, target, input, from - length))) {
    const why = `the validator set or the block period changed less than ${Math.ceil((2 * length) / 60)} minutes ago, which resets the schedule of turns.`;
    return { kind: 'later', why };
  }
  return { kind: 'now', until: new Date(until * 1000) };
}

/**
 * Whether the schedule of turns has changed since a given time. An operator that has not received the block with the
 * change still follows the old schedule.
 * @param since Unix seconds
 */
async function scheduleChanged(
  gateways: Gateways,
  target: GatewayTarget,
  { consortium, seals }: TurnInput,
  since: number,
): Promise<boolean> {
  const { validators, head, headTime } = seals;
  const { blockPeriodSeconds, emptyBlockPeriodSeconds = blockPeriodSeconds } = timingInForce(consortium, head);
  let back = Math.ceil((headTime - since) / emptyBlockPeriodSeconds);
  // The estimate assumes an idle chain. A busy chain has more blocks in the same time.
  while (back < head - 1 && (await block(gateways, target, hex(head - back))).time > since) back *= 2;
  const past = Math.max(1, head - back);
  const byContract = contractSelects(consortium, past, head);
  if (byContract && (await proposersChanged(gateways, target, seals, past))) return true;
  const before = byContract
    ? validators
    : ((await gateways.consensus(target, 'istanbul_getValidators', [hex(past)])) as string[]);
  const key = (of: readonly string[], at: number) =>
    `${turnSeconds(of.length, timingInForce(consortium, at))} ${of.map((one) => one.toLowerCase()).sort()}`;
  return key(before, past) !== key(validators, head);
}
