/** The administrators of a treasury: adele, and those whom she invites. */
import type { ChangeKind, ChangeView } from '@quorum-operator/common/contracts/changes.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import {
  ISSUER,
  post,
  type Reply,
  type TokenMaker,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import type { Treasury } from './treasury.ts';

export const PASSWORD = 'correct horse battery staple';

interface Options {
  method?: string;
  gateway?: number;
  /** A password, or `none`. Defaults to the user's session, or without one to the right password. */
  proof?: string;
  /** Signs the JWT with another key than the provider's. */
  issuer?: { token: TokenMaker };
}

export class Administrators {
  readonly #treasury: Treasury;
  readonly #sessions = new Map<string, string>();

  constructor(treasury: Treasury) {
    this.#treasury = treasury;
  }

  /** Every JWT claims to be that of an administrator, a payer and an approver. Sends a GET request if there is no body. */
  async call(user: string, path: string, body?: unknown, options: Options = {}): Promise<Reply> {
    const treasury = this.#treasury;
    const { method = body === undefined ? 'GET' : 'POST', gateway = 0, proof, issuer = treasury.issuer } = options;
    const token = await issuer.token(user, 'signer:admin rpc://eth_*', { roles: ['payer', 'approver'] });
    const session = proof === undefined && this.#sessions.get(user);
    const header = session ? ['quorum-session', session] : ['quorum-password', encodeURIComponent(proof ?? PASSWORD)];
    const headers = Object.fromEntries(proof === 'none' ? [] : [header]);
    return post(treasury.port(gateway), treasury.pki, body ?? '', { method, path, token, headers });
  }

  invite(subject: string, role = 'user', by = 'adele'): Promise<Reply> {
    return this.call(by, '/v1/users', { issuer: ISSUER, subject, role });
  }

  enrol(user: string, { body: { code } }: Reply, options?: Options): Promise<Reply> {
    return this.call(user, '/v1/enrolments', { code, password: PASSWORD }, options);
  }

  async openSession(user: string): Promise<void> {
    const { body, text } = await this.call(user, '/v1/sessions', { password: PASSWORD, seconds: 3_600 });
    if (body.secret === undefined) throw new Error(text);
    this.#sessions.set(user, body.secret);
  }

  /** Needs the quorum to be off. */
  async add(user: string): Promise<void> {
    await this.enrol(user, await this.invite(user, 'administrator'));
    await this.openSession(user);
  }

  async changeUser(
    by: string,
    action: 'enable' | 'disable' | 'delete',
    user: string,
    options?: Options,
  ): Promise<Reply> {
    const { users } = (await this.call(by, '/v1/users')).body;
    const path = `/v1/users/${users.find(({ subject }: { subject: string }) => subject === user).id}`;
    if (action === 'delete') return this.call(by, `${path}?force=true`, '', { ...options, method: 'DELETE' });
    return this.call(by, `${path}/${action}`, '', options);
  }

  async list(): Promise<ChangeView[]> {
    return (await this.call('adele', '/v1/changes')).body.changes;
  }

  /** Waits for a change of this kind whose description contains `text`. */
  async waiting(kind: ChangeKind, text = ''): Promise<ChangeView> {
    let found: ChangeView | undefined;
    await until(async () => {
      found = (await this.list())?.find((change) => change.kind === kind && change.description.join().includes(text));
      return found !== undefined;
    });
    return found!;
  }

  confirm(user: string, id: string, options?: Options): Promise<Reply> {
    return this.call(user, `/v1/changes/${id}/confirm`, '', options);
  }

  /** Returns once every gateway has read the result. */
  async agree(id: string, users = ['adele', 'boris']): Promise<ChangeView> {
    let reply!: Reply;
    for (const user of users) reply = await this.confirm(user, id);
    if (reply.status !== 200) throw new Error(reply.text);
    for (const gateway of this.#treasury.gateways.keys()) await this.confirm(users[0]!, id, { gateway });
    return reply.body;
  }
}
