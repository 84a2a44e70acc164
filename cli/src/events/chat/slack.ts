import type { ChatMessage } from './message.ts';
import type { ChatService } from './service.ts';

/** A section takes 10 fields of 2,000 characters, in two columns: https://api.slack.com/reference/block-kit/blocks#section */
const FIELDS_PER_SECTION = 10;

/**
 * A text object takes 3,000 characters. Only `mrkdwn` has markup, and `verbatim` turns off its automatic links and mentions:
 * https://docs.slack.dev/reference/block-kit/composition-objects/text-object
 */
const plain = (text: string): object => ({ type: 'plain_text', text, emoji: false });
const markup = (text: string): object => ({ type: 'mrkdwn', text, verbatim: true });

export const SLACK: ChatService = {
  option: '--slack-url-file',
  // One message per second, and 429 with Retry-After beyond that: https://api.slack.com/docs/rate-limits
  rateLimits: [{ requests: 1, perMs: 1_000 }],
  // Status 403, 404 or 410: https://api.slack.com/changelog/2016-05-17-changes-to-errors-for-incoming-webhooks
  webhookErrors: /\b(action_prohibited|channel_not_found|invalid_token|no_service|no_team)\b/,
  payloadOf,
};

function payloadOf({ title, facts, description, links }: ChatMessage): object {
  // A value that wraps stays in its own column, where it cannot pass for a label.
  const fields = facts.flatMap(({ label, value }) => [markup(`*${label}*`), plain(value)]);
  const blocks: object[] = [{ type: 'header', text: plain(title) }];
  while (fields.length > 0) blocks.push({ type: 'section', fields: fields.splice(0, FIELDS_PER_SECTION) });
  if (description.length > 0) blocks.push({ type: 'section', text: plain(description.join('\n')) });
  const anchors = links.map(({ label, url }) => `<${url}|${label}>`);
  if (anchors.length > 0) blocks.push({ type: 'section', text: markup(anchors.join(' · ')) });
  // Notifications show `text`, which Slack reads as markup.
  return { text: title, blocks, unfurl_links: false, unfurl_media: false };
}
