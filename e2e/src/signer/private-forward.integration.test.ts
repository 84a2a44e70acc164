import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { until } from '@quorum-operator/common/test/until.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  post,
  rpc,
  TestPki,
  testConfig,
  testSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { callRpc, TestNetwork, type TestNode } from '../../fixtures/quorum/test-network.ts';
import { LocalTessera } from '../goquorum/local-tessera.ts';

const log = pino({ level: 'silent' });
const receiver = `0x${'cc'.repeat(20)}`;
const hex = (text: string) => `0x${Buffer.from(text).toString('hex')}`;

describe("private transactions through an organization's gateways", () => {
  const hsm = new MemoryHsm(1_234);
  const { address } = hsm.account;
  let network: TestNetwork;
  let validator: TestNode;
  let member: TestNode;
  let tessera: LocalTessera;
  let pki: TestPki;
  let store: EmbeddedStore;
  let bearer: string;
  let memberGateway: RunningGateway;
  let validatorGateway: RunningGateway;
  let signerGateway: RunningGateway;

  beforeAll(async () => {
    [network, tessera, pki] = await Promise.all([TestNetwork.create(1, 1), LocalTessera.start(), TestPki.create()]);
    [validator, member] = network.nodes as [TestNode, TestNode];
    for (const node of network.nodes) await network.init(node);
    await network.start(validator);
    await network.start(member, [...tessera.gethFlags, '--ptm.timeout', '5', '--ptm.dialtimeout', '2']);
    store = new EmbeddedStore('memory://', log);
    await store.whenReady();
    const issuer = await makeIssuer();
    bearer = await issuer.token('alice', 'rpc://*_*');
    const at = (node: TestNode) => ({
      http: `http://127.0.0.1:${node.running!.ports.http}`,
      ws: `ws://127.0.0.1:${node.running!.ports.ws}`,
    });
    const signer = testSigner({ name: 'default', address, keyId: hsm.account.keyId });
    const open = (name: string, role: 'Member' | 'Validator' | 'Signer', changes: object, signs: boolean) =>
      startGateway(
        testConfig(pki, {
          node: { name, namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo', role },
          issuers: issuer.config,
          ...changes,
          ...(signs ? { signer } : {}),
        }),
        log,
        { pollMs: 200, ...(signs ? { hsm, store } : {}) },
      );
    const tesseraConfig = { name: tessera.name, url: tessera.url, tls: tessera.tls };
    // The member's gateway does not sign, so every success here comes from forwarding.
    memberGateway = await open('alpha-member', 'Member', { upstream: at(member), tessera: tesseraConfig }, false);
    const gateways = [
      { name: 'alpha-member', url: `https://localhost:${memberGateway.ports.door}`, tessera: tessera.name },
    ];
    writeFileSync(pki.file('doors.json'), JSON.stringify({ doors: gateways }));
    const gatewaysFile = pki.file('doors.json');
    validatorGateway = await open(
      'alpha-validator',
      'Validator',
      { upstream: at(validator), doorsFile: gatewaysFile },
      true,
    );
    signerGateway = await open('alpha-signer', 'Signer', { upstream: null, doorsFile: gatewaysFile }, true);
    for (const gateway of [validatorGateway, signerGateway]) {
      await until(
        async () => (await callWithTransaction(gateway, 'eth_signTransaction', { data: '0x01', nonce: '0x0' })).result,
      );
    }
  });

  afterAll(async () => {
    for (const gateway of [signerGateway, validatorGateway, memberGateway]) await gateway?.stop();
    await store?.close();
    await network?.destroy();
    tessera?.remove();
    pki?.remove();
  });

  const call = async (gateway: RunningGateway, method: string, params: unknown[]) =>
    (await post(gateway.ports.door, pki, rpc(method, params), { token: bearer })).body;
  const callWithTransaction = (gateway: RunningGateway, method: string, fields: object) =>
    call(gateway, method, [{ from: address, to: receiver, gas: '0x186a0', ...fields }]);

  async function digestOf(hash: string): Promise<string> {
    let input: string | undefined;
    await until(async () => {
      const { result } = await callRpc<{ input: string; blockNumber: string | null } | null>(
        validator,
        'eth_getTransactionByHash',
        [hash],
      );
      input = result?.input;
      return typeof result?.blockNumber === 'string';
    });
    return input!;
  }

  test.each([
    ["a validator's gateway", () => validatorGateway],
    ['a signer without a node', () => signerGateway],
  ])(
    '%s forwards the payload and the transaction to the member',
    async (name, gateway) => {
      const secret = hex(`a secret at ${name}`);
      const { result, error } = await callWithTransaction(gateway(), 'eth_sendTransaction', {
        input: secret,
        privateFor: [],
      });
      expect(error).toBeUndefined();
      const digest = await digestOf(result);
      expect(digest).toHaveLength(2 + 128);
      expect((await callRpc(member, 'eth_getQuorumPayload', [digest])).result).toBe(secret);
      const [row] = await store.query<{ private_args: string }>(
        'SELECT private_args FROM transactions WHERE hash = $1',
        [result],
      );
      expect(JSON.parse(row!.private_args)).toEqual({ args: { privateFor: [] }, manager: tessera.name });
    },
    60_000,
  );

  test('a signer without a node also serves public transactions and reads', async () => {
    const { result, error } = await callWithTransaction(signerGateway, 'eth_sendTransaction', { data: '0x02' });
    expect(error).toBeUndefined();
    expect(await digestOf(result)).toBe('0x02');
    expect((await call(signerGateway, 'eth_blockNumber', [])).result).toMatch(/^0x/);
  });

  test("forwards a raw private transaction only if the member's Tessera knows its digest", async () => {
    const nonce = (await callRpc<string>(validator, 'eth_getTransactionCount', [address, 'latest'])).result;
    const fields = { data: hex('signed elsewhere'), privateFor: [], gasPrice: '0x0' };
    const { result: raw } = await callWithTransaction(validatorGateway, 'eth_signTransaction', { ...fields, nonce });
    const sent = await call(validatorGateway, 'eth_sendRawPrivateTransaction', [raw, { privateFor: [] }]);
    expect(sent.error).toBeUndefined();
    const digest = await digestOf(sent.result);
    const forged = (raw as string).replace(digest.slice(2), 'ab'.repeat(64));
    const refused = await call(validatorGateway, 'eth_sendRawPrivateTransaction', [forged, { privateFor: [] }]);
    expect(refused.error).toMatchObject({ code: -32602, data: { reason: 'private_refused' } });
  });

  test('refuses a private transaction as retryable while Tessera is down, and uses no nonce', async () => {
    const next = async () => Number((await store.query<{ next: string }>('SELECT next FROM nonces'))[0]?.next);
    const before = await next();
    tessera.stop();
    const { error } = await callWithTransaction(validatorGateway, 'eth_sendTransaction', {
      data: '0x03',
      privateFor: [],
    });
    expect(error.data).toMatchObject({ reason: 'privacy_unavailable', retryable: true, action: expect.any(String) });
    expect(await next()).toBe(before);
    await tessera.run();
    const { result } = await callWithTransaction(validatorGateway, 'eth_sendTransaction', {
      data: '0x03',
      privateFor: [],
    });
    expect(await digestOf(result)).toHaveLength(2 + 128);
  });

  test('refuses an unknown recipient, and mines the next transaction', async () => {
    const { x = '' } = generateKeyPairSync('x25519').publicKey.export({ format: 'jwk' });
    const unknownKey = Buffer.from(x, 'base64url').toString('base64');
    const { error } = await callWithTransaction(validatorGateway, 'eth_sendTransaction', {
      data: '0x04',
      privateFor: [unknownKey],
    });
    expect(error.message).toContain(`Recipient not found for key: ${unknownKey}`);
    expect(error.data).toMatchObject({ reason: 'recipient_unavailable', retryable: true, action: expect.any(String) });
    const { result } = await callWithTransaction(validatorGateway, 'eth_sendTransaction', { data: '0x05' });
    expect(await digestOf(result)).toBe('0x05');
  });
});
