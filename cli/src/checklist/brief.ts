import { RESULTS, type Result, resultOf } from '@quorum-operator/common/api/checklist-results.ts';
import { age, count, listed, oneLine, table } from '../base/table.ts';
import { RESULT_LABELS, renderCauses, renderCounts } from './summary.ts';
import { type ChecklistView, type ControlView, type Row, subject } from './view.ts';

/** Output limit per Consortium. */
const MAX_LINES = 90;
/** Lines reserved for remedies if a report has more controls than fit. */
const MIN_REMEDIES = 10;
/** Fixed lines: the table header, "Remedies:", the note on omissions, the last line and two blank lines. */
const FRAME_LINES = 6;
const REASON_WIDTH = 110;
const MAX_CAUSES = 3;

interface Line {
  readonly control: ControlView;
  readonly result: Result;
  /** Rows that determine the result. */
  readonly rows: readonly Row[];
  readonly remedies: readonly string[];
}

export function renderBrief(view: ChecklistView): string {
  const head = headOf(view);
  if (view.controls.length === 0) return `${[...head, 'No control matches the selection.'].join('\n')}\n`;
  const all = view.controls.map(lineOf).toSorted((a, b) => RESULTS.indexOf(a.result) - RESULTS.indexOf(b.result));
  const room = MAX_LINES - head.length - FRAME_LINES;
  const lines = all.slice(0, room - Math.min(MIN_REMEDIES, rankRemedies(all).length));
  const ranked = rankRemedies(lines);
  const kept = new Set(ranked.slice(0, room - lines.length));
  const remedies = [...new Set(lines.flatMap((line) => line.remedies))].filter((remedy) => kept.has(remedy));
  const omitted = [
    ...(all.length > lines.length ? [count(all.length - lines.length, 'control')] : []),
    ...(ranked.length > kept.size ? [`${count(ranked.length - kept.size, 'remedy', 'remedies')} (marked +)`] : []),
  ];
  const rows = lines.map((line) => [
    line.control.id,
    RESULT_LABELS[line.result],
    `${line.rows.length}/${line.control.rows.length}`,
    references(line, remedies),
    reasonOf(line),
  ]);
  return `${[
    ...head,
    table([['CONTROL', 'RESULT', 'OBJECTS', 'REMEDY', 'REASON'], ...rows]),
    ...(remedies.length > 0 ? ['Remedies:', ...remedies.map((text, index) => `  [${index + 1}] ${text}`), ''] : []),
    ...(omitted.length > 0 ? [`Not shown: ${omitted.join(' and ')}. Select fewer controls with --control.`] : []),
    `For every object and remedy: kubectl quorum checklist ${view.consortium} -o wide [--control ID]`,
  ].join('\n')}\n`;
}

function headOf(view: ChecklistView): string[] {
  const written = `Report written ${age(new Date(view.generatedAt), new Date(view.readAt))} ago.`;
  const selection = view.selection === undefined ? '' : ` Selection: ${view.selection}.`;
  return [
    ...(view.stale === undefined ? [] : [oneLine(view.stale)]),
    `Consortium ${view.consortium}: ${renderCounts(view.results)}. ${written}${selection}`,
    ...renderCauses(view.causes, MAX_CAUSES),
    '',
  ];
}

function lineOf(control: ControlView): Line {
  const { result } = control;
  const rows = control.rows.filter((row) => resultOf(row) === result);
  return { control, result, rows, remedies: mergeRemedies(rows) };
}

/** Merges remedies that differ in one word, such as an organization's name: `subject {alpha, bravo}`. */
function mergeRemedies(rows: readonly Row[]): string[] {
  const texts = rows.flatMap(({ verdict, remedy }) => (verdict === 'Fail' && remedy ? [oneLine(remedy)] : []));
  const groups: { words: string[]; at: number; variants: string[] }[] = [];
  for (const words of [...new Set(texts)].map((text) => text.split(/([\w-]+)/))) {
    const group = groups.find((one) => {
      const at = soleDifference(one.words, words);
      return at !== -1 && (one.at === -1 || one.at === at);
    });
    if (group === undefined) {
      groups.push({ words, at: -1, variants: [] });
      continue;
    }
    group.at = soleDifference(group.words, words);
    group.variants.push(words[group.at]!);
  }
  return groups.map(({ words, at, variants }) =>
    words.map((word, index) => (index === at ? `{${listed([word, ...variants])}}` : word)).join(''),
  );
}

/** The index of the only part in which two texts differ, or -1. */
function soleDifference(one: readonly string[], other: readonly string[]): number {
  const different = one.flatMap((word, index) => (word === other[index] ? [] : [index]));
  return one.length === other.length && different.length === 1 ? different[0]! : -1;
}

/** Lists remedies by priority: failures first, and each control's first remedy before any control's second. */
function rankRemedies(lines: readonly Line[]): string[] {
  const ranked = lines
    .flatMap(({ result, remedies }) => remedies.map((text, index) => ({ text, index, rank: RESULTS.indexOf(result) })))
    .toSorted((a, b) => a.rank - b.rank || a.index - b.index);
  return [...new Set(ranked.map(({ text }) => text))];
}

function references(line: Line, remedies: readonly string[]): string {
  if (line.remedies.length === 0) return '-';
  const numbers = line.remedies.map((remedy) => remedies.indexOf(remedy) + 1).filter((number) => number > 0);
  const shown = numbers.length > 3 ? [...numbers.slice(0, 2), '…'] : numbers;
  return `${numbers.length > 0 ? `[${shown.join(',')}]` : ''}${numbers.length < line.remedies.length ? '+' : ''}`;
}

/** Returns the most frequent reason. For Fail and Unknown, it also names the first object. */
function reasonOf({ result, rows }: Line): string {
  const [same, ...others] = [...Map.groupBy(rows, ({ reason }) => reason).values()].sort((a, b) => b.length - a.length);
  if (same === undefined) return '-';
  const first = same[0]!;
  const more = same.length > 1 ? ` and ${same.length - 1} more` : '';
  const where = result === 'Fail' || result === 'Unknown' ? `${subject(first)}${more}: ` : '';
  const differs = others.length > 0 && rows[0]?.verdict === 'Fail';
  return `${where}${oneLine(first.reason, REASON_WIDTH)}${differs ? ` (and ${count(others.length, 'other reason')})` : ''}`;
}
