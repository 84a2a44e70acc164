import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { NodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import type { Claim } from '../../domain/directory/claims.ts';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import type { CaState } from '../../domain/pki/ca.ts';
import type { IssuerRef } from '../../domain/pki/cert-manager/issuer.ts';
import type { OperatorCa } from '../../domain/pki/operator-ca.ts';
import type { ObjectHead } from '../../domain/retention/risks.ts';
import type { ClusterDns } from '../../domain/workload/networking/dns.ts';
import type { GenesisValidators } from './genesis-validators.ts';
import type { VoteState } from './voting/controller.ts';

/** State of a Secret that holds a key. `value` is public data, never the private key. */
export type SecretState<T> =
  | { readonly kind: 'absent' }
  | { readonly kind: 'present'; readonly value: T }
  | { readonly kind: 'invalid'; readonly message: string };

/** A node in a hosted namespace that is declared as a validator or has a QuorumNode. */
export interface ObservedNode {
  readonly organization: string;
  readonly namespace: string;
  readonly name: string;
  /** Whether `spec.validators` lists the node. */
  readonly declared: boolean;
  /** Secret `<node>-nodekey`. */
  readonly key: SecretState<NodeIdentity>;
  readonly keySecret?: ObjectHead | undefined;
  /** Whether the node has a volume and so has run before. Checked only while a declared validator's key is absent. */
  readonly volume: boolean;
  readonly statefulSet?: boolean | undefined;
  /** Cluster IP of Service `<node>-p2p`. */
  readonly clusterIP?: string | undefined;
  readonly quorumNode?: QuorumNode | undefined;
}

/** A hosted organization whose namespace the Consortium owns. */
export interface ObservedOrganization {
  readonly name: string;
  readonly namespace: string;
  /** The separate Tessera namespace, if there is one and the Consortium owns it. */
  readonly tesseraNamespace?: string | undefined;
  /** PEM certificate of the issuing CA, from Secret `organization-ca` or from the cert-manager issuer. */
  readonly ca: SecretState<string>;
  readonly caSecret?: ObjectHead | undefined;
  /** Rotation state of Secret `organization-ca`. Absent with cert-manager. */
  readonly rotation?: ObservedRotation | undefined;
  /** Present only when cert-manager issues the certificates. */
  readonly managed?: CertManagerCa | undefined;
  /** `genesis.json` of ConfigMap `<consortium>-genesis`. */
  readonly genesis?: string | undefined;
  /** Whether that ConfigMap was restored by hand, without the label by which the other controllers watch it. */
  readonly isGenesisUnlabeled?: boolean | undefined;
  /** Transitions of all chain configurations stored in the namespace, as `forkKey` values. */
  readonly storedForks?: readonly string[] | undefined;
  /** `validators.json` of the genesis ConfigMap. */
  readonly genesisValidators?: GenesisValidators | undefined;
  /** Addresses of all cached node key Secrets in the namespace, including those of deleted nodes. */
  readonly keyAddresses?: readonly string[] | undefined;
  readonly tesseraNodes: readonly TesseraNode[];
}

export interface ObservedRotation {
  readonly state: CaState;
  /** See `RotationView` for this field and the next. */
  readonly untrusting: readonly string[];
  readonly holding: readonly string[];
}

export interface CertManagerCa {
  readonly issuer: IssuerRef;
  /** PEM bundle; undefined until cert-manager has issued a first certificate. */
  readonly bundle?: string | undefined;
  readonly problem?: string | undefined;
}

export type ImportSource =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'missing'; readonly message: string }
  | { readonly kind: 'invalid'; readonly message: string };

export interface Observation {
  readonly consortium: Consortium;
  readonly now: Date;
  readonly operator: {
    readonly namespace: string;
    readonly serviceAccount: string;
    readonly monitoringNamespace?: string | undefined;
    readonly clusterDomain: string;
    readonly dns?: ClusterDns;
  };
  readonly trustSpreadSeconds: number;
  readonly operatorCa: OperatorCa;
  /** Namespace claims of all hosted organizations, including blocked ones. */
  readonly claims: readonly Claim[];
  /** Claims on separate Tessera namespaces, including blocked ones. */
  readonly tesseraClaims?: readonly Claim[] | undefined;
  /** Hosted organizations whose claim is not blocked. */
  readonly organizations: readonly ObservedOrganization[];
  /** Nodes in the namespaces of `organizations`: validators in the order of the spec, then others by name. */
  readonly nodes: readonly ObservedNode[];
  readonly imported?: ImportSource | undefined;
  /** The member directory as last stored. */
  readonly stored?: MemberDirectory | undefined;
  /** The chain's validator set and vote state. Undefined until it has been queried. */
  readonly votes?: VoteState | undefined;
}

export function hostedValidators(observation: Observation): ObservedNode[] {
  return observation.nodes.filter((node) => node.declared);
}

/**
 * Names the organizations in the member directory and in `members-ca`: remote ones, and those with a node or Tessera.
 * Every namespace has a copy of both, so tenants are left out. A listed organization stays, because a Tessera that
 * trusts its CA would restart.
 */
export function peerOrganizations({ consortium: { spec }, organizations, nodes, stored }: Observation): Set<string> {
  const observed = new Set(organizations.map(({ name }) => name));
  const withNodes = new Set([
    ...[...spec.validators, ...nodes].map(({ organization }) => organization),
    ...organizations.filter(({ tesseraNodes }) => tesseraNodes.length > 0).map(({ name }) => name),
    ...(stored?.organizations ?? []).map(({ name }) => name),
  ]);
  // Without a directory, nothing shows that a blocked namespace has no nodes.
  const peers = spec.organizations.filter(
    ({ name, hosted }) => !hosted || withNodes.has(name) || (!stored && !observed.has(name)),
  );
  return new Set(peers.map(({ name }) => name));
}

/** Whether a blocked claim, such as a terminating namespace, may hide keys or a CA that other organizations need. */
export function isPeerBlocked(observation: Observation): boolean {
  const peers = peerOrganizations(observation);
  const observed = new Set(observation.organizations.map(({ name }) => name));
  return observation.claims.some(({ organization: { name } }) => peers.has(name) && !observed.has(name));
}

export function identityOf(node: ObservedNode): NodeIdentity | undefined {
  return node.key.kind === 'present' ? node.key.value : undefined;
}
