import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '@quorum-operator/common/test/until.ts';
import { badToken, rateLimited, wrongHttp } from '@quorum-operator/signer-sidecar/base/errors.ts';
import { rpc, TestPki } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { ProxyProcess, sendRequest, TestSocket, unsignedToken } from '../../test/proxy/clients.ts';
import { refuse, reply, startStandInGateway } from '../../test/proxy/stand-in-gateway.ts';
import { runTokenCommand } from '../login/token-command.ts';
import { fileTokens } from '../login/token-file.ts';
import { MAX_REQUEST_BYTES } from './body.ts';
import { proxy as command } from './command.ts';
import { readOrCreateSecret } from './files.ts';
import { type ProxyOptions, startProxy } from './start.ts';

const pki = await TestPki.create();
const folder = mkdtempSync(join(tmpdir(), 'quorum-proxy-'));
const LASTING = unsignedToken(9e9);
const SEND = rpc('eth_sendTransaction', [{}]);
const ENDED = { code: -32001, message: 'not open', data: { reason: 'session_invalid' } };

afterAll(() => {
  pki.remove();
  rmSync(folder, { recursive: true, force: true });
});

async function started(options: Partial<ProxyOptions> = {}) {
  const gateway = await startStandInGateway(pki);
  onTestFinished(gateway.close);
  const proxy = await startProxy({ gateway, token: async () => LASTING, password: 'words', ...options });
  onTestFinished(proxy.close);
  gateway.requests.length = 0;
  return { gateway, ...proxy };
}

function file(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

test('refuses a wrong secret, Host or Origin over HTTP, REST and WebSocket without contacting the gateway', async () => {
  const { gateway, url } = await started();
  const attempts: [string, Record<string, string>][] = [
    [`${url}x`, {}],
    [url, { host: `other.example:${new URL(url).port}` }],
    [url, { origin: 'https://other.example' }],
  ];
  for (const [target, headers] of attempts) {
    for (const path of ['', '/v1/transfers']) {
      const received = await sendRequest(target + path, SEND, { headers });
      expect([received.status, received.json.error.code]).toEqual([403, -32001]);
      expect(JSON.stringify(received)).not.toContain(new URL(url).pathname.slice(1));
    }
    await expect(TestSocket.open(target.replace('http', 'ws'), headers)).rejects.toThrow('403');
  }
  expect(gateway.requests).toEqual([]);
});

test('an allowed origin passes the preflight and can read the response', async () => {
  const headers = { origin: 'http://localhost:3000' };
  const { url } = await started({ origins: [headers.origin] });
  for (const received of [
    await sendRequest(url, '', { method: 'OPTIONS', headers }),
    await sendRequest(url, SEND, { headers }),
  ]) {
    expect([received.status < 300, received.headers['access-control-allow-origin']]).toEqual([true, headers.origin]);
  }
});

test('refuses an oversized body with or without Content-Length', async () => {
  const { gateway, url, wsUrl } = await started();
  const large = ' '.repeat(MAX_REQUEST_BYTES + 1);
  const announced = await sendRequest(url, '', { headers: { 'content-length': `${large.length}` } });
  const chunked = await sendRequest(url, large, {
    headers: { 'transfer-encoding': 'chunked', connection: 'keep-alive' },
  });
  const client = await TestSocket.open(wsUrl);
  client.socket.send(large);
  expect([announced.status, chunked.status, await client.closed, gateway.requests]).toEqual([413, 413, 1009, []]);
});

test('does not resend a request whose response is lost, and warns that it may have been executed', async () => {
  const { gateway, url, wsUrl } = await started();
  gateway.next.push(...[0, 1].map(() => (response: { destroy(): void }) => response.destroy()));
  const body = '{"jsonrpc":"2.0","id":18446744073709551615,"method":"eth_sendTransaction","params":[1e400]}';
  expect((await sendRequest(url, body)).text).toMatch(/"id":18446744073709551615,"error".*may have been executed/);
  const { error } = await (await TestSocket.open(wsUrl)).call('eth_sendTransaction');
  expect(error.message).toContain('may have been executed');
  expect(gateway.requests.map((request) => request.body)).toEqual([body, expect.any(String)]);
});

test('resends only the calls of a batch that were refused for an invalid session', async () => {
  const { gateway, url } = await started();
  const [first, second] = [1, 2].map((id) => ({ ...SEND, id }));
  gateway.next.push(
    (response) =>
      reply(response, 200, [
        { id: 1, result: 'first' },
        { id: 2, error: ENDED },
      ]),
    (response) => reply(response, 201, { secret: 'new', expiresAt: new Date(9e12) }),
    (response) => reply(response, 200, [{ id: 2, result: 'second' }]),
  );
  expect((await sendRequest(url, [first, second])).json).toMatchObject([{ result: 'first' }, { result: 'second' }]);
  expect(gateway.requests.at(-1)).toEqual({ target: 'POST /geth', session: 'new', body: JSON.stringify([second]) });
});

test('replaces a session before it expires, and closes both sessions on exit', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const { gateway, url, close } = await started();
  for (const seconds of [839, 2]) {
    vi.setSystemTime(Date.now() + seconds * 1000);
    await sendRequest(url, SEND);
  }
  await close();
  const sessionsAt = (expectedTarget: string) =>
    gateway.requests.filter(({ target }) => target === expectedTarget).map(({ session }) => session);
  expect(sessionsAt('POST /geth')).toEqual(['session-1', 'session-2']);
  expect(sessionsAt('DELETE /v1/sessions/current').sort()).toEqual(['session-1', 'session-2']);
});

