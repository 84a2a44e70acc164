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

/** The `sh` blocks of a section, as one script. Throws if it has none. */
export function commandsUnder(page: string, heading: string): string {
  const script = [...sectionOf(page, heading).matchAll(/^```sh\n([\s\S]*?)^```/gm)].map(([, block]) => block).join('');
  if (script === '') throw new Error(`docs/${page} has no commands under "${heading}"`);
  return script;
}
