/** Reads the event feed from a cursor. */

import { hash } from 'node:crypto';
import type { EventPage, EventType, SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { cursorExpired, cursorLost } from '../../base/errors.ts';
import type { CallApproval, FileApproval } from '../approvals/approval.ts';
import { type FileOutcomeContext, fileOutcomeOf, withoutAmounts } from '../approvals/file-outcome.ts';
import { requestedMoment } from '../approvals/requested.ts';
import { approvalById } from '../approvals/rows.ts';
import { readSignings } from '../payees/history-rows.ts';
import { loadHistory, type PayeeFields, payeeFields, withPayeeNames } from '../payees/past.ts';
import type { Moment } from '../payees/timeline.ts';
import { outlineCall } from '../payments/call-view.ts';
import type { ViewContext } from '../payments/context.ts';
import { totalViews } from '../payments/file.ts';
import {
  eventsFrom,
  type FeedHead,
  type Position,
  RETENTION_DAYS,
  readChangeTerms,
  readHead,
  readTerms,
  type StoredEvent,
  type Terms,
} from './rows.ts';

/** The feed, the position, and the time of publication. */
export const CURSOR: RegExp = /^([0-9a-f]{8})-(\d{1,15})-([0-9a-z]{1,11})$/;

/** Positions that a read with a filter examines. */
const FILTERED = 1_000;
const START: Position = { position: 0, published: 0 };

/** The amount of these events would otherwise read as not paid at all. */
const CLOSING: readonly EventType[] = ['approval.rejected', 'approval.withdrawn', 'approval.expired'];

export type FeedContext = ViewContext & FileOutcomeContext;

export interface FeedQuery {
  /** A cursor, `now`, or undefined for the oldest event. */
  readonly after: string | undefined;
  readonly limit: number;
  /** Defaults to all types but those of calls, which a reader of payments does not expect. */
  readonly types?: readonly string[] | undefined;
}

const cursorOf = (feed: string, { position, published }: Position): string =>
  `${feed}-${position}-${published.toString(36)}`;

/** @throws RpcError if events after the cursor may be missing */
export async function readFeed(context: FeedContext, query: FeedQuery): Promise<EventPage> {
  const { store, units } = context;
  // One connection serves all reads, so that no failover comes between them.
  const { head, stored, terms, moments, last } = await store.transaction((queries) => readPage(queries, query));
  await loadHistory(
    context,
    [...moments.values()].map(({ policyVersion }) => policyVersion),
  );
  const events: SignerEvent[] = [];
  const calls = new Map<string, Terms>();
  for (const event of stored) {
    const { type, address, subject, occurrence, micros } = event;
    const known = terms.get(subject ?? event.data.changeId!);
    const { unit, isUnrecorded, ...all } = { account: head.names[address]!, address, ...known, ...event.data };
    if (all.token && head.privateTokens.includes(all.token)) all.private = true;
    if (all.totals && CLOSING.includes(type))
      Object.assign(all, await fileOutcomeOf(context, (await approvalById(store, subject!)) as FileApproval));
    const fields = isUnrecorded ? withoutTerms(all) : all;
    const data: Record<string, unknown> = fields;
    for (const name in data) data[name] ??= undefined;
    if (fields.amount) data.amountText = formatAmount(BigInt(fields.amount), unit ?? (await units.read(fields.token)));
    if (fields.totals) data.totals = await totalViews(context, fields.totals);
    if (type.startsWith('call.') && !isUnrecorded) {
      if (!calls.has(subject!)) calls.set(subject!, await callFields(context, subject!));
      Object.assign(data, calls.get(subject!));
    }
    const digest = hash('sha256', JSON.stringify([type, address, subject, occurrence ?? [micros, event.data]]));
    const timestamp = new Date(micros / 1_000).toISOString();
    const moment = moments.get(event.data.transactionId ?? subject!) ?? { at: fields.time ?? timestamp };
    events.push({
      id: `evt_${digest.slice(0, 32)}`,
      cursor: cursorOf(head.feed, event),
      type,
      timestamp,
      data:
        fields.recipient === undefined
          ? withPayeeNames(context, fields, moment)
          : { ...fields, ...recipientOf(context, type, fields.recipient, moment) },
    });
  }
  return { events, next: cursorOf(head.feed, last), more: last.position < head.newest };
}

/** A reader that knows no `formerPayee` must not show approvers a former address under its payee's name. */
function recipientOf(context: FeedContext, type: EventType, recipient: string, moment: Moment): PayeeFields {
  const payee = payeeFields(context, recipient, moment);
  return payee.formerPayee && type.startsWith('approval.') ? { ...payee, recipientName: undefined } : payee;
}

/** Lists the fields that may stay, so that a new field is withheld too. A reason is free text, and can quote the terms. */
function withoutTerms(data: SignerEvent['data']): SignerEvent['data'] {
  const { account, address, token, contract, operation, approvalId, transactionId, fileRow, expiresAt } = data;
  const { user, by, hash, block, outcome, progress } = data;
  const [totals, paid, unconfirmed] = [data.totals, data.paid, data.unconfirmed].map(
    (list) => list && withoutAmounts(list),
  );
  return {
    ...{ account, address, token, contract, operation, approvalId, transactionId, fileRow, expiresAt },
    ...{ user, by, hash, block, outcome, progress, totals, paid, unconfirmed },
    private: true,
  };
}

async function callFields(context: FeedContext, id: string): Promise<Terms> {
  const approval = (await approvalById(context.store, id)) as CallApproval;
  const { call, warnings } = await outlineCall({ ...context, moment: requestedMoment(approval) }, approval);
  return { callSummary: call.summary, contractName: call.toName, funds: call.funds, warning: warnings[0]?.message };
}

interface Page {
  readonly head: FeedHead;
  readonly stored: readonly StoredEvent[];
  readonly terms: ReadonlyMap<string, Terms>;
  /** By the id of a transaction. */
  readonly moments: ReadonlyMap<string, Moment>;
  /** The last event that was examined. */
  readonly last: Position;
}

async function readPage(queries: Queries, { after, limit, types }: FeedQuery): Promise<Page> {
  const head = await readHead(queries);
  const position = after === undefined ? 0 : after === 'now' ? head.newest : Number(CURSOR.exec(after)![2]);
  // The cursor's own event is read with its successors, which proves that none of them was deleted.
  const rows = await eventsFrom(queries, position, 1 + (types === undefined ? limit : FILTERED));
  if (after !== undefined && after !== 'now') checkCursor(after, position, head.feed, rows[0]);
  const matching = rows.filter(
    (row) => row.position > position && (types?.includes(row.type) ?? !row.type.startsWith('call.')),
  );
  const stored = matching.slice(0, limit);
  const last = (matching.length > limit ? stored : rows).at(-1) ?? START;
  const terms = await readTerms(queries, [...new Set(stored.flatMap(({ subject }) => subject ?? []))]);
  const changeIds = stored.flatMap(({ type, data }) => (type.startsWith('change.') ? data.changeId! : []));
  const moments = await readSignings(
    queries,
    stored.flatMap(({ subject, data }) => data.transactionId ?? subject ?? []),
  );
  return { head, stored, moments, terms: new Map([...terms, ...(await readChangeTerms(queries, changeIds))]), last };
}

/** @param first the first event from the cursor's position on */
function checkCursor(cursor: string, position: number, feed: string, first: Position = START): void {
  if (cursor.startsWith(feed) && first.position > Math.max(position, 1)) throw cursorExpired(RETENTION_DAYS);
  if (cursor !== cursorOf(feed, position === 0 ? START : first)) throw cursorLost();
}
