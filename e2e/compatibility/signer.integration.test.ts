import { readFileSync, writeFileSync } from 'node:fs';
import type { TokenFile, TokenRecord } from '@quorum-operator/common/contracts/token-file.ts';
import { postgresClient } from '@quorum-operator/signer-sidecar/domain/backup/postgres.ts';
import { type RunningDoor, startDoor } from '@quorum-operator/signer-sidecar/programs/door.ts';
import {
  makeIssuer,
  OPERATOR_URI,
  post,
  type Reply,
  rpc,
  type Send,
  TestChain,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/door-fixture.ts';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { SOFTHSM_MODULE } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { hexlify, toUtf8Bytes, verifyMessage } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { cli, type Facts, metricsOf, missing, released, sidecar, useStored } from './release-fixture.ts';

describe.skipIf(postgresBinaries() === undefined)("a gateway on the release's Postgres database and tokens", () => {
  const { path, json } = useStored();
  let pki: TestPki;
  let postgres: TestPostgres;
  let chain: TestChain;
  let gateway: RunningDoor;
  let facts: Facts;
  let tokens: TokenFile;
  let address: string;
  let user: Send;
  let operator: Send;

  beforeAll(async () => {
    facts = json('test-only-facts.json');
    tokens = json('token.json');
    const [account, issuer] = [tokens.keys[0]!, await makeIssuer()];
    address = account.address.toLowerCase();
    [pki, postgres, chain] = await Promise.all([TestPki.create(), TestPostgres.start(), TestChain.start('istanbul')]);
    await chain.rpc('anvil_setNonce', [address, `0x${facts.transactions.length}`]);
    await execute(readFileSync(path('signer.sql'), 'utf8'));

    const hsm = ({ label, serial }: TokenRecord) => ({
      modulePath: SOFTHSM_MODULE,
      tokenLabel: label,
      tokenSerial: serial,
      softhsm: { archiveFile: path('token.tar.gz'), directory: path(label) },
    });
    const serviceHsm = { ...hsm(tokens.service), pinFile: path('test-only-service-pin') };
    const signer = {
      name: 'alpha-signer',
      accounts: [{ name: 'default', address: account.address, keyId: account.id }],
      hsm: hsm(tokens),
      service: { hsm: serviceHsm, keyId: tokens.service.keys[0]!.id },
      database: postgres.config,
      policiesFile: path('policies.json'),
    };
    const upstream = { http: chain.url, ws: chain.url.replace('http', 'ws'), metrics: chain.url };
    const config = testConfig(pki, { issuers: issuer.config, upstream, signer });
    gateway = await startDoor(config, pino({ level: 'silent' }));
    user = { token: await issuer.token(facts.user, 'rpc://eth_* rpc://personal_sign') };
    operator = { client: await pki.issue(pki.operator, OPERATOR_URI) };
  });

  afterAll(async () => {
    await gateway?.stop();
    await Promise.all([chain?.stop(), postgres?.stop()]);
    pki?.remove();
  });

  async function execute(sql: string): Promise<void> {
    const client = postgresClient(postgres.config);
    await client.connect();
    await client.query(sql).finally(() => client.end());
  }

  const verifyAudit = (file: string): Promise<string> =>
    cli('audit', 'verify', path(file), '--public-key', tokens.service.keys[0]!.publicKey);

  /** Repeats a request that the gateway refuses while its database or HSM is starting. */
  async function ask(body: object, send: Send): Promise<Reply> {
    let reply: Reply;
    const isRetryable = async (): Promise<boolean> => {
      reply = await post(gateway.ports.door, pki, body, { ...user, ...send });
      return (reply.body.error?.data ?? reply.body).retryable === true;
    };
    await expect.poll(isRetryable, { timeout: 60_000 }).toBe(false);
    return reply!;
  }

  const call = (method: string, params: unknown[], session = facts.session): Promise<Reply> =>
    ask(rpc(method, params), { headers: { 'quorum-session': session } });

  test('the released session sends a transaction from the same address, with the next nonce', async () => {
    const { body } = await call('eth_sendTransaction', [{ from: address, to: address }]);
    expect(body).toHaveProperty('result');
    const mined = { from: address, nonce: '0x3', blockNumber: expect.any(String) };
    await expect.poll(() => chain.rpc('eth_getTransactionByHash', [body.result])).toMatchObject(mined);
  });

  test('the released password opens a session that signs with the same address', async () => {
    const opened = await ask({ password: facts.password }, { path: '/v1/sessions' });
    expect(opened.status, opened.text).toBe(201);
    const { body } = await call('personal_sign', [hexlify(toUtf8Bytes('upgraded')), address], opened.body.secret);
    expect(verifyMessage('upgraded', body.result).toLowerCase()).toBe(address);
  });

  test("the user's released transactions are listed with their receipts", async () => {
    const { body } = await ask({}, { method: 'GET', path: '/v1/transactions' });
    const mined = facts.transactions.map((hash, nonce) => ({ hash, nonce, receipt: { status: 'success' } }));
    expect(body.transactions.reverse().slice(0, mined.length)).toMatchObject(mined);
  });

  test('the released sealed Tessera key opens', async () => {
    const { certificatePem, keyPem } = await pki.issue(
      pki.organization,
      'quorum-operator://demo/alpha/tessera/alpha-tessera',
    );
    writeFileSync(path('tls.crt'), certificatePem);
    writeFileSync(path('tls.key'), keyPem);
    const { name, publicKey } = json<{ name: string; publicKey: string }>('sealed-tessera-key.json');
    const doors = [`https://127.0.0.1:${gateway.ports.ops}`];
    const config = {
      node: { name: 'alpha-tessera', namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo' },
      tls: { certFile: path('tls.crt'), keyFile: path('tls.key'), organizationCaFile: pki.tls.organizationCaFile },
      directory: path('keys'),
      keys: [{ name, publicKey, source: 'hsmSealed', sealedFile: path('sealed-tessera-key.json'), doors }],
      patienceSeconds: 60,
    };
    writeFileSync(path('keys.json'), JSON.stringify(config));
    const { code, stderr } = await sidecar('tessera-keys', '--config', path('keys.json'));
    expect(code, stderr).toBe(0);
    expect(json(`keys/${name}.key`)).toEqual({ type: 'unlocked', data: { bytes: facts.tesseraPrivateKey } });
  });

  test("the audit log continues the release's chain", async () => {
    await call('personal_sign', ['0x01', address]);
    const request = { ...operator, method: 'GET', path: '/audit?limit=1000&tail=true' };
    const { text } = await post(gateway.ports.ops, pki, '', request);
    const before = readFileSync(path('audit.ndjson'), 'utf8').trim().split('\n');
    expect(text.split('\n')).toEqual(expect.arrayContaining(before.filter((line) => line.includes('"purpose"'))));
    expect(text).toContain('"kind":"message"');
    writeFileSync(path('continued.ndjson'), text);
    await verifyAudit('continued.ndjson');
  });

  test('the released backup restores, and its signer database loads', async () => {
    const identity = path('test-only-age-identity');
    await cli('restore', 'last', '--from', path('backups'), '-i', identity, '--to', path('restored'));
    // This path does not fit the 100-byte name field of a tar header.
    const secret = json<{ data: object }>(`restored/objects/Secret-${'long-'.repeat(16)}token.json`);
    expect(secret.data).toMatchObject({ 'token.tar.gz': readFileSync(path('token.tar.gz'), 'base64') });
    await verifyAudit('restored/audit/alpha-signer.ndjson');

    await execute('CREATE DATABASE restored');
    const dump = path('restored/databases/signer-alpha-signer.ndjson');
    writeFileSync(path('load.json'), JSON.stringify({ dump, database: { ...postgres.config, database: 'restored' } }));
    const { code, stdout, stderr } = await sidecar('load-database', '--config', path('load.json'));
    expect(code, stderr).toBe(0);
    expect(JSON.parse(stdout).rows).toMatchObject({ users: 2, sessions: 2, transactions: 3 });
  });

  test.each(released('route'))('the released routes exist: %s', async (name, paths) => {
    const [port, method] = name.split(' ') as [keyof RunningDoor['ports'], string];
    const exists = async (route: string): Promise<boolean> => {
      if (port === 'probes') return (await fetch(`http://127.0.0.1:${gateway.ports.probes}${route}`)).status !== 404;
      const request = { ...(port === 'ops' ? operator : user), method, path: route.replace(/\{\w+\}/, 'x') };
      const { status, body } = await post(gateway.ports[port], pki, '', request);
      // A route that exists may answer 404 for an unknown id, with a reason of its own.
      return ![404, 405].includes(status) || (body.reason ?? 'http') !== 'http';
    };
    expect(await exists('/v1/no-such-route')).toBe(false);
    for (const route of paths) expect(await exists(route), route).toBe(true);
  });

  test('the released metrics have their types and labels', () => {
    expect(missing('gateway-metric', metricsOf(gateway.metrics.registry))).toEqual([]);
  });
});
