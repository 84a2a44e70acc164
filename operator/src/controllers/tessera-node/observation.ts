import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { ConfigMap, Pod, Service, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import type { TenantRefusal } from '../../domain/directory/accepted.ts';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import type { EnsuredCertificate } from '../../domain/pki/request.ts';
import type { RotationView } from '../../domain/pki/rotation.ts';
import type { UserCertificate } from '../../domain/pki/user-certificate.ts';
import type { Retained } from '../../domain/retention/objects.ts';
import type { KeyReading, SignerReading } from '../../domain/tessera/gather-keys.ts';

export interface TesseraObservation extends OtherTesserasObservation {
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
  /** CA bundles in PEM format, from the TesseraNode's namespace. */
  readonly caBundles: {
    readonly organization?: string | undefined;
    readonly operator?: string | undefined;
    readonly members?: string | undefined;
    /** Value of MEMBER_CAS_ANNOTATION. */
    readonly memberOwners?: string | undefined;
    /** CA that signs only the organization's GoQuorum nodes (domain/tessera/secrets.ts). Both CAs during a rotation. */
    readonly nodes?: string | undefined;
  };
  /** State of the nodes' CA. Absent until its Secret exists. */
  readonly nodesCa?: NodesCaReading | undefined;
  /** Certificates that this reconcile issued or checked. */
  readonly certificates?: readonly EnsuredCertificate[] | undefined;
  readonly certificateProblem?: string | undefined;
  /** In the order of `spec.keys`, each entry's generations oldest first. Empty until the namespace is prepared. */
  readonly keys: readonly KeyReading[];
  /** Signers of sealed keys, by name. */
  readonly signers: Readonly<Record<string, SignerReading>>;
  readonly database: DatabaseReading;
  /** Absent until the namespace is prepared. */
  readonly retained?: Omit<Retained, 'needsRecord'> | undefined;
  /** Absent until the namespace is prepared. */
  readonly databaseRecord?:
    | {
        /** The ConfigMap with database.json. */
        readonly stored: ConfigMap | undefined;
        /** Whether this TesseraNode, or an earlier one with its keys, has had a database. */
        readonly hasRun: boolean;
      }
    | undefined;
  /** The QuorumBackup of `spec.database.restore`, until its Job has loaded the database. */
  readonly pendingLoad?: { readonly name: string; readonly backup: QuorumBackup | undefined } | undefined;
  /** Every TesseraNode of the consortium in this cluster, this one included, as `namespace/name`. */
  readonly tesseras: readonly string[];
  /** `namespace/name` of an older TesseraNode of the organization with the same name, in its other namespace. */
  readonly namesake?: string | undefined;
  readonly tenantRefusal?: TenantRefusal | undefined;
  readonly statefulSet?: StatefulSet | undefined;
  /** Service `<tessera>-p2p-external`. */
  readonly externalService?: Service | undefined;
  readonly aliases?: readonly HostAlias[] | undefined;
  /** Sorted by ordinal. */
  readonly pods: readonly Pod[];
  /** Responses of the Tessera sidecars, in the order of `pods`. Absent for a pod that was not queried. */
  readonly tesseraSidecars?: readonly (TesseraSidecarReading | undefined)[] | undefined;
  /** Cordoned Kubernetes nodes on which this Tessera's pods run. */
  readonly cordoned?: readonly string[] | undefined;
}

export interface OtherTesserasObservation {
  /** `namespace/name` of a Tessera that is down and has been waiting to be scheduled for less than five minutes. */
  readonly pendingElsewhere?: string | undefined;
  /** Whether another Tessera's disruption budget is open for a drain. */
  readonly evictableElsewhere?: boolean | undefined;
  /** Whether another Tessera has a pod that is due for a restart. */
  readonly outdatedElsewhere?: boolean | undefined;
  /** Name of another Tessera that is restarting or about to restart. */
  readonly restartingElsewhere?: string | undefined;
  /** Images with which other Tesseras failed to start, each with the name of one such Tessera. */
  readonly failedImages?: ReadonlyMap<string, string> | undefined;
}

export type NodesCaReading =
  | {
      readonly kind: 'usable';
      readonly rotation: RotationView;
      /** Pods and templates that do not trust the current CA yet, because its Secret was deleted and recreated. */
      readonly untrusting: readonly string[];
    }
  /** `problem` is a sentence fragment that follows the Secret's name. */
  | { readonly kind: 'unusable'; readonly problem: string };

export type DatabaseReading =
  /** The namespace is not prepared yet. */
  { readonly kind: 'unread' } | { readonly kind: 'embedded'; readonly hasPassword: boolean } | PostgresReading;

export interface PostgresReading {
  readonly kind: 'postgres';
  readonly cloudNativePg: boolean;
  readonly host: string;
  readonly port: number;
  readonly name: string;
  readonly user: string;
  /** Secret with the client certificate or password. */
  readonly secretName: string;
  readonly authentication:
    | {
        readonly kind: 'certificate';
        /** Certificate and private key in PEM format. Absent until they exist. */
        readonly credentials?: { readonly certificate: string; readonly key: string } | undefined;
        /** Whether the operator issues the certificate. */
        readonly issued: boolean;
        /** User-supplied certificate, if any. */
        readonly given?: UserCertificate | undefined;
      }
    | {
        readonly kind: 'password';
        readonly key: string;
        /** resourceVersion of the Secret. Absent if the Secret or the key is missing. */
        readonly version?: string | undefined;
        /** SHA-256 of the password. It confirms a guess, so it must not leave the process. */
        readonly digest?: string | undefined;
      };
  /** CA bundle in PEM format. `caSource` describes where it is expected, for messages. */
  readonly caBundle?: string | undefined;
  readonly caSource: string;
}

export interface TesseraSidecarReading {
  readonly at: Date;
  readonly status?: TesseraStatus | undefined;
  readonly error?: string | undefined;
}

export interface HostAlias {
  readonly ip: string;
  readonly hostnames: readonly string[];
}
