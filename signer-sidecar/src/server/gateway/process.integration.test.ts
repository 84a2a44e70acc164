import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  bootstrapAndOpenSession,
  makeIssuer,
  post,
  provider,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  tokenSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { makeTestToken, type TestToken } from '../../../test/token/softhsm-fixture.ts';

const main = fileURLToPath(new URL('../../main.ts', import.meta.url));

/** Proxy for a node that never responds to eth_sendRawTransaction while `holding` is set. */
class HoldingNode {
  readonly server: Server;
  readonly rawTransactions: string[] = [];
  holding = true;

  constructor(target: string) {
    this.server = createServer(async (request, response) => {
      const body = (await buffer(request)).toString();
      for (const [, raw] of body.matchAll(/"eth_sendRawTransaction","params":\["(0x[0-9a-f]+)"/g))
        this.rawTransactions.push(raw!);
      if (this.holding && body.includes('eth_sendRawTransaction')) return;
      const upstreamResponse = await fetch(target, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body,
      });
      response.writeHead(200, { 'content-type': 'application/json' }).end(await upstreamResponse.text());
    });
  }
}

describe.skipIf(postgresBinaries() === undefined)('gateway process', () => {
  let pki: TestPki;
  let postgres: TestPostgres;
  let chain: TestChain;
  let token: TestToken;
  let node: HoldingNode;
  let bearer: string;
  let session: string | undefined;
  let configFile: string;
  let port: number;
  let probes: number;
  let child: ChildProcess | undefined;
  let output = '';

  beforeAll(async () => {
    let issuer: Awaited<ReturnType<typeof makeIssuer>>;
    [pki, postgres, chain, token, issuer] = await Promise.all([
      TestPki.create(),
      TestPostgres.start({ migrated: true }),
      TestChain.start('istanbul'),
      makeTestToken(),
      makeIssuer(),
    ]);
    bearer = await issuer.token('alice', 'rpc://eth_* signer:admin');
    node = new HoldingNode(chain.url);
    node.server.listen(0, '127.0.0.1');
    await once(node.server, 'listening');
    [port, probes] = [await freePort(), await freePort()];
    const host = '127.0.0.1';
    const http = `http://${host}:${(node.server.address() as { port: number }).port}`;
    const config = testConfig(pki, {
      issuers: issuer.config,
      listen: { door: { host, port }, ops: { host, port: 0 }, probes: { host, port: probes } },
      upstream: { http },
      logging: { level: 'debug' },
      signer: tokenSigner(token, { database: postgres.config }),
    });
    configFile = pki.file('door.json');
    writeFileSync(configFile, JSON.stringify(config));
  });

  afterAll(async () => {
    child?.kill('SIGKILL');
    node.server.closeAllConnections();
    node.server.close();
    await Promise.all([chain.stop(), postgres.stop()]);
    pki.remove();
    rmSync(token.directory, { recursive: true, force: true });
  });

  async function run(): Promise<void> {
    child = spawn(process.execPath, [main, 'door', '--config', configFile], { stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (chunk) => (output += chunk));
    const fields = { from: token.record.keys[0]!.address, to: `0x${'33'.repeat(20)}`, nonce: '0x0', gas: '0x5208' };
    session ??= await bootstrapAndOpenSession(port, pki, bearer, readFileSync(token.pinFile, 'utf8').trim());
    await until(
      async () => {
        const reply = await send('eth_signTransaction', fields).catch(() => undefined);
        return reply?.body.result !== undefined;
      },
      undefined,
      60_000,
    );
  }

  const send = (method: string, fields: object) =>
    post(port, pki, rpc(method, [fields]), { token: bearer, headers: { 'quorum-session': session! } });

  test('resends a transaction after a kill between storing and sending, and mines it once', async () => {
    await run();
    const fields = { from: token.record.keys[0]!.address, to: `0x${'33'.repeat(20)}` };
    const lost = send('eth_sendTransaction', fields).catch(({ code }) => code);
    await until(() => node.rawTransactions.length > 0);
    child!.kill('SIGKILL');
    await once(child!, 'exit');
    expect(await lost).toBe('ECONNRESET');
    expect(await chain.rpc('eth_getTransactionCount', [fields.from, 'pending'])).toBe('0x0');
    node.holding = false;
    await run();
    await until(async () => (await chain.rpc('eth_getTransactionCount', [fields.from, 'latest'])) === '0x1');
    expect(new Set(node.rawTransactions).size).toBe(1);
    const user = provider(port, pki, bearer, session);
    const response = await (await user.getSigner()).sendTransaction({ to: fields.to });
    expect((await response.wait())?.status).toBe(1);
    expect(response.nonce).toBe(1);
    user.destroy();
  });

  test('serves bare probe statuses, exits with 0 on SIGTERM, and leaks no secret in output or arguments', async () => {
    for (const [path, status] of [
      ['/livez', 200],
      ['/readyz', 200],
      ['/livez/geth', 200],
      ['/metrics', 404],
    ] as const) {
      const response = await fetch(`http://127.0.0.1:${probes}${path}`);
      expect(response.status).toBe(status);
      expect(await response.text()).toBe('');
    }
    const pin = readFileSync(token.pinFile, 'utf8').trim();
    const procFiles = [`/proc/${child!.pid}/cmdline`, `/proc/${child!.pid}/environ`].map((file) =>
      readFileSync(file, 'utf8'),
    );
    for (const text of procFiles) expect(text).not.toBe('');
    child!.kill('SIGTERM');
    const [code] = (await once(child!, 'close')) as [number]; // `close` fires after all output has been read.
    expect(code).toBe(0);
    expect(output).toContain('"stopped"');
    for (const text of [output, ...procFiles]) {
      expect(text).not.toContain(pin);
      expect(text).not.toContain(bearer);
      expect(text).not.toContain(session);
    }
  });

  test('exits with 1 and a reason for invalid arguments or configuration', async () => {
    for (const [args, message] of [
      [['door', '--config', '/nowhere/door.json'], '/nowhere/door.json: ENOENT'],
      [['door'], /--config FILE .*missing/],
      [['window', '--config', 'x'], 'subcommand window'],
    ] as const) {
      const bad = spawn(process.execPath, [main, ...args], { stdio: ['ignore', 'ignore', 'pipe'] });
      let stderr = '';
      bad.stderr.on('data', (chunk) => (stderr += chunk));
      const [code] = (await once(bad, 'close')) as [number];
      expect(code).toBe(1);
      expect(stderr).toMatch(message);
    }
  });
});
