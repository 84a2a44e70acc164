import type { Queries } from '../../adapters/store/store.ts';
import type { PolicyFile } from './file.ts';

const POLL_MS = 5_000;

/** Stores every policy list that was in effect, so that the rules named in audit entries can be looked up. */
export class PolicyHistory {
  readonly #queries: Queries;
  readonly #organization: string;
  readonly #file: Pick<PolicyFile, 'snapshot'>;
  #storedHash: string | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(queries: Queries, organization: string, file: Pick<PolicyFile, 'snapshot'>) {
    this.#queries = queries;
    this.#organization = organization;
    this.#file = file;
  }

  start(): void {
    this.#timer = setInterval(() => void this.record().catch(() => undefined), POLL_MS).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** @throws StoreUnavailableError */
  async record(): Promise<void> {
    const snapshot = this.#file.snapshot();
    if (snapshot === undefined || snapshot.hash === this.#storedHash) return;
    await this.#queries.query(
      'INSERT INTO policies (organization, hash, document) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING',
      [this.#organization, snapshot.hash, snapshot.document],
    );
    this.#storedHash = snapshot.hash;
  }
}
