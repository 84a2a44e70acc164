import { until } from '@quorum-operator/common/test/until.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { MemoryHsm, noCheckpoints } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import { tokenCreation, tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import {
  CHAIN_ID,
  makeIssuer,
  post,
  type Reply,
  TestPki,
  testConfig,
  testSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { Interface, Wallet } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;
const log = pino({ level: 'silent' });
const receiver = `0x${'cc'.repeat(20)}`;
const functions = new Interface(['function balanceOf(address) view returns (uint256)', 'function setMode(uint8)']);

describe.skipIf(binary === undefined)('transfers on a real GoQuorum (GOQUORUM_BIN)', () => {
  const hsm = new MemoryHsm(4_711);
  const otherAccount = new Wallet(`0x${'51'.repeat(32)}`);
  let network: LocalNetwork;
  let node: LocalNode;
  let pki: TestPki;
  let gateway: RunningGateway;
  let bearer: string;
  let nonce = 0;

  beforeAll(async () => {
    network = await LocalNetwork.start(binary as string, { validators: 1 });
    node = network.nodes[0]!;
    await network.until('block 1', 60, async () => (await network.blockNumber(node)) >= 1);
    pki = await TestPki.create();
    const issuer = await makeIssuer();
    bearer = await issuer.token('alice', 'rpc://*_*');
    const store = new EmbeddedStore('memory://', log);
    const config = testConfig(pki, {
      issuers: issuer.config,
      upstream: { http: `http://127.0.0.1:${node.httpPort}` },
      signer: testSigner(hsm.account),
    });
    gateway = await startGateway(config, log, { hsm, store, checkpoints: noCheckpoints });
    await store.whenReady();
    await until(async () => (await send({ amount: '0' })).status === 400, undefined, 60_000);
  }, 180_000);
  afterAll(async () => {
    await gateway?.stop();
    await network?.remove();
    pki?.remove();
  });

  const send = (body: object): Promise<Reply> =>
    post(gateway.ports.door, pki, { receiver, wait: 30, ...body }, { path: '/v1/transfers', token: bearer });

  /** Waits for the receipt, and returns the address of a created contract. */
  async function sendFromOtherAccount(to: string | undefined, data: string): Promise<string> {
    const fields = { nonce, data, chainId: CHAIN_ID, gasLimit: 3_000_000, gasPrice: 0, type: 0 };
    nonce += 1;
    const raw = await otherAccount.signTransaction(to === undefined ? fields : { ...fields, to });
    const hash = await network.call<string>(node, 'eth_sendRawTransaction', [raw]);
    let receipt: { contractAddress: string } | null = null;
    await until(async () => {
      receipt = await network.call<typeof receipt>(node, 'eth_getTransactionReceipt', [hash]);
      return receipt !== null;
    });
    return receipt!.contractAddress;
  }
  const newToken = async (supply: bigint) =>
    (await sendFromOtherAccount(undefined, tokenCreation(hsm.account.address, supply))).toLowerCase();

  test('concurrent transfers spend the whole balance and never more', async () => {
    const token = await newToken(100n);
    const replies = await Promise.all(
      Array.from({ length: 14 }, (_, at) => send({ amount: '10', token, reference: `invoice-${at}` })),
    );
    expect(replies.filter(({ status }) => status === 200)).toHaveLength(10);
    const refused = replies.filter(({ status }) => status !== 200).map(({ body }) => body.reason);
    expect(refused).toEqual(Array.from({ length: 4 }, () => 'insufficient_funds'));
    const data = functions.encodeFunctionData('balanceOf', [receiver]);
    expect(BigInt(await network.call<string>(node, 'eth_call', [{ to: token, data }, 'latest']))).toBe(100n);
  });

  test.each([
    ['error', { kind: 'error', message: 'the token is paused' }],
    ['panic', { kind: 'panic', code: '0x1' }],
    ['custom', { kind: 'custom', data: expect.stringMatching(/2a$/) }],
    ['silent', { kind: 'silent' }],
  ] as const)(
    'decodes a revert in the simulation and in a mined block: %s',
    async (mode, revert) => {
      const token = await newToken(100n);
      const pause = functions.encodeFunctionData('setMode', [tokenModes[mode]]);
      let paused = false;
      hsm.before = async () => {
        if (!paused) await sendFromOtherAccount(token, pause);
        paused = true;
      };
      const after = await send({ amount: '1', token });
      hsm.before = undefined;
      expect(after.status).toBe(422);
      expect(after.body).toMatchObject({ reason: 'reverted', revert });
      const before = await send({ amount: '1', token });
      expect(before.body).toMatchObject({ reason: 'would_revert', revert });
    },
    60_000,
  );

  test('refuses insufficient funds and a non-token address without signing', async () => {
    const signed = hsm.signed;
    expect((await send({ amount: '1' })).body.reason).toBe('insufficient_funds');
    expect((await send({ amount: '1', token: `0x${'99'.repeat(20)}` })).body.reason).toBe('not_a_token');
    expect(hsm.signed).toBe(signed);
  });
});
