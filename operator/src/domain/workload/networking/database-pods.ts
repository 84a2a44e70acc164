import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { namespaceOfHost, type PolicyPeer, peersOfHost, podsInOwnNamespace } from './network-policy.ts';

/** The fields of `spec.database` that locate a server. An HsmSigner has no `clusterRef`. */
export type DeclaredDatabase = Pick<TesseraNode['spec']['database'], 'clusterRef' | 'postgres'>;

export interface DatabasePods {
  /** Defaults to the namespace of the database's client. */
  readonly namespace?: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Label on every pod of a CloudNativePG Cluster. */
const ofCluster = ({ name }: { readonly name: string }) => ({ 'cnpg.io/cluster': name });

/** Undefined if the pods are unknown. */
export function databasePods({ clusterRef, postgres }: DeclaredDatabase): DatabasePods | undefined {
  if (clusterRef) return { labels: ofCluster(clusterRef) };
  if (!postgres?.podLabels) return undefined;
  const namespace = namespaceOfHost(postgres.host);
  return namespace ? { namespace, labels: postgres.podLabels } : undefined;
}

/** Empty for an embedded database. */
export function databasePeers({ clusterRef, postgres }: DeclaredDatabase): PolicyPeer[] {
  if (clusterRef) return [podsInOwnNamespace(ofCluster(clusterRef))];
  return postgres ? peersOfHost(postgres.host, postgres.cidrs, postgres.podLabels) : [];
}
