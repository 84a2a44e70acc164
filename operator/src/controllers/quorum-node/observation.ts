import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { PodSettings } from '@quorum-operator/common/api/pod.ts';
import type { QuorumNode, QuorumNodeStatus } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { OtherGateway } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { TesseraState } from '@quorum-operator/common/contracts/tessera-states.ts';
import type { NodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import type {
  ConfigMap,
  Job,
  Pod,
  PodTemplateSpec,
  Service,
  StatefulSet,
} from '@quorum-operator/common/kube/manifests.ts';
import type { TenantRefusal } from '../../domain/directory/accepted.ts';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import type { GenesisReading } from '../../domain/gateway/inputs.ts';
import type { IssuerReading } from '../../domain/gateway/issuers.ts';
import type { GatewayReading } from '../../domain/gateway-client/gateway-watch.ts';
import type { ExposureReport } from '../../domain/gateway-exposure/status.ts';
import type { EnsuredCertificate } from '../../domain/pki/request.ts';
import type { ObjectHead } from '../../domain/retention/risks.ts';
import type { OtherNode } from '../../domain/rollout/rules.ts';
import type { TesseraRef } from '../../domain/tessera/node-link.ts';
import { hasVoteOutFinalizer } from '../../domain/voting/voters.ts';
import { mergePodSettings } from '../../domain/workload/pod-template/pod-settings.ts';
import type { Adoption } from './adoption-verdict.ts';
import type { TenantsReading } from './tenants.ts';

export interface NodeObservation {
  readonly node: QuorumNode;
  readonly consortium?: Consortium | undefined;
  readonly operator: {
    readonly namespace: string;
    readonly sidecarImage: string;
    readonly podDefaults?: PodSettings | undefined;
    readonly defaultQuorumImage?: string | undefined;
    readonly defaultSofthsmImage?: string | undefined;
  };
  readonly genesis?: GenesisReading | undefined;
  /** Whether the Consortium may still replace this imported genesis, or already has. */
  readonly genesisUnconfirmed?: boolean | undefined;
  /** Names of the validators of block 0, as `organization/node`. Empty for an imported genesis. */
  readonly genesisValidators?: readonly string[] | undefined;
  /** Chain configurations that transitions have replaced, as `<SHA-256>/<configHash>`. */
  readonly earlierConfigurations?: readonly string[] | undefined;
  /** The member directory, without the other nodes that the Consortium bans. */
  readonly directory?: MemberDirectory | undefined;
  /** Whether a node of the consortium has reported a permission configuration that the Consortium lacks. */
  readonly undeclaredPermissioning?: boolean | undefined;
  /** PEM bundles of the organization's and the operator's CAs, read from the organization's namespace. */
  readonly cas: { readonly organization?: string | undefined; readonly operator?: string | undefined };
  readonly certificates?: readonly EnsuredCertificate[] | undefined;
  readonly certificateProblem?: string | undefined;
  /** Result of applying `spec.rpc.exposure`. */
  readonly exposure?: ExposureReport | undefined;
  /** Set for a node with `spec.adopt`, once its namespace is prepared. */
  readonly adoptionInputs?: { jobs: Job[]; pods: Pod[]; genesisConfigMap: ConfigMap | undefined } | undefined;
  readonly adoption?: Adoption | undefined;
  readonly identity?: NodeIdentity | undefined;
  readonly keySecret?: ObjectHead | undefined;
  /** The node's own claims and those that its pod mounts. Undefined until the namespace is prepared. */
  readonly claims?: readonly ObjectHead[] | undefined;
  readonly keyProblem?: string | undefined;
  /** Whether the key has a byte order mark or whitespace that geth would reject. */
  readonly keyNeedsCleaning?: boolean | undefined;
  readonly peerService?: Service | undefined;
  readonly externalService?: Service | undefined;
  readonly signer?: HsmSigner | undefined;
  /** Name of the node whose volume holds the signer's embedded database. */
  readonly signerDatabaseNode?: string | undefined;
  readonly tessera?: TesseraNode | undefined;
  /** Default sender key by TesseraNode name, for the Tessera in the spec and the one that the pod still uses. */
  readonly senders?: Readonly<Record<string, string>> | undefined;
  /** Only for a node whose gateway signs, because the signer's database stores them. */
  readonly tesseraStates?: readonly TesseraState[] | undefined;
  readonly tenantRefusal?: TenantRefusal | undefined;
  readonly tenants?: TenantsReading | undefined;
  readonly issuers: readonly IssuerReading[];
  readonly statefulSet?: StatefulSet | undefined;
  readonly pod?: Pod | undefined;
  readonly gateway?: GatewayReading | undefined;
  /** Name of the pod's Kubernetes node, if it is cordoned. */
  readonly cordoned?: string | undefined;
  /** Name of the QuorumBackup that needs the node stopped to copy its chain data. */
  readonly copyFor?: string | undefined;
  /** Whether the node holds the lock for a copy and must have no pod until the copy is done. */
  readonly stopped?: boolean | undefined;
  /** The Tessera during whose planned restart geth must stay stopped. */
  readonly heldFor?: TesseraRef | undefined;
  /** Previous pod template, kept instead of one with the requested images. */
  readonly kept?: KeptTemplate | undefined;
  /** Whether the rollout lock allows the pod's eviction. */
  readonly evictable?: boolean | undefined;
  readonly integrity?: Integrity | undefined;
  /** geth's most recent exit. */
  readonly lastStop?: LastStop | undefined;
  /** The other nodes of the consortium in this cluster. */
  readonly others: readonly OtherNode[];
  /** For a validator, the pods of the other validators, from which `others` was derived. */
  readonly validatorPods?: readonly Pod[] | undefined;
  readonly gateways?: readonly OtherGateway[] | undefined;
}

/** The pod template with which a node last served. */
export interface KeptTemplate {
  readonly template: PodTemplateSpec;
  /** Images requested for this template, as `imagesKey` joins them. */
  readonly images: string;
  /** Role and name of the node that failed with the new images. Undefined if this node is only waiting for its turn. */
  readonly failed?: string | undefined;
}

/** Whether new images are pending. They are written to the StatefulSet only when it is the node's turn. */
export function waitsForTurn({ kept }: Pick<NodeObservation, 'kept'>): boolean {
  return kept !== undefined && kept.failed === undefined;
}

export function isDeclaredValidator(observation: Pick<NodeObservation, 'node' | 'consortium'>): boolean {
  const { node, consortium } = observation;
  return (consortium?.spec.validators ?? []).some(
    (validator) => validator.organization === node.spec.organization && validator.node === node.metadata.name,
  );
}

/** Whether the node may be in the validator set, so that its deletion waits for a vote. */
export function mayValidate(observation: Pick<NodeObservation, 'node' | 'consortium'>): boolean {
  const { node } = observation;
  return (
    hasVoteOutFinalizer(node) ||
    node.spec.role === 'Validator' ||
    node.status?.validator === true ||
    isDeclaredValidator(observation)
  );
}

/** Whether any deletion of the node destroys its key and volumes. Those of a validator must last until it is voted out. */
export function deletesDataAtOnce(observation: Pick<NodeObservation, 'node' | 'consortium'>): boolean {
  return observation.node.spec.deletionPolicy === 'Delete' && !mayValidate(observation);
}

/** Whether the node was deleted with `--cascade=orphan`, so that its StatefulSet outlives it. */
export function orphansChildren({ node, statefulSet }: Pick<NodeObservation, 'node' | 'statefulSet'>): boolean {
  const { deletionTimestamp, finalizers = [] } = node.metadata;
  const isReleased = statefulSet !== undefined && (statefulSet.metadata.ownerReferences ?? []).length === 0;
  return deletionTimestamp !== undefined && (finalizers.includes('orphan') || isReleased);
}

export function gethImage({ node, operator }: NodeObservation): string | undefined {
  return node.spec.image ?? (node.spec.environment === 'Development' ? operator.defaultQuorumImage : undefined);
}

export type LastStop = NonNullable<QuorumNodeStatus['lastStop']>;

/** A field is absent while unknown. */
export interface Integrity {
  /** Settings in which the running chain configuration differs from the genesis. */
  readonly differences?: readonly string[] | undefined;
  /** Hash of the pod's chain configuration, set only if geth reports the same settings. */
  readonly configHash?: string | undefined;
  readonly transitions?: QuorumNodeStatus['transitions'];
  /** Number of chain reorganizations since geth started. QBFT blocks are final, so this should be 0. */
  readonly reorganizations?: number | undefined;
  /** The tenants' counters, which come with the metrics that have the reorganizations. */
  readonly tenantUse?: QuorumNodeStatus['tenants'];
  /** Public keys of connected peers that the member directory does not list. */
  readonly unknownPeers?: readonly string[] | undefined;
}

export function podSettingsOf({ node, operator }: Pick<NodeObservation, 'node' | 'operator'>): PodSettings {
  return mergePodSettings(operator.podDefaults, node.spec.pod);
}
