import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';

/** Whether the data may be started on. */
export type AdoptionVerdict =
  | { readonly kind: 'fits'; readonly genesisHash: string; readonly head: number; readonly message: string }
  /** A person has to change something; nothing was written. */
  | { readonly kind: 'refused'; readonly message: string }
  /** Ends by itself when the other process does. */
  | { readonly kind: 'used'; readonly message: string };

/** What is known of the data that a node is to take over. */
export type Adoption =
  /** It was proved to be that of the network, in the past or just now. */
  | { readonly kind: 'fits'; readonly record: NonNullable<NonNullable<QuorumNode['status']>['adoption']> }
  | { readonly kind: 'checking'; readonly message: string }
  | Exclude<AdoptionVerdict, { kind: 'fits' }>;
