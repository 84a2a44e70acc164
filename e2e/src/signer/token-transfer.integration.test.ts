import { readFileSync, rmSync } from 'node:fs';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import {
  CHAIN_ID,
  makeIssuer,
  post,
  TestChain,
  TestPki,
  testConfig,
  tokenSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { TestUsers } from '@quorum-operator/signer-sidecar/test/gateway/users-fixture.ts';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { makeTestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { Contract, getAddress, JsonRpcProvider, Wallet } from 'ethers';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;
const receiver = `0x${'11'.repeat(20)}`;

async function startAnvil(): Promise<string> {
  const chain = await TestChain.start('istanbul');
  onTestFinished(() => chain.stop());
  return chain.url;
}

async function startGoQuorum(): Promise<string> {
  const network = await LocalNetwork.start(binary as string, { validators: 1 });
  onTestFinished(() => network.remove());
  const node = network.nodes[0]!;
  await network.until('block 1', 60, async () => (await network.blockNumber(node)) >= 1);
  return `http://127.0.0.1:${node.httpPort}`;
}

async function expectTransfer(url: string): Promise<void> {
  const [pki, issuer, hsm, postgres] = await Promise.all([
    TestPki.create(),
    makeIssuer(),
    makeTestToken(),
    TestPostgres.start({ migrated: true }),
  ]);
  const chain = new JsonRpcProvider(url, CHAIN_ID, { staticNetwork: true, polling: true, pollingInterval: 100 });
  onTestFinished(async () => {
    chain.destroy();
    await postgres.stop();
    pki.remove();
    rmSync(hsm.directory, { recursive: true, force: true });
  });
  const signer = { ...tokenSigner(hsm), database: postgres.config };
  const config = testConfig(pki, { issuers: issuer.config, upstream: { http: url }, signer });
  const gateway = await startGateway(config, pino({ level: 'silent' }));
  onTestFinished(() => gateway.stop());
  const users = await TestUsers.bootstrap(
    gateway.ports.door,
    pki,
    issuer.token,
    readFileSync(hsm.pinFile, 'utf8').trim(),
  );
  const alice = await users.enrol('alice');

  const account = getAddress(hsm.record.keys[0]!.address);
  const creation = { data: tokenCreation(account, 100n), gasLimit: 3_000_000, gasPrice: 0, type: 0 };
  const created = await (await Wallet.createRandom(chain).sendTransaction(creation)).wait();
  const token = created?.contractAddress as string;
  const credentials = { path: '/v1/transfers', token: alice.token, headers: { 'quorum-session': alice.session } };
  const transfer = (amount: string) =>
    post(gateway.ports.door, pki, { token, receiver, amount, wait: 60 }, credentials);

  const paid = await transfer('40');
  expect(paid.status, paid.text).toBe(200);
  expect(await chain.getTransactionReceipt(paid.body.hash)).toMatchObject({ status: 1, from: account, to: token });
  expect((await transfer('61')).body.reason).toBe('insufficient_funds');
  const balanceOf = new Contract(token, ['function balanceOf(address) view returns (uint256)'], chain).getFunction(
    'balanceOf',
  );
  expect(await Promise.all([balanceOf(account), balanceOf(receiver)])).toEqual([60n, 40n]);
  expect(await chain.getTransactionCount(account, 'pending')).toBe(1);
}

test.skipIf(!postgresBinaries())('a token transfer signed in SoftHSM is mined on anvil (Postgres)', async () => {
  await expectTransfer(await startAnvil());
});

test.skipIf(!postgresBinaries() || !binary)(
  'a token transfer signed in SoftHSM is mined on GoQuorum (Postgres, GOQUORUM_BIN)',
  async () => {
    await expectTransfer(await startGoQuorum());
  },
);
