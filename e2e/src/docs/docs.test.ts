import { existsSync, globSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { describe, expect, test } from 'vitest';

const docs = join(repository, 'docs');
const pages = globSync(['*.md', 'docs/**/*.md'], { cwd: repository });
const read = (...path: string[]) => readFileSync(join(repository, ...path), 'utf8');
const prose = (page: string) => read(page).replaceAll(/^\s*```[\s\S]*?^\s*```/gm, '');

/** The anchors that GitHub gives the headings of a page. */
const anchorsOf = (page: string) =>
  [...prose(page).matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );

const linksOf = (page: string) => [...prose(page).matchAll(/\]\((?![a-z]+:)([^)\s]+)\)/g)].map(([, link]) => link!);

test('the scan finds pages at the root and under docs, and their links', () => {
  for (const page of ['README.md', 'docs/README.md', 'docs/runbooks/README.md']) {
    expect(pages).toContain(page);
    expect(linksOf(page), page).not.toEqual([]);
  }
});

function resolves(page: string, link: string): boolean {
  const [file, anchor] = link.split('#');
  const target = file ? join(dirname(page), file) : page;
  return existsSync(join(repository, target)) && (anchor === undefined || anchorsOf(target).includes(anchor));
}

test.each(pages)('links in %s resolve to files and headings', (page) => {
  expect(linksOf(page).filter((link) => !resolves(page, link))).toEqual([]);
});

// The list has the pages and headings that a release's messages, alerts, CRDs and examples name. Only add to it.
test('links that a release prints or ships still resolve', () => {
  const links = read('e2e/src/docs/released-links.txt').trim().split('\n');
  expect(links).toContain('logging.md#metrics');
  expect(links.filter((link) => !resolves('docs/README.md', link))).toEqual([]);
});

test('docs/README.md lists every page in docs/ that has not moved', () => {
  const index = read('docs', 'README.md');
  const listed = readdirSync(docs).filter(
    (file) => file.endsWith('.md') && file !== 'README.md' && !read('docs', file).startsWith('Moved to '),
  );
  expect(listed).not.toEqual([]);
  expect(listed.filter((file) => !index.includes(`(${file})`))).toEqual([]);
});

test("the README's manifest is part of examples/one-signer.yaml", () => {
  const [, manifest] = /```yaml\n([^`]+)```/.exec(read('README.md'))!;
  expect(read('examples/one-signer.yaml')).toContain(`---\n${manifest}---\n`);
});

describe('the security model', () => {
  const model = read('docs', 'security-model.md');

  test("lists exactly the chart's admission policies", () => {
    const text = read('install.yaml');
    const table = model.slice(model.indexOf('| Policy |'));
    const policies = [...text.matchAll(/^kind: ValidatingAdmissionPolicy\nmetadata:\n {2}name: (\S+)$/gm)];
    const documented = [...table.matchAll(/^\| `(quorum-operator-[a-z-]+)` \|/gm)];
    expect(policies).not.toEqual([]);
    expect(documented.map(([, name]) => name).sort()).toEqual(policies.map(([, name]) => name).sort());
  });
});

test('docs/kubectl.md lists the short names', () => {
  const page = read('docs', 'kubectl.md');
  for (const { shortName, resource } of kindDefinitions) {
    expect(page).toMatch(new RegExp(`\`${shortName}\` (is )?${resource.kind}`));
  }
});
