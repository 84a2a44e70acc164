import type {
  ChecklistNetwork,
  OrganizationAccess,
  ReportedConnection,
} from '@quorum-operator/common/api/checklist-network.ts';
import { expect, test } from 'vitest';
import { report, WRITTEN } from '../../test/checklist/testing.ts';
import { renderDiagram } from './diagram.ts';
import { renderHtml } from './html.ts';
import { renderMarkdown } from './text.ts';
import { buildView } from './view.ts';

const now = new Date(WRITTEN);
const firstPage = (page: string) => page.slice(page.indexOf('<header>'), page.indexOf('</header>'));
const arrows = (svg: string) => [...svg.matchAll(/<title>(.*?)<\/title>/g)].map(([, title]) => title);

function connection(change: Partial<ReportedConnection> = {}): ReportedConnection {
  return {
    component: 'node',
    direction: 'Ingress',
    role: 'listed clients',
    peers: [],
    ports: ['8443/TCP'],
    policies: [],
    undeclared: false,
    ...change,
  };
}

function organization(name: string, connections = [connection()]): OrganizationAccess {
  return { name, namespaces: [name], clients: [], issuers: [], connections, unobserved: [], omitted: 0 };
}

const network: ChecklistNetwork = {
  chainId: 83210,
  genesisHash: '0xabc',
  environment: 'Production',
  clusterId: 'uid-1',
  emergencies: [{ namespace: 'demo-delta', by: 'ann', reason: 'INC-7', until: WRITTEN }],
  organizations: [
    {
      ...organization('alpha', [connection({ peers: ['10.0.0.0/8'], policies: ['leftover'] })]),
      clients: [{ pods: 'all pods in namespace apps', resources: ['member'] }],
      issuers: [
        { issuer: 'https://sso.example', audiences: ['ledger'], keys: 'OpenID discovery', resources: ['member'] },
      ],
      unobserved: ['tessera'],
    },
    organization('bravo', [connection({ role: 'operator', ports: ['9443/TCP'] })]),
  ],
};

test('the first page identifies the network, its failures and its emergencies', () => {
  const page = renderHtml({ ...buildView({ ...report(), network }, now), server: 'api.example' });
  for (const fact of [
    'security-framework',
    '83210',
    '0xabc',
    'uid-1',
    'api.example',
    WRITTEN,
    '#tessera.keys',
    'INC-7',
    '<svg',
    'Incomplete for alpha',
  ])
    expect(firstPage(page)).toContain(fact);
  for (const fact of ['namespace apps', 'https://sso.example', 'leftover']) expect(page).toContain(fact);
});

test('a selection of passing controls does not hide that another control fails', () => {
  expect(firstPage(renderHtml(buildView(report(), now, { controls: ['host'] })))).toContain('1 not listed');
});

test('a report without the network does not claim that no emergency is open', () => {
  const page = renderHtml(buildView(report(), now));
  expect(page).toContain('<dt>Emergencies</dt><dd>Not recorded');
  expect(page).not.toMatch(/undefined|<svg/);
});

test('markup in any text of the network stays text', () => {
  const markup = '"><x>';
  const marked = JSON.parse(JSON.stringify(network), (key, value) =>
    typeof value === 'string' && !['component', 'direction'].includes(key) ? markup + value : value,
  );
  const controls = report().controls.map((control) => ({ ...control, notObserved: markup }));
  const page = renderHtml({ ...buildView({ ...report(), controls, network: marked }, now), server: markup });
  expect(page).not.toContain('<x>');
  expect(page).toMatch(/<text[^>]*>&quot;&gt;&lt;x&gt;/);
});

test('a control shows since when it has its result, and what it does not observe', () => {
  const stored = report();
  Object.assign(stored.controls[0]!, { since: '2026-02-01T00:00:00Z', notObserved: 'The kernel.' });
  const view = buildView(stored, now);
  for (const render of [renderHtml, renderMarkdown]) expect(render(view)).toMatch(/2026-02-01.*The kernel\./s);
});

test.each([1, 4, 20])('%i organizations with the same access share one arrow', (length) => {
  const all = Array.from({ length }, (_, index) => organization(`bank-${index}`));
  expect(arrows(renderDiagram(all))).toEqual(['listed clients: 8443']);
});

test('a crowded diagram keeps an undeclared connection, and counts what it leaves out', () => {
  const all = Array.from({ length: 20 }, (_, index) =>
    organization(`bank-${index}`, [
      connection({ role: 'anywhere', ports: [`${index}/TCP`], undeclared: index === 19 }),
    ]),
  );
  const drawn = arrows(renderDiagram(all));
  expect([drawn.length, drawn[0], drawn.at(-1)]).toEqual([
    8,
    'anywhere (to bank-19): 19',
    expect.stringContaining('13 more'),
  ]);
});
