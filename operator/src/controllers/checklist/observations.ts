import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { StoreFindings } from '@quorum-operator/common/contracts/backup-look.ts';
import type { Evidence } from '@quorum-operator/common/contracts/evidence.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { Reading } from '../../domain/backup/looks.ts';

/** A resource as people wrote it, against which the rest is held. Its status is the operator's own word, on which no verdict rests. */
export type Declared<T> = Omit<T, 'status'>;

/** One container of a running pod, as the kubelet reports it. */
export interface ContainerSeen {
  readonly name: string;
  /** As the pod asks for it. */
  readonly image: string;
  /** `sha256:…` of what really runs; absent while it does not. */
  readonly digest?: string;
  readonly running: boolean;
  /** RFC 3339. */
  readonly startedAt?: string;
}

/** A pod as the API server has it now, after whatever admission and the scheduler did to it. */
export interface PodSeen {
  readonly name: string;
  readonly uid: string;
  readonly ready: boolean;
  /** RFC 3339. */
  readonly createdAt?: string;
  /** Since when it is Ready, RFC 3339; absent while it is not. */
  readonly readyAt?: string;
  /** When it has to be gone, RFC 3339; absent unless somebody deleted it. */
  readonly endsAt?: string;
  /** Name of the machine; absent while it has none. */
  readonly machine?: string;
  readonly address?: string;
  readonly qosClass?: string;
  readonly containers: readonly ContainerSeen[];
  /** Ephemeral (debug) containers that somebody added. */
  readonly ephemeral: readonly string[];
  /** Names of Secrets that are mounted or read as variables. */
  readonly secrets: readonly string[];
  /** Those of which it mounts a private key in the clear, `privateKey`; a sealed one is a file of another name. */
  readonly plainKeys: readonly string[];
  /** Claims of its volumes. */
  readonly claims: readonly string[];
  readonly serviceAccountToken: boolean;
  /** Path to medium or kind of each mount of the main container: `Memory`, `emptyDir`, `secret`, `configMap`, `claim`. */
  readonly mounts: readonly { readonly path: string; readonly from: string; readonly readOnly: boolean }[];
}

/** A machine of the cluster. */
export interface MachineSeen {
  readonly name: string;
  readonly region?: string;
  readonly zone?: string;
}

/** Region of a volume that a pod uses; `anywhere` for a volume that is bound to a machine or to nothing. */
export interface VolumeSeen {
  readonly claim: string;
  readonly volume?: string;
  readonly regions: readonly string[];
  /** Its data are on one machine, or reachable from all. */
  readonly machines: readonly string[];
  /** Zones that it is bound to: drivers of clouds name these, and no region. */
  readonly zones?: readonly string[];
}

/** What came of a connection: `open` when somebody accepted it, `closed` when it was refused at once, `filtered` when nothing came back. */
export type Reach = 'open' | 'closed' | 'filtered';

export interface ReachSeen {
  /** What was tried, for people: `8443 of alpha-member`. */
  readonly what: string;
  readonly target: string;
  readonly port: number;
  readonly outcome: Reach;
  /** It is one that a policy lists. Where that comes to nothing, too, refused ones prove nothing. */
  readonly listed?: true;
}

/** From where connections were tried. */
export interface OutsiderSeen {
  /** Pod and namespace. */
  readonly from: string;
  /** A connection that must succeed, so that the others are known not to fail for want of a network. */
  readonly control: ReachSeen;
  readonly tries: readonly ReachSeen[];
}

/** A connection that succeeded although a network policy forbids it, in any consortium of the cluster. */
export interface PolicyBreach {
  /** When the probe that first found it began. */
  readonly at: Date;
  readonly what: string;
}

/** Numbers of a metrics page by series, `name{labels}` as written, labels sorted as the door writes them. */
export type MetricsSeen = ReadonlyMap<string, number>;

/** A door: of a node, or of a signer with pods of its own. */
export interface DoorSeen {
  readonly name: string;
  readonly evidence?: Reading<Evidence>;
  readonly status?: Reading<NodeStatus>;
  readonly metrics?: Reading<MetricsSeen>;
  readonly pod?: Reading<PodSeen>;
}

export interface NodeSeen extends DoorSeen {
  readonly kind: 'QuorumNode';
  readonly namespace: string;
  readonly organization: string;
  readonly declared: Declared<QuorumNode>;
  readonly volumes?: Reading<readonly VolumeSeen[]>;
  /** Connections from this pod to where it must not get, and some to where it may. */
  readonly egress?: Reading<readonly ReachSeen[]>;
  /** Connections to this pod from one that is not listed. */
  readonly outsider?: Reading<OutsiderSeen>;
}

/** A pod of a database that the operator does not run. */
export interface DatabasePodSeen {
  readonly pod: PodSeen;
  readonly volumes: readonly VolumeSeen[];
}

/** A part of what a transaction manager logs in to its vault with. */
export interface CredentialSeen {
  /** For people: `roleId of Secret demo-alpha/vault-login`. */
  readonly what: string;
  /** The same for the same value, and of no use to anybody. */
  readonly fingerprint: string;
}

/** A key that a transaction manager is to have. */
export interface KeySeen {
  readonly name: string;
  /** base64; absent where a Secret of it is gone, or holds none. */
  readonly publicKey?: string;
  /** When the API server took in its Secret, RFC 3339; absent where it is in a vault, whose age nobody here can see. */
  readonly createdAt?: string;
}

