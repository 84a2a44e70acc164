import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { MemberResource } from '@quorum-operator/common/api/standing.ts';
import { type KubeObject, keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { otherHolder } from '@quorum-operator/operator/domain/workload/children/require-name.ts';
import type { Problem } from '../problem.ts';
import type { Applied } from './applied.ts';
import { backupProblems } from './backup.ts';
import { consortiumProblems } from './consortium.ts';
import { error } from './findings.ts';
import { signerProblems } from './hsm-signer.ts';
import { nodeProblems } from './quorum-node.ts';
import { uncheckedReferences } from './references.ts';
import { tesseraProblems } from './tessera-node.ts';

type Resource = Consortium | MemberResource;

/** Runs the operator's decisions on one of the applied resources. */
export async function relationProblems(applied: Applied, type: ResourceType, object: KubeObject): Promise<Problem[]> {
  const resource = applied.informers.of(type).get(keyOf(object)) as Resource;
  const unchecked = uncheckedReferences(applied, resource.metadata.namespace, resource.spec);
  return [...takenName(applied, resource), ...(await decisionsOn(applied, resource)), ...unchecked];
}

function takenName(applied: Applied, resource: Resource): Problem[] {
  if (resource.kind === 'Consortium' || resource.kind === 'QuorumBackup') return [];
  const holder = otherHolder(applied, resource);
  if (!holder) return [];
  const message = `${holder.kind} ${holder.name} has the same name, and both need a Service of that name. Rename the one that has no keys or data yet.`;
  return [error('NameConflict', 'metadata.name', message)];
}

function decisionsOn(applied: Applied, resource: Resource): Problem[] | Promise<Problem[]> {
  switch (resource.kind) {
    case 'Consortium':
      return consortiumProblems(applied, resource);
    case 'QuorumNode':
      return nodeProblems(applied, resource);
    case 'TesseraNode':
      return tesseraProblems(applied, resource);
    case 'HsmSigner':
      return signerProblems(applied, resource);
    case 'QuorumBackup':
      return backupProblems(applied, resource);
  }
}
