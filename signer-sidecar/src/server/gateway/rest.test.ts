import { expect, test } from 'vitest';
import { z } from 'zod';
import { invalidParams, RpcError } from '../../base/errors.ts';
import { route } from '../../base/rest-route.ts';
import { Scopes } from '../../base/scopes.ts';
import { checkScope, parseRestBody, problem, RestRouter } from './rest.ts';

const respond = async () => ({ status: 200 });
const get = route({ method: 'GET', path: '/v1/things/{id}', scope: 'rpc://eth_call', summary: '', handle: respond });
const post = route({
  method: 'POST',
  quorum: 'notNeeded',
  path: '/v1/things',
  scope: 'signer:admin',
  summary: '',
  body: z.strictObject({ password: z.string().max(3), count: z.int() }),
  handle: respond,
});
const router = new RestRouter([get, post]);

const thrown = (work: () => unknown): RpcError => {
  try {
    work();
  } catch (error) {
    if (error instanceof RpcError) return error;
  }
  throw new Error('nothing was thrown');
};

test('matches a route by method and path, and extracts path parameters', () => {
  expect(router.match('GET', '/v1/things/a-1')).toEqual({ route: get, params: { id: 'a-1' } });
  expect(thrown(() => router.match('DELETE', '/v1/things/a-1'))).toMatchObject({
    httpStatus: 405,
    data: { allow: 'GET' },
  });
  for (const path of ['/v1', '/v1/things/', '/v1/things/a/b', '/v1/things/%2e', '/v2/things/a']) {
    expect(thrown(() => router.match('GET', path)).httpStatus).toBe(404);
  }
});

test('matches JSON-RPC scopes with wildcards, and other scopes only exactly', () => {
  const caller = (...scopes: string[]) => ({ identity: { scopes: new Scopes(scopes) } as never });
  expect(checkScope(get, caller('rpc://eth_*'), '/')).toEqual(['scope rpc://eth_*']);
  expect(checkScope(post, caller('signer:admin'), '/')).toEqual(['scope signer:admin']);
  for (const scope of ['rpc://*_*', 'signer:*', 'signer:administrator']) {
    expect(thrown(() => checkScope(post, caller(scope), '/')).data.scope).toBe('signer:admin');
  }
});

test('names the invalid fields of a body without echoing their values', () => {
  const error = thrown(() => parseRestBody(post, '{"password":"correct horse","count":"1","more":1}'));
  expect(error.message).toContain('password');
  expect(error.message).toContain('count');
  expect(JSON.stringify([error.message, error.data])).not.toContain('correct horse');
  expect(parseRestBody(post, '{"password":"abc","count":1}')).toEqual({ password: 'abc', count: 1 });
  expect(parseRestBody(get, '')).toBeUndefined();
  expect(thrown(() => parseRestBody(get, '{}')).data.reason).toBe('invalid_params');
  expect(thrown(() => parseRestBody(post, '['.repeat(70))).data.reason).toBe('parse_error');
});

test('converts an RpcError to problem details with an HTTP status', () => {
  const { status, body } = problem(invalidParams('amount: must be positive', { action: 'Send more.' }));
  expect(status).toBe(400);
  expect(body).toMatchObject({ title: 'amount: must be positive', status: 400, reason: 'invalid_params' });
});
