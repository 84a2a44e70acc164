/**
 * Promotes a streaming Postgres replica while two gateway processes sign for one SoftHSM account under load. They log
 * in with a password, and a TCP relay stands in for the database's host name. Results are checked against the blocks,
 * not the database.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import {
  makeIssuer,
  OPERATOR_URI,
  post,
  rpc,
  TestChain,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { type TestUser, TestUsers } from '@quorum-operator/signer-sidecar/test/gateway/users-fixture.ts';
import { TestEndpoint } from '@quorum-operator/signer-sidecar/test/store/endpoint-fixture.ts';
import { hasPgBouncer, startPgBouncer } from '@quorum-operator/signer-sidecar/test/store/pgbouncer-fixture.ts';
import {
  migrateDatabase,
  postgresBinaries,
  TestPostgres,
} from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { makeTestToken, type TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { JsonRpcProvider, toBeHex, toQuantity } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const main = fileURLToPath(new URL('../../../signer-sidecar/src/main.ts', import.meta.url));
const CLIENTS = 8;
/** Requests that each gateway acknowledges in each phase of a failover. */
const PHASE = 15;
const TIMEOUT_MS = 120_000;
const receiver = `0x${'b1'.repeat(20)}`;
const geth = process.env.GOQUORUM_BIN;
const nightly = process.env.QUORUM_NIGHTLY === '1';

const variants = [
  { name: 'on anvil', runs: true },
  { name: 'on GoQuorum (GOQUORUM_BIN)', runs: geth !== undefined, goQuorum: true },
  { name: 'whose primary goes silent (QUORUM_NIGHTLY=1)', runs: nightly, silent: true },
  { name: 'behind PgBouncer in transaction mode (QUORUM_NIGHTLY=1)', runs: nightly, pool: 'transaction' },
  { name: 'behind PgBouncer in session mode (QUORUM_NIGHTLY=1)', runs: nightly, pool: 'session' },
];

