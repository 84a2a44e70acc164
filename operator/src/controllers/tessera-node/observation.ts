import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import type { GivenCertificate } from '../../domain/pki/given.ts';
import type { EnsuredCertificate } from '../../domain/pki/request.ts';
import type { RotationView } from '../../domain/pki/rotation.ts';
import type { KeyReading, SignerReading } from '../../domain/tessera/gather-keys.ts';

/** What gather read: everything that a decision about one transaction manager rests on, at one moment. */
export interface TesseraObservation extends Elsewhere {
  readonly now: Date;
  readonly tessera: TesseraNode;
  readonly consortium?: Consortium | undefined;
  readonly operator: {
    readonly namespace: string;
    readonly clusterDomain: string;
    readonly sidecarImage: string;
    readonly defaultTesseraImage?: string | undefined;
  };
  readonly directory?: MemberDirectory | undefined;
  /** PEM, from the organization's namespace. */
  readonly authorities: {
    readonly organization?: string | undefined;
    readonly operator?: string | undefined;
    readonly members?: string | undefined;
    /** Value of MEMBER_CAS_ANNOTATION. */
    readonly memberOwners?: string | undefined;
    /** Vouches for the organization's GoQuorum nodes alone; see build/secrets.ts. While it is replaced, both. */
    readonly nodes?: string | undefined;
  };
  /** The last of them as its Secret has it; absent until that exists. */
  readonly nodesAuthority?: NodesAuthorityReading | undefined;
  /** As they were seen to in this reconcile. */
  readonly certificates?: readonly EnsuredCertificate[] | undefined;
  /** Why they could not be. */
  readonly certificateProblem?: string | undefined;
  /** By the order of `spec.keys`, each with all that rotation made of it, oldest first; empty while the namespace is not prepared. */
  readonly keys: readonly KeyReading[];
  /** Signers that sealed keys name, by name. */
  readonly signers: Readonly<Record<string, SignerReading>>;
  readonly database: DatabaseReading;
  /** Every TesseraNode of the consortium in this cluster, this one included, as `namespace/name`. */
  readonly managers: readonly string[];
  /** `namespace/name` of an older TesseraNode of the organization with the same name, in its other namespace. */
  readonly namesake?: string | undefined;
  readonly statefulSet?: KubeObject | undefined;
  /** Service `<tessera>-p2p-external`. */
  readonly externalService?: KubeObject | undefined;
  /** See aliasesWithin. */
  readonly aliases?: readonly HostAlias[] | undefined;
  /** By their ordinal. */
  readonly pods: readonly KubeObject[];
  /** What the companions say, in the order of `pods`; absent where none was asked. */
  readonly companions?: readonly (CompanionReading | undefined)[] | undefined;
  /** Cordoned Kubernetes nodes that its pods run on. */
  readonly cordoned?: readonly string[] | undefined;
}

/** The state of the consortium's other Tesseras. */
export interface Elsewhere {
  /** `namespace/name` of one that is down and has been waiting to be scheduled for less than five minutes. */
  readonly pendingElsewhere?: string | undefined;
  /** The disruption budget of one is open for a drain. */
  readonly evictableElsewhere?: boolean | undefined;
  /** One has a pod that is due for a restart. */
  readonly outdatedElsewhere?: boolean | undefined;
  /** Name of another transaction manager of the consortium whose pod is away for a moment, or about to be. */
  readonly restartingElsewhere?: string | undefined;
  /** Images with which other managers of the consortium do not come up, each with the name of one. */
  readonly failedImages?: ReadonlyMap<string, string> | undefined;
}

export type NodesAuthorityReading =
  | {
      readonly kind: 'usable';
      readonly rotation: RotationView;
      /** What does not trust it yet: it was made anew, since its Secret was deleted. */
      readonly untrusting: readonly string[];
    }
  /** `problem` goes behind the name of the Secret. */
  | { readonly kind: 'unusable'; readonly problem: string };

export type DatabaseReading =
  /** The namespace is not prepared yet. */
  | { readonly kind: 'unread' }
  /** `hasPassword`: its Secret is there. */
  | { readonly kind: 'embedded'; readonly hasPassword: boolean }
  | PostgresReading;

export interface PostgresReading {
  readonly kind: 'postgres';
  readonly cloudNativePg: boolean;
  readonly host: string;
  readonly port: number;
  readonly name: string;
  readonly user: string;
  /** The Secret with certificate or password. */
  readonly secretName: string;
  readonly authentication:
    | {
        readonly kind: 'certificate';
        /** Certificate and key are secret texts in PEM; absent until they exist. */
        readonly credentials?: { readonly certificate: string; readonly key: string } | undefined;
        /** The operator issues them. */
        readonly issued: boolean;
        /** The user's own, where he brings one. */
        readonly given?: GivenCertificate | undefined;
      }
    | {
        readonly kind: 'password';
        /** Key in the Secret. */
        readonly key: string;
        /** Version of the Secret; absent where it or its key does not exist. */
        readonly version?: string | undefined;
      };
  /** PEM; what it was looked for in, in words. */
  readonly caBundle?: string | undefined;
  readonly caSource: string;
}

/** An answer of the container beside Tessera, or why there is none. */
export interface CompanionReading {
  readonly at: Date;
  readonly status?: TesseraStatus | undefined;
  readonly error?: string | undefined;
}

/** An entry of the pod's /etc/hosts. */
export interface HostAlias {
  readonly ip: string;
  readonly hostnames: readonly string[];
}
