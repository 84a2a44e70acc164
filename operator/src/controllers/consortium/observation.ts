import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { Departed } from '@quorum-operator/common/api/tenancy.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { NodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import type { Claim } from '../../domain/directory/claims.ts';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import { declaredTenants, tenantNames } from '../../domain/directory/tenants.ts';
import type { CaState } from '../../domain/pki/ca.ts';
import type { IssuerRef } from '../../domain/pki/cert-manager/issuer.ts';
import type { OperatorCa } from '../../domain/pki/operator-ca.ts';
import type { ObjectHead } from '../../domain/retention/risks.ts';
import type { ClusterDns } from '../../domain/workload/networking/dns.ts';
import type { Rejection } from '../../runtime/rejection.ts';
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
  /** UID of the Consortium that stored that ConfigMap, if it names one. */
  readonly genesisStoredBy?: string | undefined;
  /** Transitions of all chain configurations stored in the namespace, as `forkKey` values. */
  readonly storedForks?: readonly string[] | undefined;
  /** `validators.json` of the genesis ConfigMap. */
  readonly genesisValidators?: GenesisValidators | undefined;
  /** Addresses of all cached node key Secrets in the namespace, including those of deleted nodes. */
  readonly keyAddresses?: readonly string[] | undefined;
  readonly tesseraNodes: readonly TesseraNode[];
  /** Sentences about ConfigMaps that a rotation has left behind. */
  readonly outdatedCas?: readonly string[] | undefined;
}

export interface ObservedRotation {
  readonly state: CaState;
  /** See `RotationView` for this field and the next two. */
  readonly untrusting: readonly string[];
  readonly untrustingTenants?: readonly string[] | undefined;
  readonly holding: readonly string[];
}

export interface CertManagerCa {
  readonly issuer: IssuerRef;
  /** PEM bundle; undefined until cert-manager has issued a first certificate. */
  readonly bundle?: string | undefined;
  readonly problem?: string | undefined;
  /** Another organization whose CA this tenant presents. The tenant then has no bundle. */
  readonly sharedWith?: string | undefined;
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
  /** ConfigMap `members-ca` as last stored. */
  readonly storedMembersCa?: ConfigMap | undefined;
  readonly departed?: readonly Departed[] | undefined;
  /** Steps that failed in the namespaces of tenants, by organization. */
  readonly failures?: ReadonlyMap<string, Rejection> | undefined;
  /** The chain's validator set and vote state. Undefined until it has been queried. */
  readonly votes?: VoteState | undefined;
}

export function hostedValidators(observation: Observation): ObservedNode[] {
  return observation.nodes.filter((node) => node.declared);
}

/** Names the organizations whose namespace must not affect any other (see `tenantNames`). */
export function tenantOrganizations(observation: Observation): Set<string> {
  const { consortium, organizations, stored } = observation;
  const observed = new Set(organizations.map(({ name }) => name));
  const listed = stored?.organizations.filter(({ nodes, tesseras }) => nodes.length + tesseras.length > 0) ?? [];
  const withNodes = new Set([...organizationsWithNodes(observation), ...listed.map(({ name }) => name)]);
  // Without a directory, nothing shows that a blocked namespace has no nodes.
  return tenantNames(consortium, (name) => withNodes.has(name) || (!stored && !observed.has(name)));
}

function organizationsWithNodes({ organizations, nodes }: Observation): string[] {
  return [
    ...nodes.map(({ organization }) => organization),
    ...organizations.filter(({ tesseraNodes }) => tesseraNodes.length > 0).map(({ name }) => name),
  ];
}

/**
 * Names the organizations in the member directory and in `members-ca`: remote ones, and those with a node or Tessera.
 * Every namespace has a copy of both, so other tenants are left out. A listed organization stays, because a Tessera
 * that trusts its CA would restart.
 */
export function peerOrganizations(observation: Observation): Set<string> {
  const { consortium, stored } = observation;
  const tenants = tenantOrganizations(observation);
  const listed = new Set([
    ...organizationsWithNodes(observation),
    ...(stored?.organizations ?? []).map(({ name }) => name),
  ]);
  return new Set(
    consortium.spec.organizations.map(({ name }) => name).filter((name) => !tenants.has(name) || listed.has(name)),
  );
}

/** Whether a blocked claim, such as a terminating namespace, may hide keys or a CA that other organizations need. */
export function isPeerBlocked(observation: Observation): boolean {
  const tenants = tenantOrganizations(observation);
  const observed = new Set(observation.organizations.map(({ name }) => name));
  return observation.claims.some(({ organization: { name } }) => !tenants.has(name) && !observed.has(name));
}

/** Leaves out the declared tenants, whose state does not count in the Consortium's conditions. */
export function withoutDeclaredTenants({ consortium, organizations }: Observation): ObservedOrganization[] {
  const declared = declaredTenants(consortium);
  return organizations.filter(({ name }) => !declared.has(name));
}

/**
 * Lists the organizations whose stored genesis and transitions are believed. A tenant can edit its ConfigMaps. Without
 * any other copy, as early in a restore, an organization whose nodes do not exist yet counts too.
 */
export function genesisHolders(observation: Observation): ObservedOrganization[] {
  const tenants = tenantOrganizations(observation);
  const others = observation.organizations.filter(({ name }) => !tenants.has(name));
  return others.some(({ genesis }) => genesis !== undefined) ? others : withoutDeclaredTenants(observation);
}

export function identityOf(node: ObservedNode): NodeIdentity | undefined {
  return node.key.kind === 'present' ? node.key.value : undefined;
}
