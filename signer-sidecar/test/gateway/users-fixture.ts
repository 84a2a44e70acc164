import { until } from '@quorum-operator/common/test/until.ts';
import { bootstrapAndOpenSession, ISSUER, post, type Reply, type TestPki, type TokenMaker } from './gateway-fixture.ts';

const PASSWORD = 'correct horse battery staple';

/** Makes a stored token last as long as its session. The default ten minutes are too short for the long tests. */
const sessionExpiry = () => ({ exp: Math.floor(Date.now() / 1000) + 3_600 });

export interface TestUser {
  subject: string;
  token: string;
  /** Secret of an open session. */
  session: string;
}

export class TestUsers {
  readonly #port: number;
  readonly #pki: TestPki;
  readonly #token: TokenMaker;
  readonly #administrator: TestUser;

  private constructor(port: number, pki: TestPki, token: TokenMaker, administrator: TestUser) {
    this.#port = port;
    this.#pki = pki;
    this.#token = token;
    this.#administrator = administrator;
  }

  /** @param pin the account token's PIN */
  static async bootstrap(port: number, pki: TestPki, token: TokenMaker, pin: string): Promise<TestUsers> {
    const subject = 'adele';
    const bearer = await token(subject, 'signer:admin rpc://eth_*', sessionExpiry());
    const session = await bootstrapAndOpenSession(port, pki, bearer, pin);
    return new TestUsers(port, pki, token, { subject, token: bearer, session });
  }

  get administrator(): TestUser {
    return this.#administrator;
  }

  /** @param at port of any of the organization's gateways */
  async enrol(subject: string, scope = 'rpc://eth_* rpc://net_*', at = this.#port): Promise<TestUser> {
    const { token: admin, session: opened } = this.#administrator;
    const { code } = await this.#post(at, '/v1/users', { issuer: ISSUER, subject }, admin, opened);
    const token = await this.#token(subject, scope, sessionExpiry());
    await this.#post(at, '/v1/enrolments', { code, password: PASSWORD }, token);
    const { secret } = await this.#post(at, '/v1/sessions', { password: PASSWORD, seconds: 3_600 }, token);
    return { subject, token, session: secret };
  }

  async #post(port: number, path: string, body: object, token: string, session?: string) {
    const headers: Record<string, string> = session === undefined ? {} : { 'quorum-session': session };
    let reply: Reply | undefined;
    // A busy host may return 503, which is safe to retry.
    await until(async () => {
      reply = await post(port, this.#pki, body, { path, token, headers });
      return reply.status !== 503;
    });
    if (reply?.status !== 201) throw new Error(`${path} was refused: ${reply?.status} ${reply?.text}`);
    return reply.body;
  }
}
