import type { EventPage, SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import type { Statement } from '@quorum-operator/common/contracts/statement.ts';
import type { Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import type { Treasury } from './treasury.ts';

/** An accounting system that is not enrolled, and reads statements and events at both gateways in turn. */
export class FeedReader {
  readonly events: SignerEvent[] = [];
  cursor: string | undefined;
  readonly #treasury: Treasury;
  #requests = 0;

  constructor(treasury: Treasury) {
    this.#treasury = treasury;
  }

  get(path: string, query: Record<string, string | undefined> = {}): Promise<Reply> {
    const search = new URLSearchParams(JSON.parse(JSON.stringify(query)));
    const gateway = this.#requests++ % this.#treasury.gateways.length;
    const options = { gateway, subject: 'erp', scopes: 'signer:payments:read', session: false } as const;
    return this.#treasury.call('alice', `${path}?${search}`, undefined, options);
  }

  /** Waits until the period is fully read. */
  async statement(token: string, query: Record<string, string> = {}): Promise<Statement> {
    for (let tries = 1; ; tries += 1) {
      const { status, body, text } = await this.get('/v1/statement', { token, ...query });
      if (status !== 200 || tries === 10) throw new Error(text);
      if (body.complete) return body;
    }
  }

  /** Reads on until the events whose data has `fields` include one of this type, and returns them all. */
  async until(type: string, fields: Partial<SignerEvent['data']>): Promise<SignerEvent[]> {
    const matches = ({ data }: SignerEvent): boolean =>
      Object.entries(fields).every(([name, value]) => data[name as keyof typeof data] === value);
    for (;;) {
      const found = this.events.filter(matches);
      if (found.some((event) => event.type === type)) return found;
      const { body, text } = await this.get('/v1/events', { after: this.cursor, wait: '45' });
      const { events = [], next } = body as EventPage;
      if (events.length === 0) throw new Error(`no ${type} after ${JSON.stringify(found)}: ${text}`);
      this.events.push(...events);
      this.cursor = next;
    }
  }
}
