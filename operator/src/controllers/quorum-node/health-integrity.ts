import { hex } from '@quorum-operator/common/base/hex.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { configurationDifferences } from '@quorum-operator/common/ethereum/configuration-differences.ts';
import { storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { parseImportedGenesis } from '@quorum-operator/common/ethereum/import.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import { type Condition, keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import { rejectedBy } from '../../domain/consensus/rejected-block.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { allNodes } from '../../domain/directory/directory.ts';
import type { GatewayTarget } from '../../domain/gateway-client/client.ts';
import { type Reason, reasons } from '../../domain/reasons/quorum-node.ts';
import { gethStartedAt, nodesOf } from '../../domain/rollout/other-nodes.ts';
import { block } from '../../domain/rollout/seals.ts';
import { gatewayTarget } from '../../domain/workload/pod-status/gateway-target.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { GENESIS_VOLUME } from './build/stateful-set.ts';
import { type Header, type RunningChain, reportTransitions } from './health-transitions.ts';
import type { Integrity, NodeObservation } from './observation.ts';
import { tenantUseIn } from './tenant-use.ts';

/** Polling interval for the reorganization count, and the time an unlisted peer must stay connected to be reported. */
const REORGANIZATIONS_MS = 60_000;
const UNKNOWN_PEER_MS = 45_000;

interface ProcessState {
  /** Identifies the geth process by pod UID and start time. */
  readonly process: string;
  differences?: readonly string[];
  configHash?: string;
  running?: RunningChain['transitions'];
  /** Headers around transitions, by block. Blocks are final, so each is read once. */
  readonly headers: Map<number, Header>;
  reorganizations?: number;
  tenantUse?: Integrity['tenantUse'];
  queriedAt: number;
  /** Time at which each unlisted peer was first seen, in epoch milliseconds. */
  readonly unknownPeers: Map<string, number>;
}

/** Detects faults that health probes miss: a different chain configuration, reorganizations and unlisted peers. */
export class IntegrityWatch {
  readonly #deps: Pick<ControllerDeps, 'gateways' | 'informers' | 'now' | 'log'>;
  readonly #known = new Map<string, ProcessState>();

  constructor(deps: Pick<ControllerDeps, 'gateways' | 'informers' | 'now' | 'log'>) {
    this.#deps = deps;
  }

  forget(id: string): void {
    this.#known.delete(id);
  }

  async observe(observation: NodeObservation): Promise<Integrity> {
    const { node, pod, gateway } = observation;
    const target = gatewayTarget(this.#deps.informers, node);
    if (!pod || !target || !gateway?.status?.reachable) return {};
    const known = this.#stateOf(keyString(keyOf(node)), `${pod.metadata.uid} ${gethStartedAt(pod)?.toISOString()}`);
    const now = this.#deps.now().getTime();
    if (known.differences === undefined) {
      const found = await this.#compare(observation, target);
      if (found) Object.assign(known, found);
    }
    if (now - known.queriedAt >= REORGANIZATIONS_MS) {
      known.queriedAt = now;
      const metrics = await this.#metrics(target);
      const reorganizations = reorganizationsIn(metrics ?? '');
      if (reorganizations !== undefined) known.reorganizations = reorganizations;
      if (metrics !== undefined) known.tenantUse = tenantUseIn(metrics, node.spec.tenants?.organizations ?? []);
    }
    const transitions = await this.#transitions(observation, target, known);
    return { ...known, transitions, unknownPeers: unknownPeers(observation, known.unknownPeers, now) };
  }

  async #transitions(
    { node, consortium, gateway }: NodeObservation,
    target: GatewayTarget,
    { running, headers }: ProcessState,
  ): Promise<Integrity['transitions']> {
    const { informers, gateways, log } = this.#deps;
    const records = consortium?.status?.transitions;
    const head = gateway?.status?.blockNumber;
    if (!records || !running || head === undefined) return undefined;
    const header = async (number: number): Promise<Header> => {
      if (!headers.has(number)) headers.set(number, await block(gateways, target, hex(number)));
      return headers.get(number)!;
    };
    const rejected = nodesOf(informers, node.spec.consortiumRef.name).flatMap((other) => rejectedBy(other) ?? []);
    try {
      return await reportTransitions(records, { transitions: running, head, rejected, header });
    } catch (error) {
      log.debug({ err: error }, 'Failed to read the blocks of a transition, will retry');
      return undefined;
    }
  }

  #stateOf(id: string, process: string): ProcessState {
    const before = this.#known.get(id);
    if (before?.process === process) return before;
    const known = { process, queriedAt: 0, headers: new Map(), unknownPeers: before?.unknownPeers ?? new Map() };
    this.#known.set(id, known);
    return known;
  }

  /** Compares with the configuration that the pod started with. Pending changes are left to the rollout. */
  async #compare(
    { node, pod }: NodeObservation,
    target: GatewayTarget,
  ): Promise<Pick<ProcessState, 'differences' | 'configHash' | 'running'> | undefined> {
    const name = genesisOf(pod) ?? objectNames.genesis(node.spec.consortiumRef.name);
    const genesis = this.#deps.informers.of(CONFIGMAPS).get({ namespace: node.metadata.namespace, name });
    const declared = parseImportedGenesis(storedGenesis(genesis) ?? '');
    if (declared.kind !== 'genesis') return undefined;
    try {
      const info = (await this.#deps.gateways.consensus(target, 'admin_nodeInfo')) as {
        protocols?: { eth?: { config?: { transitions?: RunningChain['transitions'] | null } } };
      } | null;
      const reported = info?.protocols?.eth?.config;
      if (!reported) return undefined;
      const differences = configurationDifferences(declared.effective.config, reported as never);
      const configHash = genesis?.data?.configHash;
      const running = reported.transitions ?? [];
      return {
        differences,
        running,
        ...(differences.length === 0 && typeof configHash === 'string' ? { configHash } : {}),
      };
    } catch (error) {
      this.#deps.log.debug({ err: error }, 'Failed to read the chain configuration of a node, will retry');
      return undefined;
    }
  }

  async #metrics(target: GatewayTarget): Promise<string | undefined> {
    try {
      return await this.#deps.gateways.metrics(target);
    } catch (error) {
      this.#deps.log.debug({ err: error }, 'Failed to read the metrics of a node, will retry');
      return undefined;
    }
  }
}