/** What the companion says of its transaction manager. */
export interface ManagerStatus {
  readonly reachable: boolean;
  readonly version?: string;
  readonly publicKeys?: readonly string[];
}

/** One of the pods that an object has. */
export interface ReplicaSeen {
  readonly name: string;
  readonly pod?: Reading<PodSeen>;
  readonly evidence?: Reading<Evidence>;
}

export interface ManagerPodSeen extends ReplicaSeen {
  readonly volumes?: Reading<readonly VolumeSeen[]>;
  readonly status?: Reading<ManagerStatus>;
  readonly egress?: Reading<readonly ReachSeen[]>;
  readonly outsider?: Reading<OutsiderSeen>;
}

export interface TesseraSeen {
  readonly kind: 'TesseraNode';
  readonly namespace: string;
  readonly name: string;
  readonly organization: string;
  readonly declared: Declared<TesseraNode>;
  /** Those that `spec.replicas` asks for, whether they are there or not, and whatever other runs as one of them. */
  readonly pods: readonly ManagerPodSeen[];
  /** What keeps its payloads; absent where nobody here can see that. */
  readonly database?: Reading<readonly DatabasePodSeen[]>;
  /** Of the vaults that its keys are in; absent where there is none. */
  readonly credentials?: Reading<readonly CredentialSeen[]>;
  /** Of each entry of `spec.keys`, in that order, the newest first. */
  readonly keys?: Reading<readonly KeySeen[]>;
  /** Secrets and ConfigMaps with a private key in the clear that is declared to be elsewhere, or no more. */
  readonly leftKeys?: Reading<readonly string[]>;
  /** Backups in its namespace, where that is not the organization's. */
  readonly backups?: Reading<readonly BackupSeen[]>;
}

export interface SignerSeen {
  readonly kind: 'HsmSigner';
  readonly namespace: string;
  readonly name: string;
  readonly organization: string;
  readonly declared: Declared<HsmSigner>;
  /** Doors that sign for it. */
  readonly doors: readonly DoorSeen[];
  /** Doors that are not among them since their pods start or end now. */
  readonly restarting?: number;
  /** Somebody else's, where it can be seen. */
  readonly database?: Reading<readonly DatabasePodSeen[]>;
  /** The pod of the database that the operator runs, in Development. */
  readonly databasePod?: Reading<PodSeen>;
  readonly databaseVolumes?: Reading<readonly VolumeSeen[]>;
}

export interface BackupSeen {
  /** Of the QuorumBackup. */
  readonly name: string;
  /** What is at its destination, as a pod saw it there. */
  readonly store?: Reading<StoreFindings>;
}

export interface OrganizationSeen {
  readonly kind: 'Organization';
  readonly namespace: string;
  readonly name: string;
  readonly organization: string;
  readonly declared: Consortium['spec']['organizations'][number];
  readonly backups?: Reading<readonly BackupSeen[]>;
}

/** How the API server answered an `exec` that it must refuse; nothing was carried out. */
export interface RefusalSeen {
  readonly what: string;
  readonly refused: boolean;
  readonly answer: string;
}

/** Pods that watch a machine. */
export interface SensorSeen {
  readonly name: string;
  readonly machine: string;
  readonly ready: boolean;
}

/** What concerns the cluster and not one object. */
export interface ClusterSeen {
  readonly machines?: Reading<readonly MachineSeen[]>;
  readonly remoteManagement?: Reading<readonly RefusalSeen[]>;
  /** No value: the chart's values name none, here and below. */
  readonly sensors?: Reading<readonly SensorSeen[] | undefined>;
  readonly collectors?: Reading<readonly SensorSeen[] | undefined>;
  /** Names of alerts that the rules in the cluster hold; no value: there are no rules. */
  readonly alerts?: Reading<readonly string[] | undefined>;
}

/** A document that the consortium has to have. */
export interface DocumentSeen {
  readonly kind: 'Document';
  readonly namespace: '';
  /** As in `spec.documents`. */
  readonly name: string;
  readonly organization: '';
  /** Absent while there is none. */
  readonly declared: NonNullable<Consortium['spec']['documents']>['joining'];
}

export interface ConsortiumSeen {
  readonly kind: 'Consortium';
  readonly namespace: '';
  readonly name: string;
  readonly declared: Declared<Consortium>;
}

/** Everything about one consortium at one moment. */
export interface Seen {
  /** The newest one since the operator started. */
  readonly policyBreach?: PolicyBreach | undefined;
  readonly now: Date;
  readonly consortium: ConsortiumSeen;
  readonly organizations: readonly OrganizationSeen[];
  readonly nodes: readonly NodeSeen[];
  /** Pods of nodes that are being taken away, and are asked no more: their geth has its peers until it has ended. */
  readonly leaving: readonly string[];
  readonly tesseras: readonly TesseraSeen[];
  readonly signers: readonly SignerSeen[];
  readonly cluster: ClusterSeen;
}

export interface SubjectOf {
  Consortium: ConsortiumSeen;
  Document: DocumentSeen;
  Organization: OrganizationSeen;
  QuorumNode: NodeSeen;
  TesseraNode: TesseraSeen;
  HsmSigner: SignerSeen;
}

export type Subject = SubjectOf[keyof SubjectOf];
