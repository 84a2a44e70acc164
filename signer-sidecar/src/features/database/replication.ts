import type { ReplicationObservation } from '@quorum-operator/common/contracts/status.ts';
import type { Queries } from '../../adapters/store/store.ts';

const EVERY_MS = 15_000;
/** Maximum age of a reported observation. */
const FRESH_MS = 60_000;

/**
 * Counts physical replicas only, because a logical replica covers just some tables of one database. Without
 * `pg_monitor`, a role sees connections but not their progress. `pg_receivewal` and backups replay nothing.
 */
const FOLLOWERS = `SELECT count(*)::integer AS connected,
    count(*) FILTER (WHERE r.state = 'streaming' AND r.replay_lsn IS NOT NULL)::integer AS following,
    (min(pg_wal_lsn_diff(pg_current_wal_lsn(), r.replay_lsn)) FILTER (WHERE r.state = 'streaming'))::float8 AS lag
  FROM pg_stat_replication r JOIN pg_stat_activity a ON a.pid = r.pid AND a.datid IS NULL`;

export async function observeReplication(queries: Queries): Promise<ReplicationObservation> {
  const [row] = await queries.query<{ connected: number; following: number; lag: number | null }>(FOLLOWERS);
  const { connected, following, lag } = row!;
  const lagBytes = lag === null ? {} : { lagBytes: Math.max(0, lag) };
  return { time: new Date().toISOString(), connected, following, ...lagBytes };
}

/** `latest` refreshes the replication status in the background and never waits. */
export class ReplicationWatch {
  readonly #queries: Queries;
  readonly #everyMs: number;
  #last: ReplicationObservation | undefined;
  #observedAt = Number.NEGATIVE_INFINITY;

  constructor(queries: Queries, everyMs = EVERY_MS) {
    this.#everyMs = everyMs;
    this.#queries = queries;
  }

  latest(): ReplicationObservation | undefined {
    const now = performance.now();
    if (now - this.#observedAt > this.#everyMs) {
      this.#observedAt = now;
      observeReplication(this.#queries).then(
        (observation) => {
          this.#last = observation;
        },
        () => undefined, // On failure, the previous observation eventually expires.
      );
    }
    const old = this.#last === undefined || Date.now() - Date.parse(this.#last.time) > FRESH_MS;
    return old ? undefined : this.#last;
  }
}
