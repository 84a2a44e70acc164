import { expect, test } from 'vitest';
import { checkEngineLogin, type Session } from './login.ts';

function check(stderr: string, loggedIn: boolean): Promise<boolean> {
  const session: Session = {
    engine: 'docker',
    registry: { prefix: 'r.example/q', host: 'r.example', plainHttp: false },
    run: async (_, [command]) => ({ code: command === 'login' && loggedIn ? 0 : 1, stdout: '', stderr }),
  };
  return checkEngineLogin(session, () => {});
}

test.each([
  ['manifest for r.example/q/operator:login-check not found: manifest unknown', true, true],
  ['manifest unknown', false, true],
  ['pull access denied for r.example/q/operator, repository does not exist', true, false],
])('pull error "%s" passes the login check (logged in: %s)', async (stderr, loggedIn, admitsMissing) => {
  expect(await check(stderr, loggedIn)).toBe(admitsMissing);
});

test.each([
  ['Head "https://r.example/v2/": no basic auth credentials', 'docker login r.example'],
  ['unauthorized: authentication required', 'docker login r.example'],
  ['x509: certificate signed by unknown authority', 'trust store'],
  ['http: server gave HTTP response to HTTPS client', /--plain-http.*insecure-registries/],
  ['dial tcp: lookup r.example: no such host', '--registry'],
])('pull error "%s" fails with advice', async (stderr, advice) => {
  await expect(check(stderr, false)).rejects.toThrow(advice);
});
