import type { VaultKey } from '@quorum-operator/common/api/tessera-vault.ts';
import type { ResourceRequirements } from '@quorum-operator/common/kube/manifests.ts';
import type { DatabasePods } from '../../../domain/workload/networking/database-pods.ts';
import type { Requirements } from '../../../domain/workload/sizing/resources.ts';
import type { HostAlias } from '../observation.ts';
import type { PayloadAccess } from '../payloads.ts';

export interface TesseraPodPlan {
  readonly images: { readonly tessera: string; readonly sidecar: string };
  readonly replicas: number;
  readonly configSecret: string;
  readonly configFiles: readonly string[];
  /** Keys stored in Secrets, each with its file name in the Secret. */
  readonly keys: readonly { readonly name: string; readonly secretName: string; readonly file: string }[];
  readonly vaults: readonly VaultKey[];
  /** Postgres JDBC driver. Absent if the Tessera image includes it. */
  readonly driver?: { readonly image: string; readonly path: string } | undefined;
  /** Secret with the database password, if one is used. A new version (see `ContentVersion`) restarts the pod. */
  readonly password?:
    | {
        readonly secretName: string;
        readonly key: string;
        readonly version?: string | undefined;
        readonly record?: string | undefined;
      }
    | undefined;
  /** Fingerprint of the TLS certificate. Tessera reads it only at startup, so a new certificate restarts the pod. */
  readonly certificateFingerprint: string;
  /** Identifies the trusted member CAs, which Tessera also reads only at startup. See `EnsuredCertificate.trusts`. */
  readonly trusts: string;
  readonly resources?: ResourceRequirements | undefined;
  readonly sidecarResources?: Requirements | undefined;
  readonly payloads: PayloadAccess;
  /** Volume of the embedded database. Absent with Postgres, where the pod has no state. */
  readonly storage?: { readonly size: string; readonly storageClassName?: string | undefined } | undefined;
  /** Regions in which the pod may run. Empty allows any. */
  readonly regions: readonly string[];
  /** Database pods, which must run on other Kubernetes nodes. */
  readonly databasePods?: DatabasePods | undefined;
  /** Host aliases that resolve other Tesseras' external names to cluster IPs. */
  readonly aliases?: readonly HostAlias[] | undefined;
}
