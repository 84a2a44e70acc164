import { hash as digest } from 'node:crypto';
import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import { appendVersion, type Head, NO_HEAD } from '../../adapters/store/migrations/0053-payee-spans.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import { PayeeHistory } from '../payees/history.ts';
import type { LoadedPolicies } from './engine.ts';

const POLL_MS = 5_000;

type Version = PolicySnapshot & Pick<LoadedPolicies, 'isProvisional'>;

interface Source {
  snapshot(): Version | undefined;
}

/** Stores every policy version that was in effect, so that the version named in an audit entry can be looked up. */
export class PolicyHistory {
  readonly payees: PayeeHistory;
  readonly #queries: Queries;
  readonly #organization: string;
  readonly #source: Source;
  readonly #unstored = new Map<string, PolicySnapshot>();
  #storedHash: string | undefined;
  #storing: { hash: string; done: Promise<void> } | undefined;
  readonly #repeater = new Repeater();

  constructor(queries: Queries, organization: string, source: Source) {
    this.payees = new PayeeHistory(queries, organization, async (snapshot: Version, isLost) => {
      if (isLost) this.#storedHash = undefined;
      if (!snapshot.isProvisional) await this.store(snapshot);
    });
    this.#queries = queries;
    this.#organization = organization;
    this.#source = source;
  }

  start(): void {
    const record = (): void => void this.record().catch(() => undefined);
    record();
    this.#repeater.startInterval(record, POLL_MS);
  }

  stop(): void {
    void this.#repeater.stop();
  }

  /**
   * Stores the current version, and those that were replaced while the database was unavailable.
   * @throws StoreUnavailableError
   */
  async record(): Promise<void> {
    const current = this.#source.snapshot();
    // The payees of an edit that was never confirmed must not enter their history.
    if (current !== undefined && !current.isProvisional) this.#unstored.set(current.hash, current);
    for (const snapshot of [...this.#unstored.values()]) {
      const isNew = snapshot.hash !== this.#storedHash;
      await this.store(snapshot);
      this.#unstored.delete(snapshot.hash);
      // Spares the next payment the wait.
      if (isNew && snapshot === this.#source.snapshot()) await this.payees.load(snapshot);
    }
  }

  /** @param queries must commit at once */
  async store({ hash, document }: PolicySnapshot, queries?: Queries): Promise<void> {
    if (hash === this.#storedHash) return;
    // A caller within a transaction must not wait for another, which may be waiting for that transaction's connection.
    if (queries === undefined && this.#storing?.hash === hash) return this.#storing.done;
    const storing = { hash, done: storeVersion(queries ?? this.#queries, this.#organization, document) };
    if (queries === undefined) this.#storing = storing;
    try {
      await storing.done;
      this.#storedHash = hash;
    } finally {
      if (this.#storing === storing) this.#storing = undefined;
    }
  }
}

/** Makes a document the newest version, unless it is that already. */
export async function storeVersion(queries: Queries, organization: string, document: string): Promise<void> {
  const hash = digest('sha256', document);
  for (;;) {
    const [newest] = await queries.query<Head & { hash: string }>(
      `SELECT number, hash, CASE WHEN hash <> $2 THEN (SELECT coalesce(json_agg(json_build_object('position', position, 'entry', entry)
           ORDER BY position), '[]') FROM payee_spans WHERE organization = $1 AND removed IS NULL) END AS spans,
         (SELECT rest FROM policy_versions WHERE organization = $1 AND rest IS NOT NULL ORDER BY number DESC LIMIT 1)
       FROM (SELECT number, hash FROM policy_versions WHERE organization = $1 ORDER BY number DESC LIMIT 1) AS newest`,
      [organization, hash],
    );
    if (newest?.hash === hash || (await appendVersion(queries, newest ?? NO_HEAD, { organization, hash, document })))
      return;
  }
}

export async function policyVersion(
  queries: Queries,
  organization: string,
  version: string,
): Promise<{ version: string; firstUsedAt: string; document: string } | undefined> {
  const [row] = await queries.query<{ document: string; first_used_at: Date }>(
    'SELECT document, first_used_at FROM policies WHERE organization = $1 AND hash = $2',
    [organization, version],
  );
  return row && { version, firstUsedAt: row.first_used_at.toISOString(), document: row.document };
}
