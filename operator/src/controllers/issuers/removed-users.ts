/**
 * A node's gateway takes its signer's issuers, but cannot reach the database of a signer that runs in its own pods. The
 * operator therefore copies the disabled users from those pods to the signer's issuers Secret, and from there to the nodes'.
 */
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { RemovedUsers } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { StoredIssuers } from '../../domain/gateway/issuers-secret.ts';

type Stored = StoredIssuers['removedUsers'];

/** More would not fit into a Secret beside the keys. */
const MAX_USERS = 30_000;

/** Joins the lists of the signer's pods. If no pod has a current one, the stored list stays. */
export function removedUsersOfSigner(reports: readonly RemovedUsers[], stored: Stored): RemovedUsers | null {
  if (reports.length === 0) return stored ?? null;
  const all = (kind: keyof RemovedUsers): string[] => [...new Set(reports.flatMap((report) => report[kind]))].sort();
  const [disabled, deleted] = [all('disabled'), all('deleted')];
  return disabled.length + deleted.length > MAX_USERS ? null : { disabled, deleted };
}

/** A node keeps its list while it names a signer, because its pod may run without that signer until it is replaced. */
export function removedUsersOfNode(
  node: QuorumNode,
  signer: HsmSigner | undefined,
  ofSigner: Stored,
  stored: Stored,
): Stored {
  if (node.spec.signerRef === undefined) return undefined;
  return signer?.spec.placement === 'Deployment' ? (ofSigner ?? null) : stored;
}
