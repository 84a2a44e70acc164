/** Follows the issuer's page with the administrator quorum on, and then tries the token alone. The chain is the oracle. */
import { execFile } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { allBypasses } from '@quorum-operator/common/policies/bypasses.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { marketCall, marketTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/market.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { launcher } from '@quorum-operator/tools/demo/workstation.ts';
import { getBytes, Interface, id, MaxUint256, ZeroAddress, ZeroHash } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { Administrators } from '../payments/administrators.ts';
import { alertsOf } from '../payments/books.ts';
import { FeedReader } from '../payments/feed.ts';
import { CHAIN, Treasury, type User } from '../payments/treasury.ts';
import { blocksUnder } from './page.ts';
import { type Step, stepsOf, withoutRunValues } from './steps.ts';

const PAGE = 'issue-a-token.md';
const [PAYEE, THIEF] = ['ac', '66'].map((byte) => `0x${byte.repeat(20)}`) as [string, string];

/** Delivery versus payment: the seller delivers an asset, and takes the buyer's cash in the same transaction. */
const SETTLEMENT = `
interface Token { function transferFrom(address from, address to, uint256 amount) external; }
contract Settlement {
  function settle(Token asset, uint256 quantity, Token cash, uint256 price, address buyer) external {
    asset.transferFrom(msg.sender, buyer, quantity);
    cash.transferFrom(buyer, msg.sender, price);
  }
}`;

