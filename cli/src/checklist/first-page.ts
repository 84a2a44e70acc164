import type { ChecklistNetwork } from '@quorum-operator/common/api/checklist-network.ts';
import { ports } from '@quorum-operator/common/base/names.ts';
import { count, listed, oneLine } from '../base/table.ts';
import { renderDiagram } from './diagram.ts';
import { controlLink, escapeHtml, time } from './markup.ts';
import type { ChecklistView } from './view.ts';

const FRAMEWORK = 'docs.goquorum.consensys.io/concepts/security-framework';
const NOT_RECORDED = 'Not recorded in this report';
const PORTS = `Ports: ${ports.gateway} JSON-RPC and signing, 8444 to 8447 external clients, ${ports.ops} operations and metrics, ${ports.peer} consensus and blocks, ${ports.tesseraPeer} and ${ports.tesseraQ2T} private payloads, ${ports.postgres} Postgres.`;
const MAX_FAILURES = 12;

export function renderFacts(view: ChecklistView): string {
  const { network, server, generatedAt, readAt } = view;
  const id = (label: string, value: string | undefined): string[] =>
    value === undefined ? [] : [`${label} <span class="id">${escapeHtml(value)}</span>`];
  const chain = network
    ? [escapeHtml(`ID ${network.chainId}, environment ${network.environment}`), ...id('Genesis', network.genesisHash)]
    : [];
  const facts: Record<string, string> = {
    Framework: `GoQuorum security framework, <a href="https://${FRAMEWORK}">${FRAMEWORK}</a>`,
    Chain: chain.join('<br>') || NOT_RECORDED,
    Cluster: [...id('API server', server), ...id('ID', network?.clusterId)].join(', ') || NOT_RECORDED,
    Organizations: network ? organizations(network) : NOT_RECORDED,
    Time: `Written ${time(generatedAt)}, exported ${time(readAt)}`,
    Failures: failures(view),
    Emergencies: network ? emergencies(network) : NOT_RECORDED,
  };
  return `<dl>\n${Object.entries(facts)
    .map(([term, html]) => `<dt>${term}</dt><dd>${html}</dd>\n`)
    .join('')}</dl>`;
}

function organizations({ organizations: all }: ChecklistNetwork): string {
  const remote = all.filter(({ namespaces }) => namespaces.length === 0).length;
  const elsewhere = remote === 0 ? '' : `; ${remote} elsewhere, whose workloads are not checked`;
  return `<a href="#organizations">${all.length - remote} in this cluster</a>${elsewhere}`;
}

/** Counts the whole report, so that a selection hides no failure. */
function failures({ controls, results }: ChecklistView): string {
  const unknown = results.Unknown > 0 ? ` ${count(results.Unknown, 'control')} could not be checked.` : '';
  if (results.Fail === 0) return `None observed.${unknown}`;
  const links = controls
    .filter(({ result }) => result === 'Fail')
    .slice(0, MAX_FAILURES)
    .map(({ id }) => controlLink(id));
  const more = results.Fail > links.length ? [`${results.Fail - links.length} not listed here`] : [];
  return `<strong class="Fail">${[...links, ...more].join(', ')}.</strong>${unknown}`;
}

function emergencies({ emergencies: open }: ChecklistNetwork): string {
  const [first] = open;
  if (!first) return 'None is open.';
  const where = escapeHtml(
    listed(
      open.map(({ namespace }) => namespace),
      4,
    ),
  );
  const details =
    open.length === 1 ? `, by ${escapeHtml(oneLine(first.by, 50))}: ${escapeHtml(oneLine(first.reason, 100))}` : '';
  return `<strong class="Fail"><a href="#emergencies">Open in ${where}</a></strong>${details}`;
}

export function renderAccessFigure({ organizations: all }: ChecklistNetwork): string {
  const incomplete = all.filter(({ unobserved, omitted }) => unobserved.length + omitted > 0).map(({ name }) => name);
  const warning =
    incomplete.length === 0 ? '' : `<strong>Incomplete for ${escapeHtml(listed(incomplete, 4))}.</strong> `;
  const title = '<h2>Who may connect to what</h2>';
  if (all.every(({ connections }) => connections.length === 0))
    return `${title}\n<p>${warning}No connections were recorded.</p>\n`;
  return `${title}
<figure>
<div>${renderDiagram(all)}</div>
<figcaption>${warning}Computed from all NetworkPolicies that select these pods; the firewall controls test their enforcement. “Own” means the same organization. Brackets limit an arrow to some organizations. A dashed arrow with ✗ goes beyond the spec. See <a href="#connections">Allowed connections</a>.<br>${PORTS}</figcaption>
</figure>
`;
}
