import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { isAccepted } from '../../domain/directory/accepted.ts';
import { CHECKLIST_STATUS } from '../../domain/status-writer.ts';

const TYPES: readonly ResourceType<QuorumNode | TesseraNode | HsmSigner>[] = [QUORUMNODES, TESSERANODES, HSMSIGNERS];

/** Removes earlier checklist results from the status of rejected resources, because no round updates them. */
export async function clearRejected(
  { informers, status }: Pick<ControllerDeps, 'informers' | 'status'>,
  consortium: string,
): Promise<void> {
  for (const type of TYPES) {
    for (const resource of informers.of(type).list()) {
      if (resource.spec.consortiumRef.name !== consortium || !resource.status?.checklist) continue;
      if (isAccepted(informers, resource)) continue;
      await status.write(type, resource, {}, CHECKLIST_STATUS);
    }
  }
}
