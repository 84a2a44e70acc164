/** The provider follows docs/tenants.md. The customer's people then use only their browsers. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startStandInChat } from '@quorum-operator/cli/test/stand-in-chat.ts';
import { type Ca, createCa } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { namedTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/named-token.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { getAddress, getCreateAddress, id, Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { blocksUnder, commandsUnder } from '../src/docs/page.ts';
import { shell, userEnvironment } from '../src/docs/quick-start.ts';
import {
  becomeFirstAdministrator,
  confirmChange,
  disable,
  invite,
  open,
  redeem,
  requestQuorum,
  rotatePin,
  signUntil,
} from '../src/page/administration.ts';
import { PASSWORD } from '../src/page/bank.ts';
import { proposePayee } from '../src/page/payee-steps.ts';
import { CHROMIUM, Tab } from '../src/page/tab.ts';
import { balanceOf, runsClosingCheck } from '../src/scenario/closing-check.ts';
import { type Customer, LOGIN_HOST, LOGIN_PASSWORD, startCustomer } from '../src/scenario/journey-customer.ts';
import {
  addCustomer,
  allowIssuerHosts,
  createCustomerSecrets,
  startForwarder,
} from '../src/scenario/journey-provider.ts';
import { OFFICE } from '../src/scenario/office.ts';
import { Application } from '../src/scenario/office-application.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { openSharedCluster } from '../src/scenario/shared-cluster.ts';
import { callNode } from '../src/scenario/small-network.ts';
import { assignBalancer } from '../src/scenario/traefik.ts';

const PAGE = 'tenants.md';
const [INSTALL, UPGRADE] = blocksUnder(PAGE, 'Start a provider', 'sh');
const PROVIDER = { name: 'shared', organization: 'provider' };
const SOON = { timeout: 180_000, interval: 1_000 };
const ROLES = { adele: 'signer-admin', boris: 'signer-admin', carla: 'signer-admin', paula: 'payer', anna: 'approver' };
const NAMES = { paula: 'Paula (Payables)', anna: 'Anna (Treasury)' };
const SIGNER = ['hsmsigner/signer', '-n', 'shared-acme'];
const PAYEE = { name: 'Example Freight', address: getAddress(id('Example Freight').slice(0, 42)) };
/** Hardhat's first account. Its first contract has the token's address in the customer's entry. */
const ISSUER = Wallet.fromPhrase(`${'test '.repeat(11)}junk`);
const TOKEN = getCreateAddress({ from: ISSUER.address, nonce: 0 });
const EURT = 1_000_000;

/** Reads the ID that a newcomer sends to an administrator. */
async function userIdOf({ page }: Tab): Promise<string> {
  return /[\da-f-]{36}/.exec((await page.getByRole('contentinfo').getByText('User ID:').textContent())!)![0];
}

/** Requests an amount that needs an approver. */
async function requestPayment(tab: Tab, amount: string, reference: string): Promise<void> {
  await open(tab, 'Pay');
  await tab.submit({ Payee: PAYEE.name, Amount: amount, Reference: reference });
  await tab.press('Request approval');
  await signUntil(tab, tab.page.getByText('0 of 1 approved'));
}

const canRun = runsClosingCheck() && CHROMIUM && (await findProgram('mvn')) && (await findProgram('jar'));

