import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { timingInForce } from '../consensus/timing-in-force.ts';
import type { DoorClient, DoorTarget } from '../gateway-client/client.ts';
import { nextHaltedTurn, nextTurn, turnSeconds } from './pace.ts';
import type { Turn } from './rules.ts';
import { block, hex, type Seals } from './seals.ts';

type Doors = Pick<DoorClient, 'consensus'>;

interface TurnInput {
  readonly consortium: Pick<Consortium, 'spec' | 'status'>;
  /** Address of the validator, lower case. */
  readonly own: string;
  /** Addresses of the consortium's nodes in this cluster, lower case. */
  readonly here: ReadonlySet<string>;
  readonly seals: Seals;
  /** The chain stands still. */
  readonly halted?: boolean | undefined;
  readonly now: Date;
}

/**
 * Whether operators of other clusters restart validators of the chain, too.
 * @param validators of the chain, lower case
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
 * Operators of different clusters have no lock in common, and may see in the same moment that all validators propose. So time is divided into turns of one validator
 * each, in the order of their addresses, which all operators reckon alike. A validator is stopped only in its turn, and only once the whole window of blocks in which all
 * proposed is of that turn: whoever was stopped in an earlier one is missing there, however late an operator sees blocks. While the chain stands still the time alone
 * has to do.
 * @returns undefined where the lock is enough: all validators are in this cluster, or the chain does not count this one.
 * @throws DoorError when the node does not answer.
 */
export async function turnOf(doors: Doors, target: DoorTarget, input: TurnInput): Promise<Turn | undefined> {
  const { consortium, own, here, seals, halted } = input;
  const { validators, head, headTime, fromTime } = seals;
  if (!spansClusters(consortium, validators, here) || !validators.includes(own)) return undefined;
  const length = turnSeconds(validators.length, timingInForce(consortium, head));
  // A clock that is slow would find a turn that is over; blocks show that.
  const now = Math.max(input.now.getTime() / 1000, headTime);
  const { from, until } = halted ? nextHaltedTurn(validators, own, now) : nextTurn(validators, own, now, length);
  const begun = halted ? now : fromTime;
  if (begun < from) {
    const time = (seconds: number) => new Date(seconds * 1000).toISOString().slice(11, 19);
    return {
      kind: 'later',
      why: `its turn to restart is from ${time(from)} to ${time(until)} UTC, because this consortium also has validators in other clusters.`,
    };
  }
  if (!halted && (await haveChanged(doors, target, input, from - length))) {
    const why = `the validator set or the block period changed less than ${Math.ceil((2 * length) / 60)} minutes ago, which resets the schedule of turns.`;
    return { kind: 'later', why };
  }
  return { kind: 'now', until: new Date(until * 1000) };
}

/**
 * Whether turns were others since a moment: an operator that has not seen the block of the change yet still goes by those.
 * @param since seconds since 1970
 */
async function haveChanged(
  doors: Doors,
  target: DoorTarget,
  { consortium, seals }: TurnInput,
  since: number,
): Promise<boolean> {
  const { validators, head, headTime } = seals;
  const { blockPeriodSeconds, emptyBlockPeriodSeconds = blockPeriodSeconds } = timingInForce(consortium, head);
  let back = Math.ceil((headTime - since) / emptyBlockPeriodSeconds);
  // Of a chain that is idle at times these may be too few.
  while (back < head - 1 && (await block(doors, target, hex(head - back))).time > since) back *= 2;
  const past = Math.max(1, head - back);
  const before = (await doors.consensus(target, 'istanbul_getValidators', [hex(past)])) as string[];
  const key = (of: readonly string[], at: number) =>
    `${turnSeconds(of.length, timingInForce(consortium, at))} ${of.map((one) => one.toLowerCase()).sort()}`;
  return key(before, past) !== key(validators, head);
}
