import { generatedInToken } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { IMPORTED_KEY_REFUSED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { lastTerminationMessage } from '../../domain/workload/jobs/stuck-job.ts';
import type { SignerObservation } from './observation.ts';

/**
 * Finds a conflict between `spec.keys[].imported` and the signer's existing keys. The token Job checks a key only when
 * its entry is new, so this covers later edits.
 * @returns a message that names the field, or undefined
 */
export function importConflict({ signer, token }: Pick<SignerObservation, 'signer' | 'token'>): string | undefined {
  const known = [...(token.kind === 'made' ? token.file.keys : []), ...(signer.status?.accounts ?? [])];
  const entries = signer.spec.keys.map((key) => ({ ...key, held: known.find(({ name }) => name === key.name) }));
  for (const [index, { name, imported, held }] of entries.entries()) {
    const field = `spec.keys[${index}].imported.address`;
    if (imported === undefined) {
      if (held?.attributes === undefined || held.restored || generatedInToken(held.attributes)) continue;
      return `Key ${name} was imported, or could once be exported. Set ${field} to ${held.address}. To stop using the key, also set retired: true.`;
    }
    if (held && !sameAddress(held.address, imported.address)) {
      return `${field} is ${imported.address}, but key ${name} already has address ${held.address}. An account never changes its key: undo the change, and add the imported key under a new name.`;
    }
    // Policies and `retired` apply by name, so a second name for one address would bypass them.
    const other = entries.find(
      (entry) => entry.name !== name && sameAddress(entry.held?.address ?? entry.imported?.address, imported.address),
    );
    if (other && !(held && !other.held)) {
      return `${field} is ${imported.address}, which is also the address of key ${other.name}. List each address once.`;
    }
  }
  return undefined;
}

function sameAddress(one: string | undefined, other: string): boolean {
  return one?.toLowerCase() === other.toLowerCase();
}

export function importRefusal(job: Job, pods: readonly Pod[]): string | undefined {
  const message = lastTerminationMessage(job, pods);
  return message.startsWith(IMPORTED_KEY_REFUSED) ? message : undefined;
}
