import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { expect, test } from 'vitest';
import type { NetworkState } from '../cluster/read.ts';
import { renderStatus } from '../status/report.ts';
import { rowsIn, tenantRows } from '../status/tenancies.ts';
import { renderTenants } from './command.ts';

const resource = (kind: string, organization: string, name: string, spec: object, status?: object) => ({
  kind,
  metadata: { name, namespace: `shared-${organization}` },
  spec: { consortiumRef: { name: 'shared' }, organization, environment: 'Development', ...spec },
  status,
});
const member = (name: string, organizations: string[], tenants?: object[]) =>
  resource('QuorumNode', 'provider', name, { role: 'Member', tenants: { organizations } }, { tenants });
const signer = (organization: string, status: 'True' | 'False', reason: string) =>
  resource(
    'HsmSigner',
    organization,
    'signer',
    { host: { organization: 'provider' } },
    {
      conditions: [{ type: 'Ready', status, reason, message: '' }],
      accounts: [{ name: 'default', address: `0x${organization}` }],
    },
  );

const consortium = {
  kind: 'Consortium',
  metadata: { name: 'shared' },
  spec: {
    environment: 'Development',
    validators: [],
    organizations: [
      ...['provider', 'bank'].map((name) => ({ name, hosted: true })),
      ...['acme', 'globex', 'idle', 'initech', 'empty'].map((name) => ({ name, hosted: true, tenant: true })),
    ],
  },
  status: { organizations: [{ name: 'initech', problem: { reason: 'AuthorityInvalid' } }] },
} as unknown as Consortium;

const state = {
  consortiums: [consortium],
  quorumNodes: [
    member('member-1', ['acme', 'idle', 'initech'], [{ organization: 'acme', calls: 100, waits: 1 }]),
    member('member-2', ['acme'], [{ organization: 'acme', calls: 20, waits: 2 }]),
    member('starting', ['acme']),
  ],
  hsmSigners: [
    ...['acme', 'initech'].map((name) => signer(name, 'True', 'Serving')),
    signer('idle', 'True', 'Hibernated'),
    signer('globex', 'False', 'HostNotServing'),
  ],
  tesseraNodes: [],
  quorumBackups: [],
  missing: [],
} as unknown as NetworkState;

test("lists each tenant's state and accounts, and sums its use of the host's nodes", () => {
  expect(renderTenants(tenantRows(consortium, state)).trimEnd().split('\n')).toEqual([
    'CONSORTIUM  TENANT   HOST      STATE             NODES  CALLS  WAITS  ACCOUNTS',
    'shared      acme     provider  Ready             3      120    3      0xacme',
    'shared      globex   provider  HostNotServing    0      -      -      0xglobex',
    'shared      idle     provider  Hibernated        1      0      0      0xidle',
    'shared      initech  provider  AuthorityInvalid  1      0      0      0xinitech',
    'shared      empty    -         Unknown           0      -      -      -',
  ]);
});

test.each([
  ['shared-provider', ['acme', 'globex', 'idle', 'initech']],
  ['shared-acme', ['acme']],
  ['shared-bank', []],
])('namespace %s selects the tenants %j', (namespace, expected) => {
  const rows = rowsIn(consortium, tenantRows(consortium, state), [namespace]);
  expect(rows.map(({ tenant }) => tenant)).toEqual(expected);
});

test('status marks tenants and their host', () => {
  const lines = renderStatus(state, new Date()).split('\n');
  const lastCell = (name: string) =>
    lines
      .find((line) => line.startsWith(`${name} `))
      ?.split(/ {2,}/)
      .at(-1);
  expect(['ORGANIZATION', 'provider', 'bank', 'acme', 'empty'].map(lastCell)).toEqual([
    'TENANCY',
    'host of 4',
    '-',
    'tenant of provider',
    'tenant',
  ]);
});
