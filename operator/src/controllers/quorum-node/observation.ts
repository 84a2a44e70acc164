import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { PodSettings } from '@quorum-operator/common/api/pod.ts';
import type { QuorumNode, QuorumNodeStatus } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { OtherDoor } from '@quorum-operator/common/contracts/door-config.ts';
import type { NodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import type { GenesisReading } from '../../domain/gateway/inputs.ts';
import type { IssuerReading } from '../../domain/gateway/issuers.ts';
import type { DoorReading } from '../../domain/gateway-client/door-watch.ts';
import type { EnsuredCertificate } from '../../domain/pki/request.ts';
import type { OtherNode } from '../../domain/rollout/rules.ts';
import type { TransactionManager } from '../../domain/tessera/node-link.ts';
import { mergePodSettings } from '../../domain/workload/pod-settings.ts';
import type { Adoption } from './adoption-verdict.ts';

/** What gather read: everything that a decision about one node rests on, at one moment. */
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
  /** The Consortium may still replace this imported genesis, or already has. */
  readonly genesisUnconfirmed?: boolean | undefined;
  /** Those that transitions have replaced, as `<SHA-256>/<configHash>`. */
  readonly earlierConfigurations?: readonly string[] | undefined;
  readonly directory?: MemberDirectory | undefined;
  /** PEM of the organization's and the operator's certificate authorities, from the organization's namespace. */
  readonly authorities: { readonly organization?: string | undefined; readonly operator?: string | undefined };
  /** As they were seen to in this reconcile. */
  readonly certificates?: readonly EnsuredCertificate[] | undefined;
  /** Why they could not be. */
  readonly certificateProblem?: string | undefined;
  /** What is known of the data that it is to take over. */
  readonly adoption?: Adoption | undefined;
  readonly identity?: NodeIdentity | undefined;
  /** Why the content of the key's Secret is not a node key. */
  readonly keyProblem?: string | undefined;
  /** The key has a byte order mark or white space that geth would reject. */
  readonly keyNeedsCleaning?: boolean | undefined;
  readonly peerService?: KubeObject | undefined;
  /** The Service for peers outside the cluster. */
  readonly externalService?: KubeObject | undefined;
  readonly signer?: HsmSigner | undefined;
  /** The first node that carries this signer: an embedded database is on its volume. */
  readonly signerKeeper?: string | undefined;
  readonly tessera?: TesseraNode | undefined;
  /** Default sender key by TesseraNode name, for the Tessera in the spec and the one that the pod still uses. */
  readonly senders?: Readonly<Record<string, string>> | undefined;
  readonly issuers: readonly IssuerReading[];
  readonly statefulSet?: KubeObject | undefined;
  readonly pod?: KubeObject | undefined;
  readonly door?: DoorReading | undefined;
  /** The machine under the pod when it takes no new pods. */
  readonly cordoned?: string | undefined;
  /** A QuorumBackup asks for the node to be stopped, for a copy of its chain data. */
  readonly copyFor?: string | undefined;
  /** It is its turn: there is to be no pod until the copy is made. */
  readonly stopped?: boolean | undefined;
  /** The Tessera whose planned restart geth must not run through. */
  readonly heldFor?: TransactionManager | undefined;
  /** What it keeps in place of the images that it is to run. */
  readonly kept?: KeptTemplate | undefined;
  /** The roll-out lock lets the pod be evicted. */
  readonly evictable?: boolean | undefined;
  /** What the node was found to be besides alive. */
  readonly integrity?: Integrity | undefined;
  /** How geth ended last. */
  readonly lastStop?: LastStop | undefined;
  /** The other nodes of the consortium in this cluster. */
  readonly others: readonly OtherNode[];
  /** The doors of the organization's other nodes. */
  readonly doors?: readonly OtherDoor[] | undefined;
}

/** The pod's template with which a node served last. */
export interface KeptTemplate {
  readonly template: object;
  /** The images that it was made for. */
  readonly images: string;
  /** The node that did not come up with the new images, by role and name. Undefined: its own turn to try them has not come yet. */
  readonly failed?: string | undefined;
}

/** Its pod runs what its StatefulSet has, and that is not what is asked for: new images reach the StatefulSet when the node's turn has come. */
export function waitsForTurn({ kept }: Pick<NodeObservation, 'kept'>): boolean {
  return kept !== undefined && kept.failed === undefined;
}

/** The node is one of the declared validators, so the Consortium makes its key. */
export function isDeclaredValidator(observation: Pick<NodeObservation, 'node' | 'consortium'>): boolean {
  const { node, consortium } = observation;
  return (consortium?.spec.validators ?? []).some(
    (validator) => validator.organization === node.spec.organization && validator.node === node.metadata.name,
  );
}

/** Name of the signer whose signing sidecar this node's pod carries. */
export function carriedSigner(observation: Pick<NodeObservation, 'node' | 'signer'>): string | undefined {
  const { node, signer } = observation;
  if (!node.spec.signerRef) return undefined;
  return signer?.spec.placement === 'Deployment' ? undefined : node.spec.signerRef.name;
}

/** The image that geth runs from: the resource's, or in Development the operator's default. */
export function gethImage({ node, operator }: NodeObservation): string | undefined {
  return node.spec.image ?? (node.spec.environment === 'Development' ? operator.defaultQuorumImage : undefined);
}

/** How geth ended, of `QuorumNode.status`. */
export type LastStop = NonNullable<QuorumNodeStatus['lastStop']>;

/** What a node was found to be besides alive; fields are absent while they are not known. */
export interface Integrity {
  /** Settings in which it runs with another configuration than that of the genesis. */
  readonly differences?: readonly string[] | undefined;
  /** Digest of the configuration that it was given and reported to run with. */
  readonly configHash?: string | undefined;
  /** Times that it replaced blocks by others since it started. Under QBFT a block is final, so it never should. */
  readonly reorganizations?: number | undefined;
  /** Public keys of connected peers that the member directory does not list. */
  readonly strangers?: readonly string[] | undefined;
}

export function podSettingsOf({ node, operator }: Pick<NodeObservation, 'node' | 'operator'>): PodSettings {
  return mergePodSettings(operator.podDefaults, node.spec.pod);
}
