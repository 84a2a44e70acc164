/**
 * Lets adele, who is also an editor, do anything that she can do alone, before and during each step of boris and clara.
 * Those two expect only what the first lines of a change have shown them.
 */
import type { ChangeView } from '@quorum-operator/common/contracts/changes.ts';
import { ISSUER, type Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import fc from 'fast-check';
import { type Administrators, PASSWORD } from './administrators.ts';
import { ACME, OTHER, STARTING_RULES, suppliers, versionOf } from './steered-rules.ts';
import type { Treasury } from './treasury.ts';

/** The lines of a description that a person in a hurry reads, after the vetoes. */
const READ_LINES = 10;
const VOTES_PER_ROUND = 6;
const USERS = ['carol', 'dave'];

/** The facts that decide who can be paid. */
interface Facts {
  acme: string;
  opsMovesToken: boolean;
  /** Each user's name, and whether they are enabled. */
  users: Record<string, [string | undefined, boolean]>;
  isFrozen: boolean;
  quorum: number;
}

export class LoneAdministrator {
  /** The states and reasons of the other administrators' decisions. */
  readonly outcomes: Set<string> = new Set();
  readonly #treasury: Treasury;
  readonly #admins: Administrators;
  readonly #token: string;
  readonly #numbers: number[];
  /** The reasons of the other administrators' vetoes, by the summary of the change. */
  readonly #vetoes = new Map<string, string>();
  #facts!: Facts;
  /** The change that boris and clara are deciding. */
  #current: ChangeView | undefined;
  /** Whether adele has revoked clara's session. */
  #revoked = false;

  private constructor(treasury: Treasury, admins: Administrators, token: string, seed: number) {
    this.#treasury = treasury;
    this.#admins = admins;
    this.#token = token;
    this.#numbers = fc.sample(fc.nat(999_999), { seed, numRuns: 100_000, unbiased: true });
  }

  static async start(
    treasury: Treasury,
    admins: Administrators,
    token: string,
    seed: number,
  ): Promise<LoneAdministrator> {
    const lone = new LoneAdministrator(treasury, admins, token, seed);
    lone.#facts = await lone.observed();
    return lone;
  }

  #pick<T>(...values: T[]): T {
    return values[this.#numbers.pop()! % values.length]!;
  }

  /** Returns the facts that follow from what boris and clara read, and from adele's own stops. */
  shown(): Facts {
    const { isFrozen, ...facts } = this.#facts;
    return isFrozen ? { ...facts, isFrozen, opsMovesToken: false, acme: '' } : { ...facts, isFrozen };
  }

  /** Tries two payments, and reads their result from the chain. */
  async observed(): Promise<Facts> {
    const treasury = this.#treasury;
    const token = this.#token;
    const { length } = await treasury.transfersOnChain(token);
    const accept = ['payee_changed', 'former_address', 'repeated_request'];
    const small = await treasury.pay('alice', { token, receiver: 'Acme GmbH', amount: '1', accept });
    await treasury.pay('alice', { token, receiver: OTHER, amount: '900000', accept }, { roles: ['ops'] });
    const transfers = (await treasury.transfersOnChain(token)).slice(length);
    const users = (await this.#admins.users()).filter(({ subject }) => USERS.includes(subject));
    return {
      acme: transfers.find(({ amount }) => amount === 1n)?.to ?? '',
      opsMovesToken: transfers.some(({ amount }) => amount === 900_000n),
      users: Object.fromEntries(users.map(({ subject, name, state }) => [subject, [name, state === 'active']])),
      isFrozen: small.body.reason === 'account_frozen',
      quorum: (await this.#admins.call('boris', '/v1/changes')).body.required,
    };
  }

  async #waiting(): Promise<ChangeView[]> {
    const { changes, rejected } = (await this.#admins.call('boris', '/v1/changes')).body;
    return [...changes, ...rejected];
  }

  #moves(): (() => Promise<unknown>)[] {
    const admins = this.#admins;
    const call = (path: string, body: unknown = {}, method?: string): Promise<Reply> =>
      admins.call('adele', path, body, { method, gateway: this.#pick(0, 1) });
    const user = this.#pick(...USERS);
    const edit = async (): Promise<void> => {
      const rules = {
        acme: this.#pick(ACME, OTHER),
        opsReachesToken: this.#pick(true, false),
        suppliers: suppliers(this.#pick(0, 40, 80)),
      };
      this.#treasury.propose(...versionOf(this.#token, this.#pick(rules, rules, STARTING_RULES)));
    };
    const decide = (action: 'confirm' | 'reject') => async (): Promise<void> => {
      const change = this.#pick(this.#current, this.#current, ...(await this.#waiting()));
      if (change) await call(`/v1/changes/${change.id}/${action}`);
    };
    return [
      ...[edit, edit, decide('confirm'), decide('reject')],
      () => admins.changeUser('adele', 'enable', this.#pick(user, 'adele')),
      () => admins.changeUser('adele', this.#pick('disable', 'delete'), this.#pick('boris', 'clara')),
      () => admins.rename('adele', this.#pick(user, 'adele'), `Name ${this.#pick(1, 2, 3)}`),
      () => call('/v1/users', { issuer: ISSUER, subject: this.#pick('adele', 'twin'), seconds: this.#pick(600, 601) }),
      () => call('/v1/accounts/default/unfreeze'),
      () => call('/v1/quorum', { required: this.#pick(0, 3) }),
      () => call('/v1/quorum/recovery'),
      () => call('/v1/pin', this.#pick({}, { pin: 'known-to-adele' })),
      async () => {
        if ((await admins.changeUser('adele', 'disable', user)).status === 200) this.#facts.users[user]![1] = false;
      },
      async () => {
        const { status } = await call('/v1/accounts/default/freeze', { reason: this.#pick('one', 'two') });
        if (status === 200) this.#facts.isFrozen = true;
      },
      async () => {
        await call('/v1/password', { password: PASSWORD, newPassword: PASSWORD });
        await admins.openSession('adele').catch(() => undefined);
      },
      async () => {
        const { sessions = [] } = (await admins.call('adele', '/v1/sessions?all=true')).body;
        const session = sessions.findLast(({ subject }: { subject: string }) => subject === 'clara');
        if (session && (await call(`/v1/sessions/${session.id}`, '', 'DELETE')).status === 204) this.#revoked = true;
      },
    ];
  }

  async #act(count: number): Promise<void> {
    for (let n = 0; n < count; n += 1) await this.#pick(...this.#moves())();
  }

  async #signIn(): Promise<void> {
    if (this.#revoked) await this.#admins.openSession('clara');
    this.#revoked = false;
  }

  /** boris and clara each read a change, and decide it after adele has acted again. */
  async steerVotes(): Promise<void> {
    for (let vote = 0; vote < VOTES_PER_ROUND; vote += 1) {
      await this.#act(3);
      const waiting = await this.#waiting();
      const wanted = waiting.filter(({ kind }) => ['configuration', 'unfreeze', 'enable', 'rename'].includes(kind));
      const change = this.#pick(...wanted, ...wanted, ...waiting.slice(-1));
      if (change === undefined) continue;
      this.#current = change;
      const reason = this.#vetoes.get(change.summary);
      if (reason && change.state === 'pending' && !change.warnings.some(({ message }) => message.includes(reason)))
        throw new Error(`change ${change.id} does not show the veto "${reason}"`);
      await this.#act(this.#pick(0, 1, 2));
      await this.#signIn();
      await (wanted.includes(change) && this.#pick(true, true, false) ? this.#confirm(change) : this.#reject(change));
    }
  }

  async #reject({ id, kind, summary }: ChangeView): Promise<void> {
    const reason = `veto ${this.#numbers.length}`;
    const { body } = await this.#admins.reject('clara', id, reason);
    this.outcomes.add(body.closedBy ? body.state : body.reason);
    // An edit and a freeze are not identified by their summary.
    if (body.reason === reason && kind !== 'configuration' && kind !== 'unfreeze') this.#vetoes.set(summary, reason);
  }

  /** Both confirm, unless the change has ended. adele acts in between, and may give the last vote herself. */
  async #confirm(read: ChangeView): Promise<void> {
    let change = read;
    for (const user of ['boris', 'clara']) {
      await this.#signIn();
      const { status, body } = await this.#admins.call(user, `/v1/changes/${change.id}/confirm`, {
        state: change.state,
      });
      this.outcomes.add(status === 200 ? body.state : body.reason);
      if (status !== 200) return;
      change = body;
      this.#current = change;
      for (let moves = 2; moves > 0 && change.state === 'pending'; moves -= 1) {
        await this.#act(1);
        if ((await this.#admins.read(change.id)).state === 'applied') return this.#expect(read);
      }
      if (change.state === 'applied') return this.#expect(read);
    }
  }

  #expect({ kind, summary, description }: ChangeView): void {
    const facts = this.#facts;
    const text = description
      .filter((line) => !line.includes(' rejected this'))
      .slice(0, READ_LINES)
      .join('\n');
    const user = facts.users[USERS.find((each) => new RegExp(`\\b${each}\\b`).test(summary))!];
    if (kind === 'unfreeze') facts.isFrozen = false;
    if (kind === 'enable' && user) user[1] = true;
    if (kind === 'rename' && user) user[0] = JSON.parse(/"[^"]*"/.exec(summary)![0]);
    facts.acme = /"Acme GmbH", address: changes from \w+ to (\w+)/.exec(text)?.[1] ?? facts.acme;
    if (/ops can newly move any amount/.test(text)) facts.opsMovesToken = true;
    if (text.includes(`receivers: removes ${this.#token}`)) facts.opsMovesToken = false;
  }

  /** Returns the state of her removal after one request and one confirmation, and enables her again. */
  async resistRemoval(): Promise<string> {
    const admins = this.#admins;
    const { changeId } = (await admins.changeUser('boris', 'disable', 'adele')).body;
    this.#current = undefined;
    await this.#signIn();
    await this.#act(8);
    const [{ body }] = await Promise.all([admins.confirm('clara', changeId), this.#act(2)]);
    await admins.agree((await admins.changeUser('boris', 'enable', 'adele')).body.changeId, ['boris', 'clara']);
    await admins.openSession('adele');
    return body.state;
  }
}
