import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import type { TokenFile, TokenRecord } from '@quorum-operator/common/contracts/token-file.ts';
import { referenceIn } from '@quorum-operator/signer-sidecar/adapters/geth/erc20.ts';
import { NEWEST_MIGRATION } from '@quorum-operator/signer-sidecar/adapters/store/migrate.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import { postgresClient } from '@quorum-operator/signer-sidecar/features/backup/postgres.ts';
import { queryReport } from '@quorum-operator/signer-sidecar/features/ledger/queries.ts';
import { listTransactions } from '@quorum-operator/signer-sidecar/features/payments/history-rows.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { AGENT_CREATION, marketCall, marketTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/market.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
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
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { SOFTHSM_MODULE } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { hexlify, id, toQuantity, toUtf8Bytes, verifyMessage } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  type Answers,
  type CallAnswers,
  type CallFacts,
  cli,
  type Facts,
  type FeedAnswers,
  type FeedFacts,
  type LaterFacts,
  type PaymentFacts,
  PREVIOUS_RELEASE,
  type QuorumAnswers,
  type QuorumFacts,
  RELEASES_OF_TIER,
  sidecar,
  useStored,
} from './release-fixture.ts';
import { metricsOf, missing, released } from './released-interfaces.ts';

const log = pino({ level: 'silent' });
/** PUSH1 0, PUSH1 0, LOG0. */
const EMIT_LOG = '0x60006000a0';
const ACME = `0x${'aa'.repeat(20)}`;
/** The address in the payee proposal that waits. */
const CARGO = `0x${'c1'.repeat(20)}`;
/** Tables without users' data, which a migration may change: the running gateways, and the progress of a backfill. */
const BOOKKEEPING_TABLES = ['gateways', 'payments_backfill'];
const describeReleases = describe.skipIf(postgresBinaries() === undefined).each(RELEASES_OF_TIER);

