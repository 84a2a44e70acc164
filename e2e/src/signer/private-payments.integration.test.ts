/** `kubectl quorum` pays a private token on real GoQuorum, with the Tessera stand-in. */
import { writeFileSync } from 'node:fs';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { post, rpc, testSigner } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { getCreateAddress, toBeHex } from 'ethers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { quorum } from '../scenario/kubectl-quorum.ts';
import { PrivateOrganization } from './private-organization.ts';

const binary = process.env.GOQUORUM_BIN;
const PAYEE = `0x${'44'.repeat(20)}`;

test.skipIf(!binary)(
  'pays and approves a private token that another party sees (GOQUORUM_BIN)',
  { timeout: 300_000 },
  async () => {
    const organization = await PrivateOrganization.start(binary);
    onTestFinished(() => organization.remove());
    const { pki, issuer, hsm, ports, tesseras } = organization;
    const file = (name: string, text: string) => {
      writeFileSync(pki.file(name), text);
      return pki.file(name);
    };
    const from = hsm.account.address;
    const token = getCreateAddress({ from, nonce: 0 }).toLowerCase();
    const tokens = [{ address: token, approval: { above: '10', roles: ['approver'] } }];
    const policies = [
      policy.parse({ name: 'deployments', roles: ['developer'], contractCreation: true, privateTransactions: true }),
      policy.parse({ name: 'payments', roles: ['payer'], privateTransactions: true, tokens }),
    ];
    organization.listNodes(['member']);
    const policiesFile = file('policies.json', policiesDocument(policies));
    await organization.startGateway('member', { signer: testSigner(hsm.account, { policiesFile }) });

    const jwt = (role: string) => issuer.token(role, 'rpc://eth_*', { roles: [role] });
    const call = async (method: string, parameter: unknown) =>
      (await post(ports.member, pki, rpc(method, [parameter]), { token: await jwt('developer') })).body.result;
    const party = tesseras[1].publicKey;
    const deployment = { from, data: tokenCreation(from, 1_000n), privateFor: [party] };
    const hash = await vi.waitUntil(() => call('eth_sendTransaction', deployment), { timeout: 60_000, interval: 500 });
    await until(async () => Boolean(await call('eth_getTransactionReceipt', hash)));

    const as = async (role: string, ...args: string[]) => {
      const route = ['--url', `https://127.0.0.1:${ports.member}`, '--ca-file', pki.file('organization-ca.crt')];
      return quorum(undefined, ...args, ...route, '--token-file', file('jwt', await jwt(role)), '-o', 'json');
    };
    // The HSM in memory has no users, so the gateway ignores the session.
    const session = ['--session-file', file('session', 'x'.repeat(43))];
    const fields = ['--token', token, '--private-for', party, '--private-from', tesseras[0].publicKey, ...session];
    expect(await as('payer', 'pay', '5', PAYEE, '--units=base', ...fields)).toMatchObject({ code: 0 });
    const waiting = await as('payer', 'pay', '20', PAYEE, '--units=base', ...fields);
    expect(waiting).toMatchObject({ code: 3 });
    const approved = await as('approver', 'approvals', 'approve', JSON.parse(waiting.stdout).id, '--yes', ...session);
    expect(approved).toMatchObject({ code: 0, stderr: expect.stringContaining(party) });

    const balanceAtParty = async () => {
      const body = JSON.stringify(
        rpc('eth_call', [{ to: token, data: `0x70a08231${toBeHex(PAYEE, 32).slice(2)}` }, 'latest']),
      );
      const response = await fetch(organization.nodeUrl('second'), {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body,
      });
      return Number(((await response.json()) as { result: string }).result);
    };
    await expect.poll(balanceAtParty, { timeout: 60_000 }).toBe(25);
    const paid = { private: true, status: 'paid' };
    const listed = async () => JSON.parse((await as('payer', 'payments')).stdout).payments;
    await expect.poll(listed, { timeout: 60_000 }).toMatchObject([paid, paid]);
  },
);
