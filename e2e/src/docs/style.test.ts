import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, test } from 'vitest';

const PAGES: readonly string[] = globSync(['README.md', 'docs/**/*.md'], { cwd: repository });

/** Returns what `find` reports for each page, as `page: finding`. */
function findings(pages: readonly string[], find: (text: string) => readonly string[] | null): string[] {
  expect(pages).not.toEqual([]);
  return pages.flatMap((page) =>
    (find(readFileSync(join(repository, page), 'utf8')) ?? []).map((found) => `${page}: ${found}`),
  );
}

const except = (...names: string[]): string[] => PAGES.filter((page) => !names.includes(page.replace('docs/', '')));

const scriptOf = (text: string): string =>
  [...text.matchAll(/^ *```sh\n([\s\S]*?)^ *```/gm)].map(([, block]) => block).join('');

/** The variables that a script reads before it sets them. */
function unsetVariables(script: string): string[] {
  const expanded = script.replaceAll(/<<'(\w+)'[\s\S]*?^\1$|(?:^|\s)# .*|\\.|("(?:[^"\\]|\\.)*")|'[^']*'/gm, '$2');
  return [...expanded.matchAll(/\$\{?(?!(?:HOME|PATH|PWD|RANDOM)\b)([A-Za-z_]\w*)/g)]
    .filter(
      ({ 1: name, index }) =>
        !new RegExp(`\\b${name}=|\\b(for|read[ \\w-]*) ${name}\\b`).test(expanded.slice(0, index)),
    )
    .map(([, name]) => name!);
}

test.each([
  ['pay "$PAYEE"', ['PAYEE']],
  ['echo $A; A=1; echo $A', ['A']],
  ['for one in a b; do echo $one $HOME; done', []],
  [`jq '$name' "'$ID'"`, ['ID']],
])('%s reads the unset variables %j', (script, unset) => {
  expect(unsetVariables(script)).toEqual(unset);
});

test('no command reads a variable that its page does not set', () => {
  expect(findings(PAGES, (text) => unsetVariables(scriptOf(text)))).toEqual([]);
});

test('no command is abbreviated', () => {
  expect(findings(PAGES, (text) => scriptOf(text).match(/kubectl/g)).length).toBeGreaterThan(100);
  expect(findings(PAGES, (text) => scriptOf(text).match(/.*(…|\.\.\.).*/g))).toEqual([]);
});

test('only the upgrade page names earlier releases', () => {
  const release = /(?<![\d.])0\.[1-7]\.0(?!\.?\d)|earlier releases?/gi;
  expect(findings(except('compatibility.md'), (text) => text.match(release))).toEqual([]);
});

test("only maintainers' pages have commands that run test files", () => {
  expect(
    findings(except('testing.md', 'benchmarks.md'), (text) => text.match(/npx vitest|npm test -- |QUORUM_NIGHTLY/g)),
  ).toEqual([]);
});

test('the pages for paying and approving use no Kubernetes term', () => {
  // The plugin's messages call it `kubectl quorum`.
  const term =
    /kubernetes|kubeconfig|kubectl (?!quorum)|namespace|cluster|\b(pod|spec)s?\b|HsmSigner| -n |--token-file/gi;
  expect(findings(['docs/page.md', 'docs/payments.md', 'docs/statements.md'], (text) => text.match(term))).toEqual([]);
});
