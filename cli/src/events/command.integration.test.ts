import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { Webhook } from 'standardwebhooks';
import { expect, onTestFinished, test } from 'vitest';
import { runPlugin, startPlugin } from '../../test/plugin.ts';
import { reply } from '../../test/proxy/stand-in-gateway.ts';
import { standInAccess } from '../../test/stand-in-access.ts';
import { openCursorFile } from './cursor-file.ts';
import { openWebhook, webhookUrl } from './webhook.ts';

type Handler = (response: ServerResponse) => void;

const newSecret = (): string => `whsec_${randomBytes(32).toString('base64')}`;
const SECRET = newSecret();

const event = (number: number): SignerEvent => ({
  ...{ id: `evt_${number}`, cursor: `c${number}`, type: 'funds.received', timestamp: '2026-01-05T10:00:00.000Z' },
  data: {
    account: 'default',
    address: '0xaa',
    direction: 'credit',
    counterparty: '0xbb',
    amount: '5',
    reference: '€\u202e',
  },
});
const page =
  (numbers: number[], next = `c${numbers.at(-1)}`, more = false): Handler =>
  (response) =>
    reply(response, 200, { events: numbers.map(event), next, more });
const problem =
  (code: number, reason: string): Handler =>
  (response) =>
    reply(response, code, { type: `urn:quorum-operator:problem:${reason}`, title: 'refused', reason });
const status =
  (code: number, headers = {}): Handler =>
  (response) =>
    response.writeHead(code, headers).end();
const silence: Handler = () => {};
const resumeOption = (stderr: string): string => /--resume=\S+/.exec(stderr)![0];

