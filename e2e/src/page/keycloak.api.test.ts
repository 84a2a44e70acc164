/** Sets up real Keycloak with the client and the issuer of docs/identity.md. Two people then share one browser. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { issuers } from '@quorum-operator/common/api/issuer.ts';
import { tokenRulesOf } from '@quorum-operator/common/api/token-rules.ts';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { post, TestChain, TestPki } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { parseEther } from 'ethers';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { startKeycloak } from '../identity/keycloak.ts';
import { callProvider, providerTls } from '../identity/rotation.ts';
import { PASSWORD, startPageGateway } from './bank.ts';
import { CHROMIUM, launchBrowser, Tab } from './tab.ts';

const canRun =
  process.env.QUORUM_NIGHTLY === '1' && CHROMIUM && (await findProgram('mvn')) && (await findProgram('jar'));
const ACME = 'Acme Supplies';
const LOGIN = 'the password at Keycloak';
const ROLES = { paula: 'payer', anna: 'approver', adele: 'signer-admin' };

function snippet(page: string, heading: string, language: string): string {
  const section = readFileSync(join(repository, 'docs', page), 'utf8').split(`# ${heading}\n`)[1]!;
  return section.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!;
}

async function startChain(binary = process.env.GOQUORUM_BIN) {
  if (binary === undefined) return TestChain.start('istanbul');
  const network = await LocalNetwork.start(binary, { validators: 1 });
  const node = network.nodes[0]!;
  await network.until('block 1', 60, async () => (await network.blockNumber(node)) >= 1);
  const rpc = (method: string, params?: unknown[]) => network.call(node, method, params);
  return { url: `http://127.0.0.1:${node.httpPort}`, rpc, stop: () => network.remove() };
}

async function setUp(stack: AsyncDisposableStack) {
  const [tls, pki] = await Promise.all([providerTls(), TestPki.create()]);
  const keycloak = stack.adopt(await startKeycloak(tls), ({ stop }) => stop());
  // Every profile claims the same name.
  const users = Object.entries(ROLES).map(([username, role]) => ({
    ...{ username, enabled: true, email: `${username}@bank.example`, firstName: 'Chief', lastName: 'Executive' },
    ...{ realmRoles: [role], credentials: [{ type: 'password', value: LOGIN }] },
  }));
  const roles = { realm: Object.values(ROLES).map((name) => ({ name })) };
  await keycloak.admin('', { body: { realm: 'alpha', enabled: true, roles, users } });
  const local = (text: string) => parse(text.replace('keycloak.example.com', keycloak.host));
  const spec = issuers.parse(local(snippet('identity.md', 'Keycloak', 'yaml')))[0]!;
  const jwks = await callProvider(`${spec.issuer}/protocol/openid-connect/certs`, tls);
  const bank = await startPageGateway(stack, pki, await startChain(), {
    issuers: [{ issuer: spec.issuer, audience: spec.audience!, jwks, ...tokenRulesOf(spec) }],
    ...local(snippet('gateway-access.md', 'Turn on the payments page', 'yaml')),
  });
  const { origin } = new URL(bank.url);
  const client = JSON.parse(
    snippet('identity.md', 'Keycloak', 'json').replaceAll('https://signer.bank.example', origin),
  );
  // The second client stands in for the administrator's device login.
  for (const body of [client, { ...client, clientId: 'terminal', directAccessGrantsEnabled: true }])
    await keycloak.admin('/alpha/clients', { body });
  writeFileSync(pki.file('password'), PASSWORD);
  const administer = async (...args: string[]) => {
    const login = { grant_type: 'password', client_id: 'terminal', username: 'adele', password: LOGIN };
    writeFileSync(pki.file('jwt'), await keycloak.token('alpha', login));
    const result = await quorum(
      ...args,
      '--url',
      origin,
      '--ca-file',
      pki.tls.organizationCaFile,
      '--token-file',
      pki.file('jwt'),
    );
    expect(result.code, result.stderr).toBe(0);
    return result;
  };
  await administer('signer', 'init', '--pin-file', bank.hsm.pinFile, '--new-password-file', pki.file('password'));
  const invite = (...args: string[]) =>
    administer('signer', 'invite', ...args, '--password-file', pki.file('password'));
  return { ...bank, keycloak, pki, administer, invite };
}

/** Signs a newcomer in, and returns the ID that the page shows. */
async function arrive(tab: Tab, user: string): Promise<string> {
  await tab.press('Sign in');
  expect(await tab.page.getByLabel('Username or email').inputValue()).toBe('');
  await tab.submit({ 'Username or email': user, Password: LOGIN });
  await tab.sees('send your administrator this user ID');
  await tab.audit('keycloak-newcomer');
  await tab.press('Redeem an invitation');
  return (await tab.page.locator('form code').textContent())!;
}

