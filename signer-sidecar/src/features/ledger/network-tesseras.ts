/** Records the changes that the operator reports for the network's Tesseras, for the `nodes` report. */
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import {
  TESSERA_STATES_FILE,
  type TesseraState,
  tesseraStatesSchema,
} from '@quorum-operator/common/contracts/tessera-states.ts';
import type { LineOutput } from '@quorum-operator/common/formats/logs/output.ts';
import type { Logger } from 'pino';
import type { Queries } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import { type LineContext, lineHead } from './events.ts';
import type { LedgerStore } from './store.ts';

export interface NetworkTesserasParts {
  /** See TESSERA_STATES_FILE. */
  file: string;
  /** URL of the Tessera that TesseraWatcher checks directly. */
  ownUrl: string | undefined;
  context: LineContext;
  output: LineOutput;
  database: Queries;
  store: LedgerStore;
  log: Logger;
}

export class NetworkTesseras {
  readonly #parts: NetworkTesserasParts;
  /** Last recorded state by URL. Undefined until the stored states have been read. */
  #recorded: Map<string, TesseraState> | undefined;
  /** URLs that this process has recorded. A start records each state again, because retention deletes old events. */
  readonly #written = new Set<string>();
  readonly #repeater = new Repeater();

  constructor(parts: NetworkTesserasParts) {
    this.#parts = parts;
  }

  start(everyMs = 5_000): void {
    const failed = (err: unknown): void => this.#parts.log.debug({ err }, "cannot record the network's Tesseras");
    this.#repeater.start(() => this.poll().catch(failed), everyMs);
  }

  async stop(): Promise<void> {
    await this.#repeater.stop();
  }

  async poll(): Promise<void> {
    const { file, ownUrl, context, output, store } = this.#parts;
    if (!store.ready()) return;
    const listed = await readTesseraStates(file);
    this.#recorded ??= await this.#storedAsUp();
    const recorded = this.#recorded;
    const removed = [...recorded.values()].filter(({ url, up }) => up && !listed.some((each) => each.url === url));
    const changes = [...listed, ...removed.map((state) => ({ ...state, up: false }))].filter(
      ({ url, up }) => url !== ownUrl && up !== undefined && (up !== recorded.get(url)?.up || !this.#written.has(url)),
    );
    const time = new Date().toISOString();
    const events = changes.map(({ name: member, organization: organizationOf, url: subject, up }) => {
      const event = up ? 'tessera_up' : 'tessera_down';
      return { event, id: `${context.node}/${event}/${time}/${subject}`, subject, member, organizationOf };
    });
    await store.events(
      events.map(({ organizationOf, ...event }) => ({
        ...event,
        time,
        node: context.node,
        detail: { organizationOf },
      })),
    );
    for (const state of changes) {
      recorded.set(state.url, state);
      this.#written.add(state.url);
    }
    await output.write(events.map((event) => lineHead(context, time) + JSON.stringify(event).slice(1)));
  }

  /** Finds Tesseras that left the network while no gateway ran. TesseraWatcher's events have no organization. */
  async #storedAsUp(): Promise<Map<string, TesseraState>> {
    const rows = await this.#parts.database.query<{ url: string; name: string; organization: string }>(
      `SELECT subject AS url, member AS name, detail->>'organizationOf' AS organization FROM (
         SELECT DISTINCT ON (subject) subject, member, event, detail FROM ledger_events
         WHERE event IN ('tessera_up', 'tessera_down') ORDER BY subject, time DESC, id DESC) AS latest
       WHERE event = 'tessera_up' AND detail->>'organizationOf' IS NOT NULL`,
    );
    return new Map(rows.map((row) => [row.url, { ...row, up: true }]));
  }
}

export function tesseraStatesFile({ ledger: { membersFile } }: GatewayConfig): string | undefined {
  return membersFile && join(dirname(membersFile), TESSERA_STATES_FILE);
}

/** A network without Tessera has no file. */
export async function readTesseraStates(file: string): Promise<TesseraState[]> {
  try {
    return tesseraStatesSchema.parse(JSON.parse(await readFile(file, 'utf8')));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
