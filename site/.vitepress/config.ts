/** `npm run docs` writes the folder `pages` from the repository's Markdown, and then runs VitePress. */
import { readFileSync } from 'node:fs';
import { defineConfig, type MarkdownRenderer } from 'vitepress';
import { slugOf } from '../../tools/src/site/markdown.ts';
import { entrancesOf, firstPageOf } from '../../tools/src/site/navigation.ts';
import { drawDiagrams } from './diagrams.ts';

const entrances = entrancesOf(readFileSync('pages/docs/README.md', 'utf8'));
const listed = new Set(entrances.flatMap(({ groups }) => groups.flatMap(({ items }) => items.map(({ link }) => link))));
const diagrams = await drawDiagrams('pages');

/** Keeps Vue from evaluating text such as `{{ namespace }}`. */
function literalBraces({ renderer: { rules } }: MarkdownRenderer): void {
  for (const name of ['text', 'code_inline']) {
    const render = rules[name]!;
    rules[name] = (...args) => render(...args).replaceAll('{{', '{<!---->{');
  }
}

/** Lets a long field path or metric name wrap, so that a table's last column stays in view. */
function wrapLongCode({ renderer: { rules }, utils }: MarkdownRenderer): void {
  rules.code_inline = (tokens, index) => {
    const code = utils.escapeHtml(tokens[index]!.content);
    return `<code>${code.length > 26 ? code.replaceAll(/(?<=[._/,])(?=[\w&])/g, '<wbr>') : code}</code>`;
  };
}

export default defineConfig({
  title: 'quorum-operator',
  description: 'The manual of quorum-operator',
  srcDir: 'pages',
  metaChunk: true,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: {
    anchor: { slugify: slugOf },
    attrs: { disable: true },
    linkify: false,
    // The highlighter has no grammar for these.
    languages: [{ name: 'logql', scopeName: 'source.logql', patterns: [], repository: {} }],
    config: (markdown) => markdown.use(wrapLongCode).use(literalBraces).use(diagrams),
  },
  transformPageData({ relativePath, frontmatter }) {
    // The theme would offer the sidebar's first page as the next one after a runbook.
    if (!listed.has(`/${relativePath}`)) frontmatter.next = false;
    // These tables need the outline's room.
    if (/^docs\/(reference\/(?!shared)|verification|rbac)/.test(relativePath)) frontmatter.aside = false;
  },
  vite: { build: { chunkSizeWarningLimit: 4000 } },
  themeConfig: {
    outline: [2, 3],
    nav: entrances.map((entrance) => ({ text: entrance.title, link: firstPageOf(entrance) })),
    sidebar: entrances.map(({ title, groups }) => ({
      text: title,
      items: groups.length === 1 ? groups[0]!.items : groups.map((group) => ({ ...group, collapsed: true })),
    })),
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        miniSearch: {
          searchOptions: {
            combineWith: 'AND',
            // Users' pages rank above maintainers' pages.
            boostDocument: (id: string) => (/\/(adr|e2e)\/|CHANGELOG|verification/.test(id) ? 0.2 : 1),
          },
        },
      },
    },
  },
});
