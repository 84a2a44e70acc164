import { hash as digest } from 'node:crypto';
import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import { PayeeHistory } from '../payees/history.ts';

const POLL_MS = 5_000;

interface Source {
  snapshot(): PolicySnapshot | undefined;
}

/** Stores every policy version that was in effect, so that the version named in an audit entry can be looked up. */
export class PolicyHistory {
  readonly payees: PayeeHistory;
  readonly #queries: Queries;
  readonly #organization: string;
  readonly #source: Source;
  readonly #unstored = new Map<string, PolicySnapshot>();
  #storedHash: string | undefined;
  readonly #repeater = new Repeater();

  constructor(queries: Queries, organization: string, source: Source) {
    this.payees = new PayeeHistory(queries, organization);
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
    if (current !== undefined) this.#unstored.set(current.hash, current);
    for (const snapshot of [...this.#unstored.values()]) {
      await this.store(snapshot);
      this.#unstored.delete(snapshot.hash);
    }
  }

  /** @param queries must commit at once */
  async store({ hash, document }: PolicySnapshot, queries: Queries = this.#queries): Promise<void> {
    if (hash === this.#storedHash) return;
    await storeVersion(queries, this.#organization, document);
    this.#storedHash = hash;
  }
}

export async function storeVersion(queries: Queries, organization: string, document: string): Promise<void> {
  await queries.query(
    'INSERT INTO policies (organization, hash, document) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING',
    [organization, digest('sha256', document), document],
  );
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