test('closes the session on exit even if that needs a new token from the command', async () => {
  const gateway = await startStandInGateway(pki);
  onTestFinished(gateway.close);
  const proxy = new ProxyProcess([
    ...['--url', gateway.url, '--ca-file', pki.file('organization-ca.crt'), '--port', '0'],
    ...['--token-command', `sh -c 'echo ${unsignedToken(1)}$$'`, '--password-file', file('password', 'words')],
  ]);
  onTestFinished(async () => void (await proxy.stop('SIGKILL')));
  await proxy.url;
  gateway.next.push((response) => refuse(response, badToken('it has expired', 'Get another.')));
  expect(await proxy.stop('SIGHUP')).toBe(0);
  const ending = { target: 'DELETE /v1/sessions/current', session: 'session-1' };
  expect(gateway.requests.slice(-2)).toMatchObject([ending, ending]);
}, 120_000);

test('tries a rejected password only once', async () => {
  const { gateway, url } = await started();
  const ended = (response: Parameters<typeof reply>[0]) => reply(response, 200, { id: 1, error: ENDED });
  gateway.next.push(
    ended,
    (response) =>
      reply(response, 401, {
        type: 'urn:quorum-operator:problem:wrong_password',
        reason: 'wrong_password',
        action: 'Check.',
      }),
    ended,
  );
  for (const _ of [1, 2]) expect((await sendRequest(url, SEND)).json.error.message).toMatch(/password.*changed/);
  expect(gateway.requests.filter(({ target }) => target === 'POST /v1/sessions')).toHaveLength(1);
});

test('--read-only forwards nothing that sends, signs or changes', async () => {
  const { gateway, url } = await started({ readOnly: true });
  for (const method of ['eth_sendRawTransaction', 'eth_signTypedData_v4', 'door_storePayload']) {
    expect((await sendRequest(url, rpc(method))).json.error.message).toContain('read-only');
  }
  expect([(await sendRequest(`${url}/v1/users/1`, '', { method: 'DELETE' })).status, gateway.requests]).toEqual([
    403,
    [],
  ]);
  expect((await sendRequest(url, rpc('eth_call'))).json.result).toBe('ok');
});

test('does not start if the gateway lacks the JSON-RPC path', async () => {
  const gateway = await startStandInGateway(pki);
  onTestFinished(gateway.close);
  gateway.next.push((response) => refuse(response, wrongHttp(404)));
  await expect(startProxy({ gateway, token: async () => LASTING })).rejects.toMatchObject({ status: 404 });
  expect(gateway.requests.map(({ target }) => target)).toEqual(['POST /geth']);
});

test("passes on the gateway's rate limit with the call's id", async () => {
  const { gateway, url } = await started();
  gateway.next.push((response) => refuse(response, rateLimited(3, 'subject')));
  expect(await sendRequest(url, rpc('eth_call', [], 5))).toMatchObject({ status: 429, json: { id: 5 } });
});

