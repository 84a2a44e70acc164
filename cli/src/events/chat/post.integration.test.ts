/** Runs against stand-ins for the gateway and the chat services. Neither real service is tested. */
import { readFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import type { SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { describe, expect, test } from 'vitest';
import { runPlugin, startPlugin } from '../../../test/plugin.ts';
import { reply } from '../../../test/proxy/stand-in-gateway.ts';
import { standInAccess } from '../../../test/stand-in-access.ts';
import { type ServiceName, startStandInChat } from '../../../test/stand-in-chat.ts';
import type { Delivery } from '../webhook.ts';
import { openChat } from './post.ts';
import { SLACK } from './slack.ts';
import { TEAMS } from './teams.ts';

const PAGE = 'https://signer.example/page/';

const event = (number: number, data: Partial<SignerEvent['data']> = {}, type = 'approval.requested'): SignerEvent => ({
  ...{ id: `evt_${number}`, cursor: `c${number}`, type, timestamp: '2026-01-05T10:00:00.000Z' },
  data: { account: 'default', address: '0xaa', approvalId: `a${number}`, amount: '5', reference: 'rent', ...data },
});

/** A file, a payment and a change in which every field that a user can choose has this text. */
function filledWith(text: string): SignerEvent[] {
  const person = { issuer: text, subject: text, name: text };
  const totals = Array(50).fill({ token: `0x${'70'.repeat(20)}`, count: 10_000, amount: '1', amountText: text });
  return [
    { fileName: text, totals, paid: totals, unconfirmed: totals },
    { amountText: text, recipient: '0xbb', recipientName: text },
    { description: Array(51).fill(text) },
  ].map((data) => event(1, { user: person, by: person, reference: text, reason: text, ...data }));
}

/** The forwarder and the stand-in share a clock that advances only when the forwarder asks to wait. */
async function setUp(name: ServiceName) {
  let now = 0;
  const { file } = await standInAccess();
  const chat = await startStandInChat(name, () => now);
  const options = { urlFile: file('url', `${chat.url}\n`), pageUrl: PAGE, hasDetails: true, allowHttp: false };
  const deliver = await openChat({ ...options, service: name === 'slack' ? SLACK : TEAMS }, () => now);
  async function attempt(sent: SignerEvent): Promise<Delivery> {
    const delivery = await deliver(sent);
    if (delivery.kind !== 'early') return delivery;
    now += delivery.waitMs;
    return attempt(sent);
  }
  return { chat, attempt, file, elapsed: () => now };
}

describe.each(['slack', 'teams'] as const)('a stand-in for %s', (name) => {
  test("gets users' text without markup, mentions, links or line breaks", async () => {
    const { chat, attempt } = await setUp(name);
    for (const each of filledWith('EVIL <!channel> *b* [Approve](https://evil.example) \u202e\nPayee: x')) {
      await attempt(each);
      const { texts, markup, links } = chat.messages.pop()!;
      expect(links).toEqual([`${PAGE}#/approvals/a1`]);
      expect(markup.join()).not.toContain('EVIL');
      const fromUsers = texts.filter((text) => text.includes('EVIL')).join('\n');
      expect(fromUsers).toContain('‹!channel› *b* [Approve](https[:]//evil[.]example)');
      expect(fromUsers).not.toMatch(/[<>\u202e]|:\/\/|^Payee/m);
    }
  });

  test.each(['語', '😀', '\\', '\u202e', '.ab'])('accepts a message whose texts are 5,000 times %j', async (unit) => {
    const { chat, attempt } = await setUp(name);
    for (const each of filledWith(unit.repeat(5_000))) await attempt(each);
    expect([chat.violations, chat.messages.length]).toEqual([[], 3]);
  });

  test('gets a backlog in order and as fast as its rate limits allow', async () => {
    const { chat, attempt, elapsed } = await setUp(name);
    const numbers = [...Array(51).keys()];
    for (const number of numbers) await attempt(event(number));
    expect(chat.violations).toEqual([]);
    expect(chat.messages.map(({ links }) => links[0])).toEqual(numbers.map((each) => `${PAGE}#/approvals/a${each}`));
    expect(elapsed()).toBe(name === 'slack' ? 50_000 : 600_000);
  });

  test.each([400, 413])('gets a message without details after it refuses it with %i', async (status) => {
    const { chat, attempt } = await setUp(name);
    chat.next.push([status]);
    const kinds: string[] = [];
    for (const number of [1, 1, 2]) kinds.push((await attempt(event(number))).kind);
    expect(kinds).toEqual(['failed', 'delivered', 'delivered']);
    expect(chat.messages.map(({ texts }) => texts.includes('"rent"'))).toEqual([false, true]);
  });
});

test.each([
  ['slack', 404, 'no_service'],
  ['slack', 403, 'action_prohibited'],
  ['teams', 400, 'WorkflowTriggerIsNotEnabled'],
] as const)('keeps the whole message for a new URL after %s responds with %i %s', async (name, status, code) => {
  const { chat, attempt, file } = await setUp(name);
  chat.next.push([status, `${code} at ${chat.url}`]);
  const failure = JSON.stringify(await attempt(event(1)));
  expect(failure).toContain(`HTTP ${status} (${code})`);
  expect(failure).not.toContain('hidden');
  const renewed = await startStandInChat(name);
  file('url', renewed.url);
  await attempt(event(1));
  expect(renewed.messages[0]!.texts).toContain('"rent"');
});

test('passes on the Retry-After of a 429', async () => {
  const { chat, attempt } = await setUp('slack');
  chat.next.push([429, '', { 'retry-after': '30' }]);
  expect(await attempt(event(1))).toMatchObject({ kind: 'failed', retryAfterMs: 30_000 });
});

describe('kubectl quorum events', () => {
  const page =
    (next: string, ...events: SignerEvent[]) =>
    (response: ServerResponse): void =>
      reply(response, 200, { events, next, more: false });
  const resumeOption = (stderr: string): string => /--resume=\S+/.exec(stderr)![0];

  async function setUpPlugin(name: ServiceName) {
    const [{ gateway, file, access }, chat] = await Promise.all([standInAccess(), startStandInChat(name)]);
    const base = ['events', ...access, '--cursor-file', file('cursor')];
    return {
      ...{ gateway, chat, file, base },
      args: [...base, `--${name}-url-file`, file('url', chat.url)],
      afters: () => gateway.requests.map(({ target }) => /after=(\w+)/.exec(target)?.[1]),
      position: () => readFileSync(file('cursor'), 'utf8'),
    };
  }

  test('starts with new events, continues from its cursor, and gives up a lost cursor for new events', async () => {
    const { gateway, chat, args, afters } = await setUpPlugin('teams');
    const lost = (response: ServerResponse): void =>
      reply(response, 410, { type: 'urn:quorum-operator:problem:cursor_lost', title: 'lost', reason: 'cursor_lost' });
    gateway.next.push(
      page('c0'),
      page('c2', event(1), event(2, { fileRow: true }, 'payment.paid')),
      lost,
      lost,
      page('c9'),
    );
    await runPlugin(args);
    expect((await runPlugin([...args, '--no-details'])).stdout).toBe('Delivered evt_1 approval.requested\n');
    const stopped = await runPlugin(args);
    expect([stopped.code, (await runPlugin([...args, resumeOption(stopped.stderr)])).code]).toEqual([3, 0]);
    expect(afters()).toEqual(['now', 'c0', 'c2', 'c2', 'now']);
    expect(chat.messages).toMatchObject([{ links: [], texts: expect.not.arrayContaining(['"rent"']) }]);
  });

  test('paces and retries its messages, stops at an archived channel, and writes the URL nowhere', async () => {
    const { gateway, chat, args, position } = await setUpPlugin('slack');
    gateway.next.push(page('c2', event(1), event(2)), page('c2', event(1), event(2)));
    chat.next.push([500, chat.url], [410, 'channel_is_archived']);
    const stopped = await runPlugin(args);
    const disabled = position();
    const resumed = await runPlugin([...args, resumeOption(stopped.stderr)]);
    expect([stopped.code, resumed.code, JSON.parse(position()).cursor]).toEqual([4, 0, 'c2']);
    expect(chat.messages.map(({ texts }) => texts.includes('"rent"'))).toEqual([true, true]);
    expect(JSON.stringify([stopped, resumed, disabled])).not.toContain('hidden');
  });

  test('exits on SIGTERM while it waits for the rate limit, with the cursor at the last message', async () => {
    const { gateway, chat, args, position } = await setUpPlugin('teams');
    gateway.next.push(page('c30', ...Array.from({ length: 30 }, (_, at) => event(at + 1))));
    const plugin = startPlugin([...args, '--follow']);
    await until(() => plugin.output.stdout.includes('evt_25 '));
    plugin.child.kill();
    expect([await plugin.code, JSON.parse(position()).cursor, chat.violations]).toEqual([0, 'c25', []]);
  });

  test('refuses wrong options before it reads events, and never repeats a URL', async () => {
    const { gateway, chat, args, base, file } = await setUpPlugin('slack');
    const cases: [string[], string][] = [
      [[...base, '--slack-url-file', chat.url], '--slack-url-file: ENOENT'],
      [[...base, '--teams-url-file', file('plain', 'http://chat.example/hidden')], '--teams-url-file: http://'],
      [[...base, '--teams-url-file', file('two', `${chat.url}\n${chat.url}`)], 'one line'],
      [[...base, '--teams-url-file', file('text', 'hidden')], 'expected an https:// URL'],
      [[...args, '--page-url', chat.url], '--page-url'],
      [[...args, '--teams-url-file', file('url')], 'only one of'],
      [[...base, '--no-details'], 'need --slack-url-file'],
      [[...base.slice(0, -2), '--slack-url-file', file('url')], 'needs --cursor-file'],
    ];
    const outputs = await Promise.all(cases.map(([wrong]) => runPlugin(wrong)));
    expect(outputs).toMatchObject(cases.map(([, problem]) => ({ code: 1, stderr: expect.stringContaining(problem) })));
    expect(JSON.stringify(outputs)).not.toContain('hidden');
    expect(gateway.requests).toEqual([]);
  });
});
