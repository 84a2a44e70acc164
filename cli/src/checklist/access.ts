/** The HTML sections on emergencies, clients, issuers and connections. */
import type {
  ChecklistNetwork,
  OrganizationAccess,
  ReportedConnection,
} from '@quorum-operator/common/api/checklist-network.ts';
import { printable } from '../base/printable.ts';
import { count } from '../base/table.ts';
import { COMPONENT_LABELS } from './diagram.ts';
import { escapeHtml, htmlTable, time } from './markup.ts';

const text = (value: string): string => escapeHtml(printable(value));
const lines = (values: readonly string[]): string => values.map(text).join('<br>');
const names = (values: readonly string[]): string => text(values.join(', '));

export function renderEmergencies({ emergencies }: ChecklistNetwork): string {
  if (emergencies.length === 0) return '';
  const rows = emergencies.map(({ namespace, by, until, reason }) => [
    text(namespace),
    text(by),
    time(printable(until)),
    text(reason),
  ]);
  return `<h2 id="emergencies">Open emergencies</h2>
<p>An emergency lifts admission rules in its namespace, such as the ban on running commands in pods.</p>
${htmlTable('access', ['Namespace', 'Declared by', 'Until', 'Reason'], rows)}`;
}

export function renderOrganizations({ organizations }: ChecklistNetwork): string {
  return `<h2 id="organizations">Clients and trusted issuers</h2>
<p>These are the declared clients and token issuers. The firewall and authorization controls fail if the running access is wider.</p>
${organizations.map((one) => `<section class="organization">\n${heading(one)}${trust(one)}</section>\n`).join('')}`;
}

function trust({ namespaces, clients, issuers, omitted }: OrganizationAccess): string {
  if (namespaces.length === 0) return '<p>Runs outside this cluster, so its access is not observed.</p>\n';
  const rows = [
    ...clients.map(({ pods, resources }) => ['Client', text(pods), names(resources)]),
    ...issuers.map(({ issuer, audiences, keys, resources }) => [
      'Issuer',
      `${text(issuer)}<div class="evidence">Audience: ${names(audiences)}. Keys: ${text(keys)}.</div>`,
      names(resources),
    ]),
  ];
  const absent = [...(clients.length === 0 ? ['No clients.'] : []), ...(issuers.length === 0 ? ['No issuers.'] : [])];
  const note = absent.length > 0 && omitted === 0 ? `<p>${absent.join(' ')}</p>\n` : '';
  return note + (rows.length > 0 ? htmlTable('access trust', ['Kind', 'Who', 'Accepted by'], rows) : '');
}

export function renderConnections({ organizations }: ChecklistNetwork): string {
  const sections = organizations
    .filter(({ namespaces }) => namespaces.length > 0)
    .map((one) => {
      const gap =
        one.unobserved.length > 0
          ? `<p><strong>Not observed: ${names(one.unobserved)}.</strong> A pod is missing, or its policies could not be read.</p>\n`
          : '';
      const table =
        one.connections.length > 0
          ? htmlTable(
              'access connections',
              ['Pods', 'Peer', 'Ports', 'NetworkPolicy'],
              one.connections.map(connectionRow),
            )
          : '<p>No connections were recorded.</p>\n';
      return `<section class="organization">\n${heading(one)}${gap}${table}</section>\n`;
    });
  return `<h2 id="connections">Allowed connections</h2>
<p>Each row is allowed for at least one of the organization's pods of that kind. The policies at the peer's end may still block it. Jobs and application pods are not covered.</p>
${sections.join('')}`;
}

function connectionRow({
  component,
  direction,
  role,
  peers,
  ports,
  policies,
  undeclared,
}: ReportedConnection): string[] {
  const mark = undeclared ? ' <strong class="Fail">✗ beyond the spec</strong>' : '';
  return [
    COMPONENT_LABELS[component],
    `${direction === 'Ingress' ? 'From' : 'To'} ${text(role)}${mark}<div class="evidence">${lines(peers)}</div>`,
    lines(ports),
    lines(policies) || 'none restricts the pods',
  ];
}

function heading({ name, namespaces, omitted }: OrganizationAccess): string {
  const note =
    omitted > 0
      ? `<p><strong>${count(omitted, 'entry is', 'entries are')} omitted from this organization's clients, issuers and connections to limit the report's size.</strong></p>\n`
      : '';
  return `<h3>${text(name)} <span class="id soft">${names(namespaces)}</span></h3>\n${note}`;
}
