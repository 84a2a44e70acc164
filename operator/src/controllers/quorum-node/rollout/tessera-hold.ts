import { objectNames } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { wasScaledDown } from '../../../domain/hibernation/workloads.ts';
import { terminatingClaims } from '../../../domain/retention/risks.ts';
import { gethRuns } from '../../../domain/rollout/other-nodes.ts';
import { ENDPOINT_PROPAGATION_MS } from '../../../domain/rollout/paired-stops.ts';
import type { TesseraOutages } from '../../../domain/rollout/tessera-outages.ts';
import type { TesseraRef } from '../../../domain/tessera/node-link.ts';
import { isServing, isUnchangedForLong, podsOf } from '../../../domain/tessera/pod-state.ts';
import { readySince } from '../../../domain/workload/pod-status/pod.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { APPLIED } from '../../../runtime/rejected-status.ts';
import { HOLD_FILE, WAIT_FOR_TESSERA } from '../build/geth-containers.ts';
import type { Finding } from '../finding.ts';
import type { NodeObservation } from '../observation.ts';
import { readLiveClaims, risksOf } from '../retention.ts';
import { tesseraIn } from '../tessera-connection.ts';
import { pausedBy } from './rollouts.ts';

type HoldDeps = Pick<ControllerDeps, 'client' | 'informers' | 'now' | 'preconditions'>;

/**
 * Keeps geth stopped during a planned outage of its Tessera (ADR 0043). The pod is deleted, and its replacement waits
 * until HOLD_FILE is removed. Scaling to zero would free the Kubernetes node for other pods, and stop the gateway that
 * may have to decrypt Tessera's keys.
 */
export class TesseraHold {
  readonly #deps: HoldDeps;
  readonly #outages: TesseraOutages;
  /** UID of each node's pod when its hold was first observed. That pod may already be past the wait. */
  readonly #unheldPods = new Map<string, string | undefined>();

  constructor(deps: HoldDeps, outages: TesseraOutages) {
    this.#deps = deps;
    this.#outages = outages;
  }

  forget(node: Key): void {
    this.#unheldPods.delete(keyString(node));
    this.#outages.setObjection(node, undefined);
  }

  suspend(node: Key): void {
    this.#outages.setObjection(node, 'its spec.suspend is true');
  }

  /** Records the node's objection to a stop, and returns the Tessera that geth must wait for, if any. */
  update(observation: NodeObservation, findings: readonly Finding[]): TesseraRef | undefined {
    const { node, pod, statefulSet } = observation;
    const tessera = tesseraIn(pod ?? statefulSet?.spec?.template, observation);
    const objection = tessera && objectionToStop(observation, findings);
    this.#outages.setObjection(keyOf(node), objection);
    if (!tessera) return undefined;
    const isWritten = this.#isWritten(observation);
    if (this.#outages.isPlanned(tessera)) return isWritten || objection === undefined ? tessera : undefined;
    // After a hibernation, geth and its Tessera start together.
    return (isWritten || wasScaledDown(statefulSet)) && !this.#serves(tessera) ? tessera : undefined;
  }

  /** Deletes the pod once the hold is written, and confirms the stop once geth has exited. */
  async stop(observation: NodeObservation): Promise<void> {
    const { node, consortium, pod, heldFor } = observation;
    const id = keyString(keyOf(node));
    if (!heldFor || !this.#outages.isPlanned(heldFor) || !this.#isWritten(observation)) {
      this.#unheldPods.delete(id);
      return;
    }
    if (!this.#unheldPods.has(id)) this.#unheldPods.set(id, pod?.metadata.uid);
    const mayRun = pod !== undefined && (pod.metadata.uid === this.#unheldPods.get(id) || gethRuns(pod));
    // A pod on a lost Kubernetes node never finishes terminating.
    if (!mayRun || (pod.metadata.deletionTimestamp && isUnchangedForLong(pod, this.#deps.now()))) {
      this.#outages.confirmStopped(heldFor, keyOf(node));
      return;
    }
    if (pod.metadata.deletionTimestamp || !this.#outages.mayStop(keyOf(node))) return;
    if (terminatingClaims(await readLiveClaims(this.#deps, pod))) return;
    await this.#deps.preconditions.requireUnchanged(node, consortium);
    // The TesseraNode controller may have cancelled the outage during the requests.
    if (!this.#outages.isPlanned(heldFor)) return;
    await this.#deps.client.delete(PODS, keyOf(pod), { uid: pod.metadata.uid! });
  }

  #isWritten({ node }: NodeObservation): boolean {
    const key = { ...keyOf(node), name: objectNames.peers(node.metadata.name) };
    return this.#deps.informers.of(CONFIGMAPS).get(key)?.data?.[HOLD_FILE] !== undefined;
  }

  #serves(tessera: TesseraRef): boolean {
    const latest = this.#deps.now().getTime() - ENDPOINT_PROPAGATION_MS;
    return podsOf(this.#deps, tessera).some((pod) => isServing(pod) && (readySince(pod)?.getTime() ?? 0) <= latest);
  }
}

/** Explains why the pod must not be replaced: the user forbids it, or its replacement would not start or not wait. */
function objectionToStop(observation: NodeObservation, [finding]: readonly Finding[]): string | undefined {
  const { node, statefulSet } = observation;
  const paused = pausedBy(observation);
  if (paused !== undefined) return `${paused} is true`;
  if (risksOf(observation).VolumeTerminating) return 'it reports VolumeTerminating';
  if (finding) return `it reports ${finding.reason}`;
  if (getCondition(node.status?.conditions, APPLIED)?.status === 'False') return 'the API server rejects changes to it';
  const containers = statefulSet?.spec?.template?.spec?.initContainers ?? [];
  const waits = containers.some(({ command }) => command?.some((part) => part.includes(WAIT_FOR_TESSERA)));
  return waits ? undefined : 'its pod template does not wait for Tessera';
}
