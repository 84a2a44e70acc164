import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { OPENAPI_URL } from '@quorum-operator/signer-sidecar/test/gateway/openapi-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Treasury } from './treasury.ts';

type Operation = { parameters?: { name: string; in: string }[] };
const paths: Record<string, Record<string, Operation>> = JSON.parse(readFileSync(OPENAPI_URL, 'utf8')).paths;
const NAMES: Record<string, string> = { '{account}': 'default', '{question}': 'accounts' };
const operations = Object.entries(paths).flatMap(([template, methods]) =>
  Object.entries(methods).map(([method, { parameters = [] }]) => ({
    method: method.toUpperCase(),
    path: template.replace(/\{\w+\}/g, (name) => NAMES[name] ?? randomUUID()),
    query: parameters.flatMap((parameter) => (parameter.in === 'query' ? parameter.name : [])),
  })),
);

/** Values that pass a simple schema, and that Postgres or a parser behind it may refuse. */
const EXTREMES = [
  ...[
    '',
    ' ',
    'a\0',
    '\ud800',
    "'?$1%\\",
    '\u034f',
    '\ufdfa'.repeat(140),
    '9'.repeat(160),
    0,
    2 ** 31,
    Number.MAX_SAFE_INTEGER,
  ],
  ...[
    '0000-01-01T00:00:00Z',
    '0001-01-01T00:00:00+15:59',
    '9999-12-31T23:59:59.9999999-15:59',
    '2026-01-01T00:00:00+23:59',
  ],
  `2026-01-01T00:00:00.${'1'.repeat(300)}Z`,
];

describe.skipIf(!postgresBinaries())('input to the REST API (Postgres)', () => {
  const treasury = new Treasury();
  const scopes = 'rpc://eth_* signer:admin audit:read ledger:read ledger:admin reports:sign';
  const call = (path: string, body?: unknown, method?: string) =>
    treasury.call('adele', path, body, { scopes, ...(method && { method }) });
  let transfer: object;

  beforeAll(async () => {
    await treasury.start();
    transfer = { token: (await treasury.newTokens(1))[0], receiver: `0x${'aa'.repeat(20)}`, amount: '1', wait: 0 };
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);

  test('every route refuses an unknown query parameter', async () => {
    for (const { method, path } of operations.filter((each) => each.path !== '/v1/reports/sign')) {
      const { body } = await call(`${path}?dryRun=true`, path === '/v1/transfers' ? transfer : '', method);
      expect(body, path).toMatchObject({ status: 400, reason: 'invalid_params', field: 'dryRun' });
    }
    expect(await treasury.nextNonce()).toBe(0);
  });

  test.each([
    'transactions?recipient',
    'transactions?token',
    'transactions?account',
    'balances?token',
    'statement?token',
  ])('%s refuses an address with a wrong checksum', async (query) => {
    const { body } = await call(`/v1/${query}=0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAee`);
    expect(body).toMatchObject({ status: 400, field: query.split('?')[1], title: expect.stringContaining('checksum') });
  });

  test('a list refuses a repeated filter and an unknown cursor, and its last page has no next', async () => {
    for (const list of ['transactions', 'approvals']) {
      expect((await call(`/v1/${list}?state=signed&state=signed`)).body).toMatchObject({ status: 400, field: 'state' });
      expect((await call(`/v1/${list}?before=${randomUUID()}`)).body).toMatchObject({ status: 400, field: 'before' });
    }
    const [older, newer] = [
      await call('/v1/transfers', transfer),
      await call('/v1/transfers', { ...transfer, amount: '2' }),
    ].map(({ body }) => body.id);
    expect((await call('/v1/transactions?limit=1')).body).toMatchObject({ transactions: [{ id: newer }], next: newer });
    expect((await call(`/v1/transactions?limit=1&before=${newer}`)).body).toEqual({
      transactions: [expect.objectContaining({ id: older })],
    });
  });

  test.each([
    ...['paula ', ' paula', 'paula\n', 'pau\u200dla', 'paula\u3164', 'paula\u00a0m', 'paula  m'].map(
      (name) => [name, 400] as const,
    ),
    ...['Paula Müller', 'علی\u200cرضا', 'auth0|1'].map((name) => [name, 201] as const),
  ])('an invitation for %j gets %i', async (subject, status) => {
    expect((await call('/v1/users', { issuer: 'https://login.example', subject })).status).toBe(status);
  });

  test('advice fits the request', async () => {
    expect((await call('/v1/transfers', '{')).body).toMatchObject({
      reason: 'parse_error',
      action: expect.not.stringContaining('RPC'),
    });
    const { body } = await call('/v1/transfers', { ...transfer, amount: '0.001', amountUnits: 'token', dryRun: true });
    expect(body.warnings).toEqual([{ reason: 'dust', message: expect.not.stringContaining('--units') }]);
  });

  test('no value of a parameter or field gives a server error', async () => {
    const failures: string[] = [];
    const send = async (path: string, body?: object, method?: string) => {
      if ((await call(path, body, method)).status >= 500) failures.push(`${path} ${JSON.stringify(body)}`);
    };
    const reports = ['nodes', 'rates', 'contracts', 'connections', 'consensus'].map((name) => ({
      method: 'GET',
      path: `/v1/ledger/${name}`,
      query: ['since', 'until'],
    }));
    const bodies = {
      '/v1/transfers': { ...transfer, reference: undefined, account: undefined },
      '/v1/users': { issuer: 'https://login.example', subject: 'paula', name: undefined, seconds: 60 },
      '/v1/statement/acknowledge': { block: 1, logIndex: undefined, account: undefined, reason: 'none' },
      '/v1/ledger/rescans': { from: 0, to: 0 },
      '/v1/accounts/default/unfreeze': { reason: 'none' },
    };
    for (const value of EXTREMES) {
      for (const { method, path, query } of [...operations, ...reports])
        await Promise.all(
          query.map((name) => send(`${path}?${new URLSearchParams({ [name]: String(value) })}`, undefined, method)),
        );
      for (const [path, body] of Object.entries(bodies))
        for (const field of Object.keys(body)) await send(path, { ...body, [field]: value });
    }
    expect(failures).toEqual([]);
  });
});
