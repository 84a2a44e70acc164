import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { OtherGateway } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { BoundCa } from '@quorum-operator/common/contracts/tenants.ts';
import type { TesseraState } from '@quorum-operator/common/contracts/tessera-states.ts';
import type { RequestedKey } from '@quorum-operator/common/contracts/token-file.ts';
import type { Deployment, Job, Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import type { GenesisReading } from '../../domain/gateway/inputs.ts';
import type { IssuerReading } from '../../domain/gateway/issuers.ts';
import { isSoftHsm } from '../../domain/gateway/module.ts';
import type { ExposureReport } from '../../domain/gateway-exposure/status.ts';
import type { EnsuredCertificate } from '../../domain/pki/request.ts';
import type { UserCertificate } from '../../domain/pki/user-certificate.ts';
import { type Retained, recordedKeys } from '../../domain/retention/objects.ts';
import type { ObjectHead } from '../../domain/retention/risks.ts';
import type { GatewayPolicies } from './policies.ts';
import { PIN_KEYS, type PinKey, type PinReading, type TokenReading } from './readings.ts';
import { replacementPending } from './replacement.ts';

/** Job annotation with the resourceVersion of the PIN Secret when the Job was created. */
export const PIN_VERSION_ANNOTATION = 'quorum-operator.io/pin-version';

/** Job annotation with the `ContentVersion` record of those PINs. */
export const PIN_RECORD_ANNOTATION = 'quorum-operator.io/pin-record';
/** Job annotation with the HsmSigner's generation when the Job was created. */
export const GENERATION_ANNOTATION = 'quorum-operator.io/signer-generation';

export interface SignerObservation {
  /** Lacks `spec.policyDefault` if `ignoresAllow` is set. */
  readonly signer: HsmSigner;
  readonly ignoresAllow?: boolean;
  readonly consortium?: Consortium | undefined;
  /** The Consortium's minimum, in wei. Absent where the genesis makes gas free. */
  readonly minGasPrice?: string | undefined;
  readonly operator: {
    readonly namespace: string;
    readonly sidecarImage: string;
    readonly defaultSofthsmImage?: string | undefined;
    readonly defaultPostgresImage?: string | undefined;
  };
  /** Whether the Consortium controller has prepared the namespace, as shown by ConfigMap `organization-ca`. */
  readonly prepared: boolean;
  /** Certificates that this reconcile issued or checked. */
  readonly certificates?: readonly EnsuredCertificate[] | undefined;
  readonly certificateProblem?: string | undefined;
  readonly missingCas?: readonly MissingCa[] | undefined;
  /** Result of applying `spec.rpc.exposure`. */
  readonly exposure?: ExposureReport | undefined;
  /** User-supplied client certificate for the database. */
  readonly userCertificate?: UserCertificate | undefined;
  /** State of the Secret that `passwordSecretRef` names. The password itself is not kept. */
  readonly databasePassword?: 'present' | 'noSecret' | 'noKey' | undefined;
  /** Absent while the operator may not read the namespace. */
  readonly retained?: Retained | undefined;
  readonly pin: PinReading;
  readonly token: TokenReading;
  readonly tokenSecret?: ObjectHead | undefined;
  /** The current database.json, and the database records of other HsmSigners on the token, including deleted ones. */
  readonly quorumCopies?: { readonly delivered: string | undefined; readonly ofToken: readonly string[] };
  /** Names of the QuorumNodes that reference the signer, oldest first. */
  readonly nodes?: readonly string[] | undefined;
  /** The QuorumBackup that `spec.database.restore` names. */
  readonly restoreSource?: QuorumBackup | undefined;
  /** API server addresses. Read only while the token Job is needed. */
  readonly apiServer: readonly ApiServerAddress[];
  readonly job?: Job | undefined;
  /** Reason why the Job's pod cannot start. */
  readonly jobTrouble?: string | undefined;
  readonly jobDnsFailure?: string | undefined;
  /** Whether the Job cannot start and the pod settings have changed since it was created. */
  readonly jobOutdated?: boolean | undefined;
  readonly importRefusal?: string | undefined;
  /** Termination message of the Job's last pod. */
  readonly jobMessage?: string | undefined;
  readonly postgres?: { readonly statefulSet?: StatefulSet | undefined; readonly pod?: Pod | undefined } | undefined;
  /** Set only with placement Deployment. */
  readonly pods?: DeploymentObservation | undefined;
  /** The pods that run a signing gateway, and when they were read. */
  readonly gatewayPods?: { readonly pods: readonly Pod[]; readonly now: Date } | undefined;
  /** The signing gateways' reports on their policies and their database. */
  readonly gateways?: readonly GatewayPolicies[] | undefined;
}

/** A CA that could not issue the certificate of the database or of the gateway pods in this reconcile. */
export interface MissingCa {
  readonly scope: 'database' | 'pods';
  readonly message: string;
}

export function desiredKeys(signer: HsmSigner, retained?: Retained): RequestedKey[] {
  const recorded = new Map(Object.entries(recordedKeys(signer, retained)));
  return signer.spec.keys.map((key) => ({
    name: key.name,
    label: key.label ?? key.name,
    address: signer.status?.accounts?.find((account) => account.name === key.name)?.address ?? recorded.get(key.name),
    ...(key.imported ? { imported: key.imported } : {}),
  }));
}

export function missingKeys({ signer, token }: Pick<SignerObservation, 'signer' | 'token'>): string[] {
  const inToken = token.kind === 'made' ? token.file.keys : [];
  return signer.spec.keys.map(({ name }) => name).filter((name) => !inToken.some((key) => key.name === name));
}

/** Whether the token predates sealed Tessera keys and so lacks the sealing key. */
export function lacksSealingKey({ token }: Pick<SignerObservation, 'token'>): boolean {
  return token.kind === 'made' && token.file.service.sealing === undefined;
}

export function jobNeeded(observation: Pick<SignerObservation, 'signer' | 'token' | 'pin'>): boolean {
  if (observation.token.kind === 'invalid') return false;
  return missingKeys(observation).length > 0 || lacksSealingKey(observation) || replacementPending(observation);
}

/** The security officer's PIN is needed only to create SoftHSM tokens. */
export function pinsOfJob(observation: Pick<SignerObservation, 'signer' | 'token' | 'pin'>): PinKey[] {
  const { signer, token } = observation;
  if (missingKeys(observation).length === 0 || replacementPending(observation)) return ['service-pin'];
  return PIN_KEYS.filter((key) => key !== 'so-pin' || (isSoftHsm(signer) && token.kind !== 'made'));
}

/** Whether the status or the Secret shows that a token was ever created. If so, no token or PIN is generated again. */
export function tokenKnown({ signer, token }: Pick<SignerObservation, 'signer' | 'token'>): boolean {
  return signer.status?.token !== undefined || token.kind === 'made' || token.kind === 'invalid';
}

export interface DeploymentObservation {
  readonly genesis?: GenesisReading | undefined;
  readonly issuers: readonly IssuerReading[];
  /** Gateways of the organization's nodes, or of the host's nodes that serve it. */
  readonly gateways: readonly OtherGateway[];
  readonly host?: BoundCa | undefined;
  /** The host's nodes that list the organization, whether or not they can serve it. */
  readonly hostNodes?: readonly QuorumNode[] | undefined;
  readonly directory?: MemberDirectory | undefined;
  readonly tesseraStates?: readonly TesseraState[] | undefined;
  readonly deployment?: Deployment | undefined;
  /** Whether the Deployment was just changed, so that its status is stale. */
  readonly changing?: boolean;
  readonly pods: readonly Pod[];
}

export interface ApiServerAddress {
  /** If absent, any destination is allowed on this port. */
  readonly address?: string;
  readonly port: number;
}