describeReleases('a gateway on the Postgres database and tokens of release $name', (release) => {
  const { path, json } = useStored(release);
  /** Whether the recording has data for the schema that migrations 0017 to 0021 added. */
  const hasLaterData = release.migration >= 21;
  const hasPayments = release.migration >= 23;
  const hasSettlements = release.migration >= 28;
  const hasFeed = release.migration >= 34;
  const hasQuorum = release.migration >= 39;
  const hasCalls = release.migration >= 42;
  let issuer: Awaited<ReturnType<typeof makeIssuer>>;
  let pki: TestPki;
  let postgres: TestPostgres;
  let chain: TestChain;
  let gateway: RunningGateway;
  let facts: Facts;
  let tokens: TokenFile;
  let address: string;
  let user: Send;
  let operator: Send;

  beforeAll(async () => {
    facts = json('test-only-facts.json');
    tokens = json('token.json');
    address = tokens.keys[0]!.address.toLowerCase();
    issuer = await makeIssuer();
    [pki, postgres, chain] = await Promise.all([TestPki.create(), TestPostgres.start(), TestChain.start('istanbul')]);
    await execute(readFileSync(path('signer.sql'), 'utf8'));
    const used = await execute<{ address: string; count: string }>(
      "SELECT address, count(*) FROM transactions WHERE status IN ('mined', 'replaced') GROUP BY address",
    );
    for (const { address, count } of used) {
      await chain.rpc('anvil_setNonce', [address, toQuantity(Number(count))]);
      await chain.rpc('anvil_setBalance', [address, toQuantity(10n ** 18n)]);
    }
    await execute('CREATE DATABASE untouched TEMPLATE postgres', 'template1');
    if (hasFeed) await execute('CREATE DATABASE unscanned TEMPLATE postgres', 'template1');
    if (hasLaterData) {
      // Filters and failure counts expire after an hour. Refresh them as if the upgrade happened immediately.
      await execute(`UPDATE filters SET polled_ms = ${Date.now()}; UPDATE credential_failures SET last_at = now()`);
    }
    if (hasPayments) await execute(`UPDATE approvals SET expires_at = now() + '1 hour'`);
    if (hasQuorum) {
      await execute(`UPDATE changes SET expires_at = now() + '1 hour' WHERE closed IS NULL`);
      // The confirmed provider has rotated its key. origins.json names the same source, so the new key needs no vote.
      const [provider] = json<{ issuers: object[] }>('issuers/issuers.json').issuers;
      const issuers = [{ ...provider, jwks: issuer.config![0]!.jwks }];
      writeFileSync(path('issuers/issuers.json'), JSON.stringify({ issuers }));
    }
    if (hasCalls) {
      // The upgraded operator writes the whole policies and the payees under their plain names.
      for (const name of ['policies.json', 'payees.json']) renameSync(path(`current-${name}`), path(name));
    }
    gateway = await startOnReleasedData('alpha-member', '.');
    user = { token: await issuer.token(facts.user, 'rpc://eth_* rpc://personal_sign', { roles: ['developer'] }) };
    operator = { client: await pki.issue(pki.operator, OPERATOR_URI) };
  });

  afterAll(async () => {
    await gateway?.stop();
    await Promise.all([chain?.stop(), postgres?.stop()]);
    pki?.remove();
  });

  /**
   * @param folder contains token.json and token.tar.gz
   * @param unscanned uses a copy of the database and does not read the chain. The scanner would take anvil for a chain
   * that has lost the recorded blocks, and reverse their entries.
   */
  function startOnReleasedData(name: string, folder: string, unscanned = false): Promise<RunningGateway> {
    const { keys, service, replacement, ...accountToken } = json<TokenFile>(`${folder}/token.json`);
    const hsm = ({ label, serial }: Omit<TokenRecord, 'keys'>) => ({
      modulePath: SOFTHSM_MODULE,
      tokenLabel: label,
      tokenSerial: serial,
      softhsm: { archiveFile: path(`${folder}/token.tar.gz`), directory: path(`${name}-${label}`) },
    });
    const signer = {
      name: 'alpha-signer',
      accounts: keys.map(({ name, address, id }) => ({
        ...{ name, address, keyId: id },
        // Any other list than the confirmed one would be a new change.
        ...(hasQuorum && name === 'successor' && { succeeds: 'default' }),
      })),
      hsm: { ...hsm(accountToken), earlierSerials: replacement?.earlierSerials },
      replacements: replacement?.declared,
      service: { hsm: { ...hsm(service), pinFile: path('test-only-service-pin') }, keyId: service.keys[0]!.id },
      database: {
        ...postgres.config,
        ...(unscanned && { database: 'unscanned' }),
        ...(hasLaterData && { fingerprintKeyFile: path('test-only-fingerprint-key') }),
      },
      policiesFile: path('policies.json'),
    };
    const upstream = { http: chain.url, ws: chain.url.replace('http', 'ws'), metrics: chain.url };
    const config = testConfig(pki, { issuers: issuer.config, upstream, signer });
    return startGateway({ ...config, node: { ...config.node, name } }, log, {
      preStopMs: 0,
      ...(hasQuorum && { issuersFile: path('issuers/issuers.json') }),
      ...(unscanned && { ledger: false }),
    });
  }

  async function execute<Row>(sql: string, database = postgres.config.database): Promise<Row[]> {
    const client = postgresClient({ ...postgres.config, database });
    await client.connect();
    return (await client.query(sql).finally(() => client.end())).rows;
  }

  const verifyAudit = (file: string): Promise<string> =>
    cli('audit', 'verify', path(file), '--public-key', tokens.service.keys[0]!.publicKey);

  /** Sends a request, and retries while the gateway's database or HSM is starting. */
  async function requestWithRetry(body: object | '', send: Send, { ports } = gateway): Promise<Reply> {
    let reply: Reply;
    const isRetryable = async (): Promise<boolean> => {
      reply = await post(ports.door, pki, body, { ...user, ...send });
      return (reply.body?.error?.data ?? reply.body)?.retryable === true;
    };
    await expect.poll(isRetryable, { timeout: 60_000 }).toBe(false);
    return reply!;
  }

  const call = (method: string, params: unknown[], session = facts.session, at = gateway): Promise<Reply> =>
    requestWithRetry(rpc(method, params), { headers: { 'quorum-session': session } }, at);

  if (release.migration < NEWEST_MIGRATION) {
    test('the migrations lock no table until a running signature has ended', async () => {
      await execute('CREATE DATABASE signing TEMPLATE untouched', 'template1');
      const config = { ...postgres.config, database: 'signing' };
      const signature = postgresClient(config);
      await signature.connect();
      onTestFinished(() => signature.end());
      await signature.query('BEGIN; SELECT next FROM nonces FOR UPDATE');
      const store = new PostgresStore(config, log);
      onTestFinished(() => store.close());
      const locks = `SELECT relname, granted FROM pg_locks JOIN pg_stat_user_tables ON relid = relation
      WHERE pid IN (SELECT pid FROM pg_locks WHERE NOT granted) AND relname <> 'schema_migrations'`;
      await expect.poll(() => execute(locks, 'signing')).toEqual([{ relname: 'nonces', granted: false }]);
      await signature.query('COMMIT');
      await store.whenReady();
    });
  }

  test('the migrations keep every released row and value', async () => {
    const rowsOf = async (tables: string[]) => {
      const selects = tables.map((name) => `SELECT '${name}' AS "table", to_jsonb(t) AS "row" FROM ${name} t`);
      return execute<{ table: string; row: object }>(selects.join(' UNION ALL '), 'untouched');
    };
    const dumped = readFileSync(path('signer.sql'), 'utf8').match(/(?<=^INSERT INTO public\.)\w+/gm) ?? [];
    const inserts = dumped.filter((table) => !BOOKKEEPING_TABLES.includes(table));
    const tables = [...new Set(inserts)];
    const before = await rowsOf(tables);
    expect(before).toHaveLength(inserts.length);
    expect(before).toContainEqual({
      table: 'schema_migrations',
      row: expect.objectContaining({ version: release.migration }),
    });

    const store = new PostgresStore({ ...postgres.config, database: 'untouched' }, log);
    await store.whenReady().finally(() => store.close());
    const after = Object.groupBy(await rowsOf(tables), ({ table }) => table);
    for (const { table, row } of before)
      expect(after[table]).toContainEqual({ table, row: expect.objectContaining(row) });
  });

  test('the released session sends a transaction from the same address, with the next nonce', async () => {
    const { body } = await call('eth_sendTransaction', [{ from: address, to: address }]);
    expect(body).toHaveProperty('result');
    const mined = {
      from: address,
      nonce: toQuantity(release.nextNonce ?? release.backupRows.transactions!),
      blockNumber: expect.any(String),
    };
    await expect.poll(() => chain.rpc('eth_getTransactionByHash', [body.result])).toMatchObject(mined);
  });

  test('the released password opens a session that signs with the same address', async () => {
    const opened = await requestWithRetry({ password: facts.password }, { path: '/v1/sessions' });
    expect(opened.status, opened.text).toBe(201);
    const { body } = await call('personal_sign', [hexlify(toUtf8Bytes('upgraded')), address], opened.body.secret);
    expect(verifyMessage('upgraded', body.result).toLowerCase()).toBe(address);
  });

  test("the user's released transactions are listed with their receipts", async () => {
    const { body } = await requestWithRetry({}, { method: 'GET', path: '/v1/transactions' });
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
    const gateways = [`https://127.0.0.1:${gateway.ports.ops}`];
    const config = {
      node: { name: 'alpha-tessera', namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo' },
      tls: { certFile: path('tls.crt'), keyFile: path('tls.key'), organizationCaFile: pki.tls.organizationCaFile },
      directory: path('keys'),
      keys: [{ name, publicKey, source: 'hsmSealed', sealedFile: path('sealed-tessera-key.json'), doors: gateways }],
      patienceSeconds: 60,
    };
    writeFileSync(path('keys.json'), JSON.stringify(config));
    const { code, stderr } = await sidecar('tessera-keys', '--config', path('keys.json'));
    expect(code, stderr).toBe(0);
    expect(json(`keys/${name}.key`)).toEqual({ type: 'unlocked', data: { bytes: facts.tesseraPrivateKey } });
  });

  if (hasLaterData) {
    const later = () => facts as LaterFacts;

    test('the released private transaction is listed as reverted', async () => {
      const { body } = await requestWithRetry(
        {},
        { method: 'GET', path: `/v1/transactions/${later().privateTransaction}` },
      );
      expect(body).toMatchObject({ nonce: 3, state: 'mined', private: true, receipt: { status: 'reverted' } });
    });

    test('a wrong password that the release already counted is not counted again', async () => {
      const { user: subject, password } = later().wrongPassword;
      const token = await issuer.token(subject, 'rpc://eth_*');
      const failuresAfter = async (attempt: string) => {
        const { body } = await requestWithRetry({ password: attempt }, { path: '/v1/sessions', token });
        expect(body.reason).toBe('wrong_password');
        return execute(`SELECT failures FROM credential_failures WHERE key LIKE '%"${subject}"%'`);
      };
      expect(await failuresAfter(password)).toEqual([{ failures: 1 }]);
      expect(await failuresAfter(`another ${password}`)).toEqual([{ failures: 2 }]);
    });

    test('the released session signs on the replacement token without verifying the token again', async () => {
      const replaced = await startOnReleasedData('alpha-private', 'replacement');
      onTestFinished(() => replaced.stop());
      const message = hexlify(toUtf8Bytes('replaced'));
      const { body } = await call('personal_sign', [message, address], facts.session, replaced);
      expect(body.error).toBeUndefined();
      expect(verifyMessage('replaced', body.result).toLowerCase()).toBe(address);
      const actions = await execute(
        `SELECT action FROM audit, LATERAL (SELECT entry::json #>> '{purpose,action}' AS action) AS purpose
         WHERE action LIKE 'token-replace%' ORDER BY action`,
      );
      expect(actions).toEqual([{ action: 'token-replace' }, { action: 'token-replace-begin' }]);
    });

    test('the released filters deliver the changes since their last poll', async () => {
      const { filters, logAddress } = later();
      const changes = async (id: string) => (await call('eth_getFilterChanges', [id])).body.result;
      const next = toQuantity(release.filteredBlock! + 1);
      await chain.rpc('anvil_mine', [next]);
      const { hash } = (await chain.rpc('eth_getBlockByNumber', [next, false])) as { hash: string };
      expect((await changes(filters.blocks))[0]).toBe(hash);

      const [from, unwatched] = [`0x${'66'.repeat(20)}`, `0x${'77'.repeat(20)}`];
      await chain.rpc('anvil_impersonateAccount', [from]);
      const emit = async (to: string) => {
        await chain.rpc('anvil_setCode', [to, EMIT_LOG]);
        return chain.rpc('eth_sendTransaction', [{ from, to, gasPrice: '0x0' }]);
      };
      const sent = [await emit(unwatched), await emit(logAddress)];
      await chain.rpc('anvil_mine');
      expect(await changes(filters.pending)).toEqual(expect.arrayContaining(sent));
      for (const id of [filters.logs, filters.privateLogs]) {
        expect(await changes(id)).toMatchObject([{ address: logAddress, transactionHash: sent[1] }]);
      }
    });
  }

  if (hasPayments) {
    const paid = () => facts as PaymentFacts;
    const answers = () => json<Answers>('answers.json');
    const approveRoute = (wanted: string) =>
      `/v1/approvals/${answers().approvals.find(({ reference }) => reference === wanted)!.id}/approve`;

    /** Sends a GET request if there is no body. */
    async function as(subject: keyof PaymentFacts['sessions'], route: string, body?: object): Promise<Reply['body']> {
      const token = await issuer.token(subject, 'rpc://eth_*', { roles: [subject === 'bob' ? 'payer' : 'approver'] });
      const headers = { 'quorum-session': paid().sessions[subject] };
      return (await requestWithRetry(body ?? {}, { method: body ? 'POST' : 'GET', path: route, token, headers })).body;
    }

    /** Like `as`, with the scope signer:admin. */
    async function administer(
      subject: 'adele' | 'boris',
      route: string,
      body?: object | '',
      at = gateway,
    ): Promise<Reply['body']> {
      const token = await issuer.token(subject, 'rpc://eth_* signer:admin');
      const send = { method: body === undefined ? 'GET' : 'POST', path: route, token };
      const headers = { 'quorum-session': paid().sessions[subject] };
      return (await requestWithRetry(body ?? '', { ...send, headers }, at)).body;
    }

    describe('payments', () => {
      beforeAll(async () => {
        const { tokenDeployer: from } = paid();
        await chain.rpc('anvil_impersonateAccount', [from]);
        const odd = hasSettlements ? (['standard', 'queued', 'standard'] as const) : [];
        const creations = [
          tokenCreation(address, 1_000n),
          ...odd.map((kind) => oddTokenCreation(kind, address, 1_000n)),
          ...(hasQuorum ? [marketTokenCreation()] : []),
        ];
        for (const data of creations) await chain.rpc('eth_sendTransaction', [{ from, data, gasPrice: '0x0' }]);
        await chain.rpc('anvil_mine');
      });

      test('payments and approval requests are listed as the release listed them', async () => {
        // The outcome and a cancellation's fee come from the receipts of the recorded chain, which is not running.
        const payments = answers().payments.map(({ outcome: _, received: __, receivedText: ___, ...stored }) => {
          const { gasFee: _fee, gasFeeText: _text, ...withoutFee } = stored;
          return 'cancellation' in stored ? withoutFee : stored;
        });
        expect((await as('bob', '/v1/transactions?payments=true')).transactions).toMatchObject(payments);
        const byReason = (a: { reason: string }, b: { reason: string }) => a.reason.localeCompare(b.reason);
        const approvals = answers().approvals.map(({ expiresAt: _, nextStep: __, warnings, ...stored }) => ({
          ...stored,
          ...(warnings && { warnings: warnings.map(({ reason }) => ({ reason })).sort(byReason) }),
        }));
        const added = hasCalls ? [] : ['rejected_before', 'approval_revoked'];
        const listed: { warnings: { reason: string }[] }[] = (await as('bob', '/v1/approvals')).approvals;
        for (const each of listed)
          each.warnings = each.warnings.filter(({ reason }) => !added.includes(reason)).sort(byReason);
        expect(listed).toMatchObject(approvals);
      });

      test.each([
        ['direct', 'reference_conflict'],
        ['signed', 'reference_conflict'],
        ['pending', 'reference_conflict'],
        ['rejected', 'allowed'],
        ['withdrawn', 'allowed'],
        ...(hasSettlements
          ? [
              ['settled-paid', 'reference_conflict'],
              ['settled-unpaid', 'allowed'],
              // Stored with a non-breaking hyphen.
              ['INV-1', 'reference_conflict'],
              // Signed by the account's next key. Without the quorum, only the stored lineage joins the two keys here.
              ['minted', 'reference_conflict'],
              ['mint-pending', 'reference_conflict'],
            ]
          : []),
        ...(hasFeed
          ? [
              ['repriced', 'reference_conflict'],
              ['cancelled', 'allowed'],
              ['file-paid-3', 'reference_conflict'],
              ['file-waiting-1', 'reference_conflict'],
              ['file-stopped-2', 'reference_conflict'],
              // The file was rejected after its first row was paid.
              ['file-rejected-1', 'reference_conflict'],
              ['file-rejected-2', 'allowed'],
            ]
          : []),
        ...(hasCalls
          ? ['coin', 'mint', 'sent'].flatMap((kind) => [
              [`${kind}-signed`, 'reference_conflict'],
              [`${kind}-rejected`, 'allowed'],
            ])
          : []),
      ])('paying the reference of the %s payment again is answered with %s', async (reference, expected) => {
        const { token, policyVersion } = paid();
        const transfer = {
          account: 'default',
          token,
          receiver: address,
          amount: '1',
          reference,
          dryRun: true,
          accept: ['own_account'],
        };
        const answer = await as('bob', '/v1/transfers', transfer);
        expect([answer.reason ?? answer.verdict, answer.policyVersion]).toEqual([expected, policyVersion]);
      });

      test('the released vote counts once, and a second approver completes the request', async () => {
        const route = approveRoute('pending');
        expect(await as('carol', route, {})).toMatchObject({ state: 'awaiting_approval' });
        expect(await as('adele', route, { wait: 60 })).toMatchObject({ state: 'mined', amount: '101' });
      });

      if (hasSettlements) {
        test('the settlements keep their outcomes', async () => {
          const { transactions } = await as('bob', '/v1/transactions?payments=true');
          expect(transactions.filter((payment: object) => 'settlement' in payment)).toMatchObject([
            { reference: 'settled-unpaid', outcome: 'not_moved' },
            { reference: 'settled-paid', outcome: 'moved' },
          ]);
        });

        test('the waiting mint is signed as a mint', async () => {
          await as('carol', approveRoute('mint-pending'), {});
          const { hash } = await as('adele', approveRoute('mint-pending'), { wait: 60 });
          const input = expect.stringMatching(`^${id('mint(address,uint256)').slice(0, 10)}`);
          expect(await chain.rpc('eth_getTransactionByHash', [hash])).toMatchObject({ input });
        });

        test('the deleted user stays shut out, and their vote does not count', async () => {
          const token = await issuer.token('dave', 'rpc://eth_*', { roles: ['approver'] });
          const { body } = await requestWithRetry({}, { method: 'GET', path: '/v1/approvals', token });
          expect(body.reason).toBe('user_deleted');
          expect(await as('carol', approveRoute('revoked'), {})).toMatchObject({ state: 'awaiting_approval' });
        });
      }

      if (hasFeed) {
        const fed = () => facts as FeedFacts;
        const recordedAnswers = () => json<FeedAnswers>('answers.json');
        const administrator = () => issuer.token('adele', 'rpc://eth_* signer:admin audit:read');
        const read = async (route: string, at = gateway): Promise<Reply> =>
          requestWithRetry({}, { method: 'GET', path: route, token: await administrator() }, at);

        test('payees, policies, users, accounts and missing transactions read as in the release', async () => {
          const { payees, policies, users, accounts, missing } = recordedAnswers();
          expect((await read('/v1/payees')).body).toMatchObject({ payees });
          expect((await read(`/v1/policies/${policies.version}`)).body).toMatchObject(policies);
          expect((await read('/v1/users')).body).toMatchObject({ users });
          expect((await read('/v1/accounts')).body).toMatchObject(accounts);
          expect((await read('/v1/accounts/reserve/missing-transactions')).body.count).toBe(missing.count);
        });

        test('the open invitation enrols its user, whose password then signs', async () => {
          const token = await issuer.token('erin', 'rpc://eth_* rpc://personal_sign', { roles: ['developer'] });
          const password = 'test-only password after the upgrade';
          const enrolled = await requestWithRetry(
            { code: fed().invitation, password },
            { path: '/v1/enrolments', token },
          );
          expect(enrolled.status, enrolled.text).toBe(201);
          const { body: session } = await requestWithRetry({ password }, { path: '/v1/sessions', token });
          const request = rpc('personal_sign', [hexlify(toUtf8Bytes('invited')), address]);
          const { body } = await requestWithRetry(request, { token, headers: { 'quorum-session': session.secret } });
          expect(verifyMessage('invited', body.result).toLowerCase()).toBe(address);
        });

        test('the disabled user stays shut out', async () => {
          const token = await issuer.token('frank', 'rpc://eth_*');
          const { body } = await requestWithRetry({}, { method: 'GET', path: '/v1/approvals', token });
          expect(body.reason).toBe('user_disabled');
        });

        test("payment files' requests show their released rows", async () => {
          const { fileRequests } = recordedAnswers();
          expect(fileRequests.map(({ file }) => file?.rows?.length)).toEqual([3, 3, 3, 3]);
          for (const { id, file } of fileRequests)
            expect((await as('bob', `/v1/approvals/${id}`)).file.rows).toMatchObject(file!.rows!);
        });

        if (hasQuorum) {
          test('waiting requests keep their warnings', async () => {
            const idOf = (wanted: string) => answers().approvals.find(({ reference }) => reference === wanted)!.id;
            const warned = {
              ambiguous_amount: idOf('ambiguous'),
              similar_reference: idOf('SIGNED'),
              wrong_total: fed().files['file-waiting']!.id,
            };
            for (const [reason, id] of Object.entries(warned)) {
              const { warnings, file } = await as('carol', `/v1/approvals/${id}`);
              expect(file?.warnings ?? warnings).toContainEqual(expect.objectContaining({ reason }));
            }
          });

          test('the stopped file shows what it paid, and why its run stopped', async () => {
            expect(await as('carol', `/v1/approvals/${fed().files['file-stopped']!.id}`)).toMatchObject({
              file: { progress: 'partly_paid', paid: [{ amount: '20', count: 1 }] },
              nextStep: expect.stringContaining('frozen'),
            });
          });

          test("a user's name is shown, and stays taken", async () => {
            const { users } = (await read('/v1/users')).body;
            expect(users).toContainEqual(expect.objectContaining({ subject: 'carol', name: 'Carol Müller' }));
            const { id } = users.find(({ subject }: { subject: string }) => subject === 'alice');
            const rename = (name: string) => administer('adele', `/v1/users/${id}/rename`, { name });
            expect(await rename('Carol Müller')).toMatchObject({ reason: 'name_taken' });
            const { changeId } = await rename('Alice');
            await administer('boris', `/v1/changes/${changeId}/confirm`, '');
            expect((await read('/v1/users')).body.users).toContainEqual(expect.objectContaining({ id, name: 'Alice' }));
          });

          test('the waiting transfer of the coin is signed with its value', async () => {
            const { hash } = await as('adele', approveRoute('coin-pending'), { wait: 60 });
            const transfer = { to: ACME, value: toQuantity(52), input: '0x' };
            expect(await chain.rpc('eth_getTransactionByHash', [hash])).toMatchObject(transfer);
          });
        }

        test("the waiting file's run continues, and a second approver pays it", async () => {
          const { id, request } = fed().files['file-waiting']!;
          const waiting = { state: 'awaiting_approval', approval: { id, approvals: 1 } };
          expect(await as('bob', '/v1/payment-files', request)).toMatchObject(waiting);
          const rows = ['20', '21', '22'].map((amount) => ({ amount, state: 'paid' }));
          const approve = (accept: string[]) => as('adele', `/v1/approvals/${id}/approve`, { wait: 60, accept });
          if (hasQuorum) expect((await approve([])).doubts).toMatchObject([{ reason: 'wrong_total' }]);
          expect(await approve(['wrong_total'])).toMatchObject({ state: 'paid', rows });
        });

        test('the file that stopped after one row pays only its other rows', async () => {
          const { id } = fed().files['file-stopped']!;
          const { rows } = await as('adele', `/v1/approvals/${id}/approve`, { wait: 60 });
          const { hash } = answers().payments.find(({ reference }) => reference === 'file-stopped-1')!;
          expect(rows).toMatchObject([{ reference: 'file-stopped-1' }, { state: 'paid' }, { state: 'paid' }]);
          expect((await as('bob', '/v1/transactions?reference=file-stopped-1')).transactions).toMatchObject([{ hash }]);
        });

        test('a reference in released calldata is read, and the waiting request sends its own', async () => {
          expect(referenceIn(fed().referenceCalldata)).toBe('sent-reference');
          await as('carol', approveRoute('sent-pending'), {});
          const { hash } = await as('adele', approveRoute('sent-pending'), { wait: 60 });
          const { input } = (await chain.rpc('eth_getTransactionByHash', [hash])) as { input: string };
          expect(referenceIn(input)).toBe('sent-pending');
        });

        describe('statements and events', () => {
          let reader: RunningGateway;

          beforeAll(async () => {
            await chain.rpc('anvil_mine', [toQuantity(release.filteredBlock!)]);
            // The copy lacks the other tests' transactions. It would wait for the release's gateways, and then freeze.
            await execute(
              `DELETE FROM gateways; INSERT INTO missing_nonces SELECT address, 0, 1000, 0 FROM accounts
               ON CONFLICT (address) DO UPDATE SET next = 1000`,
              'unscanned',
            );
            reader = await startOnReleasedData('alpha-reader', '.', true);
          });
          afterAll(() => reader?.stop());

          test('statements have their released entries and CSV columns', async () => {
            const { statements } = recordedAnswers();
            const [csv, ...replies] = await Promise.all(
              [`${statements[0]!.query}&format=csv`, ...statements.map(({ query }) => query)].map((query) =>
                read(`/v1/statement?${query}`, reader),
              ),
            );
            expect(csv!.text.trimStart()).toMatch(new RegExp(`^${statements[0]!.csv.split('\n')[0]}\\b`));
            // The balances come from the recorded chain, which is not running.
            expect(replies.map(({ body }) => body)).toMatchObject(
              statements.map(({ json: { entries, unrecorded, hidden } }) => ({
                entries: entries.map(({ balanceAfter: _, ...stored }) => stored),
                unrecorded,
                hidden,
              })),
            );
          });

          if (hasQuorum) {
            test('debits keep their authorizations and acknowledgement, and the remaining one can be acknowledged', async () => {
              const { token, hash } = (facts as QuorumFacts).unreviewedDebit;
              const body = { account: 'default', token, hash, reason: 'after the upgrade' };
              await administer('boris', '/v1/statement/acknowledge', body, reader);
              const { entries } = (await read(`/v1/statement?account=default&token=${token}`, reader)).body;
              expect(entries.filter(({ direction }: { direction: string }) => direction === 'debit')).toMatchObject([
                { amount: '400', authorization: { kind: 'allowance' } },
                { amount: '700', authorization: { kind: 'permit' } },
                { amount: '300', acknowledgement: { reason: 'court order 17' } },
                { amount: '301', acknowledgement: { reason: body.reason } },
              ]);
            });
          }

          test("the feed has the released events, and continues after the release's last cursor", async () => {
            const { events, next } = recordedAnswers().feed;
            const { body } = await read('/v1/events?limit=1000', reader);
            expect(body.events.slice(0, events.length)).toMatchObject(events);
            const freeze = { path: '/v1/accounts/default/freeze', token: await administrator() };
            expect((await requestWithRetry({}, freeze, reader)).status).toBe(200);
            const later = (await read(`/v1/events?after=${next}&types=account`, reader)).body.events;
            const acknowledged = hasQuorum ? [{ type: 'account.debit_acknowledged' }] : [];
            expect(later).toMatchObject([...acknowledged, { type: 'account.frozen' }, { type: 'account.frozen' }]);
            expect((await read(`/v1/events?after=${fed().lostCursor}`, reader)).body.reason).toBe('cursor_lost');
          });

          if (hasCalls) {
            test("the feed has the calls' released events", async () => {
              const { callEvents } = json<CallAnswers>('answers.json');
              expect(callEvents.map(({ type }) => type)).toEqual(
                expect.arrayContaining(['call.signed', 'call.rejected']),
              );
              expect((await read('/v1/events?types=call&limit=1000', reader)).body.events).toMatchObject(callEvents);
            });
          }

          test('the released cursor file stays disabled, and resumes webhooks with the refused event', async () => {
            const deliveries: { headers: IncomingHttpHeaders; body: string }[] = [];
            const receiver = createServer(async (request, response) => {
              deliveries.push({ headers: request.headers, body: await readText(request) });
              response.end();
            }).listen(0, '127.0.0.1');
            onTestFinished(() => void receiver.close());
            await once(receiver, 'listening');
            writeFileSync(path('token.jwt'), await administrator());
            const command = [
              ...['events', '--url', `https://localhost:${reader.ports.door}`, '--token-file', path('token.jwt')],
              ...['--ca-file', pki.tls.organizationCaFile, '--cursor-file', path('webhook/cursor.json')],
              ...['--webhook', `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`],
              ...['--webhook-secret-file', path('test-only-webhook-secret')],
            ];
            const resume = `--resume=${json<{ disabled: string }>('webhook/cursor.json').disabled}`;
            await expect(cli(...command)).rejects.toThrow(resume);
            await cli(...command, resume);

            const refused = json<(typeof deliveries)[number]>('webhook/refused.json');
            expect(JSON.parse(deliveries[0]!.body)).toMatchObject(JSON.parse(refused.body));
            const key = Buffer.from(
              readFileSync(path('test-only-webhook-secret'), 'utf8').slice('whsec_'.length),
              'base64',
            );
            for (const { headers, body } of [refused, deliveries[0]!]) {
              const signed = [refused.headers['webhook-id'], headers['webhook-timestamp'], body].join('.');
              expect(headers['webhook-signature']).toBe(
                `v1,${createHmac('sha256', key).update(signed).digest('base64')}`,
              );
            }
          });
        });
      }

      if (hasCalls) {
        const called = () => facts as CallFacts;
        const recordedAnswers = () => json<CallAnswers>('answers.json');
        const sent = (hash: string) => chain.rpc('eth_getTransactionByHash', [hash]) as Promise<{ input: string }>;

        /** Approves the call that the gateway shows. */
        async function approveCall(subject: 'adele' | 'carol', name: keyof CallFacts['calls']): Promise<Reply['body']> {
          const route = `/v1/approvals/${called().calls[name]}`;
          return as(subject, `${route}/approve`, { callHash: (await as(subject, route)).call.hash, wait: 60 });
        }

        test('calls are listed as the release listed them', async () => {
          const calls = recordedAnswers().calls.map(({ expiresAt: _, nextStep: __, warnings, ...stored }) => ({
            ...stored,
            // The list now adds each call's worst warning.
            warnings: expect.arrayContaining(warnings!.map(({ reason }) => expect.objectContaining({ reason }))),
          }));
          expect(new Set(calls.map(({ state }) => state))).toEqual(
            new Set(['pending', 'signed', 'rejected', 'withdrawn']),
          );
          expect((await as('bob', '/v1/approvals?kind=call')).approvals).toMatchObject(calls);
        });

        test("a call's released vote counts once, and a second approver signs its calldata", async () => {
          expect(await approveCall('carol', 'pending')).toMatchObject({ state: 'awaiting_approval' });
          expect(await sent((await approveCall('adele', 'pending')).hash)).toMatchObject({
            to: called().unreviewedDebit.token,
            input: marketCall('approve', ACME, 6),
          });
        });

        test.each([
          ['creation', AGENT_CREATION],
          ['allowance', marketCall('approve', ACME, 70)],
        ] as const)('the waiting %s is signed with its data', async (name, input) => {
          await approveCall('carol', name);
          expect(await sent((await approveCall('adele', name)).hash)).toMatchObject({ input });
        });

        test("the waiting file's rows were sent with their references", async () => {
          const [{ hash }] = (await as('bob', '/v1/transactions?reference=file-waiting-2')).transactions;
          expect(referenceIn((await sent(hash)).input)).toBe('file-waiting-2');
        });

        test('the waiting file of the coin pays its values', async () => {
          const route = `/v1/approvals/${called().coinFile}/approve`;
          await as('carol', route, {});
          const { rows } = await as('adele', route, { wait: 60 });
          expect(await Promise.all(rows.map(({ hash }: { hash: string }) => sent(hash)))).toMatchObject(
            [1n, 2n].map((thousandths) => ({ to: ACME, value: toQuantity(thousandths * 10n ** 15n), input: '0x' })),
          );
        });

        test.each(['rejected', 'file-rejected-2'])(
          'a new request for the reference %s is warned',
          async (reference) => {
            const transfer = {
              account: 'default',
              token: paid().token,
              receiver: address,
              amount: '60',
              reference,
              accept: ['own_account'],
            };
            const { approval } = await as('bob', '/v1/transfers', transfer);
            expect(approval.warnings).toContainEqual(expect.objectContaining({ reason: 'rejected_before' }));
          },
        );

        test('the current policies allow a payee that the organization has confirmed, and no waiting one', async () => {
          const { token } = answers().payments.find(({ reference }) => reference === 'settled-paid')!;
          const dryRun = (receiver: string) =>
            as('bob', '/v1/transfers', { account: 'default', token, receiver, amount: '1', dryRun: true });
          expect(await dryRun('Bolt AG')).toMatchObject({ verdict: 'allowed' });
          expect(await dryRun(CARGO)).toMatchObject({ verdict: 'refused', rule: 'recipients' });
        });

        test('payee proposals read as in the release', async () => {
          const proposals = recordedAnswers().proposals.map(({ expiresAt: _, nextStep: __, ...stored }) => stored);
          expect(proposals.map(({ state }) => state).sort()).toEqual(['applied', 'pending', 'rejected', 'withdrawn']);
          expect((await as('bob', '/v1/payee-proposals')).proposals).toMatchObject(proposals);
        });
      }

      test('the frozen account stays frozen', async () => {
        const { body } = await call('personal_sign', ['0x01', tokens.keys[1]!.address]);
        expect(body.error?.data.reason).toBe('account_frozen');
      });

      if (hasQuorum) {
        describe('the administrator quorum', () => {
          const recordedAnswers = () => json<QuorumAnswers>('answers.json');
          const decide = (subject: 'adele' | 'boris', action: 'confirm' | 'reject', wanted: string) => {
            const { id } = recordedAnswers().quorum.changes.find(({ kind }) => kind === wanted)!;
            return administer(subject, `/v1/changes/${id}/${action}`, action === 'reject' ? {} : '');
          };

          test('waiting and decided changes read as in the release, and the upgrade proposes nothing', async () => {
            const { quorum, decidedChanges } = recordedAnswers();
            // A recovery is postponed while no gateway runs.
            const changes = quorum.changes.map(({ expiresAt: _, dueAt: __, nextStep: ___, ...stored }) => stored);
            expect(changes.map(({ kind }) => kind)).toEqual([
              'unfreeze',
              'configuration',
              'recovery',
              ...(hasCalls ? ['payees'] : []),
            ]);
            expect(await administer('adele', '/v1/changes')).toMatchObject({ ...quorum, changes });
            expect(decidedChanges.map(({ state }) => state)).toEqual([
              ...['applied', 'applied', 'rejected', 'withdrawn'],
              ...(hasCalls ? ['applied', 'rejected', 'withdrawn'] : []),
            ]);
            for (const change of decidedChanges)
              expect(await administer('adele', `/v1/changes/${change.id}`)).toMatchObject(change);
          });

          test('the released confirmation counts once, and a second one unfreezes the account', async () => {
            expect(await decide('adele', 'confirm', 'unfreeze')).toMatchObject({ state: 'pending' });
            expect(await decide('boris', 'confirm', 'unfreeze')).toMatchObject({ state: 'applied' });
            expect((await call('personal_sign', ['0x01', tokens.keys[1]!.address])).body).toHaveProperty('result');
          });

          test("a payee's waiting address applies with the second confirmation, and is a doubt for payers", async () => {
            const { token, policyVersion, proposedPolicyVersion } = facts as QuorumFacts;
            const transfer = { account: 'default', token, receiver: 'Müller & Söhne', amount: '1', dryRun: true };
            expect(await as('bob', '/v1/transfers', transfer)).toMatchObject({ policyVersion });
            expect(await decide('boris', 'confirm', 'configuration')).toMatchObject({ state: 'applied' });
            expect(await as('bob', '/v1/transfers', transfer)).toMatchObject({
              policyVersion: proposedPolicyVersion,
              doubts: [{ reason: 'payee_changed' }],
            });
          });

          if (hasCalls) {
            test('the waiting payee proposal applies with the second confirmation', async () => {
              expect(await decide('adele', 'confirm', 'payees')).toMatchObject({ state: 'pending' });
              expect(await decide('boris', 'confirm', 'payees')).toMatchObject({ state: 'applied' });
              expect((await as('bob', '/v1/payees')).payees.slice(-2)).toMatchObject([
                { name: 'Bolt AG', source: 'organization' },
                { name: 'Cargo Ltd', address: CARGO, source: 'organization' },
              ]);
            });
          }

          test('the waiting recovery is not due, and another administrator can veto it', async () => {
            expect(await administer('boris', '/v1/quorum/recovery', {})).toMatchObject({ state: 'pending' });
            expect(await decide('adele', 'reject', 'recovery')).toMatchObject({ state: 'rejected' });
            expect(await administer('adele', '/v1/changes')).toMatchObject({ required: 2, changes: [] });
          });

          if (hasCalls) {
            test('a released veto stays with the payee that is proposed again', async () => {
              const payees = [{ name: 'Bolt AG', address: `0x${'b1'.repeat(20)}` }];
              const { proposal } = await as('bob', '/v1/payee-proposals', { payees });
              const { warnings } = await administer('adele', `/v1/changes/${proposal.id}`);
              expect(warnings).toContainEqual(expect.objectContaining({ reason: 'vetoed' }));
            });
          }
        });
      }
    });

    test("the released ledger sums give the release's reports", async () => {
      const store = new PostgresStore({ ...postgres.config, database: 'untouched' }, log);
      onTestFinished(() => store.close());
      await store.whenReady();
      const since = `${release.ledgerDay}T00:00:00Z`;
      const day = { since, until: new Date(Date.parse(since) + 86_400_000).toISOString(), limit: 100 };
      expect(await store.query('SELECT hours FROM ledger_periods($1, $2)', [day.since, day.until])).toEqual([
        { hours: 24 },
      ]);
      for (const name of ['accounts', 'rates', 'contracts', 'consensus'] as const) {
        expect((await queryReport(store, 'alpha', name, day)).rows, name).toMatchObject(answers().ledger[name]!);
      }
    });
  }

  if (hasSettlements) {
    test('the transaction that a node accepted reads as sent, and is sent again until it is mined', async () => {
      const hash = (facts as PaymentFacts).sentTransaction;
      const stored = await execute(`SELECT status FROM transactions WHERE hash = '${hash}'`, 'untouched');
      expect(stored).toEqual([{ status: hasCalls ? 'sent' : 'signed' }]);
      const store = new PostgresStore({ ...postgres.config, database: 'untouched' }, log);
      onTestFinished(() => store.close());
      await store.whenReady();
      expect(await listTransactions(store, undefined, { state: 'sent', limit: 1 })).toMatchObject([{ hash }]);
      await expect.poll(() => chain.rpc('eth_getTransactionReceipt', [hash])).toMatchObject({ status: '0x1' });
    });
  }

  test("the audit log continues the release's chain", async () => {
    await call('personal_sign', ['0x01', address]);
    const request = { ...operator, method: 'GET', path: '/audit?limit=1000&tail=true' };
    const { text } = await post(gateway.ports.ops, pki, '', request);
    const before = readFileSync(path('audit.ndjson'), 'utf8').trim().split('\n');
    const entries = before.filter((line) => line.includes('"purpose"'));
    expect(entries).toHaveLength(release.auditEntries);
    expect(text.split('\n')).toEqual(expect.arrayContaining(entries));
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
    expect(JSON.parse(stdout).rows).toMatchObject(release.backupRows);
  });

  if (release === PREVIOUS_RELEASE) {
    test.each(released('route'))('the released routes exist: %s', async (name, paths) => {
      const [port, method] = name.split(' ') as [keyof RunningGateway['ports'], string];
      const exists = async (route: string): Promise<boolean> => {
        if (port === 'probes') return (await fetch(`http://127.0.0.1:${gateway.ports.probes}${route}`)).status !== 404;
        const request = { ...(port === 'ops' ? operator : user), method, path: route.replace(/\{\w+\}/, 'x') };
        const { status, body } = await post(gateway.ports[port], pki, '', request);
        // An existing route may return 404 for an unknown ID, but then with a specific reason.
        return ![404, 405].includes(status) || (body.reason ?? 'http') !== 'http';
      };
      expect(await exists('/v1/no-such-route')).toBe(false);
      for (const route of paths) expect(await exists(route), route).toBe(true);
    });

    test('the released metrics have their types and labels', () => {
      expect(missing('gateway-metric', metricsOf(gateway.metrics.registry))).toEqual([]);
    });
  }
});
