import { blockAge, freshBlockLimit } from '../../../domain/consensus/block-age.ts';
import { timingInForce } from '../../../domain/consensus/timing-in-force.ts';
import { allNodes } from '../../../domain/directory/directory.ts';
import { restartsAsValidator } from '../../../domain/rollout/order.ts';
import { gethStartedAt } from '../../../domain/rollout/other-nodes.ts';
import type { RolloutInput } from '../../../domain/rollout/rules.ts';
import type { NodeObservation } from '../observation.ts';

type HaltState = Pick<
  RolloutInput,
  'head' | 'staleSeconds' | 'running' | 'settledSeconds' | 'maxRequestTimeoutSeconds'
>;

/**
 * Collects the inputs that show whether a halted chain needs the node. Running validators are counted from geth's
 * peers. That includes remote validators and excludes a pod on a lost host, which appears to run for minutes.
 * @param validators lowercase addresses of the validator set, or undefined if unknown
 */
export function haltState(
  observation: NodeObservation,
  validators: readonly string[] | undefined,
  now: Date,
): HaltState {
  const { node, pod, gateway, directory, consortium, others } = observation;
  const { blockNumber: head, peerIds } = gateway?.status ?? {};
  const peers = new Set(peerIds);
  const connected = (directory ? allNodes(directory) : [])
    .filter(({ publicKey }) => peers.has(publicKey))
    .map(({ address }) => address.toLowerCase());
  const own = node.status?.address?.toLowerCase();
  const starts = [
    pod && gethStartedAt(pod),
    ...others.filter((other) => !other.restarting && restartsAsValidator(other)).map(({ startedAt }) => startedAt),
  ].flatMap((start) => start?.getTime() ?? []);
  const age = blockAge(gateway?.status);
  return {
    head,
    staleSeconds: consortium && age !== undefined ? age - freshBlockLimit(consortium, head) : undefined,
    running: peerIds && validators?.filter((address) => address !== own && connected.includes(address)).length,
    settledSeconds: starts.length === 0 ? undefined : (now.getTime() - Math.max(...starts)) / 1000,
    maxRequestTimeoutSeconds: consortium && timingInForce(consortium, head).maxRequestTimeoutSeconds,
  };
}
