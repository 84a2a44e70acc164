import type { Queries } from '../../adapters/store/store.ts';
import type { PolicyFile } from './file.ts';

/** How often it is looked whether other policies are in force. */
const LOOK_MS = 5_000;

/** Keeps every list of policies that was in force in table `policies`: entries of the audit log name rules, and this tells what they said. */
export class PolicyHistory {
  readonly #queries: Queries;
  readonly #organization: string;
  readonly #file: Pick<PolicyFile, 'snapshot'>;
  #kept: string | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(queries: Queries, organization: string, file: Pick<PolicyFile, 'snapshot'>) {
    this.#queries = queries;
    this.#organization = organization;
    this.#file = file;
  }

  /** Looks until `stop`; while the database is away, again and again. */
  start(): void {
    this.#timer = setInterval(() => void this.look().catch(() => undefined), LOOK_MS).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Writes down the policies in force if they are others than at the last look. @throws StoreUnavailableError */
  async look(): Promise<void> {
    const now = this.#file.snapshot();
    if (now === undefined || now.hash === this.#kept) return;
    await this.#queries.query(
      'INSERT INTO policies (organization, hash, document) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING',
      [this.#organization, now.hash, now.document],
    );
    this.#kept = now.hash;
  }
}
