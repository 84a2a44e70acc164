import { createHash } from 'node:crypto';
import { version } from '../version.ts';
import { style } from './style.ts';
import { ageOf, RELAXED } from './text.ts';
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
const VERDICT_SYMBOLS = { Pass: '✓', Fail: '✗', Attested: '✎', NotApplicable: '–' } as const;
const VERDICT_LABELS = { Pass: 'Pass', Fail: 'Fail', Attested: 'Attested', NotApplicable: 'Not applicable' } as const;
const NAMES = ['Pass', 'Fail', 'Attested', 'NotApplicable'] as const;

/** Renders a self-contained page up to `</main>` and a line feed. signature.ts supplies the footer. */
export function renderHtml(view: ChecklistView): string {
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
<p class="soft">The operator wrote this report at ${time(view.generatedAt)}. It was exported at ${time(view.readAt)}.</p>
${view.stale === undefined ? '' : `<p class="alarm" role="alert">${escapeHtml(view.stale)}</p>\n`}${
  view.selection === undefined
    ? ''
    : `<p><strong>This report is partial.</strong> Selection: ${escapeHtml(view.selection)}.</p>\n`
}<ul class="tiles">
${NAMES.map((name) => `<li><b class="${name}">${view.summary[name]}</b>${VERDICT_SYMBOLS[name]} ${VERDICT_LABELS[name]}${name === 'Fail' && view.relaxed > 0 ? ` (${view.relaxed} ${RELAXED})` : ''}</li>`).join('\n')}
</ul>
</header>
<main>
${overview(view.controls)}${groups(view.controls)
  .map(([group, controls]) => `<h2>${escapeHtml(TITLES[group] ?? group)}</h2>\n${controls.map(section).join('\n')}`)
  .join('\n')}
<h2>How to read this report</h2>
<p>Each row is the verdict of one control for one object. The totals at the top count controls. A control fails if it fails for any object.</p>
<p><em>Pass</em> means that an observation of the running network shows that the control is met. The Age column gives the age of that observation when the report was written, and its age limit.</p>
<p><em>Attested</em> means that software cannot check the control, and a person has confirmed it until an expiry date. <em>Not applicable</em> means that the object has nothing that the control applies to.</p>
<p><em>Fail</em> means that the control is not met, or that its observation is missing or too old. A control marked <em>${RELAXED}</em> is required only in environment Production.</p>
</main>
`;
}

function overview(controls: readonly ControlView[]): string {
  const failing = controls.filter(({ verdict }) => verdict === 'Fail');
  if (failing.length === 0) return '';
  const sorted = failing.toSorted((a, b) => Number(a.relaxed) - Number(b.relaxed));
  const rows = sorted.map(({ id, sentence, relaxed, rows: all }) => {
    const count = all.filter(({ verdict }) => verdict === 'Fail').length;
    return `<tr><td><a class="id" href="#${escapeHtml(id)}">${escapeHtml(id)}</a></td><td>${count} of ${all.length}${relaxed ? `, ${RELAXED}` : ''}</td><td>${escapeHtml(sentence)}</td></tr>`;
  });
  return `<h2>Failing controls</h2>
<table class="overview">
<thead><tr><th scope="col">Control</th><th scope="col">Failing objects</th><th scope="col">Requirement</th></tr></thead>
<tbody>
${rows.join('\n')}
</tbody>
</table>
`;
}

function section({ id, sentence, enforcedBy, verdict, relaxed, rows }: ControlView): string {
  return `<section class="control" id="${escapeHtml(id)}">
<div>
<h3><span class="id">${escapeHtml(id)}</span> ${verdictLabel(verdict, relaxed)}</h3>
<p>${escapeHtml(sentence)}</p>
<p class="soft">Enforced by: ${escapeHtml(enforcedBy)}</p>
</div>
<table class="rows">
<thead><tr><th scope="col">Object</th><th scope="col">Verdict</th><th scope="col">Reason and evidence</th><th scope="col">Age</th></tr></thead>
<tbody>
${rows.map(tableRow).join('\n')}
</tbody>
</table>
</section>`;
}

function tableRow(row: Row): string {
  const { verdict, relaxed, reason, evidence, remedy, observedAt, maxAgeSeconds } = row;
  const limit = maxAgeSeconds === 0 ? '' : `<br><span class="soft">limit ${duration(maxAgeSeconds)}</span>`;
  const age =
    observedAt === undefined ? '–' : `<time datetime="${escapeHtml(observedAt)}">${ageOf(row)}</time>${limit}`;
  return `<tr${verdict === 'Fail' && !relaxed ? ' class="fails"' : ''}><td>${escapeHtml(subject(row))}</td><td>${verdictLabel(verdict, relaxed)}</td><td>${escapeHtml(reason)}${
    evidence === '' ? '' : `<div class="evidence">${escapeHtml(evidence)}</div>`
  }${remedy === undefined ? '' : `<div class="remedy">Remedy: ${escapeHtml(remedy)}</div>`}</td><td>${age}</td></tr>`;
}

function verdictLabel(verdict: keyof typeof VERDICT_LABELS, relaxed = false): string {
  const relaxedNote = relaxed ? ` <span class="soft">${RELAXED}</span>` : '';
  return `<span class="verdict ${verdict}">${VERDICT_SYMBOLS[verdict]} ${VERDICT_LABELS[verdict]}</span>${relaxedNote}`;
}

function time(text: string): string {
  return `<time datetime="${escapeHtml(text)}">${escapeHtml(text.replace('T', ' ').replace(/(\.\d+)?Z$/, ' UTC'))}</time>`;
}

export function escapeHtml(text: string): string {
  const entities: Record<string, string> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#39;' };
  return text.replace(/[&<>"']/g, (character) => entities[character]!);
}
