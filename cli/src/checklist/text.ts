import { oneLine, table } from '../table.ts';
import { type ChecklistView, duration, type Row, subject } from './view.ts';

const VERDICT_LABELS = { Pass: 'pass', Fail: 'FAIL', Attested: 'attested', NotApplicable: 'n/a' } as const;
export const RELAXED = 'not required in Development';

/** `-o wide`: one line per control and object, then each failure with its remedy. */
export function renderText(view: ChecklistView): string {
  const lines = [head(view), ''];
  if (view.stale !== undefined) lines.push(view.stale, '');
  const rows = view.controls.flatMap(({ id, rows: all }) => all.map((row) => ({ id, row })));
  if (rows.length === 0) return `${[...lines, 'No control matches the selection.'].join('\n')}\n`;
  lines.push(
    table([
      ['CONTROL', 'VERDICT', 'OBJECT', 'AGE', 'REASON'],
      ...rows.map(({ id, row }) => [
        id,
        row.relaxed ? RELAXED : VERDICT_LABELS[row.verdict],
        subject(row),
        ageOf(row),
        oneLine(row.reason, 100),
      ]),
    ]),
  );
  const failing = rows.filter(({ row }) => row.verdict === 'Fail');
  if (failing.length === 0) return `${lines.join('\n')}\nNo control fails.\n`;
  const parts = [
    { title: 'Failures and remedies:', of: failing.filter(({ row }) => !row.relaxed) },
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
  for (const { id, sentence, enforcedBy, verdict, relaxed, rows } of view.controls) {
    lines.push(
      `## ${id}: ${verdict}${relaxed ? `, ${RELAXED}` : ''}`,
      '',
      `${cell(sentence)}  `,
      `Enforced by: ${cell(enforcedBy)}`,
      '',
    );
    lines.push('| Object | Verdict | Reason | Evidence | Age | Remedy |', '|---|---|---|---|---|---|');
    for (const row of rows) {
      const verdict = row.relaxed ? `${row.verdict}, ${RELAXED}` : row.verdict;
      const cells = [subject(row), verdict, row.reason, row.evidence, ageOf(row), row.remedy ?? ''];
      lines.push(`| ${cells.map(cell).join(' | ')} |`);
    }
    lines.push('');
  }
  return `${lines.join('\n').trimEnd()}\n`;
}

function head({ consortium, generatedAt, summary, relaxed, selection }: ChecklistView): string {
  const { Pass, Fail, Attested, NotApplicable } = summary;
  const selectionNote = selection === undefined ? '' : ` Selection: ${selection}.`;
  return `Consortium ${consortium}, ${generatedAt}: ${Pass} pass, ${Fail} fail${relaxed > 0 ? ` (${relaxed} of them ${RELAXED})` : ''}, ${Attested} attested, ${NotApplicable} not applicable.${selectionNote}`;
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
