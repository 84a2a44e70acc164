/**
 * A stand-in for a Slack incoming webhook or a Microsoft Teams workflow. It enforces the documented formats and limits
 * that cli/src/events/chat cites, and shows nothing about how the real services render a message.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { onTestFinished } from 'vitest';
import { z } from 'zod';

export type ServiceName = 'slack' | 'teams';
export type ChatResponse = readonly [status: number, body?: string, headers?: Record<string, string>];

export interface PostedMessage {
  readonly title: string;
  /** Every text that a reader sees, in order. */
  readonly texts: readonly string[];
  /** The texts that the service reads as markup. */
  readonly markup: readonly string[];
  readonly links: readonly string[];
}

export interface StandInChat {
  /** Its path and query contain the word `hidden`. */
  readonly url: string;
  readonly messages: PostedMessage[];
  /** The limits that requests broke. */
  readonly violations: ('rate' | 'format')[];
  /** Responses for the next requests, which are then not posted. */
  readonly next: ChatResponse[];
}

const slackText = (max: number) =>
  z.union([
    z.strictObject({ type: z.literal('plain_text'), text: z.string().min(1).max(max), emoji: z.literal(false) }),
    z.strictObject({ type: z.literal('mrkdwn'), text: z.string().min(1).max(max), verbatim: z.literal(true) }),
  ]);
const slackBlock = z.union([
  z.strictObject({ type: z.literal('header'), text: slackText(150).options[0] }),
  z.strictObject({ type: z.literal('section'), text: slackText(3_000) }),
  z.strictObject({ type: z.literal('section'), fields: z.array(slackText(2_000)).min(1).max(10) }),
]);
const slackPayload = z.object({ text: z.string().max(40_000), blocks: z.array(slackBlock).max(50) });

function readSlack(body: string): PostedMessage | undefined {
  const payload = slackPayload.safeParse(parseJson(body)).data;
  if (payload === undefined) return undefined;
  const objects = payload.blocks.flatMap((block) => ('fields' in block ? block.fields : [block.text]));
  const markup = [payload.text, ...objects.filter(({ type }) => type === 'mrkdwn').map((each) => each.text)];
  const links = [...markup.join().matchAll(/<([^|>]*)/g)].map(([, url]) => url!);
  return { title: payload.text, texts: objects.map((each) => each.text), markup, links };
}

const textRun = z.object({ type: z.literal('TextRun'), text: z.string().min(1) });
const card = z.strictObject({
  $schema: z.string(),
  type: z.literal('AdaptiveCard'),
  version: z.literal('1.2'),
  body: z.array(z.object({ type: z.literal('RichTextBlock'), inlines: z.array(textRun) })).min(1),
  actions: z.array(z.strictObject({ type: z.literal('Action.OpenUrl'), title: z.string(), url: z.url() })),
});
const attachment = z.object({ contentType: z.literal('application/vnd.microsoft.card.adaptive'), content: card });
const teamsPayload = z.strictObject({ type: z.literal('message'), attachments: z.tuple([attachment]) });

function readTeams(body: string): PostedMessage | undefined {
  const content = teamsPayload.safeParse(parseJson(body)).data?.attachments[0].content;
  // The limit is "about 28 KB", so it must hold in either encoding.
  if (content === undefined || Math.max(Buffer.byteLength(body), 2 * body.length) > 28_000) return undefined;
  const texts = content.body.flatMap(({ inlines }) => inlines.map((run) => run.text));
  return { title: texts[0]!, texts, markup: [], links: content.actions.map(({ url }) => url) };
}

const SERVICES = {
  slack: {
    read: readSlack,
    windows: [[1, 1_000]],
    responses: { posted: [200, 'ok'], format: [400, 'invalid_blocks'], rate: [429, '', { 'retry-after': '1' }] },
  },
  teams: {
    read: readTeams,
    windows: [
      [4, 1_000],
      [25, 300_000],
    ],
    // A workflow accepts the request, and fails later.
    responses: { posted: [202], format: [202], rate: [202] },
  },
} as const;

/**
 * Starts the stand-in for one test.
 * @param clock milliseconds
 */
export async function startStandInChat(
  name: ServiceName,
  clock = (): number => performance.now(),
): Promise<StandInChat> {
  const { read, windows, responses } = SERVICES[name];
  const chat: Omit<StandInChat, 'url'> = { messages: [], violations: [], next: [] };
  const arrivals: number[] = [];
  function receive(body: string): ChatResponse {
    const now = clock();
    arrivals.push(now);
    const isTooFast = windows.some(([most, ms]) => arrivals.filter((at) => now - at < ms).length > most);
    const message = read(body);
    if (isTooFast || message === undefined) {
      chat.violations.push(isTooFast ? 'rate' : 'format');
      return responses[chat.violations.at(-1)!];
    }
    if (chat.next.length > 0) return chat.next.shift()!;
    chat.messages.push(message);
    return responses.posted;
  }
  const server = createServer(async (request, response) => {
    const isJson = request.method === 'POST' && request.headers['content-type'] === 'application/json';
    const [status, body, headers] = receive(isJson ? await text(request) : '');
    response.writeHead(status, headers).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { ...chat, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/hidden?sig=hidden` };
}
