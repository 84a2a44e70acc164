import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createSecureServer, type Http2Server, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { until } from '../../test/until.ts';
import { KubeClient, KubeConnectionError } from './client.ts';
import { CONFIGMAPS } from './resources.ts';
import { WatchSessions } from './watch-sessions.ts';

let folder: string;
let pair: { key: Buffer; cert: Buffer };

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'watch-sessions-'));
  const names = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=IP:127.0.0.1'];
  const files = ['-keyout', 'key', '-out', 'cert'];
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc'];
  execFileSync('openssl', ['req', '-x509', '-days', '2', ...key, ...names, ...files], { cwd: folder, stdio: 'ignore' });
  pair = { key: readFileSync(join(folder, 'key')), cert: readFileSync(join(folder, 'cert')) };
});

afterAll(() => rmSync(folder, { recursive: true }));

/** Starts a stand-in API server that accepts every watch and sends only what the test writes. */
async function server(maxConcurrentStreams = 250) {
  const sessions = new Set<ServerHttp2Session>();
  const streams: ServerHttp2Stream[] = [];
  const http: Http2Server = createSecureServer({ ...pair, settings: { maxConcurrentStreams } });
  http.on('session', (session) => {
    sessions.add(session);
    session.on('error', () => {});
    session.on('close', () => sessions.delete(session));
  });
  http.on('stream', (stream, headers) => {
    stream.on('error', () => {});
    streams.push(stream);
    stream.respond({
      ':status': headers[':path']?.includes('refused') ? 403 : 200,
      'content-type': 'application/json',
    });
    if (headers[':path']?.includes('refused')) stream.end('{"kind":"Status","reason":"Forbidden","message":"no"}');
  });
  await new Promise<void>((resolve) => http.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    for (const session of sessions) session.destroy();
    http.close();
  });
  return { access: accessTo(http.address() as AddressInfo), sessions, streams };
}

const accessTo = ({ port }: AddressInfo) => ({
  server: `https://127.0.0.1:${port}`,
  headers: {},
  tls: { ca: pair.cert },
});

function watches(access: ReturnType<typeof accessTo>): WatchSessions {
  const opened = new WatchSessions(access);
  onTestFinished(() => opened.destroy());
  return opened;
}

const never = new AbortController().signal;
const open = (sessions: WatchSessions, count: number) =>
  Promise.all(Array.from({ length: count }, () => sessions.open('/api', {}, never)));

describe('WatchSessions', () => {
  it('multiplexes at most 100 watches per connection', async () => {
    const { access, sessions } = await server();
    const opened = watches(access);
    const responses = await open(opened, 250);
    expect(responses.every((response) => response?.statusCode === 200)).toBe(true);
    expect([sessions.size, opened.connections]).toEqual([3, 3]);
  });

  it("respects the server's stream limit, and reuses the slots of closed watches", async () => {
    const { access, sessions, streams } = await server(4);
    const opened = watches(access);
    const responses = await open(opened, 8);
    expect(sessions.size).toBe(2);
    for (const response of responses.slice(0, 4)) response!.body.destroy();
    await until(async () => streams.filter(({ closed }) => closed).length === 4, 'the server has closed four streams');
    await open(opened, 4);
    expect(sessions.size).toBe(2);
  });

  it('opens a new connection after the old one closed or received GOAWAY', async () => {
    const { access, sessions } = await server();
    const opened = watches(access);
    const [first] = await open(opened, 1);
    const ended = new Promise((resolve) => first!.body.once('close', resolve));
    first!.body.on('error', () => {});
    for (const session of sessions) session.destroy();
    await ended;
    await open(opened, 1);
    for (const session of sessions) {
      session.goaway(0);
      // The ping reply shows that the client has processed the GOAWAY.
      await new Promise((resolve) => session.ping(resolve));
    }
    const [after] = await open(opened, 1);
    expect(after?.statusCode).toBe(200);
    // The old connection stays open for its existing watch.
    expect(sessions.size).toBe(2);
  });

  it('closes a watch when its signal aborts, even before the response', async () => {
    const { access, streams } = await server();
    const opened = watches(access);
    const stop = new AbortController();
    const response = await opened.open('/api', {}, stop.signal);
    response!.body.on('error', () => {});
    stop.abort();
    await until(() => streams[0]!.destroyed, 'the stream ends at the server');
    await expect(opened.open('/api', {}, AbortSignal.abort())).rejects.toMatchObject({ name: 'AbortError' });
    await open(opened, 1);
    expect(opened.connections).toBe(1);
  });

  it('returns undefined if the server does not support HTTP/2', async () => {
    const http = createHttpsServer(pair, (_, response) => response.end());
    await new Promise<void>((resolve) => http.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void http.close());
    expect(await watches(accessTo(http.address() as AddressInfo)).open('/api', {}, never)).toBeUndefined();
    const plain = { server: 'http://127.0.0.1:1', headers: {}, tls: { ca: pair.cert } };
    expect(await watches(plain).open('/api', {}, never)).toBeUndefined();
  });

  it('rejects a server with an untrusted certificate', async () => {
    const { access } = await server();
    await expect(watches({ ...access, tls: { ca: Buffer.from('') } }).open('/api', {}, never)).rejects.toMatchObject({
      code: 'DEPTH_ZERO_SELF_SIGNED_CERT',
    });
  });
});

