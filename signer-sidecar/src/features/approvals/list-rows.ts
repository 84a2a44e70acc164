/** SQL for the list of approval requests. */
import { APPROVAL_CLASS, TIME_INDEXES as INDEXES, MAY_BE_OPEN } from '../../adapters/store/list-indexes.ts';
import { type Bind, newestFirst, type Source } from '../../adapters/store/newest-first.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import type { ApprovalState, ListedApproval, Participant } from './approval.ts';
import { type APPROVAL_KINDS, approvalOf, type ListedRow, selectListed } from './rows.ts';

export interface ApprovalPage {
  readonly addresses: readonly string[];
  /** Absent for all requests. */
  readonly viewer: Participant | undefined;
  /** Selects at least the requests that the viewer's roles may decide, and none of the viewer's own. */
  readonly onlyToDecide?: boolean;
  readonly state: ApprovalState | undefined;
  readonly kind: (typeof APPROVAL_KINDS)[number];
  readonly before: string | undefined;
  readonly limit: number;
}

/** What decides which rule of a policy applies to a request. Few classes cover all requests. */
export interface ApprovalClass {
  readonly id: string;
  readonly policy: string;
  readonly kind: 'transfer' | 'mint' | 'file' | 'call';
  readonly token: string | null;
  /** Whether the amount is above zero. Null once it is erased. */
  readonly pays: boolean | null;
  /** The stored roles. */
  readonly roles: readonly string[];
}

/** The ids of the classes in which a user's roles may decide requests. */
export interface DecidedClasses {
  readonly always: readonly string[];
  readonly whilePending: readonly string[];
}

/** The recursion skips from class to class in the index. */
export function readClasses(queries: Queries): Promise<ApprovalClass[]> {
  const first = (after: string): string =>
    `(SELECT ${APPROVAL_CLASS} AS id, policy, kind, token, amount > 0 AS pays, required_roles AS roles
      FROM approval_requests WHERE ${APPROVAL_CLASS} > ${after} ORDER BY 1 LIMIT 1)`;
  return queries.query(
    `WITH RECURSIVE classes AS (${first("''")} UNION ALL SELECT later.* FROM classes, LATERAL ${first('classes.id')} AS later)
     SELECT * FROM classes`,
  );
}

const KINDS = { payment: ['transfer', 'mint', 'file'], call: ['call'], any: ['transfer', 'mint', 'file', 'call'] };
const MAY_BE_PENDING = `${MAY_BE_OPEN} AND expires_at > now()`;
const PENDING: Source = [
  { select: () => `SELECT id, created_at AS at FROM approval_requests WHERE ${MAY_BE_PENDING} ORDER BY expires_at` },
];

/** Newest first. For a viewer, selects what they requested or voted on, and the requests of `decided`. */
export async function listApprovals(
  store: Store,
  page: ApprovalPage,
  decided: DecidedClasses,
): Promise<ListedApproval[]> {
  const { state, before, limit } = page;
  const request = (
    bind: Bind,
  ): string => `(SELECT * FROM (SELECT * FROM approval_requests WHERE id = candidate.id OFFSET 0) AS a
    WHERE ${conditionOf(page, decided, bind)})`;
  const rows = await newestFirst<ListedRow>(store, {
    sources: sourcesOf(page, decided),
    to: (bind) => `(SELECT created_at FROM approval_requests WHERE id = ${bind(before ?? null)})`,
    row: (bind) => `${selectListed(request(bind))} ${state ? `WHERE state = ${bind(state)}` : ''}`,
    ties: 'listed.id DESC',
    limit,
  });
  return rows.map(approvalOf);
}

function sourcesOf({ viewer, onlyToDecide, state, kind }: ApprovalPage, decided: DecidedClasses): Source[] {
  const sources: Source[] = [[{ index: INDEXES.approvals_by_kind, keys: KINDS[kind] }]];
  if (viewer !== undefined) {
    const mayBePending = decided.whilePending.length > 0 && (state ?? 'pending') === 'pending';
    const subjects = onlyToDecide ? [] : [viewer.subject];
    sources.push([
      { index: INDEXES.approvals_by_requester, keys: subjects },
      { index: INDEXES.votes_by_user, keys: subjects },
      { index: INDEXES.approvals_by_class, keys: decided.always },
      ...(mayBePending ? PENDING : []),
    ]);
  }
  if (state === undefined || state === 'signed') return sources;
  const ending = state === 'pending' || state === 'expired' ? 'open' : state;
  return [
    ...sources,
    [{ index: INDEXES.approvals_by_ending, keys: [ending] }],
    ...(state === 'pending' ? [PENDING] : []),
  ];
}

function conditionOf(
  { addresses, viewer, onlyToDecide, state, kind, before }: ApprovalPage,
  decided: DecidedClasses,
  bind: Bind,
): string {
  const conditions = [`address = ANY (${bind(addresses)}::text[])`, `kind = ANY (${bind(KINDS[kind])}::text[])`];
  if (state === 'pending') conditions.push(MAY_BE_PENDING);
  if (state === 'expired') conditions.push("(expires_at <= clock_timestamp() OR terms = 'erased')");
  if (before !== undefined)
    conditions.push(`(created_at, id) < (SELECT created_at, id FROM approval_requests WHERE id = ${bind(before)})`);
  if (viewer !== undefined) {
    const isViewer = `issuer = ${bind(viewer.issuer)} AND subject = ${bind(viewer.subject)}`;
    const inClasses = (ids: readonly string[]): string => `${APPROVAL_CLASS} = ANY (${bind(ids)}::text[])`;
    conditions.push(`(${isViewer} OR ${inClasses(decided.always)} OR (${MAY_BE_PENDING} AND ${inClasses(decided.whilePending)})
      OR EXISTS (SELECT FROM approval_votes WHERE approval_id = a.id AND ${isViewer} OFFSET 0))`);
    if (onlyToDecide) conditions.push(`NOT (${isViewer})`);
  }
  return conditions.join(' AND ');
}
