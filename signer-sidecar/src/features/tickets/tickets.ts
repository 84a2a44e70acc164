/**
 * Tickets authenticate WebSocket clients that can set only a URL, such as viem and browser code without subprotocols.
 * URLs end up in logs, so a ticket is read-only and short-lived, and the database stores only its hash.
 */

import { randomBytes } from 'node:crypto';
import { secretHash } from '../../adapters/sealing/sealing.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { badTicket, missingToken, throwDatabaseError, tooManyTickets } from '../../base/errors.ts';
import { type Identity, identityKey } from '../../base/identity.ts';
import { Repeater } from '../../base/repeater.ts';
import { Scopes } from '../../base/scopes.ts';
import { sessionInvalid, userDisabled } from '../users/refusals.ts';
import { findUser } from '../users/rows.ts';
import { findSession } from '../users/session-rows.ts';

/** Maximum unexpired tickets per user. */
const MAX_TICKETS = 100;
const CHECK_MS = 2_000;

interface TicketColumns {
  issuer: string;
  subject: string;
  scopes: string;
  expires_ms: string | number;
}

interface Opened {
  ticket: string;
  end(): void;
}

const VALID_TICKETS = `FROM websocket_tickets t
  LEFT JOIN users u ON u.organization = t.organization AND u.issuer = t.issuer AND u.subject = t.subject
  WHERE t.organization = $1 AND t.ticket_hash = ANY($2::text[]) AND u.state IS DISTINCT FROM 'disabled'`;

export class Tickets {
  /** Wraps the store so that database errors become RpcErrors. */
  readonly #queries: Queries;
  readonly #organization: string;
  readonly #opened = new Set<Opened>();
  readonly #repeater = new Repeater();

  constructor(store: Queries, organization: string) {
    this.#queries = {
      query: <Row extends object>(...args: Parameters<Queries['query']>) =>
        store.query<Row>(...args).catch(throwDatabaseError),
    };
    this.#organization = organization;
  }

  start(): void {
    this.#repeater.startInterval(() => this.check(), CHECK_MS);
  }

  stop(): void {
    void this.#repeater.stop();
  }

  /**
   * The ticket expires no later than the JWT, or the session if the request has one. `expiresAt` is Unix milliseconds.
   * @throws RpcError session_invalid, user_disabled, too_many_tickets and others
   */
  async issue({ identity, access }: Caller, seconds: number): Promise<{ ticket: string; expiresAt: number }> {
    if (identity.kind !== 'token') throw missingToken();
    const { issuer, subject, scopes } = identity;
    const [queries, organization, now] = [this.#queries, this.#organization, Date.now()];
    const found = await findUser(queries, organization, identity);
    if (found?.state === 'disabled') throw userDisabled();
    const session = access?.kind === 'session' ? await this.#session(identity, access.secret) : undefined;
    const ticket = randomBytes(32).toString('base64url');
    const expiresAt = Math.min(now + seconds * 1000, identity.expiresAt, session?.expiresAt ?? Number.MAX_SAFE_INTEGER);
    await queries.query('DELETE FROM websocket_tickets WHERE expires_ms <= $1', [now]);
    const inserted = await queries.query(
      `INSERT INTO websocket_tickets
         (ticket_hash, organization, issuer, subject, scopes, user_id, session_id, expires_ms)
       SELECT $1::text, $2::text, $3::text, $4::text, $5::text, $6::uuid, $7::uuid, $8::bigint WHERE $9::int > (
         SELECT count(*) FROM websocket_tickets WHERE organization = $2 AND issuer = $3 AND subject = $4)
       RETURNING ticket_hash`,
      [
        secretHash('websocket-ticket', ticket),
        organization,
        issuer,
        subject,
        scopes.rpc().join(' '),
        found?.user.id ?? null,
        session?.id ?? null,
        expiresAt,
        MAX_TICKETS,
      ],
    );
    if (inserted.length === 0) throw tooManyTickets(MAX_TICKETS);
    return { ticket, expiresAt };
  }

  async #session(identity: Identity, secret: string) {
    const session = await findSession(this.#queries, this.#organization, secretHash('session', secret), Date.now());
    if (session === undefined || identityKey(session.user) !== identityKey(identity)) throw sessionInvalid();
    return session;
  }

  /**
   * The lookup is by hash, so its timing reveals nothing about stored tickets.
   * @throws RpcError invalid_ticket, which never contains the ticket
   */
  async identify(ticket: string): Promise<Identity> {
    const hash = secretHash('websocket-ticket', ticket);
    const [row] = await this.#queries.query<TicketColumns>(
      `SELECT t.issuer, t.subject, t.scopes, t.expires_ms ${VALID_TICKETS}`,
      [this.#organization, [hash]],
    );
    const expiresAt = Number(row?.expires_ms ?? 0);
    if (row === undefined || expiresAt <= Date.now()) {
      throw badTicket(
        'it has expired, was revoked or does not exist',
        'Get a new ticket with POST /v1/websocket-tickets, and connect to the URL in the response.',
      );
    }
    const { issuer, subject, scopes } = row;
    return { kind: 'ticket', issuer, subject, scopes: new Scopes(scopes.split(' ')), expiresAt, ticket: hash };
  }

  /** Revokes all of a user's tickets. Every gateway closes their WebSockets within seconds. */
  async revoke({ issuer, subject }: Identity): Promise<void> {
    await this.#queries.query(
      'DELETE FROM websocket_tickets WHERE organization = $1 AND issuer = $2 AND subject = $3',
      [this.#organization, issuer, subject],
    );
  }

  /** Calls `end` when the ticket is revoked. Call the returned function when the WebSocket closes. */
  follow(ticket: string, end: () => void): () => void {
    const opened = { ticket, end };
    this.#opened.add(opened);
    return () => this.#opened.delete(opened);
  }

  /** Closes the WebSockets of revoked tickets. Throws while the database is down; they then stay until expiry. */
  async check(): Promise<void> {
    const opened = [...this.#opened];
    if (opened.length === 0) return;
    const hashes = new Set(opened.map(({ ticket }) => ticket));
    const rows = await this.#queries.query<{ ticket_hash: string }>(`SELECT t.ticket_hash ${VALID_TICKETS}`, [
      this.#organization,
      [...hashes],
    ]);
    const good = new Set(rows.map(({ ticket_hash: hash }) => hash));
    for (const { ticket, end } of opened) if (!good.has(ticket)) end();
  }
}
