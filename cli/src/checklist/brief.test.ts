import type { ChecklistReport, ScopeVerdict } from '@quorum-operator/common/api/checklist-report.ts';
import { expect, test } from 'vitest';
import { report, scope } from '../../test/checklist/testing.ts';
import { renderBrief } from './brief.ts';
import { buildView } from './view.ts';

const soon = new Date('2026-06-01T12:01:00Z');
const late = new Date('2026-06-01T15:00:00Z');
const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));
const failing = (change: Partial<ScopeVerdict>): ScopeVerdict => scope({ verdict: 'Fail', ...change });

function reportOf(controls: readonly ScopeVerdict[][]): ChecklistReport {
  const all = controls.map((scopes, index) => ({ id: `host.c${index}`, sentence: '', enforcedBy: '', scopes }));
  return { ...report(), controls: all };
}

test('prints one line per control, failures first, and each remedy once', () => {
  const backup = { reason: 'no backup', remedy: 'Create a QuorumBackup.', relaxed: true };
  const document = (name: string) => failing({ name, reason: 'missing', remedy: `Set ${name}.url.`, relaxed: true });
  const mixed = reportOf([
    [scope({ reason: 'hardened' }), scope({ reason: 'hardened' })],
    [failing(backup), scope()],
    [document('joining'), document('liability')],
    [failing(backup)],
    [failing(backup), failing({ name: 'alpha-validator', reason: 'a port is open', remedy: 'Delete the pod.' })],
  ]);
  expect(renderBrief(buildView(mixed, soon))).toMatchInlineSnapshot(`
    "Consortium demo: 1 control passes, 1 fails, 3 are not required in Development. Report written 60s ago.

    CONTROL  RESULT        OBJECTS  REMEDY  REASON
    host.c4  FAIL          1/2      [1]     QuorumNode demo-alpha/alpha-validator: a port is open
    host.c1  not required  1/2      [2]     no backup
    host.c2  not required  2/2      [3]     missing
    host.c3  not required  1/1      [2]     no backup
    host.c0  pass          2/2      -       hardened

    Remedies:
      [1] Delete the pod.
      [2] Create a QuorumBackup.
      [3] Set {joining, liability}.url.

    For every object and remedy: kubectl quorum checklist demo -o wide [--control ID]
    "
  `);
});

test.each([
  ['current', 55, soon],
  ['stale', 55, late],
  ['with the most controls allowed', 256, late],
])('limits the output to 90 lines when everything fails in a large network: report %s', (_, controls, now) => {
  const broken = reportOf(
    times(controls, (control) =>
      times(40, (row) =>
        failing({ name: `node-${row}`, reason: `one\ntwo ${row}`, remedy: `Do\n${control}/${row}/${row}.` }),
      ),
    ),
  );
  const lines = renderBrief(buildView(broken, now)).trimEnd().split('\n');
  expect(lines).toHaveLength(90);
  const shown = lines.filter((line) => line.startsWith('host.')).length;
  const remedies = lines.filter((line) => line.startsWith('  ['));
  expect(shown).toBe(Math.min(controls, 71));
  // Each control gets its first remedy before any gets a second.
  expect(remedies).toEqual(times(remedies.length, (index) => `  [${index + 1}] Do ${index}/0/0.`));
  expect(lines.at(-2)).toContain(`${shown * 40 - remedies.length} remedies (marked +)`);
  expect(lines.at(-2)?.includes('185 controls')).toBe(controls > shown);
  expect(lines.at(-1)).toContain('kubectl quorum checklist demo -o wide');
});

test('starts with a warning when the report is stale', () => {
  expect(renderBrief(buildView(report(), late))).toMatch(/^[^.\n]*\bstale\b.* 3h/);
});

test('reports that no control matches the selection', () => {
  expect(renderBrief(buildView(reportOf([[scope()]]), soon, { failing: true }))).toContain('No control');
});
