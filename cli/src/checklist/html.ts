import { createHash } from 'node:crypto';
import { type Result, type ResultCounts, resultOf } from '@quorum-operator/common/api/checklist-results.ts';
import { version } from '../base/version.ts';
import { renderConnections, renderEmergencies, renderOrganizations } from './access.ts';
import { renderAccessFigure, renderFacts } from './first-page.ts';
import { controlLink, escapeHtml, htmlTable, time } from './markup.ts';
import { style } from './style.ts';
import { ageOf } from './text.ts';
import { type ChecklistView, type ControlView, duration, groups, type Row, subject } from './view.ts';

const TITLES: Record<string, string> = {
  consortium: 'Consortium',
  host: 'Host and workload',
  client: 'GoQuorum client',
  user: 'Users',
  logs: 'Logging',
  tessera: 'Tessera',
  hsm: 'Signing with an HSM',
};
/** Symbols that distinguish verdicts without colour, for print and for colour-blind readers. */
const SYMBOLS = { Pass: '✓', Fail: '✗', Unknown: '?', NotRequired: '○', Attested: '✎', NotApplicable: '–' } as const;
const LABELS = {
  Pass: 'Pass',
  Fail: 'Fail',
  Unknown: 'Unknown',
  Attested: 'Attested',
  NotApplicable: 'Not applicable',
  NotRequired: 'Not required in Development',
} as const;

const GUIDE = `<h2>How to read this report</h2>
<p>Each row is the verdict of one control for one object. The totals at the top count controls. A control fails if it fails for any object.</p>
<p><em>Pass</em> means that an observation of the running network shows that the control is met. The Age column gives the age of that observation when the report was written, and its age limit.</p>
<p><em>Attested</em> means that software cannot check the control, and a person has confirmed it until an expiry date. <em>Not applicable</em> means that the object has nothing that the control applies to.</p>
<p><em>Fail</em> means that an observation shows that the control is not met. <em>Unknown</em> means that its observation is missing or too old, so it does not count as met.</p>
<p><em>${LABELS.NotRequired}</em> means that the control is not met, and is required only in environment Production.</p>
<p><em>Since</em> is the time from which the operator has recorded the same result. A row shows its own time if that differs. Nothing is checked while the operator is stopped.</p>
<p><em>Not observed</em> names what a control cannot see. Where the framework says “host”, most controls check the pod, and not the Kubernetes node that runs it.</p>
`;

