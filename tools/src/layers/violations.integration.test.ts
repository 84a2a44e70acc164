import { globSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, onTestFinished, test } from 'vitest';
import { forbidden, PACKAGES } from './rules.ts';
import { importViolations } from './violations.ts';

/** Returns the rules that these imports violate. Each import is `file > file` or `file > package specifier`. */
async function brokenBy(imports: string[], texts: Record<string, string> = {}) {
  const root = mkdtempSync(join(tmpdir(), 'layers-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const append = (file: string, text: string) => {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text, { flag: 'a' });
  };
  mkdirSync(join(root, 'node_modules/@quorum-operator'), { recursive: true });
  for (const name of PACKAGES) {
    append(`${name}/package.json`, JSON.stringify({ exports: { './open.ts': './src/open.ts' } }));
    for (const file of ['open', 'closed']) append(`${name}/src/${file}.ts`, '');
    symlinkSync(join(root, name), join(root, 'node_modules/@quorum-operator', name));
  }
  for (const [from, to] of imports.map((line) => line.split(' > ') as [string, string])) {
    const isFile = !/^(@|node:)/.test(to);
    if (isFile) append(to, '');
    append(from, isFile ? `import type { X } from './${relative(dirname(from), to)}';\n` : `import '${to}';\n`);
  }
  for (const [file, text] of Object.entries(texts)) append(file, text);
  return (await importViolations(root)).map((violation) => violation.split(':')[0]);
}

const O = 'operator/src';

test.each([
  [[], [`${O}/controllers/a/x.ts > ${O}/domain/y.ts`, `${O}/domain/y.ts > @quorum-operator/common/open.ts`]],
  [
    [],
    [
      `${O}/domain/y.test.ts > ${O}/controllers/a/x.ts`,
      `${O}/domain/y.test.ts > @quorum-operator/signer-sidecar/open.ts`,
    ],
  ],
  [['operator-layers'], [`${O}/domain/y.ts > ${O}/controllers/a/x.ts`]],
  [['operator-layers'], [`${O}/main.ts > ${O}/misc/x.ts`]],
  [['signer-sidecar-layers'], ['signer-sidecar/src/adapters/a.ts > signer-sidecar/src/server/b.ts']],
  [['typed-node'], ['signer-sidecar/src/features/a/x.ts > signer-sidecar/src/adapters/geth/upstream.ts']],
  [['independent-payees'], ['signer-sidecar/src/features/payees/x.ts > signer-sidecar/src/features/a/x.ts']],
  [['independent-controllers'], [`${O}/controllers/a/x.ts > ${O}/controllers/b/x.ts`]],
  [['package-order'], ['common/src/a.test.ts > @quorum-operator/tools/open.ts']],
  [['no-path-to-package'], ['cli/src/a.ts > common/src/open.ts']],
  [['declared-exports'], ['cli/src/a.ts > @quorum-operator/common/closed.ts']],
  [['product-without-tests'], ['cli/src/a.ts > cli/test/fixture.ts']],
  [['sidecar-by-contract'], ['cli/src/a.ts > @quorum-operator/signer-sidecar/open.ts']],
  [['generic-runtime'], [`${O}/runtime/a.ts > @quorum-operator/common/open.ts`]],
  [['pure-decisions'], [`${O}/controllers/a/decide.ts > node:fs`]],
  [['no-file-cycle'], ['cli/src/a.test.ts > cli/test/b.ts', 'cli/test/b.ts > cli/src/a.test.ts']],
  [['no-folder-cycle'], ['cli/src/a/x.ts > cli/src/b/in/x.ts', 'cli/src/b/out/y.ts > cli/src/a/y.ts']],
])('reports %j for %j', async (rules, imports) => {
  expect(await brokenBy(imports)).toEqual(rules);
});

test.each(["chain.call('eth_blockNumber', []);", 'state.batch(calls);', '/header not found/.test(error.message);'])(
  'reports %s in a feature, but not in the adapter',
  async (text) => {
    const [feature, adapter] = ['signer-sidecar/src/features/a/x.ts', 'signer-sidecar/src/adapters/geth/chain.ts'];
    expect(await brokenBy([`${feature} > ${adapter}`], { [feature]: text, [adapter]: text })).toEqual(['typed-node']);
  },
);

/** Expands a regular expression's groups: `(a|b)/c` gives `a/c` and `b/c`. */
function alternatives(pattern: string): string[] {
  const group = /\(([^()]*)\)/.exec(pattern);
  if (!group) return pattern.split('|');
  return group[1]!.split('|').flatMap((one) => alternatives(pattern.replace(group[0], () => one)));
}

test('every path that a rule names matches a file of the repository', () => {
  const files = globSync(
    PACKAGES.map((name) => `${name}/*/**/*.ts`),
    { cwd: repository, exclude: ['*/node_modules'] },
  );
  const paths = forbidden
    .flatMap((rule) => ('to' in rule ? [rule.from, rule.to] : []))
    .filter((side) => !('couldNotResolve' in side))
    .flatMap(({ path = [], pathNot = [] }) => [path, pathNot].flat())
    // Back references and Node.js built-ins are not files.
    .filter((path) => !/\$1|child_process/.test(path))
    .flatMap(alternatives);
  expect(paths).not.toEqual([]);
  expect(paths.filter((path) => !files.some((file) => new RegExp(path).test(file)))).toEqual([]);
});