describe('KubeClient over HTTP/2', () => {
  async function setup() {
    const { access, streams } = await server();
    const client = new KubeClient({ current: async () => access });
    onTestFinished(() => client.close());
    const watch = (namespace: string, idleMs?: number) =>
      client.watch(CONFIGMAPS, {
        namespace,
        resourceVersion: '1',
        timeoutSeconds: 60,
        ...(idleMs === undefined ? {} : { idleMs }),
      });
    return { streams, watch };
  }

  it('yields events that are split across chunks', async () => {
    const { streams, watch } = await setup();
    const events = watch('a');
    const next = events.next();
    await until(() => streams.length > 0, 'the watch arrives');
    const line = `${JSON.stringify({ type: 'ADDED', object: { metadata: { name: 'zoë' } } })}\n`;
    const bytes = Buffer.from(line + line);
    const cut = bytes.indexOf(0xc3) + 1;
    streams[0]!.write(bytes.subarray(0, cut));
    await new Promise((resolve) => setTimeout(resolve, 20));
    streams[0]!.write(bytes.subarray(cut));
    expect((await next).value).toMatchObject({ type: 'ADDED', object: { metadata: { name: 'zoë' } } });
    expect((await events.next()).value).toMatchObject({ type: 'ADDED' });
    streams[0]!.end();
    expect((await events.next()).done).toBe(true);
  });

  it('throws an error response, and closes an idle watch', async () => {
    const { streams, watch } = await setup();
    await expect(watch('refused').next()).rejects.toMatchObject({ code: 403, reason: 'Forbidden' });
    expect(await watch('quiet', 1_000).next()).toEqual({ done: true, value: undefined });
    await until(() => streams[1]!.closed, 'the server has closed the stream');
  });

  it.each([
    ['the session', (stream: ServerHttp2Stream) => stream.session!.destroy()],
    ['the connection', (stream: ServerHttp2Stream) => stream.session!.socket.destroy()],
  ])('ends a watch when %s is destroyed, and can open another', async (_, cut) => {
    const { streams, watch } = await setup();
    const next = watch('a').next();
    await until(() => streams.length > 0, 'the watch arrives');
    cut(streams[0]!);
    const ended = await next.catch((error: unknown) => error);
    expect(ended instanceof KubeConnectionError || (ended as IteratorResult<unknown>).done).toBe(true);
    await until(async () => {
      void watch('b')
        .next()
        .catch(() => {});
      return streams.length > 1;
    }, 'the next watch arrives');
  });
});