// The tests are one story, and run in order. Their timeout covers the waits in the page's commands.
describe.skipIf(!canRun)(
  'a customer runs itself from the page, with real Keycloak in Chromium (QUORUM_NIGHTLY=1, GOQUORUM_BIN)',
  { timeout: 900_000 },
  () => {
    const stack = new AsyncDisposableStack();
    let cluster: Cluster;
    let home: string;
    let env: NodeJS.ProcessEnv;
    let ca: Ca;
    let customer: Customer;
    /** All that the customer gets from the provider. */
    let handed: { link: string; pin: string };

    const onChain = (payee: string) => balanceOf(cluster, PROVIDER, 'validator', { token: TOKEN, payee });

    async function signIn(user: keyof typeof ROLES, link = handed.link): Promise<Tab> {
      const tab = await Tab.open(customer.browser, link);
      await tab.press('Sign in');
      await tab.submit({ 'Username or email': user, Password: LOGIN_PASSWORD });
      await tab.button('Sign out').waitFor();
      return tab;
    }

    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await removeNetworks(cluster);
      stack.defer(() => removeNetworks(cluster).then(() => allowIssuerHosts(cluster, [])));
      home = stack.adopt(await mkdtemp(join(tmpdir(), 'quorum-journey-')), (path) => rm(path, { recursive: true }));
      env = await userEnvironment(cluster, home);
      ca = await createCa({ commonName: 'stand-in for a public CA', now: new Date(), days: 365 });
      await allowIssuerHosts(cluster, [LOGIN_HOST]);
      await shell(INSTALL!, env);
      customer = await startCustomer(stack, cluster, ca, ROLES);
    });
    afterAll(() => stack.disposeAsync());

    test('the provider adds one entry, and has a link and a PIN to send', async () => {
      await addCustomer(join(home, 'shared.yaml'));
      await shell(UPGRADE!, env);
      await createCustomerSecrets(cluster, ca);
      await shell(commandsUnder(PAGE, 'Add tenants').replace(' globex', ''), env);
      await assignBalancer(cluster, 'shared-acme', 'signer-rpc-external', OFFICE.balancer);
      const printed = await shell(commandsUnder(PAGE, 'Hand over to the customer'), env);
      const link = printed.trim().split('\n').at(-1)!;
      expect([`${link}\n`]).toEqual(blocksUnder(PAGE, 'Hand over to the customer', 'text'));
      handed = { link, pin: await readFile(join(home, 'acme.pin'), 'utf8') };
    });

    test("the token's issuer funds the customer's account", async () => {
      const account = await getField(cluster, SIGNER, '{.status.accounts[0].address}');
      const data = namedTokenCreation(account, BigInt(1_000_000 * EURT), { symbol: 'EURT', decimals: 6 });
      const chainId = await callNode<string>(cluster, PROVIDER, 'member-1', 'eth_chainId');
      const signed = await ISSUER.signTransaction({
        type: 0,
        chainId,
        nonce: 0,
        gasPrice: 0,
        gasLimit: 2_000_000,
        data,
      });
      await callNode(cluster, PROVIDER, 'member-1', 'eth_sendRawTransaction', [signed]);
      await expect.poll(() => onChain(account), SOON).toBe(1_000_000 * EURT);
    });

    test('the administrators set up the signer, and turn on the quorum', async () => {
      const adele = await signIn('adele');
      await becomeFirstAdministrator(adele, handed.pin);
      await rotatePin(adele);
      const [boris, carla] = [await signIn('boris'), await signIn('carla')];
      for (const tab of [boris, carla])
        await redeem(tab, await invite(adele, { subject: await userIdOf(tab), role: 'administrator' }));
      await confirmChange(boris, await requestQuorum(adele));
      const confirmed = '{.status.conditions[?(@.type=="ChangesConfirmed")].status}';
      await expect.poll(() => getField(cluster, SIGNER, confirmed), SOON).toBe('True');
    });

    test('two administrators enrol a clerk and an approver', async () => {
      const [adele, boris] = [await signIn('adele'), await signIn('boris')];
      for (const user of ['paula', 'anna'] as const) {
        const tab = await signIn(user);
        await redeem(tab, await invite(adele, { subject: await userIdOf(tab), name: NAMES[user] }, boris));
      }
    });

    test('the clerk pays a new payee, and the approver arrives signed out by the link in a stand-in for Slack', async () => {
      const chat = await startStandInChat('slack');
      await startForwarder(cluster, env, chat.url);
      const posted = (title: string) =>
        until(
          async () => chat.messages.find((message) => message.title === title),
          `"${title}" is posted`,
          SOON.timeout,
        );

      const paula = await signIn('paula');
      await open(paula, 'Pay');
      await paula.submit({ Payee: PAYEE.address, Amount: '10', Reference: 'freight/0' });
      await paula.sees('not allowed');
      await proposePayee(paula, PAYEE.name, PAYEE.address, PASSWORD);
      const [change] = (await posted('Change waits for confirmation')).links;
      for (const user of ['boris', 'carla'] as const) await confirmChange(await signIn(user), change!);
      await paula.sees(`${PAYEE.name} ${PAYEE.address.toLowerCase()} Organization`);

      await requestPayment(paula, '48250', 'freight/1');
      const { texts, links } = await posted('Payment waits for approval');
      for (const fact of [NAMES.paula, '48,250.00 EURT', PAYEE.name]) expect(texts.join()).toContain(fact);
      expect(await onChain(PAYEE.address)).toBe(0);
      const anna = await signIn('anna', links[0]);
      await anna.sees('freight/1', `Requested by ${NAMES.paula}`);
      await anna.audit('journey-approval');
      await anna.pressAndSign('Approve and pay');
      await anna.sees('the funds moved');
      await expect.poll(() => onChain(PAYEE.address), SOON).toBe(48_250 * EURT);
      await posted('Approved payment was paid');
      expect(chat.violations).toEqual([]);
    });

    test('the approver is disabled, and can then neither approve nor read with a valid token and session', async () => {
      const [paula, anna] = [await signIn('paula'), await signIn('anna')];
      const [sent] = await Promise.all([anna.page.waitForRequest('**/v1/**'), open(anna, 'Approvals')]);
      const headers = { authorization: sent.headers().authorization! };
      await requestPayment(paula, '5000', 'freight/2');
      const direct = new Application(customer.office, {
        from: OFFICE.workstation,
        url: handed.link,
        ca: ca.certificatePem,
        headers,
      });
      const session = { 'quorum-session': (await direct.send('/v1/sessions', { password: PASSWORD })).body.secret };
      const [request] = (await direct.send('/v1/approvals?state=pending')).body.approvals;
      expect(request).toMatchObject({ reference: 'freight/2' });

      await disable(await signIn('adele'), await userIdOf(anna));
      // Each connection reaches either gateway, and reads follow the change within seconds.
      const reads = () =>
        Promise.all(Array.from({ length: 8 }, async () => (await direct.send('/v1/approvals')).body.reason));
      await expect.poll(reads, SOON).toEqual(Array(8).fill('user_disabled'));
      expect((await direct.send(`/v1/approvals/${request.id}/approve`, {}, session)).body.reason).toBe('user_disabled');
      // A login gives a disabled user the same refusal as an unknown one.
      expect((await direct.send('/v1/sessions', { password: PASSWORD })).body.reason).toBe('wrong_password');
      const again = await signIn('anna', `${handed.link}#/approvals/${request.id}`);
      await again.sees('disabled');
      await again.audit('journey-disabled');
      expect(await again.button('Approve and pay').count()).toBe(0);

      // The account's next transaction is mined after any that the approver could have caused.
      await open(paula, 'Pay');
      await paula.submit({ Payee: PAYEE.name, Amount: '10', Reference: 'freight/3' });
      await paula.press('Pay 10.00 EURT');
      await paula.sees('the funds moved');
      await expect.poll(() => onChain(PAYEE.address), SOON).toBe(48_260 * EURT);
    });
  },
);
