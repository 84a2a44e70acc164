import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';

/** The text from a heading to the next one. Throws if the page has no such heading. */
export function sectionOf(page: string, heading: string): string {
  const sections = readFileSync(join(repository, 'docs', page), 'utf8').split(/^#+ /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`docs/${page} has no heading "${heading}"`);
  return section;
}

/** The code blocks of a section that are in `language`. */
export function blocksUnder(page: string, heading: string, language: string): string[] {
  const blocks = sectionOf(page, heading).matchAll(/^```(\w*)\n([\s\S]*?)^```/gm);
  return [...blocks].filter(([, of]) => of === language).map(([, , block]) => block!);
}

/** The `sh` blocks of a section, as one script. Throws if it has none. */
export function commandsUnder(page: string, heading: string): string {
  const script = blocksUnder(page, heading, 'sh').join('');
  if (script === '') throw new Error(`docs/${page} has no commands under "${heading}"`);
  return script;
}

/** The first `sh` block of a page that contains `text`, with its `<placeholders>` filled in. Throws if one is left. */
export function commandsWith(page: string, text: string, values: Readonly<Record<string, string>> = {}): string {
  const blocks = readFileSync(join(repository, 'docs', page), 'utf8').matchAll(/^ *```sh\n([\s\S]*?)^ *```/gm);
  const script = [...blocks].find(([, block]) => block!.includes(text))?.[1];
  if (script === undefined) throw new Error(`docs/${page} has no commands with "${text}"`);
  return script.replaceAll(/<([a-z.-]+)>/g, (placeholder, name: string) => {
    if (values[name] === undefined) throw new Error(`docs/${page}: no value for ${placeholder}`);
    return values[name];
  });
}
