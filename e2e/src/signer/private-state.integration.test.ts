/** Every gateway of an organization must show the same private state. */
import { once } from 'node:events';
import { until } from '@quorum-operator/common/test/until.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { tokenCreation, tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { CHAIN_ID, post, type Reply, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { Interface, Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { type GatewayName, type NodeName, PrivateOrganization } from './private-organization.ts';

const binary = process.env.GOQUORUM_BIN;
const erc20 = new Interface([
  'function balanceOf(address) view returns (uint256)',
  'function transfer(address, uint256) returns (bool)',
]);
const setMode = (mode: number) => `0x21175b4a${mode.toString(16).padStart(64, '0')}`;
const receiver = `0x${'cc'.repeat(20)}`;
const transferData = erc20.encodeFunctionData('transfer', [receiver, 1]);
const UNAVAILABLE = { reason: 'private_state_unavailable', retryable: true };
const GATEWAYS = ['member', 'validator', 'deployment'] as const;
const pollOptions = { timeout: 60_000, interval: 200 };

for (const [name, program] of [
  ['the stand-in', undefined],
  ['GoQuorum (GOQUORUM_BIN)', binary],
] as const) {
  describe.skipIf(name !== 'the stand-in' && !program)(`private state on ${name}`, { timeout: 120_000 }, () => {
    let organization: PrivateOrganization;
    let from: string;
    let alice: string;
    let failed: string;
    let privateToken: string;
    let publicToken: string;
    let publicDeployment: string;
    let privateFilter: string;
    let publicFilter: string;
    /** A transaction whose event `privateFilter` has yet to deliver. */
    let undelivered: string;

    const http = (gateway: GatewayName, body: unknown, send: object = {}) =>
      post(organization.ports[gateway], organization.pki, body, { token: alice, ...send });
    const callGateway = async (gateway: GatewayName, method: string, ...params: unknown[]) =>
      (await http(gateway, rpc(method, params))).body;
    const get = (gateway: GatewayName, path: string) => http(gateway, '', { method: 'GET', path });
    const transfer = (gateway: GatewayName, body: object) =>
      http(
        gateway,
        { receiver, amount: '5', wait: 60, ...body },
        { path: '/v1/transfers', headers: { 'idempotency-key': crypto.randomUUID() } },
      );
    const balanceCall = (to: string, owner = from) => ({ to, data: erc20.encodeFunctionData('balanceOf', [owner]) });
    const signed = async () => (await organization.store.query('SELECT 1 FROM transactions')).length;

    async function atNode(node: NodeName, method: string, ...params: unknown[]): Promise<Reply['body']> {
      const upstream = new Upstream(organization.nodeUrl(node));
      return upstream.call(method, params).finally(() => upstream.close());
    }

    async function mined(gateway: GatewayName, fields: object) {
      const { result: hash, error } = await callGateway(gateway, 'eth_sendTransaction', { from, ...fields });
      expect(error).toBeUndefined();
      await until(async () => Boolean((await callGateway(gateway, 'eth_getTransactionReceipt', hash)).result));
      return (await callGateway(gateway, 'eth_getTransactionReceipt', hash)).result;
    }

    async function connect(gateway: GatewayName) {
      const socket = new WebSocket(`wss://localhost:${organization.ports[gateway]}`, {
        ca: organization.pki.organization.certificatePem,
        headers: { authorization: `Bearer ${alice}` },
      });
      await once(socket, 'open');
      const messages: Reply['body'][] = [];
      socket.on('message', (text) => messages.push(JSON.parse(String(text))));
      let id = 0;
      const call = async (method: string, ...params: unknown[]) => {
        const own = ++id;
        socket.send(JSON.stringify(rpc(method, params, own)));
        await until(() => messages.some((message) => message.id === own));
        return messages.find((message) => message.id === own);
      };
      return {
        call,
        events: () => messages.flatMap(({ params }) => params?.result ?? []),
        close: () => socket.close(),
      };
    }

    beforeAll(async () => {
      organization = await PrivateOrganization.start(program);
      from = organization.hsm.account.address;
      alice = await organization.issuer.token('alice', 'rpc://*_*');
      organization.listNodes(['validator', 'member']);
      for (const gateway of GATEWAYS) await organization.startGateway(gateway);
      for (const gateway of GATEWAYS) {
        await until(
          async () => (await callGateway(gateway, 'eth_signTransaction', { from, to: from, nonce: '0x0' })).result,
        );
      }
      const data = tokenCreation(from, 1_000n);
      const receipts = await Promise.all([
        mined('member', { data: '0xfe', privateFor: [] }),
        mined('member', { data, privateFor: [] }),
        mined('member', { data }),
      ]);
      failed = receipts[0].transactionHash;
      privateToken = receipts[1].contractAddress;
      ({ contractAddress: publicToken, transactionHash: publicDeployment } = receipts[2]);
    }, 240_000);
    afterAll(() => organization?.remove(), 60_000);

    test('a node without Tessera reports success and an empty contract', async () => {
      expect(await atNode('member', 'eth_getTransactionReceipt', failed)).toMatchObject({ status: '0x0' });
      expect(await atNode('validator', 'eth_getTransactionReceipt', failed)).toMatchObject({ status: '0x1' });
      expect(await atNode('validator', 'eth_call', balanceCall(privateToken), 'latest')).toBe('0x');
    });

    test.each(GATEWAYS)("the %s gateway returns the party's results, singly and in a batch", async (gateway) => {
      const calls: [string, ...unknown[]][] = [
        ['eth_getTransactionReceipt', failed],
        ['eth_call', balanceCall(privateToken), 'latest'],
        ['eth_call', balanceCall(publicToken), 'latest'],
        ['eth_estimateGas', { from, to: privateToken, data: transferData }],
        ['eth_getCode', privateToken, 'latest'],
        ['eth_getStorageAt', privateToken, '0x1', 'latest'],
        ['eth_getLogs', { fromBlock: '0x0' }],
        ['eth_getLogs', { fromBlock: '0x0', address: [privateToken] }],
        ['eth_getQuorumPayload', (await atNode('member', 'eth_getTransactionByHash', failed)).input],
        ['eth_chainId'],
      ];
      const expected = await Promise.all(calls.map((call) => atNode('member', ...call)));
      expect(BigInt(expected[1])).toBe(1_000n);
      expect(expected[7]).toHaveLength(1);
      // The gateway adds gas to a token transfer's estimate, for a payee that empties its account.
      expected[3] = `0x${(Number(expected[3]) + 200_000).toString(16)}`;
      const singly = await Promise.all(calls.map((call) => callGateway(gateway, ...call)));
      expect(singly.map(({ result }) => result)).toEqual(expected);
      const batch = calls.map(([method, ...params], id) => rpc(method, params, id));
      expect((await http(gateway, batch)).body).toEqual(expected.map((result, id) => ({ jsonrpc: '2.0', id, result })));
    });

    test.each(GATEWAYS)('the %s gateway reports the stored outcome as reverted', async (gateway) => {
      const read = async () => (await get(gateway, `/v1/transactions/${failed}`)).body;
      await expect.poll(read, pollOptions).toMatchObject({ state: 'mined' });
      expect(await read()).toMatchObject({ receipt: { status: 'reverted' } });
    });

    /** Stores the outcome that a validator reports, which is wrong for a private transaction. */
    const storeWrongOutcome = () =>
      organization.store.query('UPDATE transactions SET receipt_status = 1, private_status = NULL WHERE hash = $1', [
        failed,
      ]);

    test('corrects a wrongly stored outcome on read and in the background', async () => {
      await storeWrongOutcome();
      const { transactions } = (await get('validator', '/v1/transactions')).body;
      expect(transactions.find(({ hash }: { hash: string }) => hash === failed).receipt.status).toBe('reverted');
      await storeWrongOutcome();
      const stored = () =>
        organization.store.query('SELECT receipt_status FROM transactions WHERE hash = $1', [failed]);
      await expect.poll(stored, pollOptions).toEqual([{ receipt_status: 0 }]);
    });

    const ledgerRow = async (hash: string) => {
      const sql = `SELECT status, contract, (b.failed - (SELECT count(*) FROM ledger_transactions WHERE block = b.block AND status = 0))::int AS miscounted
        FROM ledger_transactions t JOIN ledger_blocks b USING (block) WHERE t.hash = $1`;
      return (await organization.store.query(sql, [hash]))[0];
    };
    const ledgerLines = (hash: string) =>
      organization.ledgerLines.map((line) => JSON.parse(line)).filter((line) => line.hash === hash);

    test("the ledger has the party's outcome, and corrects a wrongly stored one", async () => {
      const right = { status: 0, contract: null, miscounted: 0 };
      await expect.poll(() => ledgerRow(failed), pollOptions).toEqual(right);
      // The first line has status null if the party was slow to import the block.
      expect(ledgerLines(failed).map(({ status }) => status)).toBeOneOf([[0], [null, 0]]);
      // The first check inserts its cursor last, which would undo the deletion below.
      const cursors = () => organization.store.query('SELECT FROM ledger_private_outcomes');
      await expect.poll(cursors, pollOptions).toHaveLength(1);
      await organization.store.query(
        `WITH wrong AS (UPDATE ledger_transactions SET status = 1, contract = $2 WHERE hash = $1 RETURNING block),
           forgotten AS (DELETE FROM ledger_private_outcomes)
         UPDATE ledger_blocks SET failed = failed - 1, contracts = contracts + 1 WHERE block IN (SELECT block FROM wrong)`,
        [failed, receiver],
      );
      await expect.poll(() => ledgerRow(failed), pollOptions).toEqual(right);
      expect(ledgerLines(failed).at(-1)).toMatchObject({ event: 'outcome', status: 0, contract: null });
    });

    test.each(GATEWAYS)('the %s gateway refuses a public transaction to a private contract', async (gateway) => {
      const before = await signed();
      const fields = { from, to: privateToken, data: transferData };
      const raw = await Wallet.createRandom().signTransaction({
        ...fields,
        from: null,
        type: 0,
        gasLimit: 99_000,
        chainId: CHAIN_ID,
      });
      const responses = [
        await callGateway(gateway, 'eth_sendTransaction', fields),
        await callGateway(gateway, 'eth_sendTransaction', { from, to: privateToken, gas: '0x186a0' }),
        await callGateway(gateway, 'eth_signTransaction', { ...fields, nonce: '0x63' }),
        await callGateway(gateway, 'eth_sendRawTransaction', raw),
        (await http(gateway, [rpc('eth_sendRawTransaction', [raw])])).body[0],
      ];
      expect(responses.map(({ error }) => error?.data.reason)).toEqual(responses.map(() => 'private_refused'));
      for (const amountUnits of ['base', 'token']) {
        const { status, body } = await transfer(gateway, { token: privateToken, amountUnits });
        expect({ status, reason: body.reason }).toEqual({ status: 422, reason: 'private_refused' });
      }
      expect(await signed()).toBe(before);
    });

    test.each(GATEWAYS)(
      'a transfer with privateFor at the %s gateway is private, and its event arrives',
      async (gateway) => {
        const socket = await connect(gateway);
        const { result: subscription } = await socket.call('eth_subscribe', 'logs', { address: privateToken });
        const fields = { token: privateToken, privateFor: [], amount: '0.000005', amountUnits: 'token' };
        const { status, body } = await transfer(gateway, fields);
        expect({ status, body }).toMatchObject({ status: 200, body: { state: 'mined', amount: '5', received: '5' } });
        const { v, input } = await atNode('validator', 'eth_getTransactionByHash', body.hash);
        expect(v).toMatch(/^0x2[56]$/);
        expect(input).not.toContain(receiver.slice(2));
        await expect.poll(socket.events, pollOptions).toMatchObject([{ transactionHash: body.hash }]);
        expect((await socket.call('eth_unsubscribe', subscription)).result).toBe(true);
        socket.close();
      },
    );

    test('a log filter delivers private events once, whichever gateway is polled', async () => {
      const { result: filter } = await callGateway('validator', 'eth_newFilter', { address: privateToken });
      const { transactionHash } = await mined('member', { to: privateToken, data: transferData, privateFor: [] });
      const polls = [];
      for (const gateway of ['validator', 'deployment', 'member'] as const) {
        polls.push(...(await callGateway(gateway, 'eth_getFilterChanges', filter)).result);
      }
      expect(polls.filter((log) => log.transactionHash === transactionHash)).toHaveLength(1);
      privateFilter = (await callGateway('member', 'eth_newFilter', { address: privateToken })).result;
      publicFilter = (await callGateway('member', 'eth_newFilter', { address: publicToken })).result;
      undelivered = (await mined('member', { to: privateToken, data: transferData, privateFor: [] })).transactionHash;
    });

    test('refuses an invalid, unfunded or reverting private transfer before signing', async () => {
      const reasonOf = async (body: object) => (await transfer('validator', { privateFor: [], ...body })).body.reason;
      await mined('validator', { to: privateToken, data: setMode(tokenModes.error), privateFor: [] });
      const before = await signed();
      expect(await reasonOf({ token: privateToken })).toBe('would_revert');
      expect(await reasonOf({ token: privateToken, amount: '1000000' })).toBe('insufficient_funds');
      expect(await reasonOf({ token: publicToken })).toBe('invalid_params');
      expect(await reasonOf({})).toBe('invalid_params');
      expect(await signed()).toBe(before);
      await mined('validator', { to: privateToken, data: setMode(tokenModes.normal), privateFor: [] });
    });

    test('while the party is down, private reads fail as retryable and public traffic continues', async () => {
      await organization.stopNode('member');
      await storeWrongOutcome();
      const fresh = Wallet.createRandom().address;
      for (const gateway of GATEWAYS) {
        const refused = await Promise.all([
          callGateway(gateway, 'eth_getTransactionReceipt', failed),
          callGateway(gateway, 'eth_call', balanceCall(privateToken), 'latest'),
          callGateway(gateway, 'eth_call', { To: privateToken }, 'latest'),
          callGateway(gateway, 'eth_getCode', privateToken, 'latest'),
          callGateway(gateway, 'eth_getLogs', { fromBlock: '0x0' }),
          callGateway(gateway, 'eth_newFilter', {}),
          callGateway(gateway, 'eth_getFilterChanges', privateFilter),
          callGateway(gateway, 'eth_getFilterLogs', privateFilter),
          callGateway(gateway, 'eth_sendTransaction', { from, to: fresh, data: transferData }),
        ]);
        expect(refused.map(({ error }) => error?.data)).toMatchObject(refused.map(() => UNAVAILABLE));
        expect(await get(gateway, `/v1/transactions/${failed}`)).toMatchObject({ status: 503, body: UNAVAILABLE });
        const { transactions } = (await get(gateway, '/v1/transactions')).body;
        expect(transactions.find(({ hash }: { hash: string }) => hash === failed)).not.toHaveProperty('receipt');

        const calls = [
          rpc('eth_getTransactionReceipt', [publicDeployment]),
          rpc('eth_getTransactionReceipt', [`0x${'12'.repeat(32)}`]),
          rpc('eth_getCode', [privateToken, 'latest']),
          rpc('eth_getLogs', [{ fromBlock: '0x0', address: publicToken }]),
          rpc('eth_getBalance', [fresh, 'latest']),
        ];
        expect((await http(gateway, calls)).body).toMatchObject([
          { result: { status: '0x1' } },
          { result: null },
          { error: { data: UNAVAILABLE } },
          { result: expect.arrayContaining([expect.objectContaining({ address: publicToken })]) },
          { result: '0x0' },
        ]);
        expect(await mined(gateway, { to: fresh })).toMatchObject({ status: '0x1' });
        const { status, body } = await transfer(gateway, { token: publicToken });
        expect(status).toBe(200);
        const { result: events } = await callGateway(gateway, 'eth_getFilterChanges', publicFilter);
        expect(events).toMatchObject([{ transactionHash: body.hash }]);

        const socket = await connect(gateway);
        expect((await socket.call('eth_subscribe', 'logs', {})).error.data).toMatchObject(UNAVAILABLE);
        expect((await socket.call('eth_subscribe', 'logs', { address: publicToken })).result).toMatch(/^0x/);
        expect((await socket.call('eth_subscribe', 'newHeads')).result).toMatch(/^0x/);
        socket.close();
      }
    });

    test('the ledger continues without the party, and fills in the outcome when it is back', async () => {
      const { block_number: block } = (
        await organization.store.query<{ block_number: number }>('SELECT * FROM transactions WHERE hash = $1', [failed])
      )[0]!;
      await organization.store.query(
        `INSERT INTO ledger_scans (kind, next_block, last_block) VALUES ('rescan', $1, $1)`,
        [block],
      );
      await expect.poll(() => ledgerRow(failed), pollOptions).toEqual({ status: null, contract: null, miscounted: 0 });
      await organization.startNode('member');
      await expect.poll(() => ledgerRow(failed), pollOptions).toEqual({ status: 0, contract: null, miscounted: 0 });
      const read = async () => (await get('validator', `/v1/transactions/${failed}`)).body;
      await expect.poll(read, pollOptions).toMatchObject({ receipt: { status: 'reverted' } });
    });

    describe('with a second Tessera in the organization', () => {
      beforeAll(async () => {
        organization.listNodes(['validator', 'member', 'second']);
        await organization.startGateway('second');
        for (const gateway of ['validator', 'deployment'] as const) {
          const reason = async () =>
            (await callGateway(gateway, 'eth_getCode', privateToken, 'latest')).error?.data.reason;
          await until(async () => (await reason()) === 'private_state_ambiguous');
        }
        await until(
          async () => (await callGateway('second', 'eth_signTransaction', { from, to: from, nonce: '0x0' })).result,
        );
      }, 120_000);

      test("no gateway shows the other Tessera's private state", async () => {
        expect((await callGateway('second', 'eth_call', balanceCall(privateToken), 'latest')).result).toBe('0x');
        const bob = await organization.issuer.token('bob', 'rpc://*_*');
        const receipt = (gateway: GatewayName) =>
          http(gateway, rpc('eth_getTransactionReceipt', [failed]), { token: bob });
        expect((await receipt('second')).body.result).toEqual(
          await atNode('second', 'eth_getTransactionReceipt', failed),
        );
        expect((await receipt('validator')).body.error.data.reason).toBe('private_state_ambiguous');
      });

      test("a private filter is refused at the other Tessera's gateway, and loses no event there or in an outage", async () => {
        for (const gateway of ['second', 'validator'] as const) {
          const { error } = await callGateway(gateway, 'eth_getFilterChanges', privateFilter);
          expect(error.data.reason).toBe('private_state_ambiguous');
        }
        expect((await callGateway('second', 'eth_getFilterChanges', publicFilter)).result).toEqual([]);
        const { result } = await callGateway('member', 'eth_getFilterChanges', privateFilter);
        expect(result.at(-1)).toMatchObject({ transactionHash: undelivered });
      });

      test.each(['second', 'validator', 'deployment'] as const)(
        'the sender gets the true outcome at the %s gateway',
        async (gateway) => {
          expect((await callGateway(gateway, 'eth_getTransactionReceipt', failed)).result.status).toBe('0x0');
          const { error } = await callGateway(gateway, 'eth_sendTransaction', {
            from,
            to: privateToken,
            data: transferData,
          });
          expect(error.data.reason).toBe('private_refused');
        },
      );

      test('a gateway without Tessera serves public state and state that both Tesseras share', async () => {
        const privateFor = [organization.tesseras[1].publicKey];
        const { contractAddress } = await mined('member', { data: tokenCreation(from, 7n), privateFor });
        const balance = async (token: string) =>
          (await callGateway('deployment', 'eth_call', balanceCall(token), 'latest')).result;
        await expect.poll(async () => Number(await balance(contractAddress)), pollOptions).toBe(7);
        expect(await balance(publicToken)).toBe(
          await atNode('validator', 'eth_call', balanceCall(publicToken), 'latest'),
        );
      });

      test("a member whose node is down does not fail over to the other Tessera's node", async () => {
        await organization.stopNode('second');
        const { error } = await callGateway('second', 'eth_call', balanceCall(privateToken), 'latest');
        expect(error.data).toMatchObject(UNAVAILABLE);
      });
    });
  });
}
