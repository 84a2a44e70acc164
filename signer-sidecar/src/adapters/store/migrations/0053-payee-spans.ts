/** Stores each change of a payee, instead of the whole list with every policy version (ADR 0080). */
import type { Queries } from '../store.ts';

/** A canonical document with payees begins with them, because its keys are sorted. */
const START = '{"payees":[';
const END = '],"policies":';
/** A smaller distance between positions could be lost in rounding. */
const MIN_STEP = 1e-6;
const READ_AT_ONCE = 10;

export const sql: string = `
ALTER TABLE policies RENAME TO whole_policies;

-- The versions in the order in which gateways enforced them. A version that returns has another row.
-- rest: the document without its payees. Null if it is that of the previous row.
CREATE TABLE policy_versions (
  organization text NOT NULL,
  number integer NOT NULL,
  hash text NOT NULL,
  rest text,
  stored_at timestamptz NOT NULL,
  PRIMARY KEY (organization, number)
);
CREATE INDEX policy_versions_hash ON policy_versions (organization, hash, number);

-- An entry of the list of payees, as JSON. It is in the versions from added up to, but without, removed.
CREATE TABLE payee_spans (
  organization text NOT NULL,
  added integer NOT NULL,
  position numeric NOT NULL,
  entry text NOT NULL,
  removed integer,
  PRIMARY KEY (organization, added, position)
);

-- Each version once, with its whole document. Gateways of 0.7.0 read it too, until they are replaced.
CREATE VIEW policies AS SELECT organization, hash,
  (SELECT coalesce('${START}' || string_agg(entry, ',' ORDER BY position) || '],', '') FROM payee_spans s
   WHERE s.organization = v.organization AND added <= v.number AND (removed IS NULL OR removed > v.number))
  || (SELECT rest FROM policy_versions r WHERE r.organization = v.organization AND r.number <= v.number AND rest IS NOT NULL
      ORDER BY r.number DESC LIMIT 1) AS document,
  stored_at AS first_used_at
FROM policy_versions v
WHERE NOT EXISTS (SELECT FROM policy_versions e WHERE e.organization = v.organization AND e.hash = v.hash AND e.number < v.number);
CREATE TRIGGER refuse_insert INSTEAD OF INSERT ON policies FOR EACH ROW EXECUTE FUNCTION refuse_insert();

-- The policy versions whose payees the requester and the latest approver saw.
ALTER TABLE approval_requests ADD COLUMN requested_version text, ADD COLUMN reviewed_version text;
`;

interface Span {
  readonly position: number;
  readonly entry: string;
}

/** The newest stored version of an organization. */
export interface Head {
  readonly number: number;
  readonly rest: string | undefined;
  /** In the order of their positions. */
  readonly spans: readonly Span[];
}

export const NO_HEAD: Head = { number: 0, rest: undefined, spans: [] };

/** Splits the text, so that joining it gives the same bytes. JSON has an unescaped quotation mark in no name. */
function split(document: string): { entries: string[]; rest: string } {
  const end = document.startsWith(`${START}{`) ? document.indexOf(END) : -1;
  if (end < 0) return { entries: [], rest: document };
  return { entries: document.slice(START.length, end).split(/,(?=\{"address":)/), rest: document.slice(end + 2) };
}

/** Keeps the spans that are still in their order, and puts the other entries between them. */
function arrange(before: readonly Span[], entries: readonly string[]): Span[] {
  const known = new Map(before.map((span) => [span.entry, span]));
  const spans: Span[] = [];
  let waiting: string[] = [];
  const place = (step: number): void => {
    const start = spans.at(-1)?.position ?? 0;
    for (const [at, entry] of waiting.entries()) spans.push({ entry, position: start + step * (at + 1) });
    waiting = [];
  };
  for (const entry of entries) {
    const kept = known.get(entry);
    const step = kept ? (kept.position - (spans.at(-1)?.position ?? 0)) / (waiting.length + 1) : 0;
    if (step < (waiting.length === 0 ? Number.MIN_VALUE : MIN_STEP)) {
      waiting.push(entry);
    } else {
      place(step);
      spans.push(kept!);
    }
  }
  place(1);
  return spans;
}

/**
 * Stores a version after `head`, in one statement.
 * @param storedAt a Postgres timestamp. Defaults to now.
 * @returns the new head, or undefined if another gateway has stored a version after `head`
 */
export async function appendVersion(
  queries: Queries,
  head: Head,
  {
    organization,
    hash,
    document,
    storedAt,
  }: Record<'organization' | 'hash' | 'document', string> & { storedAt?: string },
): Promise<Head | undefined> {
  const { entries, rest } = split(document);
  const spans = arrange(head.spans, entries);
  const [before, after] = [new Set(head.spans), new Set(spans)];
  const number = head.number + 1;
  const stored = await queries.query(
    `WITH version AS (INSERT INTO policy_versions VALUES ($1, $2, $3, $4, coalesce($5::text::timestamptz, clock_timestamp()))
         ON CONFLICT DO NOTHING RETURNING number),
       ended AS (UPDATE payee_spans SET removed = number FROM version WHERE organization = $1 AND removed IS NULL
         AND position IN (SELECT json_array_elements_text($6::text::json)::numeric)),
       begun AS (INSERT INTO payee_spans SELECT $1, number, s.* FROM version,
         json_to_recordset($7::text::json) AS s (position numeric, entry text))
     SELECT number FROM version`,
    [
      ...[organization, number, hash, rest === head.rest ? null : rest, storedAt ?? null],
      JSON.stringify(head.spans.filter((span) => !after.has(span)).map(({ position }) => position)),
      JSON.stringify(spans.filter((span) => !before.has(span))),
    ],
  );
  return stored.length === 0 ? undefined : { number, rest, spans };
}

export async function step(queries: Queries): Promise<void> {
  const versions = await queries.query<Record<'organization' | 'hash' | 'storedAt', string>>(
    'SELECT organization, hash, first_used_at::text AS "storedAt" FROM whole_policies ORDER BY first_used_at, hash',
  );
  const heads = new Map<string, Head>();
  for (let start = 0; start < versions.length; start += READ_AT_ONCE) {
    const part = versions.slice(start, start + READ_AT_ONCE);
    const documents = await queries.query<{ document: string }>(
      `SELECT document FROM unnest($1::text[], $2::text[]) WITH ORDINALITY AS w (organization, hash, n)
       JOIN whole_policies USING (organization, hash) ORDER BY n`,
      [part.map(({ organization }) => organization), part.map(({ hash }) => hash)],
    );
    for (const [at, version] of part.entries()) {
      const head = heads.get(version.organization) ?? NO_HEAD;
      heads.set(version.organization, (await appendVersion(queries, head, { ...version, ...documents[at]! }))!);
    }
  }
  await queries.query('DROP TABLE whole_policies');
  // Last, because a closed database is migrated too.
  for (const table of ['policy_versions', 'payee_spans'])
    await queries.query(`CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON ${table}
      FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed()`);
}
