/** The administrators of a treasury: adele, and those whom she invites. */
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { quorum as plugin } from '@quorum-operator/cli/test/payments/treasury.ts';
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

  /** Runs `kubectl quorum signer`. */
  async signer(user: string, ...args: string[]): ReturnType<typeof plugin> {
    const treasury = this.#treasury;
    const [jwt, password] = [treasury.pki.file('own.jwt'), treasury.pki.file('own.password')];
    writeFileSync(jwt, await treasury.issuer.token(user, 'signer:admin rpc://eth_*'));
    writeFileSync(password, PASSWORD);
    const gateway = (await treasury.login('adele')).slice(0, 4);
    return plugin('signer', ...args, ...gateway, '--token-file', jwt, '--password-file', password);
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

  async rename(by: string, user: string, name: string): Promise<Reply> {
    return this.call(by, `${await this.#pathOf(user)}/rename`, { name });
  }

  async users(): Promise<{ id: string; subject: string; name?: string; role: string; state: string }[]> {
    return (await this.call('boris', '/v1/users')).body.users ?? (await this.call('adele', '/v1/users')).body.users;
  }

  async #pathOf(user: string): Promise<string> {
    return `/v1/users/${(await this.users()).find(({ subject }) => subject === user)?.id ?? randomUUID()}`;
  }

  async changeUser(
    by: string,
    action: 'enable' | 'disable' | 'delete',
    user: string,
    options?: Options,
  ): Promise<Reply> {
    const path = await this.#pathOf(user);
    if (action === 'delete') return this.call(by, `${path}?force=true`, '', { ...options, method: 'DELETE' });
    return this.call(by, `${path}/${action}`, '', options);
  }

  /** Includes a rejected edit that is not reverted yet. */
  async list(): Promise<ChangeView[]> {
    const { changes, rejected } = (await this.call('adele', '/v1/changes')).body;
    return changes?.concat(rejected);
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

  async read(id: string, user = 'boris'): Promise<ChangeView> {
    return (await this.call(user, `/v1/changes/${id}`)).body;
  }

  reject(user: string, id: string, reason?: string, options?: Options): Promise<Reply> {
    return this.call(user, `/v1/changes/${id}/reject`, { reason }, options);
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
