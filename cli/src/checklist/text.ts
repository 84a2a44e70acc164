import { type Result, resultOf } from '@quorum-operator/common/api/checklist-results.ts';
import { oneLine, table } from '../base/table.ts';
import { RESULT_LABELS, renderCauses, renderCounts } from './summary.ts';
import { type ChecklistView, duration, type Row, subject } from './view.ts';

const RELAXED = 'not required in Development';

/** `-o wide`: one line per control and object, then each failure with its remedy. */
export function renderText(view: ChecklistView): string {
  const lines = [head(view), ...renderCauses(view.causes), ''];
  if (view.stale !== undefined) lines.push(view.stale, '');
  const rows = view.controls.flatMap(({ id, rows: all }) => all.map((row) => ({ id, row })));
  if (rows.length === 0) return `${[...lines, 'No control matches the selection.'].join('\n')}\n`;
  lines.push(
    table([
      ['CONTROL', 'VERDICT', 'OBJECT', 'AGE', 'REASON'],
      ...rows.map(({ id, row }) => [
        id,
        row.relaxed ? RELAXED : RESULT_LABELS[resultOf(row)],
        subject(row),
        ageOf(row),
        oneLine(row.reason, 100),
      ]),
    ]),
  );
  const failing = rows.filter(({ row }) => row.verdict === 'Fail');
  if (failing.length === 0) return `${lines.join('\n')}\nNo control fails.\n`;
  const parts = [
    { title: 'Failures and remedies:', of: failing.filter(({ row }) => resultOf(row) === 'Fail') },
    { title: 'Could not be checked:', of: failing.filter(({ row }) => resultOf(row) === 'Unknown') },
    {
      title: 'Required in Production, but not in Development:',
      of: failing.filter(({ row }) => row.relaxed),
    },
  ];
  for (const { title, of } of parts.filter((part) => part.of.length > 0)) {
    lines.push(title);
    for (const { id, row } of of) {
      lines.push(`  ${id}, ${subject(row)}: ${row.reason}`);
      if (row.remedy !== undefined) lines.push(`    ${row.remedy}`);
    }
  }
  return `${lines.join('\n')}\n`;
}

export function renderMarkdown(view: ChecklistView): string {
  const lines = [`# Security checklist for Consortium ${view.consortium}`, '', head(view), ''];
  if (view.stale !== undefined) lines.push(`**${view.stale}**`, '');
  for (const cause of renderCauses(view.causes)) lines.push(cell(cause), '');
  for (const { id, sentence, enforcedBy, notObserved, result, since, rows } of view.controls) {
    lines.push(`## ${id}: ${markdownLabel(result)}`, '', `${cell(sentence)}  `, `Enforced by: ${cell(enforcedBy)}`, '');
    if (since !== undefined) lines.push(`Since: ${cell(since)}`, '');
    if (notObserved !== undefined) lines.push(`Not observed: ${cell(notObserved)}`, '');
    lines.push('| Object | Verdict | Reason | Evidence | Age | Remedy |', '|---|---|---|---|---|---|');
    for (const row of rows) {
      const cells = [
        subject(row),
        markdownLabel(resultOf(row)),
        row.reason,
        row.evidence,
        ageOf(row),
        row.remedy ?? '',
      ];
      lines.push(`| ${cells.map(cell).join(' | ')} |`);
    }
    lines.push('');
  }
  return `${lines.join('\n').trimEnd()}\n`;
}

function markdownLabel(result: Result): string {
  return result === 'NotRequired' ? 'Not required in Development' : result;
}

function head({ consortium, generatedAt, results, selection }: ChecklistView): string {
  const selectionNote = selection === undefined ? '' : ` Selection: ${selection}.`;
  return `Consortium ${consortium}, ${generatedAt}: ${renderCounts(results)}.${selectionNote}`;
}

export function ageOf({ ageSeconds }: Row): string {
  return ageSeconds === undefined ? '-' : duration(ageSeconds);
}

/** Escapes report text so that it cannot become a Markdown column, a heading or HTML. */
function cell(text: string): string {
  return text
    .replace(/\s+/g, ' ')
    .replace(/[\\`*_[\]|<>#]/g, (character) => `\\${character}`)
    .trim();
}
