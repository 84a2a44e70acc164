/**
 * Tests failover timings that load alone rarely hits, with a real Postgres and a streaming replica. Gateways under load
 * are tested in e2e/src/signer/failover.integration.test.ts.
 */
import { writeFileSync } from 'node:fs';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { MemoryHsm, noCheckpoints } from '../../../test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  post,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  testSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { TestEndpoint } from '../../../test/store/endpoint-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { type PostgresOptions, PostgresStore } from '../../adapters/store/postgres.ts';
import { startGateway } from '../../programs/gateway.ts';
import { defaultRepair } from '../repair/repair.ts';

const log = pino({ level: 'silent' });
const runs = postgresBinaries() !== undefined && process.env.QUORUM_NIGHTLY === '1';

describe.skipIf(!runs)('a Postgres with a replica (QUORUM_NIGHTLY=1)', { timeout: 120_000 }, () => {
  const parts: { stop(): unknown }[] = [];
  const hsm = new MemoryHsm(4_712);
  let pki: TestPki;
  let chain: TestChain;
  let primary: TestPostgres;
  let replica: TestPostgres;
  /** Proxies: `link` between primary and replica, and `endpoint` between gateways and primary. */
  let link: TestEndpoint;
  let endpoint: TestEndpoint;

  function kept<T extends { stop(): unknown }>(part: T): T {
    parts.push(part);
    return part;
  }

  beforeEach(async () => {
    [pki, chain, primary] = await Promise.all([
      TestPki.create(),
      TestChain.start('istanbul').then(kept),
      TestPostgres.start().then(kept),
    ]);
    link = kept(await TestEndpoint.start(primary.config.port));
    endpoint = kept(await TestEndpoint.start(primary.config.port));
    replica = kept(await primary.replica(link.port));
    await setStandbys('*');
  });
  afterEach(async () => {
    hsm.before = undefined;
    for (const part of parts.splice(0).reverse()) await part.stop();
    pki.remove();
  });

  async function setStandbys(names: string): Promise<void> {
    await primary.sql(`ALTER SYSTEM SET synchronous_standby_names = '${names}'`);
    await primary.sql('SELECT pg_reload_conf()');
    await waitForRows(`pg_stat_replication WHERE sync_state = '${names === '' ? 'async' : 'sync'}'`);
  }

  const waitForRows = (rows: string, server = primary) =>
    until(async () => (await server.sql(`SELECT FROM ${rows}`)).length > 0);

  async function openStore(options: PostgresOptions = {}): Promise<PostgresStore> {
    const store = new PostgresStore({ ...primary.config, port: endpoint.port }, log, { checkMs: 100, ...options });
    await store.whenReady();
    return store;
  }

  async function gateway(name: string, options?: PostgresOptions, signer: object = {}) {
    const issuer = await makeIssuer();
    const token = await issuer.token('alice', 'rpc://eth_* signer:admin');
    const node = { name, namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo', role: 'Member' as const };
    const config = testConfig(pki, {
      node,
      issuers: issuer.config,
      upstream: { http: chain.url },
      signer: testSigner(hsm.account, signer),
    });
    const repair = { ...defaultRepair, intervalMs: 100, graceSeconds: 0.5 };
    const replica = kept(
      await startGateway(config, log, { hsm, store: await openStore(options), checkpoints: noCheckpoints, repair }),
    );
    /** @returns the hash, or the reason of the error */
    const ask = async (key: string): Promise<string> => {
      const fields = { from: hsm.account.address, to: `0x${'b1'.repeat(20)}`, gas: '0x8000', data: key };
      const send = { token, headers: { 'idempotency-key': key } };
      const { body } = await post(replica.ports.door, pki, rpc('eth_sendTransaction', [fields]), send);
      return body.result ?? body.error.data.reason;
    };
    const send = async (key: string): Promise<string> => {
      let response = '';
      await until(
        async () => {
          response = await ask(key);
          return response.startsWith('0x');
        },
        undefined,
        90_000,
      );
      return response;
    };
    const pay = async (amount: string, reference: string) =>
      (
        await post(
          replica.ports.door,
          pki,
          { receiver: `0x${'b1'.repeat(20)}`, amount, reference, wait: 30 },
          { token, path: '/v1/transfers' },
        )
      ).body;
    const freeze = () => post(replica.ports.door, pki, {}, { token, path: '/v1/accounts/default/freeze' });
    return { ask, send, pay, freeze };
  }

  async function promote(): Promise<void> {
    await primary.kill();
    link.stop();
    await replica.sql('SELECT pg_promote()');
    endpoint.target = replica.config.port;
  }

  const nonces = async (block: string) =>
    Number(await chain.rpc('eth_getTransactionCount', [hsm.account.address, block]));
  const WAITING_COMMIT = "pg_stat_activity WHERE wait_event = 'SyncRep' AND query = 'COMMIT'";

  test.each([
    ['is cancelled', 'pg_cancel_backend'],
    ['is terminated with its backend', 'pg_terminate_backend'],
  ])('a commit whose wait for the standby %s is neither acknowledged nor sent', async (_, end) => {
    const [first, second] = [await gateway('one'), await gateway('two')];
    await first.send('0x01');
    await waitForRows("transactions WHERE status = 'mined'");
    // The audit entry is committed by now.
    hsm.before = async () => link.silence();
    const responses = [first.ask('0x02')];
    await waitForRows(WAITING_COMMIT);
    await primary.sql(`SELECT ${end}(pid) FROM ${WAITING_COMMIT}`);
    await waitForRows('transactions WHERE nonce = 1');

    // The row is visible. The repeated request and the repair loops wait for the standby, or for each other.
    responses.push(second.ask('0x02'));
    const waits = (text: string) =>
      `pg_stat_activity WHERE wait_event IN ('SyncRep', 'transactionid', 'tuple') AND query LIKE '%${text}%'`;
    await waitForRows(waits('SET status = status'));
    await waitForRows(waits('SET followed'));
    expect(await nonces('pending')).toBe(1);

    await promote();
    for (const response of await Promise.all(responses))
      expect(response).toBeOneOf(['database_unavailable', 'outcome_unknown']);
    const hash = await second.send('0x02');
    await waitForRows(`transactions WHERE hash = '${hash}' AND status = 'mined'`, replica);
    expect(await nonces('pending')).toBe(2);
  });

  test('a commit that times out is not acknowledged, and is sent once after the standby is removed', async () => {
    const only = await gateway('one', { queryTimeoutMs: 1_000 });
    await only.send('0x01');
    hsm.before = async () => link.silence();
    expect(await only.ask('0x02')).toBe('outcome_unknown');
    expect(await nonces('pending')).toBe(1);
    await setStandbys('');
    const hash = await only.send('0x02');
    await waitForRows(`transactions WHERE hash = '${hash}' AND status = 'mined'`);
    expect(await nonces('pending')).toBe(2);
  });

  test('a commit whose response is lost is found on the promoted replica', async () => {
    const only = await gateway('one');
    await only.send('0x01');
    // The trigger delays the commit until the proxy drops responses.
    await primary.sql(`CREATE TABLE go (); CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        WHILE NOT EXISTS (SELECT FROM go) LOOP PERFORM pg_sleep(0.02); END LOOP; RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER hold AFTER INSERT ON transactions INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION hold()`);
    const response = only.ask('0x02');
    await waitForRows("pg_stat_activity WHERE wait_event = 'PgSleep'");
    endpoint.silence();
    await primary.sql('INSERT INTO go DEFAULT VALUES');
    await waitForRows('transactions WHERE nonce = 1', replica);
    await promote();
    const [row] = await replica.sql<{ hash: string }>('SELECT hash FROM transactions WHERE nonce = 1');
    expect(await response).toBeOneOf([row!.hash, 'outcome_unknown']);
    expect(await only.send('0x02')).toBe(row!.hash);
    await waitForRows("transactions WHERE nonce = 1 AND status = 'mined'", replica);
    expect(await nonces('pending')).toBe(2);
  });

  test('restores the reference and the daily total of a lost payment', async () => {
    const policiesFile = pki.file('policies.json');
    writeFileSync(policiesFile, policiesDocument([policy.parse({ name: 'p', everyone: true, maxValuePerDay: '10' })]));
    await chain.rpc('anvil_setBalance', [hsm.account.address, '0xffff']);
    const only = await gateway('one', undefined, { policiesFile });
    await only.send('0x01');
    await waitForRows("transactions WHERE status = 'mined'");
    await setStandbys('');
    link.silence();
    expect((await only.pay('7', 'invoice-1')).state).toBe('mined');
    await promote();
    await only.send('0x02');
    expect((await only.pay('1', 'invoice-1')).reason).toBe('reference_conflict');
    expect(await replica.sql("SELECT spent FROM policy_spending WHERE user_key = ''")).toEqual([{ spent: '7' }]);
  });

  test('restores a freeze that was answered just before the primary died', async () => {
    const only = await gateway('one');
    await only.send('0x01');
    await waitForRows("transactions WHERE status = 'mined'");
    await setStandbys('');
    link.silence();
    expect((await only.freeze()).status).toBe(200);
    await promote();
    let response = '';
    await until(async () => {
      response = await only.ask('0x02');
      return response !== 'database_unavailable';
    });
    expect([response, await nonces('pending')]).toEqual(['account_frozen', 1]);
  });

  test('a lost transaction that no node has is not sent, and its request is signed again once its nonce is used', async () => {
    const only = await gateway('one');
    await only.send('0x01');
    await waitForRows("transactions WHERE status = 'mined'");
    await setStandbys('');
    link.silence();
    await chain.rpc('evm_setIntervalMining', [0]);
    const lost = await only.send('0x02');
    await primary.kill();
    await chain.rpc('anvil_dropTransaction', [lost]);
    await promote();
    await waitForRows("transactions WHERE purpose = 'filler'", replica);
    // The repair loop can reach the new server before the store's health check does.
    await until(async () => (await only.ask('0x02')) !== 'database_unavailable');
    expect(await only.ask('0x02')).toBe('outcome_unknown');
    await chain.rpc('evm_setIntervalMining', [1]);
    const hash = await only.send('0x02');
    await waitForRows(`transactions WHERE hash = '${hash}' AND nonce = 2 AND status = 'mined'`, replica);
    expect(await chain.rpc('eth_getTransactionByHash', [lost])).toBeNull();
  });

  test.each([
    { seconds: 30, lost: false },
    { seconds: 120, lost: true },
  ])('recovery waits $seconds s for a missing gateway (transactions lost: $lost)', async ({ seconds, lost }) => {
    const only = await gateway('one');
    await only.send('0x01');
    await waitForRows("transactions WHERE status = 'mined'");
    await primary.sql("INSERT INTO gateways (name, server) SELECT 'gone', server FROM gateways");
    if (lost) await chain.rpc('anvil_setNonce', [hsm.account.address, '0x2']);
    await promote();
    await waitForRows(
      "gateways WHERE name = 'one' AND server NOT IN (SELECT server FROM gateways WHERE name = 'gone')",
      replica,
    );
    const waited = (time: number) => replica.sql(`UPDATE gateways SET checked_at = now() - interval '${time} s'`);
    await waited(seconds - 30);
    expect(await only.ask('0x02')).toBe('database_unavailable');
    await waited(seconds);
    await expect.poll(() => only.ask('0x02'), { timeout: 30_000 }).toMatch(lost ? /^account_frozen$/ : /^0x/);
    expect(await replica.sql('SELECT name FROM gateways')).toEqual([{ name: 'one' }]);
  });

  test.each([
    [
      'is read-only',
      async () => {
        await primary.sql('ALTER SYSTEM SET default_transaction_read_only = on');
        await primary.sql('SELECT pg_reload_conf()');
      },
    ],
    ['stops responding', async () => endpoint.silence()],
    ['still accepts writes', async () => undefined],
  ])('drops all connections to a former primary that %s', async (how, demote) => {
    const store = await openStore({ queryTimeoutMs: 3_000 });
    parts.push({ stop: () => store.close() });
    const ports = async (count: number) => {
      const ask = () => store.query<{ port: number }>('SELECT inet_server_port() AS port, pg_sleep(0.05)');
      return [...new Set((await Promise.all(Array.from({ length: count }, ask))).map(([row]) => row!.port))];
    };
    const apart = () => store.transaction(({ apart }) => apart.query('SELECT inet_server_port() AS port'));
    expect(await ports(4)).toEqual([primary.config.port]);
    await apart();
    await replica.sql('SELECT pg_promote()');
    await demote();
    endpoint.target = replica.config.port;
    // Open connections to a writable server show no fault. Only a new connection finds the new server.
    if (how === 'still accepts writes') await ports(8);
    else
      await waitForRows(
        "pg_stat_activity WHERE query LIKE '%transaction_read_only%' AND pid <> pg_backend_pid()",
        replica,
      );
    expect(await ports(4)).toEqual([replica.config.port]);
    expect(await apart()).toEqual([{ port: replica.config.port }]);
  });
});
