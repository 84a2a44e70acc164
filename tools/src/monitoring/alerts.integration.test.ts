import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { alerts } from './alerts.ts';
import type { Case } from './cases/case.ts';
import { cases } from './cases.ts';
import { generatedFiles } from './generate.ts';
import { ruleFile, runbookOf } from './rules.ts';

const promtool = spawnSync('promtool', ['--version']).status === 0;

test('generated files are up to date (node tools/src/monitoring/generate.ts)', () => {
  const files = [...generatedFiles()];
  expect(files).not.toEqual([]);
  for (const [path, content] of files) {
    expect(existsSync(join(repository, path)), path).toBe(true);
    expect(readFileSync(join(repository, path), 'utf8'), path).toBe(content);
  }
  const pages = readdirSync(join(repository, 'docs/runbooks/alerts'));
  expect(pages.sort()).toEqual(alerts.map(({ name }) => `${name}.md`).sort());
});

test('every alert has a test case, a summary that names its subject, and a runbook with valid links', () => {
  expect(Object.keys(cases).sort()).toEqual(alerts.map(({ name }) => name).sort());
  let links = 0;
  for (const { name, summary } of alerts) {
    expect(summary, name).toMatch(/\{\{ \$labels\.|%WHERE%/);
    const page = readFileSync(join(repository, runbookOf(name)), 'utf8');
    for (const [, target] of page.matchAll(/\]\(([^)]+\.md)\)/g)) {
      expect(existsSync(join(repository, 'docs/runbooks/alerts', target!)), `${name}: ${target}`).toBe(true);
      links += 1;
    }
  }
  expect(links).toBeGreaterThan(0);
});

test('every alert about a consortium has the label by which hibernation silences it', () => {
  const others = Object.entries(cases).flatMap(([name, { labels }]) => ('consortium' in labels ? [] : name));
  // The operator exports no certificate or issuer of a hibernated consortium.
  expect(others.sort()).toEqual([
    'QuorumCertificateEnds',
    'QuorumIssuerKeysNotFetched',
    'QuorumLogExportTooOld',
    'QuorumOperatorDown',
  ]);
});

const HIBERNATED = { 'quorum_consortium_hibernated{consortium="demo"}': '1x44' };

function unitTests(name: string, interval: string, { fires, firesToo, quiet, at, labels, summary }: Case): object[] {
  const alert = alerts.find((one) => one.name === name)!;
  const series = (of: Case['fires']) => Object.entries(of).map(([one, values]) => ({ series: one, values }));
  const annotations = { summary, description: alert.description, runbook_url: runbookOf(name) };
  const expected = [{ exp_labels: { severity: alert.severity, ...labels }, exp_annotations: annotations }];
  const rule = (exp_alerts: object[]) => [{ eval_time: at, alertname: name, exp_alerts }];
  return [
    ...[fires, firesToo].flatMap((one) =>
      one ? [{ interval, input_series: series(one), alert_rule_test: rule(expected) }] : [],
    ),
    { interval, input_series: series(quiet), alert_rule_test: rule([]) },
    // All rules share the clause, so one alert shows it.
    ...(name === 'QuorumChainStalled'
      ? [{ interval, input_series: series({ ...fires, ...HIBERNATED }), alert_rule_test: rule([]) }]
      : []),
  ];
}

test.skipIf(!promtool)('promtool: each alert fires with the expected summary, and stays quiet otherwise', () => {
  const folder = mkdtempSync(join(tmpdir(), 'promtool-'));
  try {
    writeFileSync(join(folder, 'alerts.yaml'), ruleFile());
    const check = spawnSync('promtool', ['check', 'rules', 'alerts.yaml'], { cwd: folder, encoding: 'utf8' });
    expect(check.status, check.stdout + check.stderr).toBe(0);
    const intervalOf = (one: Case) => one.interval ?? '15s';
    for (const interval of new Set(Object.values(cases).map(intervalOf))) {
      const tests = Object.entries(cases).flatMap(([name, one]) =>
        intervalOf(one) === interval ? unitTests(name, interval, one) : [],
      );
      writeFileSync(
        join(folder, 'tests.yaml'),
        stringify(
          { rule_files: ['alerts.yaml'], evaluation_interval: interval, tests },
          { lineWidth: 0, aliasDuplicateObjects: false },
        ),
      );
      const run = spawnSync('promtool', ['test', 'rules', 'tests.yaml'], { cwd: folder, encoding: 'utf8' });
      expect(run.status, run.stdout + run.stderr).toBe(0);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
});
