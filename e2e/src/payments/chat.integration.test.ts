/** A real signer, the plugin with the arguments of examples/webhooks/kustomization.yaml, and a stand-in for Slack. */
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startPlugin } from '@quorum-operator/cli/test/plugin.ts';
import { type PostedMessage, startStandInChat } from '@quorum-operator/cli/test/stand-in-chat.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { marketTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/market.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { Administrators } from './administrators.ts';
import { CHAIN, erc20, Treasury } from './treasury.ts';

const EXAMPLE = join(repository, 'examples/webhooks');
const PAGE = 'https://signer.bravo.example/page/';
const ACME = `0x${'ac'.repeat(20)}`;

/** The value that follows a label. */
const fact = ({ texts }: PostedMessage, label: string): string | undefined => texts[texts.indexOf(`*${label}*`) + 1];

describe.skipIf(!postgresBinaries())(`chat messages on ${CHAIN} (Postgres)`, { timeout: 180_000 }, () => {
  const treasury = new Treasury();
  const administrators = new Administrators(treasury);
  let token: string;
  let other: string;
  /** Its payments are always unconfirmed. */
  let queued: string;
  let podArguments: string[];

  beforeAll(async () => {
    treasury.follows = true;
    await treasury.start();
    [token, other] = (await treasury.newTokens(2, 10n ** 9n)) as [string, string];
    queued = await treasury.sendFromOutside(null, oddTokenCreation('queued', treasury.account, 10n ** 9n));
    const approval = { above: '1000000', count: 1, roles: ['approver'] };
    const policies = [
      { name: 'pay', roles: ['payer'], tokens: [token, other, queued].map((address) => ({ address, approval })) },
      {
        name: 'contracts',
        roles: ['payer'],
        methods: ['eth_sendTransaction' as const],
        callApproval: { roles: ['approver'] },
      },
    ];
    await treasury.declare(policies, { payees: [{ name: 'Acme', address: ACME }] });
    await administrators.rename('adele', 'alice', 'Alice Ng');
    const { kubectl } = await ensurePrograms(['kubectl'], () => {});
    const manifests = parseAllDocuments((await run(kubectl, ['kustomize', EXAMPLE])).stdout).map((each) => each.toJS());
    const pod = manifests.find(({ kind }) => kind === 'Deployment').spec.template.spec;
    const [{ subjects, scopes }] = parse(readFileSync(join(EXAMPLE, 'signer-patch.yaml'), 'utf8'))[0].value.grants;
    const subject = `system:serviceaccount:quorum-clients:${pod.serviceAccountName}`;
    expect(subjects).toContain(subject);
    writeFileSync(treasury.pki.file('token'), await treasury.issuer.token(subject, scopes.join(' ')));
    writeFileSync(treasury.pki.file('ca.crt'), treasury.pki.organization.certificatePem);
    podArguments = pod.containers[0].args.map((argument: string) =>
      argument
        .replace(/(?<==)\/.*\/(.+)/, (_, name) => treasury.pki.file(name))
        .replace(/^--url=.*/, `--url=https://127.0.0.1:${treasury.port(0)}`)
        .replace('$(PAGE_URL)', PAGE)
        .replace('$(RESUME)', ''),
    );
  }, 400_000);
  afterAll(() => treasury.stop(), 60_000);

  /** Starts the plugin, which keeps its cursor between tests. Returns a function that waits for the next message. */
  async function follow(): Promise<() => Promise<PostedMessage>> {
    const chat = await startStandInChat('slack');
    writeFileSync(treasury.pki.file('url'), chat.url);
    const plugin = startPlugin(podArguments);
    const cursor = (): string => {
      const file = treasury.pki.file('cursor.json');
      return existsSync(file) ? readFileSync(file, 'utf8') : '';
    };
    await until(() => cursor().includes('cursor'), undefined, 60_000);
    let read = 0;
    return async () => {
      // The plugin saves its cursor before it prints.
      await expect.poll(() => plugin.output.stdout.split('\n').length - 1, { timeout: 60_000 }).toBeGreaterThan(read);
      return chat.messages[read++]!;
    };
  }
  const pay = async (amount: string, reference: string) =>
    (await treasury.pay('alice', { token, receiver: 'Acme', amount, reference, wait: 30 })).body;
  const approve = (id: string, more = {}) =>
    treasury.call('carol', `/v1/approvals/${id}/approve`, { wait: 30, ...more });
  const setMode = (mode: number) => treasury.sendFromOutside(token, erc20.encodeFunctionData('setMode', [mode]));

  test('posts a waiting payment and its outcome, but no direct payment and nothing from before its start', async () => {
    await pay('9000000', 'earlier');
    const next = await follow();
    expect((await pay('5', 'direct')).state).toBe('mined');
    const { id } = await pay('2500000', '<!channel>');
    const waiting = await next();
    expect(waiting.links).toEqual([`${PAGE}#/approvals/${id}`]);
    const transactionId = (await approve(id)).body.id;
    const paid = await next();
    expect(paid).toMatchObject({
      title: 'Approved payment was paid',
      links: [`${PAGE}#/approvals/${id}`, `${PAGE}#/payments/${transactionId}`],
    });
    for (const message of [waiting, paid]) {
      expect(['Requester', 'Amount', 'Payee', 'Reference'].map((label) => fact(message, label))).toEqual([
        'Alice Ng (alice)',
        `2.50 tokens (token ${token})`,
        `${ACME} (Acme)`,
        '"‹!channel›"',
      ]);
    }
  });

  test.each([
    ['Approved file was paid', tokenModes.normal, () => token],
    ['Approved file was not paid', tokenModes.movesNothing, () => token],
    ['Approved file is only partly paid', tokenModes.movesNothing, () => other],
    ['Approved file has rows with an unconfirmed outcome', tokenModes.normal, () => queued],
  ])('posts one message for a file, and then only "%s"', async (title, mode, lastToken) => {
    const next = await follow();
    const rows = [token, token, lastToken()].map((each) => ({
      token: each,
      recipient: 'Acme',
      amount: '2',
      reference: randomUUID(),
    }));
    const { approval } = (await treasury.call('alice', '/v1/payment-files', { token, rows, fileName: 'May' })).body;
    const waiting = await next();
    const count = lastToken() === token ? 3 : 2;
    expect(fact(waiting, 'File')).toBe('"May"');
    expect(waiting.texts).toContain(`${2 * count}.00 tokens (token ${token}) in ${count} rows`);
    await setMode(mode);
    await approve(approval.id);
    expect(await next()).toMatchObject({ title, links: [`${PAGE}#/approvals/${approval.id}`] });
    await setMode(tokenModes.normal);
  });

  test('posts a call and its rejection', async () => {
    const next = await follow();
    const call = {
      to: await treasury.sendFromOutside(null, marketTokenCreation()),
      signature: 'approve(address,uint256)',
    };
    const { body, text } = await treasury.call('alice', '/v1/calls', { ...call, arguments: ['Acme', '5'] });
    expect(body.state, text).toBe('awaiting_approval');
    const waiting = await next();
    expect([fact(waiting, 'Action'), fact(waiting, 'Contract')]).toEqual([
      'call of approve',
      expect.stringContaining(call.to),
    ]);
    await treasury.call('carol', `/v1/approvals/${body.id}/reject`, { reason: 'too much' });
    const rejected = await next();
    expect([fact(rejected, 'By'), fact(rejected, 'Reason')]).toEqual(['carol', '"too much"']);
  });

  test('posts a freeze that happened while it was stopped, a change and a recovery', async () => {
    await treasury.call('adele', '/v1/accounts/default/freeze', {});
    const next = await follow();
    expect((await next()).links).toEqual([`${PAGE}#/accounts`]);
    await administrators.add('boris');
    await administrators.call('adele', '/v1/pin', {});
    const change = await administrators.call('adele', '/v1/quorum', { required: 2 });
    expect(change.status, change.text).toBeLessThan(300);
    const { id } = await administrators.waiting('quorum');
    const waiting = await next();
    expect([fact(waiting, 'Requester'), waiting.links]).toEqual(['adele', [`${PAGE}#/changes/${id}`]]);
    await administrators.agree(id);
    const applied = await next();
    expect([applied.title, fact(applied, 'Requester'), fact(applied, 'By')]).toEqual([
      'Change was applied',
      'adele',
      'boris',
    ]);
    await administrators.call('boris', '/v1/quorum/recovery', {});
    expect((await next()).title).toMatch(/^Recovery/);
  });
});
