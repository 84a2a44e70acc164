/** Which Tessera a GoQuorum node uses. */
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';

export interface TransactionManager {
  readonly name: string;
  readonly namespace: string;
}

/** The TesseraNode that the node names. */
export function managerOf({ spec, metadata }: QuorumNode): TransactionManager | undefined {
  if (!spec.tesseraRef) return undefined;
  const { name, namespace = metadata.namespace! } = spec.tesseraRef;
  return { name, namespace };
}

export function isSame(one: TransactionManager | undefined, other: TransactionManager | undefined): boolean {
  return one?.name === other?.name && one?.namespace === other?.namespace;
}

/** Volume of the pod with the certificate for the transaction manager, which geth reads at its start. */
export const MANAGER_TLS_VOLUME = 'ptm-tls';
