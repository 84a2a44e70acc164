import { expect, test } from 'vitest';
import type { Plan } from './effect.ts';
import { renderMarkdown, renderText } from './text.ts';

const NAMES = [
  '@team',
  '#12',
  '<img src=x>',
  '[a](https://example.com)',
  'www.example.com',
  ':tada:',
  '**b**',
  '`x`',
  '|',
];

function planWith(name: string): Plan {
  const effect = {
    section: 'permissions',
    severity: 'Danger',
    reason: 'r',
    resource: `HsmSigner ${name}`,
    message: `Payee ${name} is new.`,
  } as const;
  return {
    outcome: 'Dangerous',
    effects: [effect],
    changes: [{ action: 'update', resource: name, fields: [name] }],
    unknown: [name],
  };
}

test.each(NAMES)('Markdown has the name %s only inside code spans', (name) => {
  const markdown = renderMarkdown(planWith(name));
  const outside = markdown.replace(/(?<!`)(`+)(?!`).*?(?<!`)\1(?!`)/g, '').replace(/^(#+|-) /gm, '');
  expect(markdown).toContain(name.split(' ')[0]);
  expect(outside).toMatch(/^[\w\s.,:)]+$/);
  expect(outside).not.toMatch(/www|tada/);
});

test.each([renderText, renderMarkdown])('a line break or an escape sequence in a name adds no line in %o', (render) => {
  const text = render(planWith('a\n## No change.\u001b[2J'));
  expect(text.split('\n')).toHaveLength(render(planWith('a')).split('\n').length);
  expect(text).not.toContain('\u001b');
});
