import type { OtherDoor } from '../../../signer-sidecar/src/config.ts';
import type { NodeStatus } from '../../../signer-sidecar/src/ops/types.ts';
import type { Adoption } from '../adoption/adoption.ts';
import type { Consortium } from '../api/consortium.ts';
import type { HsmSigner } from '../api/hsm-signer.ts';
import type { QuorumNode } from '../api/quorum-node.ts';
import type { TesseraNode } from '../api/tessera-node.ts';
import type { EffectiveConfiguration } from '../consensus/effective-configuration.ts';
import type { NodeIdentity } from '../consensus/node-key.ts';
import type { MemberDirectory } from '../consortium/directory.ts';
import type { KubeObject } from '../kube/types.ts';
import type { EnsuredCertificate } from '../pki/request.ts';
import type { LastStop } from '../rollout/stops.ts';
import type { Integrity } from './health-integrity.ts';

/** What gather read: everything that a decision about one node rests on, at one moment. */
export interface NodeObservation {
  readonly node: QuorumNode;
  readonly consortium?: Consortium | undefined;
  readonly operator: {
    readonly namespace: string;
    readonly sidecarImage: string;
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

export interface GenesisReading {
  /** ConfigMap that holds it. */
  readonly configMap?: string | undefined;
  /** UID of that ConfigMap. */
  readonly uid?: string | undefined;
  /** SHA-256 of the text of genesis.json, hex. */
  readonly sha256: string;
  readonly configHash: string;
  readonly chainId: number;
  /** Decimal string. */
  readonly gasLimit: string;
  /** The ConfigMap holds it compressed. */
  readonly compressed?: boolean | undefined;
  readonly effective?: EffectiveConfiguration | undefined;
}

/** One token issuer with the keys that were found for it. */
export interface IssuerReading {
  readonly issuer: string;
  readonly audience: string;
  /** Field that names the issuer, for messages. */
  readonly field: string;
  readonly keys: JwksReading;
}

export type JwksReading =
  | { readonly kind: 'ok'; readonly jwks: { readonly keys: readonly unknown[] } }
  /** `source`: "ConfigMap x, key y" or "the field itself". */
  | { readonly kind: 'missing'; readonly source: string }
  | { readonly kind: 'invalid'; readonly source: string; readonly problem: string };

/** The last answer of the node's door. */
export interface DoorReading {
  readonly at: Date;
  readonly status?: NodeStatus | undefined;
  readonly error?: string | undefined;
}

export interface OtherNode {
  readonly name: string;
  readonly namespace: string;
  readonly role: 'Validator' | 'Member';
  /** Lower case; undefined while it has no key. */
  readonly address?: string | undefined;
  /** Its pod is Ready and it reported recent blocks. Not the Ready condition: that is False while it waits for its own turn. */
  readonly serving: boolean;
  /** It would be serving if it proposed blocks: it follows the chain. */
  readonly silent?: boolean | undefined;
  /** Its pod is being deleted, or is not Ready. A node without a pod yet is not restarting. */
  readonly restarting: boolean;
  /** Whether the chain counts it among its validators, as it was seen last. */
  readonly seated?: boolean | undefined;
  /** Its pod is being deleted. */
  readonly terminating: boolean;
  /** It is to run a newer template, and nothing but its turn keeps it from a restart. */
  readonly due: boolean;
  /** Images with which it did not come up, and which it is still asked to run. */
  readonly failedImages?: string | undefined;
  /** Since when its geth runs. */
  readonly startedAt?: Date | undefined;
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