/** Renders a self-contained page up to `</main>` and a line feed. signature.ts supplies the footer. */
export function renderHtml(view: ChecklistView): string {
  const { network } = view;
  const title = `Security checklist for Consortium ${view.consortium}`;
  const hash = createHash('sha256').update(style).digest('base64');
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'sha256-${hash}'">
<meta name="generator" content="kubectl-quorum ${escapeHtml(version())}">
<title>${escapeHtml(title)}, ${escapeHtml(view.generatedAt)}</title>
<style>${style}</style>
</head>
<body>
<header>
<h1>${escapeHtml(title)}</h1>
${view.stale === undefined ? '' : `<p class="alarm" role="alert">${escapeHtml(view.stale)}</p>\n`}${
  view.selection === undefined
    ? ''
    : `<p><strong>This report is partial.</strong> Selection: ${escapeHtml(view.selection)}.</p>\n`
}${renderFacts(view)}
<ul class="tiles">
${tiles(view.results)}
</ul>
${network ? renderAccessFigure(network) : ''}</header>
<main>
${network ? renderEmergencies(network) : ''}${overview(view)}${GUIDE}${network ? renderOrganizations(network) : ''}${groups(
  view.controls,
)
  .map(([group, controls]) => `<h2>${escapeHtml(TITLES[group] ?? group)}</h2>\n${controls.map(section).join('\n')}`)
  .join('\n')}
${network ? renderConnections(network) : ''}</main>
`;
}

/** Unknown and NotRequired have a tile only if they occur. A zero has no colour. */
function tiles(results: ResultCounts): string {
  return (Object.keys(LABELS) as Result[])
    .filter((name) => results[name] > 0 || (name !== 'Unknown' && name !== 'NotRequired'))
    .map(
      (name) =>
        `<li><b class="${results[name] > 0 ? name : 'soft'}">${results[name]}</b>${SYMBOLS[name]} ${LABELS[name]}</li>`,
    )
    .join('\n');
}

function overview({ controls, causes }: ChecklistView): string {
  const rowsOf = (expected: Result) =>
    controls
      .filter(({ result }) => result === expected)
      .map(({ id, sentence, rows }) => [
        controlLink(id),
        `${rows.filter((row) => resultOf(row) === expected).length} of ${rows.length}`,
        escapeHtml(sentence) + (expected === 'Fail' ? firstFailure(rows) : ''),
      ]);
  const causeRows = causes.map(({ message, controls: ids }) => [
    escapeHtml(message),
    String(ids.length),
    ids.map(controlLink).join(', '),
  ]);
  return [
    overviewTable('Failing controls', ['Control', 'Failing objects', 'Requirement'], rowsOf('Fail')),
    overviewTable('Why controls are unknown', ['Cause', 'Number', 'Hidden controls'], causeRows),
    overviewTable(LABELS.NotRequired, ['Control', 'Objects', 'Requirement'], rowsOf('NotRequired')),
  ].join('');
}

function firstFailure(rows: readonly Row[]): string {
  const row = rows.find((one) => resultOf(one) === 'Fail')!;
  return `<div class="evidence">${escapeHtml(`${subject(row)}: ${row.reason}`)}</div>`;
}

/** @param rows cells as HTML */
function overviewTable(title: string, head: readonly string[], rows: readonly string[][]): string {
  if (rows.length === 0) return '';
  return `<h2>${title}</h2>\n${htmlTable('overview', head, rows)}`;
}

function section({ id, sentence, enforcedBy, notObserved, result, since, rows }: ControlView): string {
  return `<section class="control" id="${escapeHtml(id)}">
<div>
<h3><span class="id">${escapeHtml(id)}</span> ${resultLabel(result)}${sinceLabel(since)}</h3>
<p>${escapeHtml(sentence)}</p>
<p class="soft">Enforced by: ${escapeHtml(enforcedBy)}</p>
${notObserved === undefined ? '' : `<p class="soft"><strong>Not observed:</strong> ${escapeHtml(notObserved)}</p>\n`}</div>
<table class="rows">
<thead><tr><th scope="col">Object</th><th scope="col">Verdict</th><th scope="col">Reason and evidence</th><th scope="col">Age</th></tr></thead>
<tbody>
${rows.map((row) => tableRow(row, since)).join('\n')}
</tbody>
</table>
</section>`;
}

function tableRow(row: Row, controlSince: string | undefined): string {
  const result = resultOf(row);
  const { reason, evidence, remedy, observedAt, maxAgeSeconds } = row;
  const limit = maxAgeSeconds === 0 ? '' : `<br><span class="soft">limit ${duration(maxAgeSeconds)}</span>`;
  const age =
    observedAt === undefined ? '–' : `<time datetime="${escapeHtml(observedAt)}">${ageOf(row)}</time>${limit}`;
  return `<tr${result === 'Fail' ? ' class="fails"' : ''}><td>${escapeHtml(subject(row))}</td><td>${resultLabel(result)}${row.since === controlSince ? '' : sinceLabel(row.since)}</td><td>${escapeHtml(reason)}${
    evidence === '' ? '' : `<div class="evidence">${escapeHtml(evidence)}</div>`
  }${remedy === undefined ? '' : `<div class="remedy">Remedy: ${escapeHtml(remedy)}</div>`}</td><td>${age}</td></tr>`;
}

function sinceLabel(since: string | undefined): string {
  return since === undefined ? '' : ` <span class="since">since ${time(since)}</span>`;
}

function resultLabel(result: Result): string {
  return `<span class="verdict ${result}">${SYMBOLS[result]} ${LABELS[result]}</span>`;
}
