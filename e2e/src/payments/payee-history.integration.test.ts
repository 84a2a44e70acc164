/**
 * The seed moves, renames and removes payees before, during and after a review, a request and its approval, at two
 * gateways. The chain must show only what payers and approvers were shown, an unchanged request must be paid, and each
 * name must find all payments of its payee.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { namedTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/named-token.ts';
import type { Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { id } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Administrators } from './administrators.ts';
import { PayeeChurn, THRESHOLD } from './payee-churn.ts';
import { CHAIN, Treasury, type User } from './treasury.ts';

const { QUORUM_SEEDS = '1' } = process.env;
const LARGE = String(THRESHOLD + 48_250);
const at = (seed: string): string => id(seed).slice(0, 42);

const treasury = new Treasury();
const admins = new Administrators(treasury);
let token: string;
let churned: string[];

const get = async (path: string, user: User = 'alice') => (await treasury.call(user, path)).body;
const reasonsOf = (items: { reason: string }[] = []) => items.map(({ reason }) => reason);
const doubtsOf = ({ body }: Reply) => reasonsOf(body.doubts);
const pay = (receiver: string, reference: string, more: object = {}) =>
  treasury.pay('alice', { token, receiver, amount: '10', reference, ...more });
const approve = (request: string, body: object = {}) =>
  treasury.call('carol', `/v1/approvals/${request}/approve`, { wait: 0, ...body });
const propose = async (body: object, user: User = 'bob') =>
  (await treasury.call(user, '/v1/payee-proposals', body)).body;
const edit = async (body: object) => admins.agree((await propose(body)).proposal.id, ['adele']);
const set = (name: string, address: string) => edit({ payees: [{ name, address }] });
const paidTo = async (address: string) =>
  (await treasury.transfersOnChain(token)).filter(({ to }) => to === address).map(({ amount }) => amount);
const found = async (query: Record<string, string>): Promise<string[]> =>
  (await get(`/v1/transactions?${new URLSearchParams(query)}`)).transactions
    .map((each: Reply['body']) => `${each.reference} ${each.recipientName}`)
    .reverse();

describe.skipIf(postgresBinaries() === undefined)(
  `the history of payees, on ${CHAIN} (Postgres)`,
  { timeout: 120_000 },
  () => {
    const seeds = QUORUM_SEEDS.split(',').map(Number);
    beforeAll(async () => {
      treasury.follows = true;
      await treasury.start();
      const creation = namedTokenCreation(treasury.account, 10n ** 12n, { symbol: 'EURT', decimals: 0 });
      [token, ...churned] = (await Promise.all([0, ...seeds].map(() => treasury.sendFromOutside(null, creation)))) as [
        string,
      ];
      await admins.openSession('adele');
      const approval = { above: String(THRESHOLD), count: 1, roles: ['approver'] };
      const tokens = [token, ...churned].map((address) => ({ address, approval }));
      await treasury.declare([{ name: 'payments', roles: ['payer'], tokens }], { selfServicePayees: true });
      await until(async () => (await propose({ remove: ['None'] })).reason === 'payees_refused');
    }, 180_000);
    afterAll(() => treasury.stop());

    test("stops a waiting payment to a replaced address, and shows it to the proposal's readers", async () => {
      await set('Müller KG', at('old'));
      await pay('Müller KG', 'mueller/4711');
      const request = (await pay('Müller KG', 'mueller/4712', { amount: LARGE })).body.id;
      const { policyVersion } = await get(`/v1/approvals/${request}`, 'carol');
      const { proposal, waitingPayments } = await propose({ payees: [{ name: 'Müller KG', address: at('new') }] });
      const waiting = { approvalId: request, recipient: at('old'), recipientName: 'Müller KG', count: 1 };
      expect(waitingPayments).toEqual([waiting]);
      expect((await admins.read(proposal.id, 'adele')).waitingPayments).toEqual([
        { ...waiting, amountText: '148250 EURT', reference: 'mueller/4712' },
      ]);
      await admins.agree(proposal.id, ['adele']);

      const [listed] = (await get('/v1/approvals', 'carol')).approvals;
      expect(listed).toMatchObject({
        formerPayee: { name: 'Müller KG', newAddress: at('new') },
        warnings: [{ reason: 'former_address' }],
      });
      expect(listed.recipientName).toBeUndefined();
      expect((await approve(request, { reviewedVersion: policyVersion, accept: ['former_address'] })).body.reason).toBe(
        'review_outdated',
      );
      expect(doubtsOf(await approve(request))).toEqual(['former_address']);
      const plugin = await quorum('approvals', 'approve', request, '--yes', ...(await treasury.login('carol')));
      expect(plugin).toMatchObject({ code: 1, stderr: expect.stringContaining('Former address of Müller KG') });
      expect(doubtsOf(await pay(at('old'), 'other/1'))).toEqual(['former_address']);
      expect(await paidTo(at('old'))).toEqual([10n]);
      await approve(request, { reviewedVersion: listed.policyVersion, accept: ['former_address'] });
      expect(await paidTo(at('old'))).toEqual([10n, BigInt(LARGE)]);
    });

    test('compares references per payee', async () => {
      expect(doubtsOf(await pay('Müller KG', 'Mueller-4711'))).toEqual(['payee_changed', 'similar_reference']);
      expect((await pay('Müller KG', 'mueller/4713', { accept: ['payee_changed'] })).status).toBeLessThan(300);
    });

    test("keeps a removed payee's payments, also after its address has got another name", async () => {
      await edit({ remove: ['Müller KG'] });
      const { proposal, warnings } = await propose({ payees: [{ name: 'Globex', address: at('old') }] });
      expect(warnings).toMatchObject([{ reason: 'payee_changed', message: expect.stringContaining('Müller KG') }]);
      await admins.agree(proposal.id, ['adele']);
      await pay('Globex', 'Köln (1)', { amount: '11' });
      const own = ['4711', '4712', '4713'].map((number) => `mueller/${number} Müller KG`);
      expect(await found({ recipient: 'müller kg' })).toEqual(own);
      expect(await found({ search: 'MÜLLER' })).toEqual(own);
      expect(await found({ search: '4711' })).toEqual([own[0]]);
      expect(await found({ reference: '4711' })).toEqual([]);
      for (const query of [{ recipient: 'Globex' }, { search: 'KÖLN (' }] as Record<string, string>[])
        expect(await found(query)).toEqual(['Köln (1) Globex']);
      expect(await found({ search: '.*' })).toEqual([]);

      await paidTo(at('old'));
      const names = ['Müller KG', 'Müller KG', 'Müller KG', 'Globex'];
      const inStatement = async () =>
        (await get(`/v1/statement?token=${token}`, 'adele')).entries?.flatMap(
          (each: Reply['body']) => each.counterpartyName ?? [],
        );
      await expect.poll(inStatement, { timeout: 30_000 }).toEqual(names);
      const inEvents = async () =>
        (await get('/v1/events?types=payment.paid', 'adele')).events
          ?.map(({ data }: Reply['body']) => data.recipientName)
          .sort();
      await expect.poll(inEvents, { timeout: 30_000 }).toEqual(names.toSorted());
    });

    test('names the payee whose address a proposed or paid one resembles, and doubts only the imitation', async () => {
      const imitation = at('old').slice(0, 8) + '5'.repeat(28) + at('old').slice(-6);
      const doubt = { reason: 'similar_address', message: expect.stringContaining('"Globex"') };
      expect((await pay(imitation, 'initech/1')).body.doubts).toEqual([doubt]);
      const { proposal, warnings } = await propose({ payees: [{ name: 'Initech', address: imitation }] });
      expect(warnings).toEqual([doubt]);
      await admins.agree(proposal.id, ['adele']);
      expect((await pay('Initech', 'initech/1')).body.doubts).toEqual([doubt]);
      expect((await pay('Globex', 'globex/9', { amount: '12', dryRun: true })).body.verdict).toBe('allowed');
    });

    test("does not extend a file's accepted former address to a row whose payee moves later", async () => {
      await edit({ payees: ['Bolt', 'Cargo'].map((name) => ({ name, address: at(name) })) });
      await set('Bolt', at('Bolt 2'));
      const rows = [at('Bolt'), 'Cargo'].map((recipient, n) => ({ recipient, amount: LARGE, reference: `file/${n}` }));
      const { approval } = (
        await treasury.call('alice', '/v1/payment-files', { token, rows, accept: ['former_address'] })
      ).body;
      await set('Cargo', at('Cargo 2'));
      const [listed] = (await get('/v1/approvals', 'carol')).approvals;
      expect(listed.warnings).toEqual([{ reason: 'former_address', message: expect.any(String) }]);
      expect(doubtsOf(await approve(approval.id))).toEqual(['former_address', 'former_address']);
      expect(await paidTo(at('Cargo'))).toEqual([]);
    });

    test('the plugin pays and approves nothing if the payee changes while it waits for the session', async () => {
      await set('Delta 0', at('Delta'));
      const request = (await pay('Delta 0', 'delta/1', { amount: LARGE })).body.id;
      const [file, pipe] = [treasury.pki.file('delta.csv'), treasury.pki.file('session.pipe')];
      writeFileSync(file, `recipient,amount,reference\n${at('Delta')},5,delta/2`);
      execFileSync('mkfifo', [pipe]);
      const commands: [User, ...string[]][] = [
        ['carol', 'approvals', 'approve', request, '--yes'],
        ['alice', 'pay', '5', at('Delta'), '--token', token, '--units', 'token', '--fail-on-warning'],
        ['alice', 'pay', '--file', file, '--token', token, '--yes'],
      ];
      for (const [n, [user, ...command]] of commands.entries()) {
        const login = await treasury.login(user);
        const running = quorum(...command, ...login.slice(0, -1), pipe);
        await using session = await open(pipe, 'w');
        await edit({ remove: [`Delta ${n}`], payees: [{ name: `Delta ${n + 1}`, address: at('Delta') }] });
        await session.writeFile(readFileSync(login.at(-1)!));
        await session.close();
        expect(await running).toMatchObject({
          code: 1,
          stderr: expect.stringContaining(`now belongs to the payee "Delta ${n + 1}"`),
        });
      }
      expect(await paidTo(at('Delta'))).toEqual([]);
    });

    test('calls no own account an unknown payee', async () => {
      const warningsOf = async (receiver: string) =>
        reasonsOf((await pay(receiver, 'mint/1', { operation: 'mint', dryRun: true })).body.warnings);
      expect([await warningsOf(treasury.account), await warningsOf(at('unknown'))]).toEqual([[], ['unknown_payee']]);
    });

    test.each(seeds)(
      'pays only what was shown, and keeps the payee of each payment, with seed %i',
      async (seed) => {
        const own = churned[seeds.indexOf(seed)]!;
        const churn = new PayeeChurn(treasury, admins, own, seed);
        await churn.run(20);
        const paid = churn.invoices.filter(({ paidAs }) => paidAs);
        expect(await treasury.transfersOnChain(own)).toEqual(
          paid.map(({ shown, amount }) => ({ to: shown.recipient, amount: BigInt(amount) })),
        );
        expect(Math.min(paid.length, churn.invoices.length - paid.length)).toBeGreaterThan(1);
        for (const supplier of churn.suppliers) {
          const expected = paid
            .filter((each) => each.supplier === supplier)
            .map(({ reference, paidAs }) => expect.toBeOneOf(paidAs!.map((name) => `${reference} ${name}`)));
          for (const recipient of supplier.names) await expect.poll(() => found({ recipient })).toEqual(expected);
        }
      },
      600_000,
    );
  },
);
