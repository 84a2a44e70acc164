/**
 * Many users send transactions from one SoftHSM account through two gateway processes. One gateway is killed
 * midway, and then either at random. Every transaction must be mined once, with no nonce gap and a valid audit log.
 * crash.integration.test.ts kills at individual steps, with an in-memory HSM that records what it signed.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import {
  makeIssuer,
  OPERATOR_URI,
  post,
  type Reply,
  rpc,
  TestChain,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { type TestUser, TestUsers } from '@quorum-operator/signer-sidecar/test/gateway/users-fixture.ts';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { makeTestToken, type TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const main = fileURLToPath(new URL('../../../signer-sidecar/src/main.ts', import.meta.url));
const USERS = process.env.QUORUM_NIGHTLY === '1' ? 64 : 16;
const TRANSACTIONS = process.env.QUORUM_NIGHTLY === '1' ? 5_000 : 1_500;
const KILLS = process.env.QUORUM_NIGHTLY === '1' ? 12 : 4;
/** A gateway starts in seconds, but takes longer when both start on a busy host. */
const TIMEOUT_MS = 90_000;
const receiver = `0x${'b1'.repeat(20)}`;

interface Sidecar {
  name: string;
  port: number;
  ops: number;
  process: ChildProcess;
  agent: Agent;
}

