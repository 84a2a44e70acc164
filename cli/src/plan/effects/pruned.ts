import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { namespacesOf } from '@quorum-operator/operator/domain/directory/claims.ts';
import { titleOf } from '../../manifests/identify.ts';
import { type Effect, listed } from '../effect.ts';
import type { Proposal } from '../proposal.ts';
import { ofKind, type Resource } from '../revision.ts';
import type { Comparison } from './comparison.ts';
import { DESTROYED, deletesData } from './losses.ts';

/** The result of deleting a resource whose `deletionPolicy` is not Delete. */
const REMOVED: Readonly<Record<Resource['kind'], string>> = {
  Consortium:
    "The network's resources lose their Consortium, and validators are then deleted without a vote. Its Namespaces, keys and genesis remain.",
  QuorumNode: 'Its pod and gateway stop. Its key and volumes remain.',
  TesseraNode: 'Its pods stop, so its keys receive no private transactions. Its keys and database remain.',
  HsmSigner: 'Signing stops. Its token, PINs and database remain.',
  QuorumBackup: 'No further backups are taken. The existing ones remain.',
};

/** Describes what the absent resources take with them, or says that they stay. */
export function prunedEffects(
  comparison: Comparison,
  { absent, refusedDeletions }: Proposal,
  prune: boolean,
): Effect[] {
  const used = new Set(
    ofKind(comparison.before, 'Consortium')
      .flatMap(namespacesOf)
      .map(({ namespace }) => namespace),
  );
  const relevant = absent.filter(
    ({ kind, metadata }) => kind !== 'ConfigMap' && (kind !== 'Namespace' || used.has(metadata.name)),
  );
  if (relevant.length === 0) return [];
  if (prune) return relevant.filter((one) => !refusedDeletions.has(titleOf(one))).map(effectOf);
  const message = `The manifests lack ${listed(relevant.map(titleOf))}, which the plan keeps. If your tool deletes what is removed, pass --prune.`;
  if (!comparison.isLive) return [{ section: 'pruned', severity: 'Danger', reason: 'NotPruned', message }];
  // The manifests that are compared with a cluster are often a part of the network.
  comparison.unknown(message);
  return [];
}

function effectOf(object: KubeObject): Effect {
  const common = { severity: 'Danger', resource: titleOf(object) } as const;
  if (object.kind === 'Namespace') {
    const message =
      'Deleting the Namespace destroys its keys and volumes under any deletionPolicy. Argo CD and Flux keep it, because the operator annotates it. Helm keeps it only with helm.sh/resource-policy: keep.';
    return { ...common, section: 'irreversible', reason: 'NamespaceRemoved', message };
  }
  const resource = object as Resource;
  if (!deletesData(resource))
    return { ...common, section: 'pruned', reason: 'Deleted', message: REMOVED[resource.kind] };
  const message = `The resource has deletionPolicy Delete, so its deletion destroys ${DESTROYED[resource.kind]}.`;
  return { ...common, section: 'irreversible', reason: 'DataDestroyed', message };
}
