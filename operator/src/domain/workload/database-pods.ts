import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { namespaceOfHost, type PolicyPeer, peersOfHost, podsHere } from './network-policy.ts';

/** `spec.database`, as far as it says where a server is; a signer's has no Cluster. */
export type DeclaredDatabase = Pick<TesseraNode['spec']['database'], 'clusterRef' | 'postgres'>;

/** By which the pods of a database are found. */
export interface DatabasePods {
  /** Absent: that of whoever uses the database. */
  readonly namespace?: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** On each pod of a Cluster of CloudNativePG. */
const ofCluster = ({ name }: { readonly name: string }) => ({ 'cnpg.io/cluster': name });

/** The pods of a Cluster, or of a server whose labels are declared; undefined where nothing is known of any. */
export function databasePods({ clusterRef, postgres }: DeclaredDatabase): DatabasePods | undefined {
  if (clusterRef) return { labels: ofCluster(clusterRef) };
  if (!postgres?.podLabels) return undefined;
  const namespace = namespaceOfHost(postgres.host);
  return namespace ? { namespace, labels: postgres.podLabels } : undefined;
}

/** To whom a policy opens the way to a database; nobody where it is embedded. */
export function databasePeers({ clusterRef, postgres }: DeclaredDatabase): PolicyPeer[] {
  if (clusterRef) return [podsHere(ofCluster(clusterRef))];
  return postgres ? peersOfHost(postgres.host, postgres.cidrs, postgres.podLabels) : [];
}
