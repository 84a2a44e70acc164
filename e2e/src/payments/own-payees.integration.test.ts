/** An organization keeps its own payees, first without the quorum and then with it. The chain shows who was paid. */
import { hash } from 'node:crypto';
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { transferData } from '@quorum-operator/signer-sidecar/adapters/geth/erc20.ts';
import { nodeUri, post, type Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { getAddress } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Administrators } from './administrators.ts';
import { Rewinds } from './rewinds.ts';
import { ACME, OTHER, suppliers } from './steered-rules.ts';
import { type CallOptions, CHAIN, erc20, Treasury, type User } from './treasury.ts';

const PATH = '/v1/payee-proposals';
const GIT: Payee = { name: 'Acme GmbH', address: ACME };
const at = (byte: string) => getAddress(`0x${byte.repeat(20)}`);

const treasury = new Treasury();
const admins = new Administrators(treasury);
let token: string;
let payments = 0;

function rules(payees: Payee[] = [GIT], { isOptedIn = true, maxPerDay = '100000' } = {}) {
  const policies = [
    { name: 'payments', roles: ['payer'], tokens: [{ address: token, confirmedPayees: true, maxPerDay }] },
  ];
  return [policies, { payees, ...(isOptedIn && { selfServicePayees: true as const }) }] as Parameters<
    Treasury['declare']
  >;
}

const reasonOf = async (reply: Promise<Reply>) => (await reply).body?.reason ?? (await reply).status;
const reasonsOf = (items: { reason: string }[]) => items.map(({ reason }) => reason);
const propose = (body: object, user: User = 'alice', options?: CallOptions) => treasury.call(user, PATH, body, options);
const list = async (gateway = 1) => (await treasury.call('alice', '/v1/payees', undefined, { gateway })).body;
const names = async () => (await list()).payees.map(({ name }: Payee) => name);
const pay = (receiver: string, gateway = 1) =>
  treasury.pay('alice', { token, receiver, amount: '1', reference: `invoice/${++payments}`, wait: 30 }, { gateway });
const lastPaid = async () => getAddress((await treasury.transfersOnChain(token)).at(-1)!.to);
const stateOf = async (id: string) => (await admins.read(id)).state;

async function opened(body: object, user?: User): Promise<string> {
  const { status, body: review, text } = await propose(body, user);
  if (status !== 202) throw new Error(text);
  return review.proposal.id;
}

const add = (name: string, address: string, user?: User) => opened({ payees: [{ name, address }] }, user);