export function reorganizationsIn(metrics: string): number | undefined {
  const count = /^chain_reorg_executes\s+(\d+)/m.exec(metrics)?.[1];
  return count === undefined ? undefined : Number(count);
}

function genesisOf(pod: Pod | undefined): string | undefined {
  const volumes = pod?.spec?.volumes ?? [];
  return volumes.find(({ name }) => name === GENESIS_VOLUME)?.configMap?.name;
}

/** The grace period covers a leaving member, which is unlisted just before it is disconnected. */
function unknownPeers(
  { directory, gateway }: NodeObservation,
  since: Map<string, number>,
  now: number,
): string[] | undefined {
  const { peerIds } = gateway?.status ?? {};
  if (!directory || !peerIds) return undefined;
  const members = new Set(allNodes(directory).map(({ publicKey }) => publicKey.toLowerCase()));
  const unknown = peerIds.filter((id) => !members.has(id.toLowerCase()));
  for (const id of since.keys()) if (!unknown.includes(id)) since.delete(id);
  for (const id of unknown) if (!since.has(id)) since.set(id, now);
  return unknown.filter((id) => now - since.get(id)! >= UNKNOWN_PEER_MS).sort();
}

interface IntegrityCondition {
  readonly type: string;
  readonly status: 'True' | 'False';
  readonly reason: Reason;
  readonly message: string;
}

/** Unknown results are omitted, so their stored conditions stay unchanged. */
export function integrityConditions({
  differences,
  reorganizations,
  unknownPeers: peers,
}: Integrity): IntegrityCondition[] {
  const conditions: IntegrityCondition[] = [];
  const add = (type: string, holds: boolean, yes: [Reason, string], no: [Reason, string]) => {
    const [reason, message] = holds ? yes : no;
    conditions.push({ type, status: holds ? 'True' : 'False', reason, message });
  };
  if (differences) {
    add(
      'ConfigurationMatches',
      differences.length === 0,
      [reasons.ConfigurationMatches, "The node's chain configuration matches the genesis."],
      [
        reasons.ConfigurationDiffers,
        `The node's chain configuration differs from the genesis: ${differences.join(', ')}. Its blocks or proposals will not match those of other nodes.`,
      ],
    );
  }
  if (reorganizations !== undefined) {
    add(
      'BlocksFinal',
      reorganizations === 0,
      [reasons.BlocksFinal, 'The node has had no chain reorganization since it started.'],
      [
        reasons.ChainReorganized,
        `The node has had ${reorganizations} chain ${reorganizations === 1 ? 'reorganization' : 'reorganizations'} since it started. Finalized blocks and their transactions were discarded.`,
      ],
    );
  }
  if (peers) {
    add(
      'PeersKnown',
      peers.length === 0,
      [reasons.PeersKnown, 'All connected peers are in the member directory.'],
      [
        reasons.PeerUnknown,
        `These connected peers are not in the member directory: ${peers.map((id) => `${id.slice(0, 16)}…`).join(', ')}.`,
      ],
    );
  }
  return conditions;
}

export function newIntegrityFailures(
  before: readonly Condition[] | undefined,
  conditions: readonly IntegrityCondition[],
): IntegrityCondition[] {
  return conditions.filter(({ type, status, message }) => {
    const known = getCondition(before, type);
    return status === 'False' && (known?.status !== 'False' || known.message !== message);
  });
}