describe.skipIf(postgresBinaries() === undefined)(`${USERS} users, two gateways, one account`, () => {
  let pki: TestPki;
  let postgres: TestPostgres;
  let chain: TestChain;
  let token: TestToken;
  let issuer: Awaited<ReturnType<typeof makeIssuer>>;
  let sidecars: [Sidecar, Sidecar];
  let users: TestUser[];
  let enrolling = 0;
  const hashes: string[] = [];
  const processes = new Set<ChildProcess>();
  // Also kill the gateways if a test fails before its cleanup.
  process.once('exit', killAll);

  beforeAll(async () => {
    [pki, postgres, chain, token, issuer] = await Promise.all([
      TestPki.create(),
      TestPostgres.start({ migrated: true }),
      TestChain.start('istanbul', ['--prune-history', '1000']),
      makeTestToken(),
      makeIssuer(),
    ]);
    sidecars = (await Promise.all(['alpha-member', 'alpha-validator'].map(start))) as [Sidecar, Sidecar];
    const [first, second] = sidecars;
    const pin = readFileSync(token.pinFile, 'utf8').trim();
    const testUsers = await TestUsers.bootstrap(first.port, pki, issuer.token, pin);
    const started = performance.now();
    users = [];
    // Enrol half of the users at each gateway, because a gateway derives passwords in a single thread.
    const enrolHalf = async (at: Sidecar, from: number) => {
      for (let index = from; index < USERS; index += 2) {
        users.push(await testUsers.enrol(`user-${index}`, 'rpc://eth_*', at.port));
      }
    };
    await Promise.all([enrolHalf(first, 0), enrolHalf(second, 1)]);
    enrolling = performance.now() - started;
  }, 900_000);

  afterAll(async () => {
    killAll();
    for (const { agent } of sidecars ?? []) agent.destroy();
    await chain?.stop();
    await postgres?.stop();
    pki?.remove();
    if (token) rmSync(token.directory, { recursive: true, force: true });
  });

  function killAll(): void {
    for (const each of processes) each.kill('SIGKILL');
  }

  async function start(name: string): Promise<Sidecar> {
    const [port, ops, probes] = [await freePort(), await freePort(), await freePort()];
    const { id, address } = token.record.keys[0]!;
    const { pinFile: _, softhsm, ...hsm } = token.options;
    const host = '127.0.0.1';
    const config = testConfig(pki, {
      node: { name, namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo', role: 'Member' },
      issuers: issuer.config,
      listen: { door: { host, port }, ops: { host, port: ops }, probes: { host, port: probes } },
      upstream: { http: chain.url },
      logging: { level: 'error' },
      limits: { requestsPerSecond: 1_000, burst: 1_000 },
      signer: {
        name: 'alpha-signer',
        accounts: [{ name: 'default', address, keyId: id }],
        hsm: { ...hsm, softhsm: { ...softhsm!, directory: `${token.directory}/${name}` } },
        database: postgres.config,
      },
    });
    const file = pki.file(`${name}.door.json`);
    writeFileSync(file, JSON.stringify(config));
    const child = spawn(process.execPath, [main, 'door', '--config', file], { stdio: ['ignore', 'ignore', 'inherit'] });
    processes.add(child);
    const agent = new Agent({ ca: pki.organization.certificatePem, keepAlive: true, maxSockets: USERS });
    return { name, port, ops, process: child, agent };
  }

  /** Retries with the same idempotency key at the other gateway if one does not respond. */
  async function send(user: TestUser, key: string, first: number): Promise<{ hash: string; again: number }> {
    const fields = { from: token.record.keys[0]!.address, to: receiver, gas: '0x5208' };
    const started = performance.now();
    for (let attempt = 0; ; attempt += 1) {
      const { port, agent } = sidecars[(first + attempt) % 2]!;
      const headers = { 'idempotency-key': key, 'quorum-session': user.session };
      const reply = await post(port, pki, rpc('eth_sendTransaction', [fields]), {
        token: user.token,
        headers,
        agent,
      }).catch(() => undefined);
      if (reply?.body?.result !== undefined) return { hash: reply.body.result, again: attempt };
      const error = reply?.body?.error;
      if (error !== undefined && !error.data.retryable) throw new Error(JSON.stringify(error));
      if (performance.now() - started > TIMEOUT_MS) throw new Error(`${key}: no answer: ${JSON.stringify(error)}`);
      await sleep(25);
    }
  }

  test('mines every transaction once, without a nonce gap, when a gateway is killed midway', async () => {
    const { address } = token.record.keys[0]!;
    let repeated = 0;
    let next = 0;
    let killedAt = 0;
    const started = performance.now();
    const work = async (user: TestUser, index: number) => {
      for (let number = next++; number < TRANSACTIONS; number = next++) {
        const { hash, again } = await send(user, `order-${number}`, index % 2);
        hashes.push(hash);
        if (again > 0) repeated += 1;
        if (hashes.length >= TRANSACTIONS / 2 && killedAt === 0) {
          killedAt = hashes.length;
          sidecars[1].process.kill('SIGKILL');
        }
      }
    };
    await Promise.all(users.map(work));
    const accepted = performance.now() - started;
    await until(
      async () => Number(await chain.rpc('eth_getTransactionCount', [address, 'latest'])) >= TRANSACTIONS,
      undefined,
      120_000,
    );
    const mined = performance.now() - started;

    expect(killedAt).toBeGreaterThan(0);
    expect(hashes).toHaveLength(TRANSACTIONS);
    const { rows, requests, report } = await expectAllMinedOnce();
    // Both gateways, including the killed one, must have handled a share.
    for (const { name } of sidecars) {
      expect(requests.filter(({ node }) => node === name).length).toBeGreaterThan(TRANSACTIONS / 20);
    }
    expect(report.entries).toBeGreaterThanOrEqual(TRANSACTIONS);
    expect(report.checkpoints).toBeGreaterThan(0);
    const rate = (milliseconds: number) => `${Math.round((TRANSACTIONS / milliseconds) * 1000)}/s`;
    console.info(
      [
        `${USERS} users enrolled in ${(enrolling / 1000).toFixed(1)} s;`,
        `${TRANSACTIONS} transactions accepted in ${(accepted / 1000).toFixed(1)} s (${rate(accepted)}),`,
        `mined in ${(mined / 1000).toFixed(1)} s (${rate(mined)}); sidecar killed after ${killedAt}, ${repeated} asked again;`,
        `${rows.length - requests.length} fillers; ${report.entries} audit entries, ${report.checkpoints} checkpoints verified`,
      ].join(' '),
    );
  }, 300_000);

  test(`mines every transaction once when either gateway is killed at random, ${KILLS} times`, async () => {
    const before = hashes.length;
    let kills = 0;
    let repeated = 0;
    const restart = async (at: 0 | 1) => {
      const { name, process, agent } = sidecars[at];
      process.kill('SIGKILL');
      agent.destroy();
      sidecars[at] = await start(name);
    };
    const killing = async () => {
      for (await restart(1); kills < KILLS; kills += 1) {
        const enough = hashes.length + Math.random() * 100;
        await until(() => hashes.length >= enough, undefined, 120_000);
        await restart(Math.random() < 0.5 ? 0 : 1);
      }
    };
    const work = async (user: TestUser, index: number) => {
      for (let number = 0; kills < KILLS; number += 1) {
        const { hash, again } = await send(user, `more-${number}`, index % 2);
        hashes.push(hash);
        if (again > 0) repeated += 1;
      }
    };
    await Promise.all([killing(), ...users.slice(0, 8).map(work)]);
    expect(repeated).toBeGreaterThan(0);
    const { rows, requests } = await expectAllMinedOnce();
    console.info(
      `${hashes.length - before} transactions, ${KILLS} kills, ${repeated} asked again, ${rows.length - requests.length} fillers`,
    );
  }, 300_000);

  async function expectAllMinedOnce() {
    const { address, publicKey } = token.record.keys[0]!;
    expect(new Set(hashes).size).toBe(hashes.length);
    const store = new PostgresStore(postgres.config, pino({ level: 'silent' }));
    await store.whenReady();
    const states = () =>
      store.query<{ status: string; purpose: string; count: string }>(
        'SELECT status, purpose, count(*) AS count FROM transactions GROUP BY status, purpose',
      );
    await until(
      async () => (await states()).every(({ status }) => status !== 'signed' && status !== 'sent'),
      undefined,
      60_000,
    );
    const rows = await store.query<{
      hash: string;
      nonce: string;
      purpose: string;
      node: string;
      receipt_status: number;
    }>("SELECT hash, nonce, purpose, node, receipt_status FROM transactions WHERE status = 'mined' ORDER BY nonce");
    await store.close();
    const requests = rows.filter(({ purpose }) => purpose === 'request');
    expect(new Set(requests.map(({ hash }) => hash))).toEqual(new Set(hashes));
    expect(requests).toHaveLength(hashes.length);
    expect(rows.map(({ nonce }) => Number(nonce))).toEqual(rows.map((_, index) => index));
    expect(rows.every(({ receipt_status: status }) => status === 1)).toBe(true);
    expect(Number(await chain.rpc('eth_getTransactionCount', [address, 'latest']))).toBe(rows.length);
    await expectOnChainOnce();
    const report = await verified(publicKey);
    expect(report).toMatchObject({ ok: true, faults: [] });
    return { rows, requests, report };
  }

  /** Checks the blocks only, independently of the database. */
  async function expectOnChainOnce(): Promise<void> {
    const head = Number(await chain.rpc('eth_blockNumber'));
    const occurrences = new Map<string, number>();
    for (let number = 0; number <= head; number += 1) {
      const block = (await chain.rpc('eth_getBlockByNumber', [hex(number), false])) as {
        transactions: string[];
      };
      for (const hash of block.transactions) occurrences.set(hash, (occurrences.get(hash) ?? 0) + 1);
    }
    expect(hashes.filter((hash) => occurrences.get(hash) !== 1)).toEqual([]);
  }

  async function verified(publicKey: string) {
    const client = await pki.issue(pki.operator, OPERATOR_URI);
    const send = { method: 'GET', path: '/audit?tail=true&limit=1000', client };
    let reply: Reply | undefined;
    await until(async () => {
      reply = await post(sidecars[0].ops, pki, '', send).catch(() => undefined); // The gateway may have just restarted.
      return reply?.status === 200;
    });
    return verifyAudit(reply!.text.trimEnd().split('\n'), { publicKey });
  }
});