const redeem = (tab: Tab, { stdout }: { stdout: string }) =>
  tab.submit({
    'Invitation code': stdout.split('\n')[0]!,
    'New signing password': PASSWORD,
    'Repeat the password': PASSWORD,
  });

test.skipIf(!canRun)(
  'a payer and an approver share a browser with real Keycloak in Chromium (QUORUM_NIGHTLY=1)',
  { timeout: 900_000 },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { url, port, pki, token, watch, keycloak, administer, invite } = await setUp(stack);
    const received = await watch(ACME);
    const first = await Tab.open(stack.use(await launchBrowser()), url);
    const paula = await arrive(first, 'paula');
    const mistaken = await invite('paula');
    expect(mistaken.stderr).toContain('signer delete paula');
    await redeem(first, mistaken);
    await first.sees(`your user ID, ${paula}`);
    await administer('signer', 'delete', 'paula', '--password-file', pki.file('password'));
    await redeem(first, await invite(paula, '--name', 'Paula (Payables)'));
    await first.press('Pay');
    await first.submit({ Payee: ACME, Amount: '48250', Reference: 'acme/1' });
    await first.pressAndSign('Request approval');
    await first.sees('0 of 1 approved');

    const second = await first.another(`${url}#/pay`);
    await second.press('Sign in');
    await second.submit({ Payee: ACME, Amount: '10', Reference: 'acme/2' });
    await second.sees('Ready to pay');
    const [paying] = await Promise.all([
      second.page.waitForRequest('**/v1/transfers'),
      second.pressAndSign('Pay 10.00 EURT'),
    ]);
    await second.sees('the funds moved');
    await second.press('Pay');
    await second.submit({ Payee: ACME, Amount: '9000', Reference: 'acme/3' });
    await second.sees('Ready to pay');
    await first.press('Sign out');
    for (const tab of [first, second]) await tab.sees('You are signed out');
    expect(await first.page.getByRole('alert').count()).toBe(0);
    await first.audit('keycloak-signed-out');
    const headers = {
      authorization: paying.headers().authorization!,
      'quorum-session': paying.headers()['quorum-session']!,
    };
    const replayed = await post(port, pki, { token, receiver: ACME, amount: '1' }, { path: '/v1/transfers', headers });
    expect(replayed.body.reason).toBe('session_invalid');
    expect(await keycloak.admin(`/alpha/users/${paula}/sessions`)).toEqual([]);

    const anna = await arrive(first, 'anna');
    await redeem(first, await invite(anna, '--name', 'Anna (Treasury)'));
    await first.sees('Approvals 1');
    await first.press('Approvals');
    await first.sees('acme/1');
    await first.audit('keycloak-approvals');
    await first.press('acme/1');
    await first.sees(`Requested by Paula (Payables) ${paula}`);
    await first.audit('keycloak-approval');
    await first.pressAndSign('Approve and pay');
    await first.sees('the funds moved', `Approved by Anna (Treasury) ${anna}`);
    expect(await received()).toBe(parseEther('48260'));
    await first.press('History');
    await first.page.getByLabel('Show').selectOption('approver');
    await first.sees('48,250.00 EURT Paid');
    await first.audit('keycloak-history');
    await second.sees('Sign in with');
    expect((await administer('payments', '--all', '-o', 'csv')).stdout).toContain(',Paula (Payables),Anna (Treasury),');
  },
);
