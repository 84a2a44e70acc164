import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';

export type AdoptionVerdict =
  | { readonly kind: 'fits'; readonly genesisHash: string; readonly head: number; readonly message: string }
  /** Needs user action. The data was not modified. */
  | { readonly kind: 'refused'; readonly message: string }
  /** Another process has the data open. Resolves when that process exits. */
  | { readonly kind: 'used'; readonly message: string };

export type Adoption =
  /** The data belongs to this network, as validated now or recorded in the status. */
  | { readonly kind: 'fits'; readonly record: NonNullable<NonNullable<QuorumNode['status']>['adoption']> }
  | { readonly kind: 'checking'; readonly message: string }
  | Exclude<AdoptionVerdict, { kind: 'fits' }>;
