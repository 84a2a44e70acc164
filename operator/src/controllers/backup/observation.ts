import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { LoadOutcome, Outcome } from '@quorum-operator/common/formats/backup/failure.ts';
import type { ResourceRequirements, Secret } from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { DestinationObservation } from '../../domain/backup/destination-checks.ts';

export interface BackupObservation {
  readonly backup: QuorumBackup;
  readonly consortium?: Consortium | undefined;
  readonly operator: {
    readonly sidecarImage: string;
    readonly defaultQuorumImage?: string | undefined;
    readonly defaultTesseraImage?: string | undefined;
  };
  /** Whether the operator has permission to read the namespace. */
  readonly prepared: boolean;
  readonly nodes: readonly QuorumNode[];
  /** Deleted validators that are not voted out yet. The chain still counts them, so their keys are needed. */
  readonly leaving?: readonly QuorumNode[] | undefined;
  readonly tesseras: readonly TesseraNode[];
  readonly signers: readonly HsmSigner[];
  /** Existing Secrets and ConfigMaps to back up, without their data. */
  readonly sources: readonly SourceObject[];
  /** `terminating` is a deleted claim, which may last only until the next backup deletes the previous Job's pod. */
  readonly missing: readonly { readonly what: 'destination' | 'source' | 'terminating'; readonly message: string }[];
  /** Jobs of this resource, newest first. */
  readonly jobs: readonly JobObservation[];
  /** The identity Secret of each resource that waits for a load. */
  readonly identities?: ReadonlyMap<HsmSigner | TesseraNode, Secret | undefined>;
  /** Jobs that load a database, newest first. */
  readonly loads?: readonly LoadJobObservation[] | undefined;
  /**
   * Resources whose Secrets were restored from a backup, as `<kind> <name>`. They may not exist yet.
   * A Secret whose labels name no resource is listed itself.
   */
  readonly restored?: readonly string[] | undefined;
  readonly destination?: DestinationObservation | undefined;
  readonly snapshot?: VolumeSnapshot | undefined;
  /** Result of the snapshot's restore test, as text for the backup's list of contents. */
  readonly snapshotSummary?: string | undefined;
  /** Reason why the restore test could not open the snapshot. */
  readonly snapshotUnopened?: string | undefined;
  /** Chain data of the node that is stopped for a cold copy. */
  readonly copy?: ChainCopy | undefined;
}

export interface ChainCopy {
  readonly node: string;
  readonly claimName: string;
  /** Path of geth's data directory within the volume. Defaults to the root. */
  readonly folder?: string | undefined;
  /** Number of a block that the node had before it was copied. */
  readonly block: number;
  readonly image: string;
  readonly resources?: ResourceRequirements | undefined;
}

/** The fields of a snapshot.storage.k8s.io/v1 VolumeSnapshot that the operator uses. */
export interface VolumeSnapshot extends KubeObject {
  spec: { volumeSnapshotClassName?: string; source: { persistentVolumeClaimName: string } };
  status?: { readyToUse?: boolean; restoreSize?: string | number; error?: { message?: string } };
}

export interface SourceObject {
  readonly content: string;
  readonly kind: 'Secret' | 'ConfigMap';
  readonly name: string;
  /** The object without data and server-set fields. */
  readonly manifest: KubeObject & Pick<Secret, 'type' | 'immutable'>;
}

export interface JobObservation {
  readonly name: string;
  readonly uid: string;
  /** RFC 3339 timestamp. */
  readonly createdAt: string;
  readonly state: 'running' | 'succeeded' | 'failed';
  /** Parsed termination message of the Job's pod. */
  readonly outcome?: Outcome | undefined;
  /** RFC 3339 time at which the pod's main container exited. */
  readonly finishedAt?: string | undefined;
  /** Reason why the pod of a running Job cannot start. */
  readonly trouble?: string | undefined;
  /** Time since which a running Job has waited for a container to start. */
  readonly waitingSince?: Date | undefined;
  /** Whether the Job cannot start and the pod settings have changed since it was created. */
  readonly outdated?: boolean | undefined;
  /** State of the `copy` container. Set only for a running Job with a cold copy. */
  readonly copy?: 'pending' | 'running' | 'done' | undefined;
}

/** A resource with `spec.database.restore`. */
export type LoadTarget = HsmSigner | TesseraNode;

/** The inputs of a load Job. Stored in an annotation of the Job. */
export interface LoadAttempt {
  /** Kind and name of the resource whose database is loaded. */
  readonly target: string;
  /** Hash of the target's UID and of what identifies its database. */
  readonly database: string;
  /** Hash of everything that can change the result. */
  readonly inputs: string;
  /** Number of failed Jobs with these inputs, and the message of the last. */
  readonly failures: number;
  readonly failure?: string | undefined;
}

export interface LoadJobObservation extends Omit<JobObservation, 'outcome'> {
  readonly attempt: LoadAttempt;
  readonly outcome?: LoadOutcome | undefined;
}