/** The receiver accepts every request after `responses` are used up. */
async function setUp(pages: Handler[] = [], responses: Handler[] = []) {
  const { gateway, file, access } = await standInAccess();
  gateway.next.push(...pages);
  const received: { headers: Record<string, string>; body: string; path?: string; at: number }[] = [];
  const server = createServer(async (request, response) => {
    const headers = request.headers as Record<string, string>;
    received.push({ headers, body: await text(request), path: request.url, at: performance.now() });
    (responses.shift() ?? status(204))(response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://erp:hidden@127.0.0.1:${(server.address() as AddressInfo).port}/hidden?key=hidden`;
  const print = ['events', ...access, '--cursor-file', file('cursor')];
  return {
    ...{ file, url, received, print },
    deliver: [...print, '--webhook', url, '--webhook-secret-file', file('secret', `${SECRET}\n`)],
    ids: () => received.map(({ headers }) => headers['webhook-id']),
    afters: () => gateway.requests.map(({ target }) => /after=(\w+)/.exec(target)?.[1]),
    cursor: () => JSON.parse(readFileSync(file('cursor'), 'utf8')).cursor,
  };
}

test('prints all pages, and the next run prefers the saved cursor to --after', async () => {
  const { print, afters } = await setUp([page([1], 'c1', true), page([], 'c7'), page([8])]);
  expect((await runPlugin([...print, '--after', 'c0'])).stdout).toBe(
    '2026-01-05T10:00:00.000Z  funds.received          default  5 wei  from 0xbb  reference "€\\u202e"\n',
  );
  expect(JSON.parse((await runPlugin([...print, '--after', 'now', '-o', 'json'])).stdout)).toEqual(event(8));
  expect(afters()).toEqual(['c0', 'c1', 'c7']);
});

test('does not pass events that a closed pipe did not take', async () => {
  const { print, cursor } = await setUp([page([1])]);
  const plugin = startPlugin(print);
  plugin.child.stdout.destroy();
  await plugin.code;
  expect(cursor()).toBeUndefined();
});

test('retries in order under one id, obeys Retry-After, follows no redirect and logs no secret', async () => {
  const responses = [status(429, { 'retry-after': '2' }), status(200), status(307, { location: '/other' })];
  const { deliver, received, ids, cursor } = await setUp([page([1, 2])], responses);
  const { code, stdout, stderr } = await runPlugin(deliver);
  expect([code, cursor(), ...ids()]).toEqual([0, 'c2', 'evt_1', 'evt_1', 'evt_2', 'evt_2']);
  expect(received.map(({ body, headers }) => new Webhook(SECRET).verify(body, headers))).toEqual(
    [1, 1, 2, 2].map(event),
  );
  expect(received[1]!.at - received[0]!.at).toBeGreaterThan(1_990);
  expect(received[1]!.headers['webhook-timestamp']).not.toBe(received[0]!.headers['webhook-timestamp']);
  expect(received[3]).toMatchObject({
    path: '/hidden?key=hidden',
    headers: { authorization: `Basic ${btoa('erp:hidden')}` },
  });
  expect(stdout + stderr).not.toMatch(/hidden|whsec_|0xbb/);
});

test('follows across a lost connection and a refused token, and SIGTERM ends a long poll', async () => {
  const expire = problem(401, 'invalid_token');
  const rotate: Handler = (response) => {
    file('token', 'd.e.f');
    response.destroy();
  };
  const needsNewToken: Handler = (response) =>
    page(response.req.headers.authorization === 'Bearer d.e.f' ? [2] : [])(response);
  const { deliver, file, ids, afters } = await setUp([
    page([], 'c0'),
    expire,
    page([1]),
    rotate,
    needsNewToken,
    silence,
  ]);
  const plugin = startPlugin([...deliver, '--follow', '--after', 'now']);
  await until(() => afters().length === 6);
  plugin.child.kill();
  expect([await plugin.code, ...ids()]).toEqual([0, 'evt_1', 'evt_2']);
  expect(afters()).toEqual(['now', 'c0', 'c0', 'c1', 'c1', 'c2']);
});

test.each([
  ['SIGTERM', 'c2'],
  ['SIGKILL', 'c1'],
] as const)('%s during the second delivery leaves the cursor at %s', async (signal, expected) => {
  const interrupt: Handler = (response) => {
    plugin.child.kill(signal);
    setTimeout(status(204), 300, response);
  };
  const { deliver, ids, cursor } = await setUp([page([1, 2, 3])], [status(204), interrupt]);
  const plugin = startPlugin([...deliver, '--follow']);
  await plugin.code;
  expect([cursor(), ...ids()]).toEqual([expected, 'evt_1', 'evt_2']);
});

test('410 from the receiver disables deliveries across restarts, until --resume', async () => {
  const { deliver, ids, afters } = await setUp([page([1, 2]), page([2])], [status(204), status(410)]);
  const stopped = await runPlugin(deliver);
  expect(stopped.code).toBe(4);
  expect(await runPlugin([...deliver, '--resume='])).toMatchObject({ code: 4, stderr: stopped.stderr });
  expect((await runPlugin([...deliver, resumeOption(stopped.stderr)])).code).toBe(0);
  expect([...ids(), ...afters()]).toEqual(['evt_1', 'evt_2', 'evt_2', undefined, 'c1']);
});

test('a refused cursor stops the command, and --resume continues from the oldest event only once', async () => {
  const lost = problem(410, 'cursor_lost');
  const { deliver, afters } = await setUp([page([], 'c1'), lost, lost, page([5]), problem(410, 'cursor_expired')]);
  const args = [...deliver, '--follow', '--after', 'now'];
  const first = await runPlugin(args);
  const second = await runPlugin([...args, resumeOption(first.stderr)]);
  expect([first.code, second.code, resumeOption(second.stderr)]).toEqual([3, 3, '--resume=c5']);
  expect(afters()).toEqual(['now', 'c1', 'c1', undefined, 'c5']);
});

test('signs with every secret that the file has now, and gives up on a silent receiver', async () => {
  const { url, file, received } = await setUp([], [status(204), silence]);
  const [patient, impatient] = await Promise.all(
    [20_000, 200].map((ms) => openWebhook(new URL(url), file('secret'), ms)),
  );
  const secrets = [newSecret(), SECRET];
  file('secret', secrets.join('\r\n'));
  await patient!(event(1));
  for (const secret of secrets)
    expect(new Webhook(secret).verify(received[0]!.body, received[0]!.headers)).toEqual(event(1));
  expect(await impatient!(event(2))).toEqual({ kind: 'failed', problem: 'no response in 0.2 s' });
});

test('sends nothing to a receiver with an untrusted certificate', async () => {
  const { gateway: receiver, file } = await standInAccess();
  const deliver = await openWebhook(new URL(receiver.url), file('secret', SECRET));
  expect(await deliver(event(1))).toEqual({ kind: 'failed', problem: expect.stringContaining('certificate') });
});

test('refuses unusable cursor files, weak secrets and plain HTTP', async () => {
  const { url, file } = await setUp();
  await expect(openCursorFile(file('missing/cursor'))).rejects.toThrow('ENOENT');
  await expect(openCursorFile(file('token'))).rejects.toThrow('not a cursor file');
  await expect(openCursorFile(file('.'))).rejects.toThrow('not a regular file');
  for (const secret of ['', 'whsec_c2hvcnQ=', SECRET.slice(6)])
    await expect(openWebhook(new URL(url), file('secret', secret))).rejects.toThrow('expected whsec_');
  await expect(openWebhook(new URL(url), SECRET)).rejects.toThrow('--webhook-secret-file: ENOENT.');
  expect(() => webhookUrl('http://127.0.0.1.example', false)).toThrow('unencrypted');
  expect(webhookUrl('http://erp.example', true).host).toBe('erp.example');
});