test('a subscription moves before its token expires, keeps its id, and gets each event once', async () => {
  let token = unsignedToken(1);
  const { gateway, wsUrl } = await started({ token: async () => token });
  const client = await TestSocket.open(wsUrl);
  const { result: id } = await client.call('eth_subscribe', ['newHeads']);
  const emit = (at: number, result: string): void =>
    gateway.sockets[at]!.send(
      JSON.stringify({ method: 'eth_subscription', params: { subscription: `id-${at}`, result } }),
    );
  emit(0, 'a');
  token = LASTING;
  await until(() => gateway.requests.filter(({ body }) => body.includes('eth_subscribe')).length === 2);
  for (const event of ['a', 'b']) emit(1, event);
  await until(() => client.events(id).includes('b'));
  for (const event of ['b', 'c']) emit(0, event);
  await until(() => client.events(id).includes('c'));
  expect(client.events(id)).toEqual(['a', 'b', 'c']);
  await client.call('eth_unsubscribe', [id]);
  expect(JSON.parse(gateway.requests.at(-1)!.body).params).toEqual(['id-1']);
});

test('a client that may have missed events is disconnected', async () => {
  const { gateway, wsUrl } = await started();
  const client = await TestSocket.open(wsUrl);
  await client.call('eth_subscribe', ['newHeads']);
  gateway.sockets[0]!.terminate();
  expect(await client.closed).toBe(1013);
});

test('a subscriber to pending transactions is disconnected if its token was renewed too late', async () => {
  const { gateway, wsUrl } = await started();
  const client = await TestSocket.open(wsUrl);
  await client.call('eth_subscribe', ['newPendingTransactions']);
  gateway.sockets[0]!.close(1008, 'the token was revoked');
  expect(await client.closed).toBe(1013);
});

test('fails on a port in use unless a free port is allowed', async () => {
  const port = Number(new URL((await started()).url).port);
  await expect(started({ port })).rejects.toThrow('--port');
  expect(new URL((await started({ port, orFreePort: true })).url).port).not.toBe(`${port}`);
});

test('reads a UTF-16 token file, and keeps the last token while the file is empty', async () => {
  const token = fileTokens(file('token', ''));
  await expect(token()).rejects.toThrow('no JWT');
  file('token', Buffer.from(`\uFEFF${LASTING}\r\n`, 'utf16le'));
  expect(await token()).toBe(LASTING);
  file('token', '');
  expect(await token()).toBe(LASTING);
});

test('a token command gets its arguments as they are, and its output stays out of errors', async () => {
  const run = (...words: [string, ...string[]]) => runTokenCommand(words, new AbortController().signal);
  expect(await run('printf', '{"status":{"token":"%s"},"x":"$(false); `false`"}\\r\\n', LASTING)).toBe(LASTING);
  await expect(run('echo', 'hunter2')).rejects.toThrow(/^--token-command: echo (?!.*hunter2).*JWT/);
  await expect(run('false')).rejects.toThrow(/--token-command: false .*\b1\./);
  await expect(run('yes')).rejects.toThrow(/--token-command: yes .*1 MiB/);
  await expect(run(join(folder, 'absent'))).rejects.toThrow('ENOENT');
});

test('a secret file gives the same secret at each start', async () => {
  const secret = await readOrCreateSecret(join(folder, 'secret'));
  expect(await readOrCreateSecret(join(folder, 'secret'))).toBe(secret);
  expect(await readOrCreateSecret(file('saved', `\uFEFF${secret}\r\n`))).toBe(secret);
});

test.each([
  [[], /--token-file.*--token-command.*--oidc-issuer/],
  [['--token-file', 'a', '--token-command', 'b'], /--token-file.*--token-command.*--oidc-issuer/],
  [['--oidc-client-id', 'a'], /--oidc-issuer .*--oidc-client-id/],
  [['--oidc-client-id', 'a', '--oidc-issuer', 'login'], 'https:// URL'],
  [['--port', '65536'], '--port 65536'],
  [['--read-only', '--password-file', 'a'], /--password-file.*--session-file.*--read-only/],
  [['--secret-file', file('short', 'short')], '32 to 200'],
  [['--url-file', file('notes', 'my notes')], /--url-file \S+notes/],
  [['--token-file', 'eyJhbGc.eyJzdWI.c2ln'], /--token-file (?!.*eyJ).*not the token/],
])('wrong options are refused before any request (case %#)', async (args, problem) => {
  const gateway = await startStandInGateway(pki);
  onTestFinished(gateway.close);
  const route = ['--url', gateway.url, '--ca-file', pki.file('organization-ca.crt')];
  await expect(command([...route, ...args])).rejects.toThrow(problem);
  expect([gateway.requests, readFileSync(join(folder, 'notes'), 'utf8')]).toEqual([[], 'my notes']);
});