for (const { name, runs, goQuorum, silent, pool } of variants) {
  describe.skipIf(!runs || !postgresBinaries() || (pool && !hasPgBouncer()))(`failover of Postgres ${name}`, () => {
    const cleanUps: (() => unknown)[] = [];
    const gateways: { port: number; ops: number; process: ChildProcess }[] = [];
    /** The hash returned for each request number. The number is also the request's data and idempotency key. */
    const acknowledged = new Map<number, string>();
    /** The gateway that acknowledged each request number. */
    const servedBy = new Map<number, number>();
    let requests = 0;
    let pki: TestPki;
    let token: TestToken;
    let agent: Agent;
    let chain: JsonRpcProvider;
    let primary: TestPostgres;
    let endpoint: TestEndpoint;
    let user: TestUser;
    const address = () => token.record.keys[0]!.address;

    function kept<T extends { stop(): unknown }>(part: T): T {
      cleanUps.push(() => part.stop());
      return part;
    }

    async function startChain(): Promise<string> {
      if (!goQuorum) return kept(await TestChain.start('istanbul')).url;
      const network = await LocalNetwork.start(geth!, { validators: 1 });
      cleanUps.push(() => network.remove());
      await network.until('block 1', 60, async () => (await network.blockNumber(network.nodes[0]!)) >= 1);
      return `http://127.0.0.1:${network.nodes[0]!.httpPort}`;
    }

    beforeAll(async () => {
      let url: string;
      [pki, primary, url, token] = await Promise.all([
        TestPki.create(),
        TestPostgres.start().then(kept),
        startChain(),
        makeTestToken(),
      ]);
      chain = new JsonRpcProvider(url, undefined, { batchMaxCount: 1 });
      agent = new Agent({ ca: pki.organization.certificatePem, keepAlive: true });
      cleanUps.push(() => [
        chain.destroy(),
        agent.destroy(),
        pki.remove(),
        rmSync(token.directory, { recursive: true }),
      ]);
      endpoint = kept(await TestEndpoint.start(primary.config.port));
      const { config, password } = await primary.passwordLogin();
      await migrateDatabase(config);
      const login = { config: { ...config, port: endpoint.port }, password };
      const database = pool ? kept(await startPgBouncer(primary, login, { pool_mode: pool })).config : login.config;
      const issuer = await makeIssuer();
      for (const name of ['alpha-member', 'alpha-validator']) {
        const [host, port, ops, probes] = ['127.0.0.1', await freePort(), await freePort(), await freePort()] as const;
        const { pinFile: _, softhsm, ...hsm } = token.options;
        const settings = testConfig(pki, {
          node: { name, namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo', role: 'Member' },
          issuers: issuer.config,
          listen: { door: { host, port }, ops: { host, port: ops }, probes: { host, port: probes } },
          upstream: { http: url },
          limits: { requestsPerSecond: 5_000, burst: 5_000 },
          signer: {
            name: 'alpha-signer',
            accounts: [{ name: 'default', address: address(), keyId: token.record.keys[0]!.id }],
            hsm: { ...hsm, softhsm: { ...softhsm!, directory: `${token.directory}/${name}` } },
            database,
          },
        });
        const file = pki.file(`${name}.json`);
        writeFileSync(file, JSON.stringify(settings));
        const child = spawn(process.execPath, [main, 'door', '--config', file], {
          stdio: ['ignore', 'ignore', 'inherit'],
        });
        cleanUps.push(() => child.kill('SIGKILL'));
        gateways.push({ port, ops, process: child });
      }
      const pin = readFileSync(token.pinFile, 'utf8').trim();
      user = (await TestUsers.bootstrap(gateways[0]!.port, pki, issuer.token, pin)).administrator;
      acknowledged.set(requests, await send(requests++, 1));
    }, 240_000);

    afterAll(async () => {
      for (const cleanUp of cleanUps.reverse()) await cleanUp();
    });

    async function sendOnce(number: number, gateway: number) {
      const fields = { from: address(), to: receiver, gas: '0x8000', data: toBeHex(number, 4) };
      const headers = { 'idempotency-key': `order-${number}`, 'quorum-session': user.session };
      const send = { token: user.token, headers, agent };
      const reply = await post(gateways[gateway]!.port, pki, rpc('eth_sendTransaction', [fields]), send).catch(
        () => undefined,
      );
      return reply?.body as { result?: string; error?: { data: { reason: string; retryable?: boolean } } } | undefined;
    }

    /** Repeats retryable failures with the same idempotency key, alternating between the gateways. */
    async function send(number: number, first: number): Promise<string> {
      const deadline = performance.now() + TIMEOUT_MS;
      for (let attempt = first; ; attempt += 1) {
        const { result, error } = (await sendOnce(number, attempt % 2)) ?? {};
        if (result !== undefined) {
          servedBy.set(number, attempt % 2);
          return result;
        }
        const final = error !== undefined && !error.data.retryable && error.data.reason !== 'outcome_unknown';
        if (final || performance.now() > deadline) throw new Error(`request ${number}: ${JSON.stringify(error)}`);
        await sleep(50);
      }
    }

    async function underLoad(work: () => Promise<void>): Promise<void> {
      let done = false;
      const client = async () => {
        while (!done) {
          const number = requests++;
          acknowledged.set(number, await send(number, number));
          await sleep(20);
        }
      };
      const finished = work().finally(() => {
        done = true;
      });
      await Promise.all([finished, ...Array.from({ length: CLIENTS }, client)]);
    }

    /** Waits for both gateways, because one may still be reconnecting while the other serves all requests. */
    async function morePass(): Promise<void> {
      const first = requests;
      const served = (gateway: number) =>
        [...servedBy].filter(([number, by]) => number >= first && by === gateway).length;
      await until(() => Math.min(served(0), served(1)) >= PHASE, undefined, TIMEOUT_MS);
    }

    async function setStandbys(names: string): Promise<void> {
      await primary.sql(`ALTER SYSTEM SET synchronous_standby_names = '${names}'`);
      await primary.sql('SELECT pg_reload_conf()');
    }

    async function startReplica(mode: 'sync' | 'async'): Promise<{ replica: TestPostgres; link: TestEndpoint }> {
      const link = kept(await TestEndpoint.start(primary.config.port));
      const replica = kept(await primary.replica(link.port));
      if (mode === 'sync') await setStandbys('*');
      const streams = `SELECT 1 FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = '${mode}'`;
      await until(async () => (await primary.sql(streams)).length > 0);
      return { replica, link };
    }

    async function promote(replica: TestPostgres, link: TestEndpoint): Promise<void> {
      if (silent) endpoint.silence();
      await primary.kill();
      link.stop();
      await replica.sql('SELECT pg_promote()');
      primary = replica;
    }

    /** Checks the blocks. First repeats each request since `from` at the other gateway, expecting the same hash. */
    async function expectEachMinedOnce(from: number): Promise<void> {
      const numbers = [...acknowledged.keys()].sort((a, b) => a - b);
      for (const number of numbers.slice(from)) expect(await send(number, number + 1)).toBe(acknowledged.get(number));
      const count = async (block: string) => Number(await chain.send('eth_getTransactionCount', [address(), block]));
      await until(
        async () => (await count('latest')) >= Math.max(await count('pending'), numbers.length),
        undefined,
        TIMEOUT_MS,
      );
      const mined: [number, string][] = [];
      for (let block = Number(await chain.send('eth_blockNumber', [])); block > 0; block -= 1) {
        const { transactions } = await chain.send('eth_getBlockByNumber', [toQuantity(block), true]);
        for (const { to, input, hash } of transactions) if (to === receiver) mined.push([Number(input), hash]);
      }
      expect(mined.sort(([a], [b]) => a - b)).toEqual(numbers.map((number) => [number, acknowledged.get(number)]));
    }

    async function auditLog() {
      const send = {
        method: 'GET',
        path: '/audit?tail=true&limit=1000',
        client: await pki.issue(pki.operator, OPERATOR_URI),
      };
      const { text } = await post(gateways[0]!.ops, pki, '', send);
      return {
        text,
        ...(await verifyAudit(text.trimEnd().split('\n'), { publicKey: token.record.keys[0]!.publicKey })),
      };
    }

    test('loses and duplicates no transaction with synchronous replication', async () => {
      const { replica, link } = await startReplica('sync');
      await underLoad(async () => {
        await morePass();
        const before = [...acknowledged.values()];
        await promote(replica, link);
        // Check before any gateway can restore lost rows.
        const stored = await replica.sql<{ hash: string }>('SELECT hash FROM transactions', 'managed');
        expect(stored.map(({ hash }) => hash)).toEqual(expect.arrayContaining(before));
        endpoint.target = replica.config.port;
        await morePass();
      });
      await expectEachMinedOnce(0);
      await until(async () => (await auditLog()).checkpoints > 0);
      const audit = await auditLog();
      expect(audit).toMatchObject({ ok: true, faults: [] });
      expect(audit.gaps).toBeUndefined();
      for (const number of acknowledged.keys()) expect(audit.text).toContain(`"selector":"${toBeHex(number, 4)}"`);
    }, 300_000);

    test('duplicates no transaction with asynchronous replication, and the audit log records its gap', async () => {
      await setStandbys('');
      const from = acknowledged.size;
      const { replica, link } = await startReplica('async');
      await underLoad(async () => {
        link.silence();
        await morePass();
        const before = [...acknowledged];
        await promote(replica, link);
        const stored = await replica.sql<{ hash: string }>('SELECT hash FROM transactions', 'managed');
        const lost = before.filter(([, hash]) => !stored.some((row) => row.hash === hash));
        expect(lost.length).toBeGreaterThan(PHASE);

        // Delay one gateway's connection to the new primary, and meanwhile repeat one of its requests at the other.
        gateways[1]!.process.kill('SIGSTOP');
        endpoint.target = replica.config.port;
        const [number, hash] = lost.findLast(([number]) => servedBy.get(number) === 1)!;
        const checked = `SELECT 1 FROM gateways WHERE checked_at > pg_postmaster_start_time() AND name = 'alpha-member'`;
        await until(async () => (await replica.sql(checked, 'managed')).length > 0, undefined, TIMEOUT_MS);
        const early = await sendOnce(number, 0).finally(() => gateways[1]!.process.kill('SIGCONT'));
        expect(early?.result ?? early?.error?.data.reason).toBeOneOf([hash, 'database_unavailable']);
        await morePass();
      });
      await expectEachMinedOnce(from);
      await until(async () => ((await auditLog()).gaps?.length ?? 0) >= 2);
      await until(async () => (await auditLog()).checkpoints > 0);
      const audit = await auditLog();
      expect(audit).toMatchObject({ ok: true, faults: [] });
      expect(audit.gaps!.map(({ writer }) => writer)).toEqual(
        expect.arrayContaining(['member', 'validator'].map((node) => `alpha-${node}/${address().toLowerCase()}`)),
      );
    }, 300_000);
  });
}