describe.skipIf(postgresBinaries() === undefined)(
  `an organization's own payees, on ${CHAIN} (Postgres)`,
  { timeout: 120_000 },
  () => {
    beforeAll(async () => {
      await treasury.start();
      [token] = (await treasury.newTokens(1, 10n ** 9n)) as [string];
      await admins.openSession('adele');
      for (const user of ['boris', 'clara']) await admins.add(user);
    }, 180_000);
    afterAll(() => treasury.stop());

    test('without the opt-in, nothing can be proposed, and the list is as it was released', async () => {
      await treasury.declare(...rules([GIT], { isOptedIn: false }));
      await expect.poll(() => reasonOf(propose({ remove: ['Bolt'] }))).toBe('self_service_off');
      expect(await list()).toEqual({ payees: [GIT] });
      await treasury.declare(...rules());
      await expect.poll(() => reasonOf(propose({ remove: ['Bolt'] }))).toBe('payees_refused');
    });

    test('only an enrolled user who may pay proposes, and only a dry run needs no session', async () => {
      const body = { payees: [{ name: 'Bolt AG', address: at('b0') }] };
      expect(await reasonOf(propose(body, 'carol'))).toBe('not_a_payer');
      expect(await reasonOf(propose(body, 'alice', { subject: 'unknown' }))).toBe('user_not_enrolled');
      expect(await reasonOf(propose(body, 'alice', { session: false }))).toBe('session_required');
      expect((await propose({ ...body, dryRun: true }, 'alice', { session: false })).body).toEqual({
        edits: body.payees,
        unchanged: 0,
        warnings: [],
      });
      expect(await admins.list()).toEqual([]);
    });

    test('a payee is paid only after another administrator has confirmed it, and is part of the policy version', async () => {
      const body = { payees: [{ name: 'Bolt AG', address: at('b0') }] };
      const { id } = (await admins.call('adele', PATH, body)).body.proposal;
      expect(await opened(body)).toBe(id);
      expect(await reasonOf(admins.confirm('adele', id))).toBe('change_refused');
      expect(await reasonOf(admins.confirm('alice', id))).toBe('administrator_required');
      expect(await reasonOf(pay('Bolt AG'))).toBe('invalid_params');
      expect((await pay(at('b0'))).body).toMatchObject({ reason: 'policy_refused', rule: 'recipients' });
      expect((await admins.read(id)).description).toContainEqual(expect.stringMatching(/payer can newly pay.*Bolt AG/));

      expect(await admins.agree(id, ['boris'])).toMatchObject({ kind: 'payees', state: 'applied', required: 1 });
      const { policyVersion } = (await treasury.call('alice', `/v1/transactions/${(await pay('bolt ag')).body.id}`))
        .body;
      expect(await lastPaid()).toBe(at('b0'));
      const { document } = (await treasury.call('adele', `/v1/policies/${policyVersion}`)).body;
      expect([hash('sha256', document), JSON.parse(document).payees]).toEqual([policyVersion, [GIT, ...body.payees]]);
      const audit = (await treasury.call('adele', '/v1/audit?tail=true')).text.trim().split('\n');
      const entries = audit
        .map((line) => JSON.parse(line).entry)
        .filter((each) => each?.purpose?.kind === 'configuration');
      expect(entries.find(({ verdict }) => verdict.policyVersion === policyVersion)).toMatchObject({
        who: { subject: 'boris' },
        purpose: { description: expect.arrayContaining([expect.stringContaining(at('b0'))]) },
      });
      expect((await list()).payees.map(({ source }: { source: string }) => source)).toEqual(['spec', 'organization']);
    });

    test('a new address is a warning, also after a removal in between, and a veto stays with it', async () => {
      const vetoed = await add('BOLT AG', OTHER);
      expect(reasonsOf((await admins.read(vetoed)).warnings)).toEqual(['payee_changed']);
      await admins.reject('boris', vetoed, 'The supplier denies it');
      expect((await treasury.call('alice', PATH)).body.proposals).toMatchObject([
        { id: vetoed, state: 'rejected', reason: 'The supplier denies it', edits: [{ formerAddress: at('b0') }] },
      ]);
      await admins.agree(await opened({ remove: ['Bolt AG'] }), ['boris']);
      expect(await reasonOf(pay(at('b0')))).toBe('policy_refused');
      const { warnings, proposal } = (await propose({ payees: [{ name: 'B0lt AG', address: OTHER }] })).body;
      expect(reasonsOf(warnings)).toEqual(['payee_changed']);
      expect(reasonsOf((await admins.read(proposal.id)).warnings)).toEqual(['vetoed', 'payee_changed']);
      expect(await reasonOf(treasury.call('bob', `${PATH}/${proposal.id}/withdraw`, ''))).toBe('change_refused');
      expect((await treasury.call('alice', `${PATH}/${proposal.id}/withdraw`, '')).body.state).toBe('withdrawn');
      await admins.agree(await add('Bolt AG', at('b0')), ['boris']);
    });

    test('a confirmation withdraws only the proposals that conflict with it', async () => {
      const first = await add('Cargo Ltd', at('c1'));
      const [sameName, sameAddress] = [await add('Cargo Ltd', at('c2'), 'bob'), await add('Freight', at('c1'), 'bob')];
      const overlapping = await opened({
        payees: [
          { name: 'Cargo Ltd', address: at('c1') },
          { name: 'Delta', address: at('d1') },
        ],
      });
      expect(reasonsOf((await admins.read(sameName)).warnings)).toEqual(['payee_changed']);
      await admins.agree(first, ['boris']);
      expect(await Promise.all([sameName, sameAddress, overlapping].map(stateOf))).toEqual([
        'withdrawn',
        'withdrawn',
        'pending',
      ]);
      await admins.agree(overlapping, ['clara']);
      expect(await names()).toEqual(['Acme GmbH', 'Bolt AG', 'Cargo Ltd', 'Delta']);
    });

    test('of two conflicting proposals that are confirmed at once at two gateways, one is applied', async () => {
      const ids = [await add('Echo', at('e1')), await add('Ech0', at('e2'), 'bob')];
      await Promise.all(ids.map((id, gateway) => admins.confirm(['boris', 'clara'][gateway]!, id, { gateway })));
      expect((await Promise.all(ids.map(stateOf))).sort()).toEqual(['applied', 'withdrawn']);
    });

    test('a gateway lists at once what was confirmed at another', async () => {
      await admins.confirm('boris', await add('Zulu', at('f1'), 'bob'), { gateway: 0 });
      expect(await names()).toContain('Zulu');
      await admins.confirm('boris', await opened({ remove: ['Zulu'] }, 'bob'), { gateway: 0 });
      expect(await names()).not.toContain('Zulu');
    });

    test('a gateway pays at once a payee that was confirmed at another', async () => {
      await admins.confirm('boris', await add('Yankee', at('f2'), 'bob'), { gateway: 0 });
      expect(await reasonOf(pay('Yankee', 1))).toBe(200);
      expect(await lastPaid()).toBe(at('f2'));
    });

    test('a gateway does not pay the former address after a new one was confirmed at another', async () => {
      await admins.agree(await add('Whiskey', at('f3'), 'bob'), ['boris']);
      await admins.confirm('boris', await add('Whiskey', at('f4'), 'bob'), { gateway: 0 });
      await pay('Whiskey', 1);
      expect(await lastPaid()).toBe(at('f4'));
    });

    test('a gateway refuses over JSON-RPC a payee whose removal was confirmed at another', async () => {
      await admins.agree(await add('Victor', at('f5'), 'bob'), ['boris']);
      await admins.confirm('boris', await opened({ remove: ['Victor'] }, 'bob'), { gateway: 0 });
      const transaction = { from: treasury.account, to: token, data: transferData(at('f5'), 1n) };
      const { error } = await treasury.rpc('alice', 'eth_sendTransaction', [transaction], { gateway: 1 });
      expect(error?.data).toMatchObject({ reason: 'policy_refused', rule: 'recipients' });
    });

    test('a gateway that cannot read the payees pays nobody', async () => {
      const count = (await treasury.transfersOnChain(token)).length;
      await treasury.store.query('ALTER TABLE own_payees RENAME TO unreadable_payees');
      const reason = await reasonOf(pay('Whiskey'));
      await treasury.store.query('ALTER TABLE unreadable_payees RENAME TO own_payees');
      expect(reason).toBe('internal');
      await pay('Whiskey');
      expect(await treasury.transfersOnChain(token)).toHaveLength(count + 1);
    });

    test('a later entry of spec.payees takes over nothing: neither side is paid until one is removed', async () => {
      await treasury.declare(...rules([GIT, { name: 'Bolt AG', address: OTHER }]));
      const count = (await treasury.transfersOnChain(token)).length;
      for (const gateway of [0, 1]) expect(await reasonOf(pay('Bolt AG', gateway))).toBe('payee_conflict');
      expect(await reasonOf(pay(OTHER))).toBe('policy_refused');
      expect(await treasury.transfersOnChain(token)).toHaveLength(count);
      expect((await list()).conflicts).toMatchObject([
        { organization: { address: at('b0') }, spec: { address: OTHER } },
      ]);
      expect((await treasury.status(0)).policies?.conflictingPayees).toEqual(['Bolt AG']);
      await treasury.declare(...rules());
      await pay('Bolt AG');
      expect(await lastPaid()).toBe(at('b0'));
    });

    test('a user can have 20 proposals open, and they end when the user is disabled', async () => {
      const ids = [];
      for (const { name, address } of suppliers(20)) ids.push(await add(name, address, 'bob'));
      expect(await reasonOf(propose({ payees: [{ name: 'Foxtrot', address: at('f1') }] }, 'bob'))).toBe(
        'too_many_proposals',
      );
      await treasury.setEnabled('bob', false);
      expect(await reasonOf(admins.confirm('boris', ids[0]!))).toBe('change_closed');
      await expect.poll(() => admins.list()).toEqual([]);
      await treasury.setEnabled('bob', true);
    });

    test('turning the quorum on shows the own payees, and does not cover one that is confirmed meanwhile', async () => {
      await admins.call('adele', '/v1/pin', {});
      const turnOn = async () => (await admins.call('adele', '/v1/quorum', { required: 2 })).body;
      const first = await turnOn();
      expect(first.description).toContainEqual(expect.stringContaining(at('b0')));
      await admins.agree(await add('Golf', at('91')), ['adele']);
      expect(await reasonOf(admins.confirm('boris', first.id))).toBe('change_closed');
      const underOldRule = await add('Hotel', at('92'));
      await admins.agree((await turnOn()).id);
      expect(await stateOf(underOldRule)).toBe('withdrawn');
    });

    test('with the quorum, a spreadsheet needs two administrators, and a waiting edit keeps its vote', async () => {
      treasury.propose(...rules([GIT], { maxPerDay: '200000' }));
      const edit = await admins.waiting('configuration');
      await admins.confirm('adele', edit.id);
      const rows = suppliers(1_900, 'Farm').map(({ name, address }) => `${name};${address};`);
      const file = Buffer.from(['Name;Address;Action', ...rows, 'Delta;;remove'].join('\r\n')).toString('base64');
      const id = await opened({ file });
      expect((await admins.confirm('adele', id)).body).toMatchObject({ state: 'pending', required: 2 });
      await admins.agree(id, ['boris']);
      expect(await admins.agree(edit.id, ['clara'])).toMatchObject({ state: 'applied' });
      await pay('Farm 1899');
      expect(await lastPaid()).toBe(getAddress(suppliers(1_900, 'Farm').at(-1)!.address));
      expect(await reasonOf(pay(at('d1')))).toBe('policy_refused');
    });

    test('a payee that conflicts with a waiting edit restarts its vote, with a warning', async () => {
      const later = rules([GIT, { name: 'India', address: at('93') }], { maxPerDay: '200000' });
      treasury.propose(...later);
      const edit = await admins.waiting('configuration');
      const id = await add('India', at('94'));
      expect(reasonsOf((await admins.read(id)).warnings)).toEqual(['payee_changed']);
      await admins.agree(id);
      expect(await stateOf(edit.id)).toBe('withdrawn');
      expect(reasonsOf((await admins.waiting('configuration')).warnings)).toEqual(['payee_conflict']);
      await pay('India');
      expect(await lastPaid()).toBe(at('94'));
    });

    test('the opt-out and the opt-in need the quorum, and show the payees that they affect', async () => {
      for (const isOptedIn of [false, true]) {
        treasury.propose(...rules([GIT], { isOptedIn, maxPerDay: '200000' }));
        const { id } = await admins.waiting('configuration', 'Bolt AG');
        expect((await names()).includes('Bolt AG')).toBe(!isOptedIn);
        await admins.agree(id);
        expect((await names()).includes('Bolt AG')).toBe(isOptedIn);
      }
    });

    test('a copy of the database from before a removal signs nothing until the administrators have seen its payees', async () => {
      const { store } = treasury;
      await store.query('CREATE TABLE kept_payees AS TABLE own_payees');
      await store.query('CREATE TABLE kept_quorum AS TABLE administrator_quorums');
      await admins.agree(await opened({ remove: ['Bolt AG'] }));
      const { quorum } = await treasury.status(0);
      treasury.expectDatabase({ quorum: quorum!.record });
      // Stands in for a point-in-time recovery, which keeps the database's identity.
      await store.query('UPDATE own_payees SET (version, document) = (SELECT version, document FROM kept_payees)');
      await store.query('UPDATE administrator_quorums SET record = (SELECT record FROM kept_quorum)');
      await store.query('DROP TABLE kept_payees, kept_quorum');
      const { id } = await admins.waiting('database', at('b0'));
      expect(await reasonOf(pay('Bolt AG', 0))).toBe('database_not_accepted');
      expect(await reasonOf(propose({ remove: ['Bolt AG'] }))).toBe('database_not_accepted');
      await admins.agree(id);
    });

    test("the backup's dump has the payees that are in force", async () => {
      const { pki, gateways } = treasury;
      const client = await pki.issue(pki.organization, nodeUri('backup'));
      const { text } = await post(gateways[0]!.ports.ops, pki, '', { method: 'GET', path: '/backup/database', client });
      const { r: row } = JSON.parse(text.split('\n').find((line) => line.startsWith('{"t":"own_payees"'))!);
      const dumped = JSON.parse(row.document).map(({ name }: Payee) => name);
      expect([GIT.name, ...dumped]).toEqual(await names());
    });

    test('the payees are in force after a restart', async () => {
      await treasury.restartGateways();
      await pay('Cargo Ltd');
      expect(await lastPaid()).toBe(at('c1'));
    });

    test.skipIf(process.env.QUORUM_NIGHTLY !== '1').each(['postgres', 'embedded'] as const)(
      'payees of both kinds are paid by name after a backup is loaded into a new %s database (QUORUM_NIGHTLY=1)',
      async (kind) => {
        // Acme GmbH is in spec.payees. Whiskey has moved from f3 to f4, and Delta was removed.
        const addresses = [ACME, at('c1'), at('f4'), at('f3'), at('d1')];
        const balanceOf = async (owner: string) =>
          Number(await treasury.chain.call({ to: token, data: erc20.encodeFunctionData('balanceOf', [owner]) }));
        const [before, listed] = [await Promise.all(addresses.map(balanceOf)), await list(0)];
        const rewinds = new Rewinds(treasury);
        const dump = await rewinds.dump();
        const { identity, quorum } = await treasury.status(0);
        treasury.expectDatabase({ id: (identity as { id: string }).id, quorum: quorum!.record });

        if (kind === 'postgres') await treasury.postgres.sql('CREATE DATABASE restored');
        await treasury.switchDatabase(
          kind === 'postgres'
            ? { ...treasury.postgres.config, database: 'restored' }
            : { kind, directory: 'memory://' },
        );
        await rewinds.load(dump);
        await admins.agree((await admins.waiting('database', at('f4'))).id);
        for (const gateway of treasury.gateways.keys()) await until(async () => (await treasury.status(gateway)).ready);

        const gateway = treasury.gateways.length - 1;
        expect(await list(gateway)).toEqual(listed);
        for (const name of ['Acme GmbH', 'Cargo Ltd', 'Whiskey'])
          expect((await pay(name, gateway)).body).toMatchObject({ state: 'mined' });
        expect(await reasonOf(pay('Delta', gateway))).toBe('invalid_params');
        expect(await reasonOf(pay(at('f3'), gateway))).toBe('policy_refused');
        const after = await Promise.all(addresses.map(balanceOf));
        expect(after.map((balance, index) => balance - before[index]!)).toEqual([1, 1, 1, 0, 0]);
      },
    );
  },
);
