import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';

const read = (file: string): string => readFileSync(join(repository, file), 'utf8');

/** Finds non-test files. Each pattern must match a file, so avoid braces, which would hide a moved directory. */
const find = (...patterns: string[]): string[] =>
  patterns.flatMap((pattern) => {
    const files = globSync(pattern, { cwd: repository }).filter((file) => !file.endsWith('.test.ts'));
    expect(files, pattern).not.toEqual([]);
    return files;
  });

/** Whether a kubectl command changes, or waits for, objects of other networks. Listing them is harmless. */
function reachesOtherNetworks(command: string): boolean {
  if (!/\s(delete|annotate|label|patch|edit|scale|set|rollout|wait)\s/.test(command)) return false;
  if (/\s(-A|--all-namespaces)\b/.test(command)) return true;
  if (/\sdelete (crds?|customresourcedefinitions?)\b|\sdelete -f \S*(install\.yaml|crds)/.test(command)) return true;
  const clusterScoped = /[\s,](consortiums?|qc|quorum|namespaces?|ns|pv|persistentvolumes?)[\s,]/.test(command);
  return /\s--all(?![-\w])/.test(command) && (clusterScoped || !/\s(-n|--namespace)[\s=]/.test(command));
}

test.each([
  ['kubectl delete quorumnodes,hsmsigners --all -A', true],
  ['kubectl wait qn --all --all-namespaces --for=condition=Ready', true],
  ['kubectl delete consortiums --all -n demo-alpha', true],
  ['kubectl annotate quorumnodes --all key=value', true],
  ['kubectl delete -f install.yaml', true],
  ['kubectl delete quorumnodes --all -n demo-alpha', false],
  ['kubectl get quorum -A', false],
])('%s reaches other networks: %s', (command, reaches) => {
  expect(reachesOtherNetworks(command)).toBe(reaches);
});

test('no command in the docs, examples, chart or messages reaches other networks', () => {
  const files = find(
    '*.md',
    '*/README.md',
    'docs/**/*.md',
    ...['md', 'yaml'].map((extension) => `examples/**/*.${extension}`),
    ...['md', 'yaml', 'txt', 'tpl'].map((extension) => `charts/**/*.${extension}`),
    ...['cli', 'operator', 'signer-sidecar'].map((name) => `${name}/src/**/*.ts`),
    'tools/src/demo/**/*.ts',
    'tools/src/monitoring/**/*.ts',
  );
  expect(files).toContain('docs/quick-start.md');
  const found = files.flatMap((file) => {
    const commands =
      read(file)
        .replaceAll('\\\n', ' ')
        .match(/kubectl}? [^`#|;\n]*/g) ?? [];
    return commands.map((command) => ({ file, command }));
  });
  expect(found.length).toBeGreaterThan(100);
  expect(found.filter(({ command }) => reachesOtherNetworks(command))).toEqual([]);
});

test('every Namespace and PVC in the examples has the no-prune annotations', () => {
  const manifests = find('examples/**/*.yaml').flatMap((file) =>
    parseAllDocuments(read(file)).map((one) => one.toJS()),
  );
  const lasting = manifests.filter((one) => ['Namespace', 'PersistentVolumeClaim'].includes(one?.kind));
  expect(lasting.length).toBeGreaterThan(4);
  expect(new Set(lasting.map(({ kind }) => kind))).toEqual(new Set(['Namespace', 'PersistentVolumeClaim']));
  for (const { metadata } of lasting) expect(metadata.annotations, metadata.name).toMatchObject(NO_PRUNE_MARKS);
});
