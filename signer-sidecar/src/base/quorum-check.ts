/** The administrator quorum's guard. Functions that store what gives power take `CheckedQueries`, which only the check provides. */
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';

interface Queries {
  query<Row extends object>(sql: string, parameters?: unknown[], name?: string): Promise<Row[]>;
}

declare const checked: unique symbol;

/** A transaction in which the quorum is off, is not needed for the request, or has confirmed the request. */
export interface CheckedQueries extends Queries {
  readonly [checked]: true;
}

/** The requests that have a rule in features/changes/actions.ts. */
export type QuorumAction =
  | ('bootstrap' | 'enrol' | 'invite' | 'rename' | 'enable' | 'disable' | 'delete')
  | ('revokeSession' | 'pin' | 'freeze' | 'freezeAll' | 'unfreeze' | 'settle');

export type QuorumCheck = <T>(
  queries: Queries,
  record: (entry: AuditEntry) => Promise<void>,
  write: (queries: CheckedQueries) => Promise<T>,
) => Promise<T>;

export interface Checkable {
  /** Set if the request's route declares a `QuorumAction`. */
  checkQuorum?: QuorumCheck | undefined;
}

/**
 * Returns the check of the caller's request. The check throws RpcError, without calling `write`, if confirmations are missing.
 * @throws Error if the route declares no action, so that such a route can write nothing
 */
export function quorumCheckOf({ checkQuorum }: Checkable): QuorumCheck {
  if (checkQuorum === undefined) throw new Error('the route declares no action of the administrator quorum');
  return checkQuorum;
}
