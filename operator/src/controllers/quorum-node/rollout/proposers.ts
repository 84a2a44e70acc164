import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { faultTolerance } from '@quorum-operator/common/ethereum/quorum.ts';
import { freshBlockLimit } from '../../../domain/consensus/block-age.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { GatewayTarget } from '../../../domain/gateway-client/client.ts';
import { restartNeedsBlocks } from '../../../domain/rollout/contract-changes.ts';
import { restartsAsValidator } from '../../../domain/rollout/order.ts';
import { nodesOf } from '../../../domain/rollout/other-nodes.ts';
import { ranForWholeWindow } from '../../../domain/rollout/pace.ts';
import type { SealsObservation, Turn } from '../../../domain/rollout/rules.ts';
import { readSeals, type Seals, sealWindow, silenceCounts, silentValidators } from '../../../domain/rollout/seals.ts';
import { turnOf } from '../../../domain/rollout/stop-turns.ts';
import { gatewayTarget } from '../../../domain/workload/pod-status/gateway-target.ts';
import { freshness } from '../health.ts';
import type { NodeObservation } from '../observation.ts';

/** Reads the recent proposers from the node's own gateway, or else from any other hosted node. */
export async function readProposers(
  deps: ControllerDeps,
  observation: NodeObservation,
): Promise<SealsObservation | undefined> {
  const { node, others, consortium } = observation;
  const { informers, gateways } = deps;
  const halted = freshness(observation) === false;
  const all = nodesOf(informers, node.spec.consortiumRef.name);
  const own = all.filter(({ metadata }) => metadata.uid === node.metadata.uid);
  const targets = [...own, ...all.filter((other) => !own.includes(other))].flatMap(
    (other): GatewayTarget | never[] => gatewayTarget(informers, other) ?? [],
  );
  for (const target of targets) {
    const seals = await readSeals(gateways, target).catch(() => undefined);
    if (!seals) continue;
    const window = seals.head - seals.from + 1;
    const silent = silentValidators(seals);
    const address = node.status?.address?.toLowerCase() ?? '';
    const mayHalt = halted || faultTolerance(seals.validators.length) === 0;
    return {
      validators: seals.validators,
      silent,
      silenceCounts: silent.length === 0 || (await silenceCounts(gateways, target, seals).catch(() => true)),
      window,
      isStale: consortium && deps.now().getTime() / 1000 - seals.headTime > freshBlockLimit(consortium, seals.head),
      ownSilent: window >= sealWindow(seals.validators.length) && silent.includes(address),
      startedRecently: others.find(
        (other) => restartsAsValidator(other) && other.startedAt && !ranForWholeWindow(seals, other.startedAt),
      )?.name,
      needsBlocks:
        mayHalt && consortium
          ? await restartNeedsBlocks(gateways, target, consortium, { head: seals.head, halted })
          : undefined,
      turn: consortium && (await readTurn(deps, consortium, all, target, { own: address, seals, halted })),
    };
  }
  return undefined;
}

async function readTurn(
  deps: ControllerDeps,
  consortium: Consortium,
  all: readonly QuorumNode[],
  target: GatewayTarget,
  chain: { readonly own: string; readonly seals: Seals; readonly halted: boolean },
): Promise<Turn | undefined> {
  const here = new Set(all.flatMap(({ status }) => status?.address?.toLowerCase() ?? []));
  try {
    return await turnOf(deps.gateways, target, { ...chain, consortium, here, now: deps.now() });
  } catch (error) {
    deps.log.debug({ err: error }, 'Failed to read an earlier validator set from a node');
    return {
      kind: 'later',
      why: 'its turn to restart cannot be computed, because no gateway of this consortium reports the validator set.',
    };
  }
}
