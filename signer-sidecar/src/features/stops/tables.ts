/** The tables whose changes stop something, or lift a stop. Their triggers are created with `journaled` of migration 0051. */
import type { Queries } from '../../adapters/store/store.ts';
import type { AnyApproval } from '../approvals/approval.ts';
import { recordRejection } from '../approvals/objections.ts';
import { cancelAgain } from '../transactions/rows.ts';

/** A row's columns, as the journal has them. */
export type State = Record<string, unknown>;

export interface StopTable {
  /** SQL: the condition under which a missing row `r` is inserted. Without it, only an existing row is changed. */
  readonly insertIf?: string;
  /** Whether the entry lifts a stop. */
  readonly lifts?: (state: State, isRemoved: boolean) => boolean;
  /** Repeats the other writes that belong to the change. Runs only if the row exists. */
  readonly afterChange?: (queries: Queries, state: State) => Promise<unknown>;
}

const ifRemoved = (_: State, isRemoved: boolean): boolean => isRemoved;

/** In the order of restoring: a table follows those that its rows refer to. */
export const STOP_TABLES: Readonly<Record<string, StopTable>> = {
  freezes: { insertIf: 'r.address IN (SELECT address FROM accounts)', lifts: ifRemoved },
  later_freezes: { insertIf: 'r.address IN (SELECT address FROM freezes WHERE created_at <= r.created_at)' },
  users: {
    insertIf: `r.organization IN (SELECT name FROM organizations) AND NOT EXISTS (
      SELECT FROM users WHERE (organization, issuer, subject) = (r.organization, r.issuer, r.subject))`,
    // A change of the role also has an entry without the state.
    lifts: ({ state, role }, isRemoved) => !isRemoved && (state ? state !== 'disabled' : role !== 'user'),
  },
  deleted_users: { insertIf: 'true', lifts: ifRemoved },
  wrapped_keys: { insertIf: 'r.user_id IN (SELECT id FROM users)' },
  sessions: {},
  websocket_tickets: {},
  invitations: {},
  approval_votes: {},
  approval_requests: {
    afterChange: async (queries, { id, kind, closed }) =>
      closed === 'rejected' && recordRejection(queries, { id, kind } as Pick<AnyApproval, 'id' | 'kind'>),
  },
  // A veto stays with the change's content, so it is restored even if the change itself was lost.
  changes: { insertIf: "r.closed = 'rejected'" },
  administrator_quorums: { insertIf: 'true' },
  own_payees: { insertIf: 'true' },
  transactions: {
    afterChange: async (queries, { id, cancelled_at: at }) => at && cancelAgain(queries, id as string),
  },
};
