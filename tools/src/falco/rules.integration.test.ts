import { spawnSync } from 'node:child_process';
import { CONTROLS } from '@quorum-operator/operator/controllers/checklist/controls/index.ts';
import { describe, expect, test } from 'vitest';
import { expanded, readRules } from './rules.ts';

/** Fields of Falco's engine that the rules may use, in conditions and outputs. */
const FIELDS = new Set([
  'container.id',
  'container.name',
  'evt.is_open_read',
  'evt.is_open_write',
  'evt.rawres',
  'evt.type',
  'fd.l4proto',
  'fd.name',
  'fd.sip',
  'fd.sport',
  'fd.typechar',
  'k8s.ns.name',
  'k8s.pod.labels',
  'k8s.pod.name',
  'proc.cmdline',
  'proc.exepath',
  'proc.name',
  'proc.pname',
  'proc.tty',
  'proc.vpid',
  'user.uid',
]);
const PRIORITIES = ['EMERGENCY', 'ALERT', 'CRITICAL', 'ERROR', 'WARNING', 'NOTICE', 'INFORMATIONAL', 'DEBUG'];

const entries = readRules();
const rules = entries.flatMap((entry) => ('rule' in entry ? [entry] : []));

test('names are unique, and every macro and list is both defined and used', () => {
  const names = entries.flatMap((entry) =>
    'rule' in entry ? [entry.rule] : 'macro' in entry ? [entry.macro] : 'list' in entry ? [entry.list] : [],
  );
  expect(new Set(names).size).toBe(names.length);
  const conditions = entries.flatMap((entry) => ('condition' in entry ? [entry.condition] : []));
  const used = new Set(conditions.flatMap((condition) => condition.match(/\bquorum_\w+/g) ?? []));
  expect(used.size).toBeGreaterThan(0);
  expect([...used].sort()).toEqual(names.filter((name) => name.startsWith('quorum_')).sort());
});

test('node, Tessera and signer each have a process rule, and rules cover files, network and memory', () => {
  const tagged = (tag: string) => rules.filter(({ tags }) => tags.includes(tag));
  for (const part of ['node', 'tessera', 'signer']) {
    expect(
      tagged(part).filter(({ tags }) => tags.includes('process')),
      part,
    ).toHaveLength(1);
  }
  for (const kind of ['filesystem', 'network', 'memory']) expect(tagged(kind).length, kind).toBeGreaterThan(0);
});

describe.each(rules.map((rule) => [rule.rule, rule] as const))('%s', (_, rule) => {
  const condition = expanded(rule.condition, entries);

  test('uses only known fields, a valid priority and existing control IDs', () => {
    const text = `${condition} ${rule.output}`.replace(/"[^"]*"/g, '');
    const fields = text.match(/\b(?:container|evt|fd|k8s|proc|user)\.[a-z0-9_.]+/g) ?? [];
    expect(fields).not.toEqual([]);
    expect(fields.filter((field) => !FIELDS.has(field))).toEqual([]);
    expect(PRIORITIES).toContain(rule.priority);
    const ids = CONTROLS.map(({ id }) => id);
    expect(rule.tags.filter((tag) => tag.includes('.') && !ids.includes(tag))).toEqual([]);
    expect(rule.desc.length).toBeGreaterThan(40);
  });

  test('matches only ledger pods and names the pod in its output', () => {
    expect(condition).toContain('k8s.pod.labels contains "app.kubernetes.io/managed-by:quorum-operator"');
    for (const field of ['%k8s.ns.name', '%k8s.pod.name', '%container.name']) expect(rule.output).toContain(field);
  });

  /** sysdig contains libsinsp, the engine with which Falco compiles conditions. */
  test.skipIf(spawnSync('sysdig', ['--version']).status !== 0)('compiles with sysdig (apt-get install sysdig)', () => {
    const compile = (filter: string) => spawnSync('sysdig', ['-r', '/dev/null', filter], { encoding: 'utf8' }).stderr;
    expect(compile('proc.nonsense = 1')).toContain('filter error');
    expect(compile(condition)).not.toContain('filter error');
  });
});
