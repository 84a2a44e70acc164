/** Makes the cost of a ledger report depend on its time range, and that of a page of changes on the page. */

const PEER_EVENTS = "ARRAY['peer_connected', 'peer_present', 'peer_lost']";
const COLUMNS = 'id, time, event, node, subject, member, detail';

/** Finds the latest earlier event of the next peer in the index ledger_events_subject. */
const latestOf = (condition: string): string => `LATERAL (
      SELECT ${COLUMNS} FROM ledger_events WHERE ${condition} AND time < least(since, until)
      ORDER BY node DESC, subject DESC, time DESC LIMIT 1) AS e`;

export const sql = `
CREATE INDEX changes_newest ON changes (organization, created_at, id);

-- Searches only the partition of the wanted month, if that has an earlier block.
CREATE OR REPLACE FUNCTION ledger_block_at(wanted timestamptz) RETURNS bigint STABLE LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET jit = off SET enable_sort = off AS $$
DECLARE
  since timestamptz := date_trunc('month', wanted, 'UTC');
  until timestamptz := date_trunc('month', since + '768 hours', 'UTC');
  low bigint;
  high bigint;
  middle bigint;
BEGIN
  IF (SELECT time < wanted FROM ledger_blocks WHERE time >= since AND time < until ORDER BY block LIMIT 1) IS NOT TRUE THEN
    since := '-infinity';
    until := 'infinity';
  END IF;
  low := (SELECT block FROM ledger_blocks WHERE time >= since AND time < until ORDER BY block LIMIT 1);
  high := (SELECT block + 1 FROM ledger_blocks WHERE time >= since AND time < until ORDER BY block DESC LIMIT 1);
  WHILE low < high LOOP
    middle := (low + high) / 2;
    IF (SELECT time FROM ledger_blocks WHERE time >= since AND time < until AND block >= middle ORDER BY block LIMIT 1) < wanted
    THEN low := middle + 1;
    ELSE high := middle;
    END IF;
  END LOOP;
  RETURN low;
END $$;

-- Reads the events of the time range, and of the earlier ones only the latest of each kind and peer.
CREATE OR REPLACE FUNCTION ledger_connections_between(since timestamptz, until timestamptz)
RETURNS TABLE (node text, peer text, member text, address text, direction text, connected_at timestamptz, lost_at timestamptz)
STABLE LANGUAGE sql SET jit = off SET max_parallel_workers_per_gather = 0 AS $$
  WITH RECURSIVE latest AS (
    SELECT e.* FROM unnest(${PEER_EVENTS}) AS kind, ${latestOf('event = kind')}
    UNION ALL SELECT e.* FROM latest l, ${latestOf('event = l.event AND (node, subject) < (l.node, l.subject)')}),
  earlier AS (
    SELECT *, max(time) FILTER (WHERE event = 'peer_connected') OVER (PARTITION BY node, subject) AS connected FROM latest),
  relevant AS (
    SELECT ${COLUMNS} FROM earlier WHERE time >= coalesce(connected, '-infinity')
    -- If the start of a connection is past the retention period, its first stored event stands for it.
    UNION ALL SELECT e.* FROM (SELECT * FROM earlier WHERE connected IS NULL) AS l, LATERAL (
      SELECT ${COLUMNS} FROM ledger_events WHERE (event, node, subject) = (l.event, l.node, l.subject) ORDER BY time LIMIT 1) AS e
    UNION ALL SELECT ${COLUMNS} FROM ledger_events WHERE event = ANY (${PEER_EVENTS}) AND time >= since AND time < until),
  seen AS (
    SELECT time, event, node, subject, member, count(*) FILTER (WHERE event = 'peer_connected') OVER w AS session,
      CASE WHEN lead(event, 1, 'peer_connected') OVER w = 'peer_connected' THEN detail END AS last
    FROM relevant WINDOW w AS (PARTITION BY node, subject ORDER BY time, id))
  SELECT s.node, s.subject, max(s.member), max(s.last ->> 'address'), max(s.last ->> 'direction'),
    min(s.time), max(s.time) FILTER (WHERE s.event = 'peer_lost')
  FROM seen s GROUP BY s.node, s.subject, s.session
  HAVING coalesce(max(s.time) FILTER (WHERE s.event = 'peer_lost'), 'infinity') >= since
    AND bool_or(s.event <> 'peer_lost')
  ORDER BY 1, 6, 2
$$;
`;
