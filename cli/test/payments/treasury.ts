/** A real signing gateway with SoftHSM, enrolled users and token rules, on anvil with a real token. */

import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { createLogger } from '@quorum-operator/signer-sidecar/base/log.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import {
  CHAIN_ID,
  makeIssuer,
  TestChain,
  TestPki,
  testConfig,
  tokenSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { noonZone } from '@quorum-operator/signer-sidecar/test/gateway/noon-zone.ts';
import { TestUsers } from '@quorum-operator/signer-sidecar/test/gateway/users-fixture.ts';
import { makeTestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { getCreateAddress, toBeHex, Wallet } from 'ethers';
import { onTestFinished, vi } from 'vitest';
import { rootCommand } from '../../src/commands.ts';
import type { Output } from '../plugin.ts';

export const PAYEE = `0x${'44'.repeat(20)}`;
const ROLES = { paula: ['payer'], peter: ['payer', 'approver'], anna: ['approver'], adele: [] };
export type Name = keyof typeof ROLES;

export type Treasury = Awaited<ReturnType<typeof startTreasury>>;

export async function startTreasury(stack: AsyncDisposableStack, { statements = false } = {}) {
  const [pki, hsm, issuer, chain] = await Promise.all([
    TestPki.create(),
    makeTestToken(),
    makeIssuer(),
    TestChain.start('istanbul'),
  ]);
  stack.defer(async () => {
    await chain.stop();
    pki.remove();
    rmSync(hsm.directory, { recursive: true, force: true });
  });
  const file = (name: string, text: string): string => {
    writeFileSync(pki.file(name), text);
    return pki.file(name);
  };
  const account = hsm.record.keys[0]!.address.toLowerCase();
  const token = await deployToken(chain, account);
  const approval = { above: '500', count: 2, roles: ['approver'] };
  const tokens = [{ address: token, recipients: [PAYEE], maxPerTransaction: '1000', maxPerDay: '100000', approval }];
  const policies = [
    policy.parse({ name: 'payments', roles: ['payer'], tokens, timeZone: noonZone() }),
    policy.parse({ name: 'coins', users: [{ subject: 'adele' }], selectors: ['0x'] }),
  ];
  const config = testConfig(pki, {
    issuers: issuer.config,
    upstream: { http: chain.url, ws: chain.url.replace('http', 'ws') },
    limits: { requestsPerSecond: 10_000, burst: 10_000 },
    signer: tokenSigner(hsm, { policiesFile: file('policies.json', policiesDocument(policies)) }),
  });
  const checkpoints = { everyEntries: 1_000, everySeconds: 1, pollMs: 200 };
  const gateway = await startGateway(config, createLogger('silent', 'door'), {
    checkpoints,
    ...(!statements && { ledger: false }),
  });
  stack.defer(() => gateway.stop());
  const port = gateway.ports.door;
  const users = await TestUsers.bootstrap(port, pki, issuer.token, readFileSync(hsm.pinFile, 'utf8').trim());
  for (const [name, roles] of Object.entries(ROLES)) {
    const { session } = name === 'adele' ? users.administrator : await users.enrol(name);
    const scope = name === 'adele' ? 'rpc://eth_* signer:admin audit:read' : 'rpc://eth_*';
    file(`${name}.session`, session);
    file(`${name}.jwt`, await issuer.token(name, scope, { roles, exp: Math.floor(Date.now() / 1000) + 3_600 }));
  }
  const exp = Math.floor(Date.now() / 1000) + 3_600;
  file('accountant.jwt', await issuer.token('accountant', 'signer:payments:read', { exp }));
  const route = (user: Name | 'accountant', at = port): string[] => [
    ...['--url', `https://127.0.0.1:${at}`, '--ca-file', pki.file('organization-ca.crt')],
    ...['--token-file', pki.file(`${user}.jwt`)],
  ];
  const balanceCall = { to: token, data: `0x70a08231${toBeHex(PAYEE, 32).slice(2)}` };
  const paid = async (): Promise<number> => Number(await chain.rpc('eth_call', [balanceCall, 'latest']));
  return { pki, chain, port, account, token, publicKey: hsm.record.keys[0]!.publicKey, file, route, paid };
}

export async function deployToken(
  chain: Pick<TestChain, 'rpc'>,
  holder: string,
  data = tokenCreation(holder, 10n ** 9n),
  nonce = 0,
): Promise<string> {
  const wallet = new Wallet(`0x${'51'.repeat(32)}`);
  const fields = { nonce, chainId: CHAIN_ID, gasLimit: 3_000_000, gasPrice: 0, type: 0 };
  const raw = await wallet.signTransaction({ ...fields, data });
  const hash = await chain.rpc('eth_sendRawTransaction', [raw]);
  await until(async () => (await chain.rpc('eth_getTransactionReceipt', [hash])) !== null);
  return getCreateAddress({ from: wallet.address, nonce }).toLowerCase();
}

/** Runs `kubectl quorum` in this process, because starting a process takes seconds. */
export async function quorum(...args: string[]): Promise<Output> {
  const output = { code: 1, stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((stream) =>
    vi.spyOn(process[stream], 'write').mockImplementation((text, written: unknown) => {
      output[stream] += text;
      if (typeof written === 'function') written();
      return true;
    }),
  );
  try {
    output.code = await (await rootCommand([args[0]]))(args);
  } catch (error) {
    output.stderr += messageOf(error);
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
  return output;
}

/**
 * Forwards TCP connections to the gateway until the test ends, and returns its port.
 * @param breaks decides for each chunk from the gateway whether the connection breaks before it
 */
export async function faultyLink(
  port: number,
  breaks: (state: { connection: number; bytes: number }) => boolean | Promise<boolean>,
): Promise<number> {
  let connections = 0;
  const server = createServer(async (client) => {
    const state = { connection: ++connections, bytes: 0 };
    const upstream = connect(port, '127.0.0.1');
    client.on('error', () => upstream.destroy()).pipe(upstream);
    try {
      for await (const chunk of upstream) {
        state.bytes += chunk.length;
        if (await breaks(state)) break;
        client.write(chunk);
      }
    } catch {
      // The client went away.
    }
    client.end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}