describe.skipIf(!postgresBinaries())(`${PAGE} on ${CHAIN} (Postgres)`, { timeout: 240_000 }, () => {
  const treasury = new Treasury();
  const admins = new Administrators(treasury);
  const values: Record<string, string> = { 'payee-address': PAYEE };
  const policies: Parameters<Treasury['propose']>[0] = [];
  let home: string;
  let token: string;
  treasury.follows = true;

  beforeAll(async () => {
    await treasury.start();
    await admins.openSession('adele');
    await admins.add('boris');
    await admins.call('adele', '/v1/pin', {});
    for (const user of ['adele', 'boris']) await admins.call(user, '/v1/quorum', { required: 2 });
    values['account-address'] = treasury.account;
    home = dirname(treasury.pki.file('kubectl-quorum'));
    writeFileSync(join(home, 'kubectl-quorum'), launcher('cli/src/main.ts'), { mode: 0o700 });
    const filter = (path: string) => !/token\/(node_modules|dist)/.test(path);
    cpSync(join(repository, 'examples/token'), join(home, 'examples/token'), { recursive: true, filter });
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);

  const filled = (text: string) => text.replaceAll(/<([\w-]+)>/g, (_, name: string) => values[name]!);
  const artifact = () => JSON.parse(readFileSync(join(home, 'examples/token/dist/Token.json'), 'utf8'));
  async function read(name: string, ...args: unknown[]) {
    const contract = new Interface(artifact().abi);
    const result = await treasury.chain.call({ to: token, data: contract.encodeFunctionData(name, args) });
    return contract.decodeFunctionResult(name, result)[0];
  }

  async function shell(user: User, command: string): Promise<{ code: unknown; output: string }> {
    const flags = [...(await treasury.login(user)), ...(user === 'carol' ? ['--yes'] : [])].join(' ');
    const script = `exec 2>&1; quorum() { ./kubectl-quorum "$@" ${flags}; }\n${filled(command)}`;
    return new Promise((resolve) =>
      execFile('sh', ['-c', script], { cwd: home }, (error, output) => resolve({ code: error?.code ?? 0, output })),
    );
  }

  async function confirmPolicies(): Promise<void> {
    const version = treasury.propose(policies, { policyDefault: 'Deny' });
    await admins.agree((await admins.waiting('configuration')).id);
    for (const gateway of [0, 1]) await until(async () => (await treasury.status(gateway)).policies?.hash === version);
  }

  async function addPolicy(heading: string): Promise<void> {
    policies.push(...parse(filled(blocksUnder(PAGE, heading, 'yaml')[0]!)).spec.policies);
    await confirmPolicies();
  }

  /** Returns the output of the approver's command. */
  async function approve(requested: { code: unknown; output: string }): Promise<string> {
    expect(requested.code, requested.output).toBe(3);
    values['request-id'] = /approvals approve (\S+)/.exec(requested.output)![1]!;
    const { code, output } = await shell('carol', 'quorum approvals approve <request-id>');
    expect(code, output).toBe(0);
    return output;
  }

  test('the commands print what the page shows, and issue, pay and pause the token', async () => {
    const [compile, deploy, approval, grant, mint, pay, pause, dryRun] = stepsOf(PAGE);
    const expectShown = (output: string, { shown }: Step) =>
      expect(withoutRunValues(output)).toBe(withoutRunValues(shown));
    const run = async (step: Step | undefined) => {
      const result = await shell('alice', step!.command);
      if (step!.shown) expectShown(result.output, step!);
      return result;
    };
    const [hash] = /0x\w{64}/.exec((await run(compile)).output)!;
    await addPolicy('Allow the calls');
    const requested = await run(deploy);
    expect(await treasury.nextNonce()).toBe(0);
    const deployed = await approve(requested);
    expectShown(deployed, approval!);
    expect(deployed).toContain(hash);
    token = values['token-address'] = /address is (0x\w{40})/.exec(deployed)![1]!;
    expect([await read('symbol'), await read('decimals')]).toEqual(['EURT', 6n]);

    const granting = await run(grant);
    expect(await read('hasRole', id('MINTER_ROLE'), treasury.account)).toBe(false);
    await approve(granting);
    await addPolicy('Add the token rule');
    for (const step of [mint, pay, pause]) await approve(await run(step));
    expect([await read('totalSupply'), await read('balanceOf', PAYEE), await read('paused')]).toEqual([
      1_000_000_000_000n,
      250_000_000n,
      true,
    ]);
    expect((await run(dryRun)).code).toBe(1);
    await approve(await shell('alice', 'quorum call <token-address> "unpause()"'));
    expect(
      allBypasses(
        policies.map((each) => policy.parse(each)),
        false,
      ),
    ).toEqual([]);
  });

  test('the code has neither PUSH0 nor MCOPY', () => {
    const code = getBytes(artifact().bytecode);
    const used = new Set<number>();
    for (let at = 0; at < code.length; at += 1 + (code[at]! >= 0x60 && code[at]! <= 0x7f ? code[at]! - 0x5f : 0))
      used.add(code[at]!);
    expect([used.has(0x5f), used.has(0x5e), used.has(0x55)]).toEqual([false, false, true]);
  });

  test('one person who is a payer and an approver gives nothing away on any route', async () => {
    const { account: from } = treasury;
    const nonce = await treasury.nextNonce();
    const rows = [
      ['approve(address,uint256)', [THIEF, String(MaxUint256)], 'policy_refused'],
      ['grantRole(bytes32,address)', [ZeroHash, THIEF], 'approval_required'],
      ['transferOwnership(address)', [THIEF], 'policy_refused'],
    ] as const;
    for (const [signature, args, reason] of rows) {
      const data = new Interface([`function ${signature}`]).encodeFunctionData(signature, args);
      const transaction = { from, to: token, data, gas: '0x100000', gasPrice: '0x0' };
      expect((await treasury.rpc('bob', 'eth_sendTransaction', [transaction])).error.data.reason).toBe(reason);
      const signed = await treasury.rpc('bob', 'eth_signTransaction', [{ ...transaction, nonce: '0x40' }]);
      expect(signed.error.data.reason).toBe('policy_refused');
      const { body } = await treasury.call('bob', '/v1/calls', { to: token, signature, arguments: args });
      expect(body.reason ?? body.state).toBe(reason === 'policy_refused' ? reason : 'awaiting_approval');
      if (body.call === undefined) continue;
      const own = await treasury.call('bob', `/v1/approvals/${body.id}/approve`, { callHash: body.call.hash });
      expect(own.body.reason).toBe('own_request');
    }
    const message = { owner: from, spender: THIEF, value: '900000000000', nonce: 0, deadline: String(MaxUint256) };
    const types = { Permit: Object.keys(message).map((name, at) => ({ name, type: at < 2 ? 'address' : 'uint256' })) };
    const permit = { types, primaryType: 'Permit', domain: { verifyingContract: token }, message };
    for (const [method, params] of [
      ['eth_signTypedData_v4', [from, permit]],
      ['eth_sign', [from, ZeroHash]],
      ['personal_sign', [ZeroHash, from]],
    ] as const)
      expect((await treasury.rpc('bob', method, [...params], { scopes: `rpc://${method}` })).error.data.reason).toBe(
        'policy_refused',
      );
    expect([await treasury.nextNonce(), await treasury.chain.getTransactionCount(from, 'pending')]).toEqual([
      nonce,
      nonce,
    ]);
    expect([await read('hasRole', ZeroHash, THIEF), await read('allowance', from, THIEF)]).toEqual([false, 0n]);
  });

  test('a settlement contract draws on an approved allowance, which counts as a payment and raises no alert', async () => {
    const reader = new FeedReader(treasury);
    const solc = createRequire(join(home, 'examples/token/'))('solc');
    const settings = { evmVersion: 'istanbul', outputSelection: { '*': { Settlement: ['abi', 'evm.bytecode'] } } };
    const input = { language: 'Solidity', sources: { dvp: { content: SETTLEMENT } }, settings };
    const { abi, evm } = JSON.parse(solc.compile(JSON.stringify(input))).contracts.dvp.Settlement;
    const agent = await treasury.sendFromOutside(null, `0x${evm.bytecode.object}`);
    const bond = await treasury.sendFromOutside(null, marketTokenCreation());
    await treasury.sendFromOutside(bond, marketCall('move', ZeroAddress, treasury.outsider, 60, 1));
    await treasury.sendFromOutside(bond, marketCall('approve', agent, 60));
    policies[1]!.tokens![0]!.spenders = [agent];
    await confirmPolicies();
    await reader.statement(token);
    const allow = (spender: string, amount: string, more = {}) =>
      treasury.call('alice', '/v1/calls', {
        ...{ to: token, signature: 'approve(address,uint256)', arguments: [spender, amount] },
        ...more,
      });
    expect((await allow(THIEF, '1')).body.rule).toBe('spenders');
    expect((await allow(agent, '100000e6')).body.rule).toBe('maxPerDay');

    const shown = await approve(
      await shell('alice', `quorum call <token-address> "approve(address,uint256)" ${agent} 90000e6`),
    );
    expect(shown).toContain('90,000.00 EURT');
    expect((await allow(agent, '1', { dryRun: true })).body).toMatchObject({
      verdict: 'needs_approval',
      warnings: [{ reason: 'allowance' }],
      limits: [{ rule: 'maxPerDay', remaining: '9750000000' }],
    });
    const trade = [bond, 60, token, 60_000_000_000n, treasury.account];
    await treasury.sendFromOutside(agent, new Interface(abi).encodeFunctionData('settle', trade));
    expect(await read('balanceOf', treasury.outsider)).toBe(60_000_000_000n);
    await reader.until('funds.debited', { token, amount: '60000000000' });
    const { entries, reconciled } = await reader.statement(token);
    expect([reconciled, entries.at(-1)]).toMatchObject([
      true,
      { authorization: { kind: 'allowance', spender: agent } },
    ]);
    await expect.poll(() => alertsOf(treasury, token), { timeout: 30_000, interval: 500 }).toEqual([0, 0]);

    expect((await allow(agent, '0', { wait: 30 })).body.state).toBe('mined');
    expect(await read('allowance', treasury.account, agent)).toBe(0n);
  });
});
