import type { DeclaredDatabase } from '../../../domain/workload/networking/database-pods.ts';
import { fail, read, type Verdict } from '../control.ts';
import type { DatabasePodObservation, SignerObservation, TesseraObservation } from '../observations.ts';

type DatabaseLocation =
  /** Embedded, or in a pod that the operator runs. */
  | { readonly kind: 'own' }
  /** On a server whose pods are unknown or not readable by the operator. */
  | { readonly kind: 'elsewhere'; readonly host: string }
  | { readonly kind: 'seen'; readonly at: Date; readonly pods: readonly DatabasePodObservation[] }
  | { readonly kind: 'unseen'; readonly verdict: Verdict };

export function databaseLocation({ declared, database }: TesseraObservation | SignerObservation): DatabaseLocation {
  const { clusterRef, postgres }: DeclaredDatabase = declared.spec.database;
  if (clusterRef) {
    const remedy = `Check the CloudNativePG Cluster ${clusterRef.name} and its pods, in the namespace of the TesseraNode.`;
    return locationOf(database, 'no pod of its database runs', remedy);
  }
  if (!postgres) return { kind: 'own' };
  const { host, podLabels } = postgres;
  if (!podLabels || !database) return { kind: 'elsewhere', host };
  const remedy = `Set database.postgres.podLabels to the labels of the pods behind ${host}, and check that they run.`;
  return locationOf(database, 'no pod has the labels in database.postgres.podLabels', remedy);
}

/** @param none the reason to report if the database has no pods */
function locationOf(database: TesseraObservation['database'], none: string, remedy: string): DatabaseLocation {
  const observed = read(database, 'the pods of its database', remedy);
  if (!observed.known) return { kind: 'unseen', verdict: observed.verdict };
  if (observed.value.length === 0) return { kind: 'unseen', verdict: fail(none, remedy, '', observed.at) };
  if (observed.value.every(({ pod }) => pod.kubeNode === undefined))
    return { kind: 'unseen', verdict: fail('no pod of its database runs', remedy, '', observed.at) };
  return { kind: 'seen', at: observed.at, pods: observed.value };
}
