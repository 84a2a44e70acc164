import { printable } from '../base/printable.ts';
import { type Change, type Effect, listed, type Plan, SECTIONS } from './effect.ts';

/** A title, and its entries. The first line of an entry names its subject. */
type Block = readonly [title: string, entries: readonly (readonly string[])[]];

const OUTCOMES: Readonly<Record<Plan['outcome'], string>> = {
  NoChange: 'No change',
  Safe: 'Safe changes',
  Dangerous: 'Dangerous changes',
  Error: 'Errors',
};

function blocksOf({ effects, changes, unknown }: Plan): Block[] {
  const sections = Object.entries(SECTIONS).map(([name, title]): Block => {
    return [title, effects.filter(({ section }) => section === name).map(linesOf)];
  });
  const blocks: Block[] = [
    ...sections,
    ['Changes', changes.map((change) => [changeText(change)])],
    ['Not known', unknown.map((sentence) => [sentence])],
  ];
  return blocks.filter(([, entries]) => entries.length > 0);
}

function linesOf({ severity, reason, resource, source, message, remedy }: Effect): string[] {
  const label = severity === 'Info' ? undefined : `${severity.toLowerCase()} ${reason}`;
  const subject = [label, [resource, source && `(${source})`].filter(Boolean).join(' ')].filter(Boolean).join(': ');
  return [subject, message, ...(remedy ? [remedy] : [])];
}

function changeText({ action, resource, fields }: Change): string {
  return `${action} ${resource}${fields.length > 0 ? `: ${listed(fields)}` : ''}`;
}

function summaryOf({ outcome, changes, effects }: Plan): string {
  const count = (action: Change['action']): number => changes.filter((change) => change.action === action).length;
  const restarts = effects.filter(({ reason }) => reason === 'Restart').length;
  if (outcome === 'NoChange') return `${OUTCOMES[outcome]}.`;
  return `${OUTCOMES[outcome]}: ${count('create')} to create, ${count('update')} to update, ${count('delete')} to delete, ${restarts} ${restarts === 1 ? 'restart' : 'restarts'}.`;
}

export function renderText(plan: Plan): string {
  const lines = blocksOf(plan).flatMap(([title, entries]) => [
    `${title}:`,
    ...entries.flatMap((entry, at) =>
      entry.flatMap((line, index) => {
        const repeatsSubject = index === 0 && entry.length > 1 && entries[at - 1]?.[0] === line;
        return repeatsSubject ? [] : `${index === 0 ? '  ' : '    '}${line}`;
      }),
    ),
    '',
  ]);
  return `${[...lines, summaryOf(plan)].map(printable).join('\n')}\n`;
}

export function renderMarkdown(plan: Plan): string {
  const lines = blocksOf(plan).flatMap(([title, entries]) => [
    '',
    `### ${title}`,
    '',
    ...entries.map(([subject, ...rest]) =>
      rest.length === 0 ? `- ${asText(subject!)}` : `- ${codeSpan(printable(subject!))} ${asText(rest.join(' '))}`,
    ),
  ]);
  return `${[`## ${summaryOf(plan)}`, ...lines].join('\n')}\n`;
}

/**
 * Puts each word that is not plain into a code span. Escaping would not be enough, because a forge turns `@name`, `#1`,
 * `:emoji:` and URLs into mentions and links after it has parsed the Markdown.
 */
function asText(text: string): string {
  const wordText = (word: string): string => {
    const [, opening, core = '', closing] = /^(["'(]*)(.*?)(["'),.:;]*)$/s.exec(word)!;
    return /^([a-z0-9][a-z0-9'-]*)?$/i.test(core) ? word : `${opening}${codeSpan(core)}${closing}`;
  };
  return printable(text).split(/\s+/).filter(Boolean).map(wordText).join(' ');
}

function codeSpan(text: string): string {
  const longest = Math.max(0, ...(text.match(/`+/g) ?? []).map((run) => run.length));
  const [fence, space] = ['`'.repeat(longest + 1), longest > 0 ? ' ' : ''];
  return `${fence}${space}${text}${space}${fence}`;
}
