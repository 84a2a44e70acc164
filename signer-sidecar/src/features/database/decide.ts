/** Decides whether a database is the signer's. See docs/adr/0062-a-signer-database-has-an-identity.md. */
import type { Expected } from './expectation.ts';
import type { Found, IdentityRow } from './rows.ts';

export type Decision =
  | { readonly kind: 'empty' | 'foreign' }
  | {
      readonly kind: 'own';
      /** Set if a loaded database is to be marked as accepted. */
      readonly accept?: { readonly replaces?: string };
      /** Whether the database may be behind the chain without knowing it. */
      readonly compare?: true;
    };

/** @param addresses the signer's accounts */
export function decide(found: Found, { id, create, file }: Expected, addresses: readonly string[]): Decision {
  if (found === 'empty') return { kind: create && id === undefined ? 'own' : 'empty' };
  // With `create`, the operator expects no data. The database of an upgrade comes without `create`.
  if (id === undefined) return create ? { kind: 'own', compare: true } : { kind: 'own' };
  if (found === 'unnamed') return { kind: 'foreign' };
  if (found.id === id) return found.loaded && file?.id === id ? { kind: 'own', accept: {} } : { kind: 'own' };
  if (found.replaces === id) return { kind: 'own' };
  if (found.loaded && isOfSigner(found, id, addresses)) return { kind: 'own', accept: { replaces: id } };
  return { kind: 'foreign' };
}

/** Whether a loaded database is a copy of the expected one, or has one of the signer's accounts. */
export function isOfSigner(row: IdentityRow, id: string | undefined, addresses: readonly string[]): boolean {
  return row.loadedFrom === id || row.accounts.some((address) => addresses.includes(address));
}

/**
 * Whether the file asks to close an open database, or to reopen a closed one. The kubelets update their pods' files up
 * to a minute apart, so a file that is older than the one that caused the last change is ignored.
 */
export function switchesClosed(row: IdentityRow, file: NonNullable<Expected['file']>): boolean {
  return file.id === row.id && file.closed !== row.closed && file.modifiedAt >= row.switchedAt;
}
