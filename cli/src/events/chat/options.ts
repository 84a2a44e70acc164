import type { ValuesOf } from '../../base/command-line.ts';
import type { Deliver } from '../webhook.ts';
import { openChat } from './post.ts';
import { SLACK } from './slack.ts';
import { TEAMS } from './teams.ts';

export const chatOptions = {
  '--slack-url-file <FILE>': 'File with the URL of a Slack incoming webhook. Needs --cursor-file',
  '--teams-url-file <FILE>': 'File with the URL of a Microsoft Teams workflow. Needs --cursor-file',
  '--page-url <URL>': 'Public address of the payments page, for the links in chat messages',
  '--no-details': 'Leave amounts, names, addresses and all text of users out of chat messages',
} as const;

type Values = ValuesOf<typeof chatOptions> &
  Record<'webhook' | 'webhook-secret-file' | 'cursor-file', string | undefined> & { 'webhook-allow-http': boolean };

/** Returns nothing unless the options name a chat. */
export async function chatOf(values: Values): Promise<Deliver | undefined> {
  const { 'slack-url-file': slack, 'teams-url-file': teams, 'page-url': page, 'no-details': isBrief } = values;
  const urlFile = slack ?? teams;
  if (urlFile === undefined) {
    if (page === undefined && !isBrief) return undefined;
    throw new Error('--page-url and --no-details need --slack-url-file or --teams-url-file');
  }
  if ([slack, teams, values.webhook ?? values['webhook-secret-file']].filter((each) => each !== undefined).length > 1)
    throw new Error(
      'use only one of --slack-url-file, --teams-url-file and --webhook. For another receiver, run the command again with its own --cursor-file',
    );
  const service = slack === undefined ? TEAMS : SLACK;
  if (values['cursor-file'] === undefined) throw new Error(`${service.option} needs --cursor-file`);
  const pageUrl = page === undefined ? undefined : pageUrlOf(page);
  return openChat({ service, urlFile, pageUrl, hasDetails: !isBrief, allowHttp: values['webhook-allow-http'] });
}

/** Accepts the page's address or its origin, and no character that would end a link in Slack. */
export function pageUrlOf(text: string): string {
  const [, origin] = /^(https?:\/\/[\w.:[\]-]{1,260})(?:\/|\/page\/?)?$/i.exec(text) ?? [];
  if (origin !== undefined && URL.canParse(origin)) return new URL('/page/', origin).href;
  throw new Error('--page-url: expected the address of the payments page, such as https://signer.bank.example/page/');
}
