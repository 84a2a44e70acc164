import { command, type Runnable, type ValuesOf } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { report } from '../base/printable.ts';
import { GatewayClient } from '../gateway/client.ts';
import { signerGatewayOptions } from '../gateway/options.ts';
import { withTokens } from '../login/options.ts';
import type { TokenSource } from '../login/token.ts';
import { checkRouteValues } from '../route/options.ts';
import { withRoute } from '../route/route.ts';
import { CHAT_TYPES } from './chat/message.ts';
import { chatOf, chatOptions } from './chat/options.ts';
import { openCursorFile } from './cursor-file.ts';
import { readFeed } from './feed.ts';
import { EventReader } from './reader.ts';
import { exitOnSignal } from './signals.ts';
import { receiverGone, StopError } from './stops.ts';
import { type Deliver, openWebhook, webhookUrl } from './webhook.ts';

const options = {
  '-f, --follow': 'Wait for new events until stopped',
  '--after <CURSOR>':
    'Start after this cursor, or now, unless --cursor-file has a cursor. Default: the oldest kept event, or now for a chat',
  '--types <TYPES>': 'Select these types or groups, separated by commas, such as funds,payment.paid',
  '--cursor-file <FILE>': 'Keep the cursor in this file, and continue from it',
  '--webhook <URL>': 'Deliver each event to this URL. Needs --webhook-secret-file and --cursor-file',
  '--webhook-secret-file <FILE>': 'File with one whsec_ signing secret per line. It is read again for every delivery',
  '--webhook-allow-http': 'Allow http:// for a receiver that is not on loopback',
  ...chatOptions,
  '--resume <VALUE>': 'Continue after exit code 3 or 4. The error message gives the value, which fits only that stop',
  ...outputOption,
  ...signerGatewayOptions,
} as const;

type Values = ValuesOf<typeof options>;

export const events: Runnable = command({
  name: 'events',
  usage: ['[options]'],
  description: `Print a signer's events, oldest first and one per line, deliver them as signed webhooks, or post them to a chat. See docs/events.md and docs/webhooks.md.

Exit codes: 0 done, or --follow was stopped by a signal, 1 failed, 3 the cursor has expired or was lost, 4 the receiver responded with 410 Gone.

Permissions: access to the gateway (docs/gateway-access.md). The JWT needs the scope signer:payments:read.`,
  examples: {
    'Watch money arrive': '--follow --after now --types funds.received -n demo-alpha --token-file token.jwt',
    'Print the events since the last run': '--cursor-file cursor.json -o json -n demo-alpha --token-file token.jwt',
  },
  options,
  once: [
    'after',
    'types',
    'cursor-file',
    'webhook',
    'webhook-secret-file',
    'slack-url-file',
    'teams-url-file',
    'page-url',
  ],
  async run(values) {
    try {
      await readEvents(values);
      return 0;
    } catch (error) {
      if (!(error instanceof StopError)) throw error;
      report(`kubectl quorum: ${error.message}`);
      return error.exitCode;
    }
  },
});

async function readEvents(values: Values): Promise<void> {
  const { follow, resume, output, 'cursor-file': file } = values;
  const uninterrupted = exitOnSignal(follow ? 0 : 1);
  checkRouteValues(values);
  const chat = await chatOf(values);
  const deliver = chat ?? (await webhookOf(values));
  const types = values.types ?? (chat && CHAT_TYPES);
  // The feed keeps 30 days of events, which would flood a channel.
  const start = chat && 'now';
  const { cursor, disabled } = await openCursorFile(file);
  if (disabled !== undefined && disabled !== resume) throw receiverGone(disabled);
  if (cursor !== undefined && values.after !== undefined) report(`Ignoring --after, because ${file} has a cursor.`);
  const after = cursor ?? values.after ?? start;
  const reader = new EventReader({ after, file, follow, output, deliver, uninterrupted });
  const read = (token: TokenSource): Promise<void> =>
    withRoute(values, async ({ url, agent }) => {
      const gateway = new GatewayClient({ url, agent, token });
      for await (const page of readFeed(gateway, { after, types, follow, resume, start })) await reader.handle(page);
    });
  // Like the proxy, read a token file for every request. Otherwise each expiry would count as a failed authentication.
  await withTokens(values, read, follow && values['token-file'] !== undefined ? 'proxy' : 'command');
}

async function webhookOf(values: Values): Promise<Deliver | undefined> {
  const { webhook, 'webhook-secret-file': secretFile, 'webhook-allow-http': allowHttp } = values;
  if (webhook === undefined && secretFile === undefined && !allowHttp) return undefined;
  if (webhook === undefined || secretFile === undefined || values['cursor-file'] === undefined)
    throw new Error('a webhook needs all of --webhook, --webhook-secret-file and --cursor-file');
  return openWebhook(webhookUrl(webhook, allowHttp), secretFile);
}
