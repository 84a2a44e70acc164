/** Shows how real GoQuorum leaks private payloads, and tests that the gateway prevents each leak. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '@quorum-operator/common/test/until.ts';
import { outcomeOf } from '@quorum-operator/signer-sidecar/adapters/geth/outcome.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { transactionById } from '@quorum-operator/signer-sidecar/features/payments/history-rows.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import {
  CHAIN_ID,
  makeIssuer,
  post,
  rpc,
  TestPki,
  testConfig,
  testSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { encryptKeystoreJsonSync, Transaction, Wallet } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LocalTessera } from './local-tessera.ts';

const binary = process.env.GOQUORUM_BIN;
const log = pino({ level: 'silent' });
const hex = (text: string) => Buffer.from(text).toString('hex');
const receiver = `0x${'cc'.repeat(20)}`;
/** Stores 42 at slot 0 when created; returns slot 0. */
const CONTRACT = '0x602a6000556014601160003960146000f336600f5760005460005260206000f35b600080fd';

describe.skipIf(binary === undefined)('private payloads with real GoQuorum (GOQUORUM_BIN)', () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-private-'));
  const hsm = new MemoryHsm(90_210);
  const { address } = hsm.account;
  const wallet = new Wallet(`0x${'5e'.repeat(32)}`);
  let tessera: LocalTessera;
  /** Another organization's Tessera. */
  let recipient: LocalTessera;
  let network: LocalNetwork;
  let node: LocalNode;
  let pki: TestPki;
  let store: EmbeddedStore;
  let gateway: RunningGateway;
  let bearer: string;

  beforeAll(async () => {
    mkdirSync(join(folder, 'keystore'));
    writeFileSync(join(folder, 'password'), 'only-here');
    const { address: unlocked, privateKey } = wallet;
    const encrypted = encryptKeystoreJsonSync({ address: unlocked, privateKey }, 'only-here', { scrypt: { N: 2 } });
    writeFileSync(
      join(folder, 'keystore', `UTC--2026-01-01T00-00-00.000000000Z--${wallet.address.slice(2)}`),
      encrypted,
    );
    [tessera, recipient] = await LocalTessera.pair(['alpha-tessera', 'bravo-tessera']);
    network = await LocalNetwork.start(binary as string, {
      validators: 1,
      transactionManager: { url: tessera.url, folder: tessera.folder },
      unlocked: {
        keystore: join(folder, 'keystore'),
        address: wallet.address,
        passwordFile: join(folder, 'password'),
      },
    });
    node = network.nodes[0]!;
    await network.until('block 1', 60, async () => (await network.blockNumber(node)) >= 1);
    pki = await TestPki.create();
    const issuer = await makeIssuer();
    bearer = await issuer.token('alice', 'rpc://*_*');
    store = new EmbeddedStore('memory://', log);
    await store.whenReady();
    const config = testConfig(pki, {
      issuers: issuer.config,
      upstream: { http: `http://127.0.0.1:${node.httpPort}` },
      tessera: { name: tessera.name, url: tessera.url, tls: tessera.tls },
      signer: testSigner({ name: 'default', address, keyId: hsm.account.keyId }),
    });
    gateway = await startGateway(config, log, { hsm, store });
    await until(async () => (await callGateway('eth_accounts')).result !== undefined);
    await until(
      async () => (await callGateway('eth_signTransaction', [{ ...call('0x01'), nonce: '0x0' }])).result !== undefined,
    );
  }, 180_000);

  afterAll(async () => {
    await gateway?.stop();
    await store?.close();
    await network?.remove();
    tessera?.remove();
    recipient?.remove();
    pki?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  const callGateway = async (method: string, params: unknown[] = []) =>
    (await post(gateway.ports.door, pki, rpc(method, params), { token: bearer })).body;
  const call = (data: string, more: object = {}) => ({ from: address, to: receiver, data, gas: '0x186a0', ...more });

  async function mined(hash: string): Promise<{ input: string; v: string; blockNumber: string; nonce: string }> {
    const found = async () =>
      await network.call<{ blockNumber: string | null } | null>(node, 'eth_getTransactionByHash', [hash]);
    await network.until(
      `${hash} mined`,
      30,
      async () => (await found())?.blockNumber !== undefined && (await found())!.blockNumber !== null,
    );
    return (await found()) as never;
  }

  async function chainText(): Promise<string> {
    const head = await network.blockNumber(node);
    const blocks = [];
    for (let number = 0; number <= head; number += 1) {
      blocks.push(await network.call(node, 'eth_getBlockByNumber', [`0x${number.toString(16)}`, true]));
    }
    return JSON.stringify(blocks).toLowerCase();
  }

  test('geth itself puts a payload in `input`, or in both fields, on the chain in plaintext', async () => {
    const send = (fields: object) =>
      network.call<string>(node, 'eth_sendTransaction', [
        { from: wallet.address, to: receiver, gas: '0x186a0', gasPrice: '0x0', privateFor: [], ...fields },
      ]);
    const [inData, inInput, inBoth] = ['payload in data', 'payload in input', 'payload in both'].map(
      (text) => `0x${hex(text)}`,
    ) as [string, string, string];
    expect((await mined(await send({ data: inData }))).input).toHaveLength(2 + 128);
    const leaked = await mined(await send({ input: inInput }));
    expect(leaked.input).toBe(inInput);
    expect(leaked.v).toMatch(/^0x2[56]$/);
    expect((await mined(await send({ data: inBoth, input: inBoth }))).input).toBe(inBoth);
    const filled = await network.call<{ tx: { input: string } }>(node, 'eth_fillTransaction', [
      {
        from: wallet.address,
        to: receiver,
        gas: '0x186a0',
        gasPrice: '0x0',
        nonce: '0x9',
        privateFor: [],
        input: inInput,
      },
    ]);
    expect(filled.tx.input).toBe(inInput);
  });

  test.each([
    ['data', (payload: string) => ({ data: payload })],
    ['input', (payload: string) => ({ data: undefined, input: payload })],
    ['both fields', (payload: string) => ({ data: payload, input: payload })],
  ])(
    'the gateway keeps a payload in %s off the chain and out of its database',
    async (where, fields) => {
      const secret = `secret through the door in ${where}`;
      const { result, error } = await callGateway('eth_sendTransaction', [
        { ...call('0x'), ...fields(`0x${hex(secret)}`), privateFor: [], privateFrom: tessera.publicKey },
      ]);
      expect(error).toBeUndefined();
      const { input, v } = await mined(result);
      expect(input).toHaveLength(2 + 128);
      expect(v).toMatch(/^0x2[56]$/);
      expect((await callGateway('eth_getQuorumPayload', [input])).result).toBe(`0x${hex(secret)}`);
      const chain = await chainText();
      expect(chain).toContain(input);
      expect(chain).not.toContain(hex(secret));
      for (const table of ['transactions', 'audit']) {
        const rows = await store.query(`SELECT * FROM ${table}`);
        expect(rows, table).not.toEqual([]);
        expect(JSON.stringify(rows)).not.toContain(hex(secret));
      }
    },
    60_000,
  );

  test('the gateway refuses every other method that would pass a payload to geth', async () => {
    const secret = `0x${hex('a secret that must not pass')}`;
    const fields = {
      from: wallet.address,
      to: receiver,
      gas: '0x186a0',
      gasPrice: '0x0',
      privateFor: [],
      input: secret,
    };
    const raw = await wallet.signTransaction({
      to: receiver,
      data: secret,
      gasLimit: 100_000,
      gasPrice: 0,
      nonce: 9,
      chainId: 1,
      type: 0,
    });
    for (const [method, params] of [
      ['eth_fillTransaction', [fields]],
      ['eth_sendTransactionAsync', [fields]],
      ['eth_distributePrivateTransaction', [raw, { privateFor: [] }]],
      ['personal_sendTransaction', [fields, 'only-here']],
      ['personal_signTransaction', [fields, 'only-here']],
      ['eth_resend', [fields]],
      ['eth_call', [{ ...fields, PrivateFor: [] }, 'latest']],
      ['eth_createAccessList', [fields]],
      ['eth_sendRawTransaction', [raw]],
      ['eth_sendRawPrivateTransaction', [raw, { privateFor: [] }]],
      ['eth_sendTransaction', [{ ...fields, from: address, data: '0x01' }]],
      ['eth_sendTransaction', [{ ...fields, from: address, value: '0x1' }]],
    ] as const) {
      const { result, error } = await callGateway(method, [...params]);
      expect([method, result, error?.data?.action]).toEqual([method, undefined, expect.any(String)]);
    }
    // 64 bytes of data that only look like a Tessera digest.
    const plain = Transaction.from({
      to: receiver,
      data: `0x${hex('p'.repeat(64))}`,
      gasLimit: 100_000n,
      gasPrice: 0n,
      nonce: 9,
      chainId: 1n,
      type: 0,
    });
    plain.signature = wallet.signingKey.sign(plain.unsignedHash);
    const { error } = await callGateway('eth_sendRawPrivateTransaction', [plain.serialized, { privateFor: [] }]);
    expect(error.data).toMatchObject({ reason: 'private_refused', action: expect.stringContaining('/storeraw') });
    expect(await chainText()).not.toContain(hex('a secret that must not pass'));
    expect(JSON.stringify(await network.call(node, 'txpool_content'))).not.toContain(hex('p'.repeat(64)));
  });

  test('deploys a private contract without a gas limit, and its party reads the state', async () => {
    const { result, error } = await callGateway('eth_sendTransaction', [
      { from: address, data: CONTRACT, privateFor: [] },
    ]);
    expect(error).toBeUndefined();
    await mined(result);
    const { contractAddress, status, gasUsed } = (await callGateway('eth_getTransactionReceipt', [result])).result;
    expect([status, gasUsed]).toEqual(['0x1', '0x0']);
    expect(BigInt((await callGateway('eth_call', [{ to: contractAddress }, 'latest'])).result)).toBe(42n);
    // A private outcome is stored after the transaction is marked as mined.
    await until(async () => (await transactionById(store, result))?.receipt !== undefined);
    const view = (await transactionById(store, result))!;
    expect(view.user.subject).toBe('alice');
    expect(view).toMatchObject({ private: true, receipt: { status: 'success', gasUsed: 0 } });
    expect(view.history.map(({ state }) => state)).toEqual(['accepted', 'signed', 'sent', 'mined']);
  });

  test('a repeated Idempotency-Key returns the same transaction, or a conflict for another payload', async () => {
    const send = async (data: string) =>
      (
        await post(gateway.ports.door, pki, rpc('eth_sendTransaction', [call(data, { privateFor: [] })]), {
          token: bearer,
          headers: { 'idempotency-key': 'private-order-1' },
        })
      ).body;
    const first = await send('0x11223344');
    expect((await send('0x11223344')).result).toBe(first.result);
    expect((await send('0x11223345')).error.data.reason).toBe('idempotency_conflict');
    await mined(first.result);
  });

  test('submits a transaction whose payload was already distributed before a crash', async () => {
    const nonce = await network.call<string>(node, 'eth_getTransactionCount', [address, 'pending']);
    const fields = call(`0x${hex('half way')}`, { nonce, privateFor: [], gasPrice: '0x0' });
    const raw = (await callGateway('eth_signTransaction', [fields])).result as string;
    const digest = `0x${/b840([0-9a-f]{128})/.exec(raw)![1]}`;
    await tessera.running!.payloads.sendSigned(Buffer.from(digest.slice(2), 'hex').toString('base64'), []);
    const atGeth = await network.call(node, 'eth_sendRawPrivateTransaction', [raw, { privateFor: [] }]).catch(String);
    expect(atGeth).toContain('500');
    const { result, error } = await callGateway('eth_sendRawPrivateTransaction', [raw, { privateFor: [] }]);
    expect(error).toBeUndefined();
    expect((await mined(result)).input).toBe(digest);
    expect(await chainText()).not.toContain(hex('half way'));
  });

  test('refuses a send while the recipient is down without using a nonce, and delivers once it is back', async () => {
    const send = (text: string) =>
      callGateway('eth_sendTransaction', [call(`0x${hex(text)}`, { privateFor: [recipient.publicKey] })]);
    const received = async (digest: string) => {
      const kept = await recipient.running!.payloads.receive(
        Buffer.from(digest.slice(2), 'hex').toString('base64'),
        false,
      );
      return Buffer.from(kept.payload, 'base64').toString();
    };
    await until(async () => (await send('to bravo, until its key is known')).result !== undefined);
    const first = (await send('to bravo')).result;
    expect(await received((await mined(first)).input)).toBe('to bravo');
    recipient.stop();
    const before = await network.call<string>(node, 'eth_getTransactionCount', [address, 'pending']);
    for (const fragment of ['410', 'Recipient not found for key']) {
      const { error } = await send('nobody gets this');
      expect(error.message).toContain(fragment);
      expect(error.data).toMatchObject({ reason: 'recipient_unavailable', retryable: true });
    }
    expect(await network.call(node, 'eth_getTransactionCount', [address, 'pending'])).toBe(before);
    await recipient.run();
    let after: string | undefined;
    await until(async () => {
      after = (await send('back again')).result;
      return after !== undefined;
    });
    const { input, nonce } = await mined(after!);
    expect(await received(input)).toBe('back again');
    expect(nonce).toBe(before);
    expect(await chainText()).not.toContain(hex('bravo'));
  });

  test('refuses privacyFlag without privacy enhancements, explains the fix and uses no nonce', async () => {
    const nonce = await network.call<string>(node, 'eth_getTransactionCount', [address, 'pending']);
    const fields = { from: address, data: CONTRACT, privateFor: [] };
    const raw = (await callGateway('eth_signTransaction', [{ ...fields, nonce }])).result;
    for (const { error } of [
      await callGateway('eth_sendTransaction', [{ ...fields, privacyFlag: 1 }]),
      await callGateway('eth_sendRawPrivateTransaction', [raw, { privateFor: [], privacyFlag: 3 }]),
    ]) {
      expect(error).toMatchObject({
        message: expect.stringContaining('PrivacyEnhancements are disabled'),
        data: { reason: 'rejected', action: expect.stringContaining('spec.genesis.create.privacyEnhancements') },
      });
    }
    expect((await mined((await callGateway('eth_sendTransaction', [fields])).result)).nonce).toBe(nonce);
  });

  test("classifies GoQuorum's real transaction pool errors", async () => {
    const upstream = new Upstream(`http://127.0.0.1:${node.httpPort}`);
    const other = Wallet.createRandom();
    const raw = (nonce: number, more: object = {}) =>
      other.signTransaction({
        to: receiver,
        gasLimit: 30_000,
        gasPrice: 0,
        nonce,
        chainId: CHAIN_ID,
        type: 0,
        ...more,
      });
    const send = async (signed: string) => {
      const [response] = await upstream.batch([{ method: 'eth_sendRawTransaction', params: [signed] }]);
      return { ...outcomeOf(response!), text: 'error' in response! ? response.error.message : '' };
    };
    const first = await raw(0);
    expect((await send(first)).kind).toBe('accepted');
    expect(await send(first)).toMatchObject({ kind: 'accepted', known: true, text: 'already known' });
    expect(await send(await raw(0, { gasLimit: 31_000 }))).toMatchObject({
      kind: 'taken',
      text: expect.stringContaining('underpriced'),
    });
    await mined(Transaction.from(first).hash!);
    expect(await send(first)).toMatchObject({ kind: 'taken', text: expect.stringContaining('nonce too low') });
    expect(await send(await raw(1, { gasPrice: 1 }))).toMatchObject({ kind: 'refused' });
    expect(await send(await raw(1, { gasLimit: 100 }))).toMatchObject({ kind: 'refused' });
    expect(await send(await raw(1, { gasLimit: 4_000_000_000 }))).toMatchObject({ kind: 'refused' });
    expect(await send(await raw(1, { value: 1 }))).toMatchObject({ kind: 'refused' });
    expect(await send(await raw(1, { chainId: 5 }))).toMatchObject({ kind: 'refused' });
    expect(await send(await raw(1, { data: `0x${'11'.repeat(130 * 1024)}`, gasLimit: 50_000_000 }))).toMatchObject({
      kind: 'refused',
    });
    await upstream.close();
  });
});
