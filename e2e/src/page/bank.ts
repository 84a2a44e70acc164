/** A signing gateway with the page turned on: SoftHSM, oidc-provider, and a token with 18 decimals on anvil. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { deployToken } from '@quorum-operator/cli/test/payments/treasury.ts';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { PAYEES_FILE, policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { createLogger } from '@quorum-operator/signer-sidecar/base/log.ts';
import { type GatewayOverrides, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { namedTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/named-token.ts';
import {
  AUDIENCE,
  bootstrapAndOpenSession,
  post,
  TestChain,
  TestPki,
  testConfig,
  tokenSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { noonZone } from '@quorum-operator/signer-sidecar/test/gateway/noon-zone.ts';
import { makeTestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { id, parseEther, toBeHex } from 'ethers';
import { CLIENT_ID, startProvider } from './provider.ts';

export const PASSWORD = 'correct horse battery staple';
const ROLES = {
  paula: ['payer'],
  anna: ['approver'],
  nina: ['payer'],
  adele: ['admin'],
  boris: ['admin'],
  clara: ['admin'],
  accountant: ['books'],
};
const PAYEES = ['Acme Supplies', 'Example Freight', 'Example Energy'];

export const addressOf = (payee: string): string => id(payee).slice(0, 42);
const units = (amount: string): string => String(parseEther(amount));

export type Bank = Awaited<ReturnType<typeof startBank>>;

type SignerChanges = Parameters<typeof tokenSigner>[1];
type Chain = Pick<TestChain, 'url' | 'rpc' | 'stop'>;

/** Starts the gateway without users. It owns `pki` and `chain`. */
export async function startPageGateway(
  stack: AsyncDisposableStack,
  pki: TestPki,
  chain: Chain,
  signIn: Parameters<typeof testConfig>[1],
  signer: SignerChanges = {},
  overrides: GatewayOverrides = {},
) {
  const hsm = await makeTestToken();
  stack.defer(async () => {
    await chain.stop();
    pki.remove();
    rmSync(hsm.directory, { recursive: true, force: true });
  });
  const { address: account } = hsm.record.keys[0]!;
  const token = await deployToken(
    chain,
    account,
    namedTokenCreation(account, parseEther('2500000'), { symbol: 'EURT', decimals: 18 }),
  );
  const approval = { above: units('10000'), count: 1, roles: ['approver'] };
  const tokens = [{ address: token, maxPerTransaction: units('100000'), maxPerDay: units('500000'), approval }];
  const policiesFile = pki.file('policies.json');
  const timeZone = noonZone();
  const declare = (...more: object[]): void => {
    const list = [{ name: 'suppliers', roles: ['payer'], tokens, timeZone }, ...more];
    writeFileSync(policiesFile, policiesDocument(list.map((each) => policy.parse(each))));
  };
  declare();
  writeFileSync(pki.file(PAYEES_FILE), JSON.stringify(PAYEES.map((name) => ({ name, address: addressOf(name) }))));
  const config = testConfig(pki, {
    ...signIn,
    upstream: { http: chain.url, ws: chain.url.replace('http', 'ws') },
    signer: tokenSigner(hsm, { policiesFile, ...signer }),
  });
  const gateway = await startGateway(config, createLogger('silent', 'door'), overrides);
  stack.defer(() => gateway.stop());
  const port = gateway.ports.door;
  const url = `https://localhost:${port}/page/`;

  /** Returns a function that reads from the chain what a payee has received since now, including from the pool. */
  const watch = async (payee: string): Promise<() => Promise<bigint>> => {
    const call = { to: token, data: `0x70a08231${toBeHex(addressOf(payee), 32).slice(2)}` };
    const balance = async () => BigInt((await chain.rpc('eth_call', [call, 'pending'])) as string);
    const before = await balance();
    return async () => (await balance()) - before;
  };
  return { url, port, hsm, token, declare, watch };
}

/** Starts a bank that has no administrator yet. */
export async function startNewBank(stack: AsyncDisposableStack, signer?: SignerChanges, overrides?: GatewayOverrides) {
  const [pki, chain] = await Promise.all([TestPki.create(), TestChain.start('istanbul')]);
  const provider = await startProvider(stack, pki, ROLES);
  const { issuer, keys } = provider;
  const grants = [
    { roles: ['payer', 'approver', 'admin'], scopes: ['rpc://eth_*'] },
    { roles: ['admin'], scopes: ['signer:admin'] },
    { roles: ['books'], scopes: ['signer:payments:read'] },
  ];
  const { url, port, hsm, token, declare, watch } = await startPageGateway(
    stack,
    pki,
    chain,
    {
      issuers: [{ issuer, audience: AUDIENCE, jwks: { keys }, grants }],
      page: { issuer, clientId: CLIENT_ID, scopes: ['payments'] },
    },
    signer,
    overrides,
  );
  provider.register(url);

  /** Sends a POST if there is a body. */
  const rest = async (user: string, path: string, body?: object, headers: Record<string, string> = {}) => {
    const reply = await post(port, pki, body, {
      method: body ? 'POST' : 'GET',
      path,
      headers,
      token: await provider.token(user),
    });
    if (reply.status >= 300) throw new Error(`${path} was refused: ${reply.text}`);
    return reply.body;
  };
  const pin = readFileSync(hsm.pinFile, 'utf8').trim();
  return { url, port, pin, pki, chain, token, provider, rest, declare, watch };
}

export async function startBank(stack: AsyncDisposableStack, overrides?: GatewayOverrides) {
  const bank = await startNewBank(stack, {}, overrides);
  const { port, pki, pin, provider, rest } = bank;
  const { issuer } = provider;
  const session = await bootstrapAndOpenSession(port, pki, await provider.token('adele'), pin);
  const invite = async (subject: string, role?: string): Promise<string> =>
    (await rest('adele', '/v1/users', { issuer, subject, role }, { 'quorum-session': session })).code;
  for (const user of ['paula', 'anna'])
    await rest(user, '/v1/enrolments', { code: await invite(user), password: PASSWORD });

  return { ...bank, invite };
}
