import type { VaultKey } from '@quorum-operator/common/api/tessera-vault.ts';
import type { DatabasePods } from '../../../domain/workload/database-pods.ts';
import type { ResourceRequirements } from '../../../domain/workload/resources.ts';
import type { HostAlias } from '../observation.ts';
import type { PayloadAccess } from '../payloads.ts';

export interface TesseraPodPlan {
  readonly images: { readonly tessera: string; readonly sidecar: string };
  readonly replicas: number;
  readonly configSecret: string;
  /** Files of the configuration Secret for Tessera. */
  readonly configFiles: readonly string[];
  /** Keys that come out of Secrets, and the file of each. */
  readonly keys: readonly { readonly name: string; readonly secretName: string; readonly file: string }[];
  readonly vaults: readonly VaultKey[];
  /** Postgres' JDBC driver; absent where the image has it. */
  readonly driver?: { readonly image: string; readonly path: string } | undefined;
  /** The Secret with the database's password, where it wants one; a new version of it is a restart. */
  readonly password?:
    | { readonly secretName: string; readonly key: string; readonly version?: string | undefined }
    | undefined;
  /** Fingerprint of the certificate: Tessera reads it at its start only, so a new one is a restart. */
  readonly certificateFingerprint: string;
  /** The members' authorities that it trusts, see EnsuredCertificate.trusts; read at its start, too. */
  readonly trusts: string;
  readonly resources?: ResourceRequirements | undefined;
  readonly payloads: PayloadAccess;
  readonly relaysQ2T?: boolean | undefined;
  /** Absent where the database is elsewhere: then nothing is kept. */
  readonly storage?: { readonly size: string; readonly storageClassName?: string | undefined } | undefined;
  readonly deletionPolicy: 'Retain' | 'Delete';
  /** Regions whose machines may run the pod; empty: any. */
  readonly regions: readonly string[];
  /** Those that keep the payloads, on other machines. */
  readonly databasePods?: DatabasePods | undefined;
  /** Names of other managers that lead to them within the cluster. */
  readonly aliases?: readonly HostAlias[] | undefined;
}
