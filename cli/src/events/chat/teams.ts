import type { ChatMessage } from './message.ts';
import type { ChatService } from './service.ts';

export const TEAMS: ChatService = {
  option: '--teams-url-file',
  rateLimits: [
    // https://learn.microsoft.com/microsoftteams/platform/webhooks-and-connectors/how-to/add-incoming-webhook
    { requests: 4, perMs: 1_000 },
    // The Flow bot's limit: https://learn.microsoft.com/connectors/teams/#limits. A workflow responds with 202 before it
    // posts, so no response reports that this limit, or that of 28 KB per message, was exceeded.
    { requests: 25, perMs: 300_000 },
  ],
  // Users report these codes for a workflow that is turned off or deleted.
  webhookErrors: /\b(WorkflowTriggerIsNotEnabled|WorkflowNotFound)\b/,
  payloadOf,
};

/**
 * TextBlock and FactSet read Markdown, and RichTextBlock does not:
 * https://learn.microsoft.com/adaptive-cards/authoring-cards/text-features
 */
const line = (...runs: object[]): object => ({
  type: 'RichTextBlock',
  spacing: 'Small',
  inlines: runs.map((run) => ({ type: 'TextRun', ...run })),
});

/** An Adaptive Card in the envelope of the trigger "When a Teams webhook request is received". */
function payloadOf({ title, facts, description, links }: ChatMessage): object {
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.2',
    body: [
      line({ text: title, weight: 'Bolder', size: 'Medium' }),
      ...facts.map(({ label, value }) => line({ text: `${label}: `, weight: 'Bolder' }, { text: value })),
      ...description.map((text) => line({ text })),
    ],
    actions: links.map(({ label, url }) => ({ type: 'Action.OpenUrl', title: label, url })),
  };
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }],
  };
}
