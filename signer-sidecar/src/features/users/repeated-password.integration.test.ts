import pino from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  ISSUER,
  makeTestOrganization,
  requester,
  TEST_PIN,
  TestCredentialServices,
  type TestOrganization,
} from '../../../test/credentials/credentials-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { randomSecret } from '../../adapters/sealing/sealing.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import type { RpcError } from '../../base/errors.ts';
import { defaultThrottle } from './throttle.ts';

const OLD = 'the password of last year';
const RIGHT = 'the password of this year';
const WRONG = 'wrong_password';
const BLOCKED = 'too_many_passwords';

describe.each(['embedded', ...(postgresBinaries() === undefined ? [] : ['postgres'])])('%s database', (kind) => {
  let postgres: TestPostgres | undefined;
  let env: TestOrganization;
  let one: TestCredentialServices;
  let two: TestCredentialServices;
  let skippedMs = 0;

  beforeAll(async () => {
    postgres = kind === 'postgres' ? await TestPostgres.start() : undefined;
    env = await makeTestOrganization(postgres && new PostgresStore(postgres.config, pino({ level: 'silent' })));
    const start = (node: string) =>
      TestCredentialServices.start(env.token, env.store, {
        node,
        directory: `${env.token.directory}/${node}`,
        throttle: defaultThrottle,
        now: () => Date.now() + skippedMs,
      });
    [one, two] = await Promise.all([start('one'), start('two')]);
    await one.users.bootstrap(requester('admin'), TEST_PIN, RIGHT);
  });
  afterAll(async () => {
    await Promise.all([one?.stop(), two?.stop()]);
    await env?.remove();
    await postgres?.stop();
  });

  async function enrol(subject: string, password = RIGHT): Promise<{ id: string; code: string }> {
    const invited = { issuer: ISSUER, subject, role: 'user' as const, seconds: 600 };
    const { code, user } = await one.users.invite(requester('admin'), { kind: 'password', password: RIGHT }, invited);
    await one.users.enrol(requester(subject), code, password);
    return { id: user.user.id, code };
  }

  const outcome = (work: Promise<unknown>) =>
    work.then(
      () => 'opened',
      (error: RpcError) => error.data.reason,
    );
  const open = (at: TestCredentialServices, subject: string, password: string) =>
    outcome(at.sessions.open(requester(subject), password));
  const derivations = () => one.derivations() + two.derivations();
  const expireMemory = () => (skippedMs += 16 * 60_000);
  const unblock = () => env.store.query('UPDATE credential_failures SET blocked_until = NULL');

  it('does not lock out a user who repeats the old password, and derives its key once per gateway', async () => {
    await enrol('ada', OLD);
    await one.users.changePassword(requester('ada'), OLD, RIGHT);
    const [derived, logins] = [derivations(), one.logins() + two.logins()];
    for (let round = 0; round < 60; round += 1) {
      for (const at of [one, two]) expect(await open(at, 'ada', OLD)).toBe(WRONG);
    }
    expect(derivations()).toBe(derived + 2);
    expect(one.logins() + two.logins()).toBe(logins);
    expect(await open(two, 'ada', RIGHT)).toBe('opened');
  });

  it('accepts the right password during a burst of one wrong password', async () => {
    await enrol('bo');
    const burst = Array.from({ length: 40 }, (_, index) => open(index % 2 ? one : two, 'bo', OLD));
    expect(await open(one, 'bo', RIGHT)).toBe('opened');
    expect(new Set(await Promise.all(burst))).toEqual(new Set([WRONG]));
  });

  it('recognizes a repeated password from the database after the cache expires, and audits it', async () => {
    await enrol('cy');
    for (let round = 0; round < 8; round += 1) {
      for (const password of [OLD, `${OLD} too`]) expect(await open(one, 'cy', password)).toBe(WRONG);
      expireMemory();
    }
    const rows = await env.store.query<{ entry: string }>('SELECT entry FROM audit');
    const entries = rows.map(({ entry }) => JSON.parse(entry));
    const wrong = entries.filter(({ who, purpose }) => who.subject === 'cy' && purpose.action === 'wrong-password');
    expect(wrong).toHaveLength(16);
    expect(wrong.filter(({ verdict }) => verdict.rules.includes('repeated'))).toHaveLength(14);
    expect(await open(two, 'cy', RIGHT)).toBe('opened');
  });

  it.each(['enrolled', 'unknown'])('gives an %s user no extra guesses for repeating earlier ones', async (subject) => {
    if (subject === 'enrolled') await enrol(subject);
    for (let guess = 1; guess < defaultThrottle.free.user; guess += 1) {
      for (const at of [one, two, one]) expect(await open(at, subject, `guess ${guess}`)).toBe(WRONG);
    }
    expect(await open(one, subject, 'the last guess')).toBe(WRONG);
    // While blocked, a remembered password is indistinguishable from any other.
    for (const password of ['guess 1', 'a new guess', RIGHT]) expect(await open(one, subject, password)).toBe(BLOCKED);

    // After the delay, a repeated password starts no new delay, but a new guess does.
    await unblock();
    expireMemory();
    for (const password of ['guess 1', 'a new guess']) expect(await open(two, subject, password)).toBe(WRONG);
    expect(await open(two, subject, 'another guess')).toBe(BLOCKED);
  });

  it('accepts a previously wrong password as soon as it becomes valid', async () => {
    expect(await open(two, 'di', RIGHT)).toBe(WRONG);
    const { id } = await enrol('di');
    expect(await open(two, 'di', RIGHT)).toBe('opened');
    await one.users.setState(requester('admin'), id, 'disable', false);
    expect(await open(two, 'di', RIGHT)).toBe(WRONG);
    await one.users.setState(requester('admin'), id, 'enable', false);
    expect(await open(two, 'di', OLD)).toBe(WRONG);
    await one.users.changePassword(requester('di'), RIGHT, OLD);
    expect(await open(two, 'di', OLD)).toBe('opened');
  });

  it('accepts a repeated redemption only from its user and with its password, and changes nothing', async () => {
    const { id, code } = await enrol('flo');
    await enrol('ivy');
    const session = await one.sessions.open(requester('flo'), RIGHT);
    expect(await two.users.enrol(requester('flo'), code, RIGHT)).toMatchObject({ user: { id }, state: 'active' });
    expect(await two.sessions.list(requester('flo'), false)).toMatchObject([{ id: session.id }]);
    const refusals = [
      await outcome(two.users.enrol(requester('flo'), code, OLD)),
      await outcome(two.users.enrol(requester('flo'), randomSecret(), RIGHT)),
      await outcome(two.users.enrol(requester('ivy'), code, RIGHT)),
    ];
    await one.users.setState(requester('admin'), id, 'disable', false);
    refusals.push(await outcome(two.users.enrol(requester('flo'), code, RIGHT)));
    expect(refusals).toEqual([...Array(3).fill('invitation_invalid'), 'user_disabled']);
  });

  it('accepts a repeated password change', async () => {
    await enrol('hal', OLD);
    for (const at of [one, two, two]) await at.users.changePassword(requester('hal'), OLD, RIGHT);
    expect([await open(one, 'hal', OLD), await open(one, 'hal', RIGHT)]).toEqual([WRONG, 'opened']);
  });

  it.each(['change', 'redemption'])('counts the new password of a repeated %s as a guess', async (kind) => {
    const { code } = await enrol(kind);
    const guess = (password: string) =>
      outcome(
        kind === 'change'
          ? one.users.changePassword(requester(kind), OLD, password)
          : one.users.enrol(requester(kind), code, password),
      );
    for (let count = 0; count < defaultThrottle.free.user; count += 1) await guess(`guess ${count}`);
    expect(await guess(RIGHT)).toBe(BLOCKED);
  });

  it('tells the first administrator who repeats the bootstrap that it is done', async () => {
    const refusalOf = (subject: string) =>
      two.users.bootstrap(requester(subject), TEST_PIN, RIGHT).catch((error: RpcError) => error.data);
    const reason = 'has_administrator';
    expect(await refusalOf('admin')).toMatchObject({ reason, action: expect.not.stringContaining('invitation') });
    expect(await refusalOf('second')).toMatchObject({ reason, action: expect.stringContaining('invitation') });
  });

  it('throttles guessed invitation codes, but not repeats of a used code', async () => {
    const { code } = await enrol('ed');
    const redeem = (tried: string) => outcome(two.users.enrol(requester('ed'), tried, OLD));
    for (let round = 0; round < 10; round += 1) expect(await redeem(code)).toBe('invitation_invalid');
    expect(await open(one, 'ed', RIGHT)).toBe('opened');
    for (let guess = 0; guess < defaultThrottle.free.user; guess += 1) await redeem(randomSecret());
    expect(await redeem(randomSecret())).toBe(BLOCKED);
  });

  it('stores different fingerprints of one password for different users, and does not log them', async () => {
    await enrol('fay');
    for (const subject of ['fay', 'gus']) await open(one, subject, OLD);
    const rows = await env.store.query<{ stored: string }>(
      `SELECT unnest(fingerprints) AS stored FROM credential_failures WHERE key ~ '"(fay|gus)"'`,
    );
    expect(new Set(rows.map(({ stored }) => stored)).size).toBe(2);
    expect(one.logged.join('')).toContain('"fay"');
    for (const secret of [OLD, 'fingerprint']) expect(one.logged.join('')).not.toContain(secret);
  });
});
