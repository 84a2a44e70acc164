/** The ledger's blocks, transactions, events, observer lease and progress, and the views for queries. */
export const sql = `
-- One observer an organization. Times are the database's, so that no observer's clock matters.
CREATE TABLE ledger_lease (
  single boolean PRIMARY KEY DEFAULT true CHECK (single),
  chain text NOT NULL,
  holder text NOT NULL,
  term bigint NOT NULL,
  expires_at timestamptz NOT NULL
);

-- Ranges that are worked through. 'head' follows the chain and never ends; 'fill' is what it left behind; 'rescan' was asked for.
CREATE TABLE ledger_scans (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  kind text NOT NULL CHECK (kind IN ('head', 'fill', 'rescan')),
  next_block bigint NOT NULL CHECK (next_block >= 0),
  last_block bigint,
  previous jsonb,
  requested_at timestamptz NOT NULL DEFAULT now(),
  done_at timestamptz,
  CHECK ((kind = 'head') = (last_block IS NULL))
);
CREATE UNIQUE INDEX ledger_scans_one_head ON ledger_scans (kind) WHERE kind = 'head';
CREATE INDEX ledger_scans_open ON ledger_scans (id) WHERE done_at IS NULL;

-- By month of the block's time; a month is dropped as a whole when it is older than is kept.
CREATE TABLE ledger_blocks (
  block bigint NOT NULL,
  time timestamptz NOT NULL,
  hash text NOT NULL,
  parent text NOT NULL,
  proposer text NOT NULL,
  round integer,
  committers jsonb NOT NULL,
  missed jsonb NOT NULL,
  validators integer NOT NULL,
  seconds integer,
  transactions integer NOT NULL,
  public integer NOT NULL,
  private integer NOT NULL,
  markers integer NOT NULL,
  contracts integer NOT NULL,
  failed integer NOT NULL,
  gas bigint NOT NULL,
  "gasLimit" bigint NOT NULL,
  PRIMARY KEY (block, time)
) PARTITION BY RANGE (time);
CREATE INDEX ledger_blocks_time ON ledger_blocks USING brin (time);

CREATE TABLE ledger_transactions (
  block bigint NOT NULL,
  index integer NOT NULL,
  time timestamptz NOT NULL,
  hash text NOT NULL,
  "from" text NOT NULL,
  "to" text,
  kind text NOT NULL,
  contract text,
  status smallint NOT NULL,
  gas bigint NOT NULL,
  PRIMARY KEY (block, index, time)
) PARTITION BY RANGE (time);
CREATE INDEX ledger_transactions_time ON ledger_transactions USING brin (time);

-- Votes and changes of the validator set (with a block), peers and transaction managers that came and went (without).
CREATE TABLE ledger_events (
  id text NOT NULL,
  time timestamptz NOT NULL,
  event text NOT NULL,
  block bigint,
  node text NOT NULL,
  subject text NOT NULL,
  member text,
  detail jsonb NOT NULL DEFAULT '{}',
  PRIMARY KEY (id, time)
) PARTITION BY RANGE (time);
CREATE INDEX ledger_events_time ON ledger_events USING brin (time);
CREATE INDEX ledger_events_subject ON ledger_events (event, node, subject, time);
CREATE INDEX ledger_events_block ON ledger_events (block) WHERE block IS NOT NULL;

-- Who is who, from the member directory; who left stays, for the past.
CREATE TABLE ledger_members (
  id text PRIMARY KEY,
  address text NOT NULL,
  node text NOT NULL,
  organization text NOT NULL,
  role text NOT NULL,
  seen_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX ledger_members_address ON ledger_members (address);

CREATE FUNCTION ledger_member(wanted text) RETURNS text STABLE LANGUAGE sql AS $$
  SELECT node FROM ledger_members WHERE address = wanted OR id = wanted ORDER BY seen_at DESC LIMIT 1
$$;

CREATE FUNCTION ledger_accounts_between(since timestamptz, until timestamptz)
RETURNS TABLE (account text, transactions bigint, public bigint, private bigint, markers bigint, contracts bigint,
  failed bigint, first_seen timestamptz, last_seen timestamptz) STABLE LANGUAGE sql AS $$
  SELECT t."from", count(*), count(*) FILTER (WHERE t.kind = 'public'), count(*) FILTER (WHERE t.kind = 'private'),
    count(*) FILTER (WHERE t.kind = 'marker'), count(t.contract), count(*) FILTER (WHERE t.status = 0), min(t.time), max(t.time)
  FROM ledger_transactions t WHERE t.time >= since AND t.time < until GROUP BY t."from" ORDER BY count(*) DESC, t."from"
$$;

-- A peer is there from 'peer_connected' (or 'peer_present', said again each day) until 'peer_lost'; so are managers.
CREATE FUNCTION ledger_connections_between(since timestamptz, until timestamptz)
RETURNS TABLE (node text, peer text, member text, address text, direction text, connected_at timestamptz, lost_at timestamptz)
STABLE LANGUAGE sql AS $$
  WITH seen AS (
    SELECT e.node, e.subject, e.member, e.event, e.time, e.detail,
      count(*) FILTER (WHERE e.event = 'peer_connected') OVER w AS session,
      row_number() OVER w AS place
    FROM ledger_events e
    WHERE e.event IN ('peer_connected', 'peer_present', 'peer_lost') AND e.time < until
    WINDOW w AS (PARTITION BY e.node, e.subject ORDER BY e.time, e.id))
  SELECT s.node, s.subject, max(s.member), (array_agg(s.detail->>'address' ORDER BY s.place DESC))[1],
    (array_agg(s.detail->>'direction' ORDER BY s.place DESC))[1], min(s.time), max(s.time) FILTER (WHERE s.event = 'peer_lost')
  FROM seen s GROUP BY s.node, s.subject, s.session
  HAVING coalesce(max(s.time) FILTER (WHERE s.event = 'peer_lost'), 'infinity') >= since
    AND bool_or(s.event <> 'peer_lost')
  ORDER BY 1, 6, 2
$$;

CREATE FUNCTION ledger_nodes_between(since timestamptz, until timestamptz)
RETURNS TABLE (kind text, subject text, member text, blocks bigint, active boolean, first_seen timestamptz, last_seen timestamptz)
STABLE LANGUAGE sql AS $$
  SELECT 'validator', b.proposer, ledger_member(b.proposer), count(*), true, min(b.time), max(b.time)
  FROM ledger_blocks b WHERE b.time >= since AND b.time < until AND b.block > 0 GROUP BY b.proposer
  UNION ALL
  SELECT 'node', c.peer, max(c.member), NULL, bool_or(c.lost_at IS NULL), min(c.connected_at), max(coalesce(c.lost_at, least(until, now())))
  FROM ledger_connections_between(since, until) c GROUP BY c.peer
  UNION ALL
  SELECT 'transaction manager', t.subject, max(t.member), NULL,
    (array_agg(t.event ORDER BY t.time DESC, t.id DESC))[1] = 'tessera_up', min(t.time),
    CASE WHEN (array_agg(t.event ORDER BY t.time DESC, t.id DESC))[1] = 'tessera_up' THEN least(until, now()) ELSE max(t.time) END
  FROM ledger_events t WHERE t.event IN ('tessera_up', 'tessera_down') AND t.time < until GROUP BY t.subject
  ORDER BY 1, 2
$$;

CREATE FUNCTION ledger_rates_between(since timestamptz, until timestamptz)
RETURNS TABLE (account text, public bigint, private bigint, markers bigint, seconds bigint, public_per_minute numeric, private_per_minute numeric)
STABLE LANGUAGE sql AS $$
  WITH span AS (
    SELECT greatest(extract(epoch FROM least(until, max(b.time) + interval '1 second') - greatest(since, min(b.time)))::bigint, 1) AS seconds
    FROM ledger_blocks b WHERE b.time >= since AND b.time < until)
  SELECT a.account, a.public, a.private, a.markers, s.seconds, round(a.public * 60.0 / s.seconds, 3), round(a.private * 60.0 / s.seconds, 3)
  FROM ledger_accounts_between(since, until) a CROSS JOIN span s
$$;

CREATE FUNCTION ledger_contracts_between(since timestamptz, until timestamptz)
RETURNS TABLE (kind text, contracts bigint, creators bigint, first_created timestamptz, last_created timestamptz)
STABLE LANGUAGE sql AS $$
  SELECT k.kind, count(t.contract), count(DISTINCT t."from"), min(t.time), max(t.time)
  FROM (VALUES ('public'), ('private')) AS k (kind)
  LEFT JOIN ledger_transactions t ON t.kind = k.kind AND t.contract IS NOT NULL AND t.time >= since AND t.time < until
  GROUP BY k.kind ORDER BY k.kind DESC
$$;

CREATE FUNCTION ledger_consensus_between(since timestamptz, until timestamptz)
RETURNS TABLE (validator text, member text, blocks bigint, commits bigint, missed bigint, round_changes bigint,
  blocks_per_minute numeric, average_seconds numeric, longest_seconds integer, last_block bigint)
STABLE LANGUAGE sql AS $$
  WITH b AS (SELECT * FROM ledger_blocks WHERE time >= since AND time < until AND block > 0),
  span AS (SELECT greatest(extract(epoch FROM least(until, max(time) + interval '1 second') - greatest(since, min(time))), 1) AS seconds FROM b),
  named AS (
    SELECT proposer AS v FROM b UNION SELECT jsonb_array_elements_text(committers) FROM b
    UNION SELECT jsonb_array_elements_text(missed) FROM b),
  committed AS (SELECT c AS v, count(*) AS n FROM b, jsonb_array_elements_text(b.committers) AS c GROUP BY c),
  missing AS (SELECT m AS v, count(*) AS n FROM b, jsonb_array_elements_text(b.missed) AS m GROUP BY m),
  proposed AS (SELECT b.proposer AS v, count(*) AS n, coalesce(sum(b.round), 0) AS rounds, avg(b.seconds) AS mean,
    max(b.seconds) AS longest, max(b.block) AS last FROM b GROUP BY b.proposer)
  SELECT x.v, ledger_member(x.v), coalesce(p.n, 0), coalesce(c.n, 0), coalesce(m.n, 0), coalesce(p.rounds, 0)::bigint,
    round(coalesce(p.n, 0) * 60 / (SELECT seconds FROM span), 3), round(p.mean, 3), p.longest, p.last
  FROM named x LEFT JOIN proposed p USING (v) LEFT JOIN committed c USING (v) LEFT JOIN missing m USING (v)
  UNION ALL
  SELECT 'all', NULL, count(*), sum(jsonb_array_length(b.committers))::bigint, sum(jsonb_array_length(b.missed))::bigint,
    sum(coalesce(b.round, 0))::bigint, round(count(*) * 60 / (SELECT seconds FROM span), 3), round(avg(b.seconds), 3),
    max(b.seconds), max(b.block) FROM b HAVING count(*) > 0
  ORDER BY 1
$$;

-- The same over all that is kept, for programs that take views only.
CREATE VIEW ledger_accounts AS SELECT * FROM ledger_accounts_between('-infinity', 'infinity');
CREATE VIEW ledger_nodes AS SELECT * FROM ledger_nodes_between('-infinity', 'infinity');
CREATE VIEW ledger_rates AS SELECT * FROM ledger_rates_between('-infinity', 'infinity');
CREATE VIEW ledger_contracts AS SELECT * FROM ledger_contracts_between('-infinity', 'infinity');
CREATE VIEW ledger_connections AS SELECT * FROM ledger_connections_between('-infinity', 'infinity');
CREATE VIEW ledger_consensus AS SELECT * FROM ledger_consensus_between('-infinity', 'infinity');
`;
