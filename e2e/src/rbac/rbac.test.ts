import type { AuditEntry } from '@quorum-operator/common/test/api-server/audit.ts';
import { describe, expect, test } from 'vitest';
import { covers, type Grant, grantName, grantsOf, unusedOf, usesOf } from './grants.ts';
import { unexplainedRefusals } from './refusals.ts';

const account = { namespace: 'system', name: 'operator' };
const subjects = [{ kind: 'ServiceAccount', ...account }];
const rules = (verbs: string[], resources: string[], resourceNames?: string[]) => [
  { apiGroups: [''], resources, verbs, ...(resourceNames ? { resourceNames } : {}) },
];
const manifests = [
  { kind: 'ClusterRole', metadata: { name: 'wide' }, rules: rules(['list'], ['namespaces']) },
  { kind: 'ClusterRole', metadata: { name: 'later' }, rules: rules(['get', 'patch'], ['secrets']) },
  { kind: 'ClusterRole', metadata: { name: 'not-ours' }, rules: rules(['*'], ['nodes']) },
  { kind: 'Role', metadata: { name: 'own', namespace: 'system' }, rules: rules(['get'], ['secrets'], ['ca']) },
  { kind: 'ClusterRoleBinding', metadata: { name: 'a' }, roleRef: { kind: 'ClusterRole', name: 'wide' }, subjects },
  {
    kind: 'RoleBinding',
    metadata: { name: 'b', namespace: 'system' },
    roleRef: { kind: 'Role', name: 'own' },
    subjects,
  },
];
const entry = (change: Partial<AuditEntry>): AuditEntry => ({
  time: '2026-01-01T00:00:00Z',
  verb: 'get',
  user: 'operator',
  userAgent: '',
  group: '',
  resource: 'secrets',
  code: 200,
  ...change,
});

describe('grants', () => {
  const grants = grantsOf(manifests, account, 'later');

  test('come from bound roles and from the role that is bound in organization namespaces', () => {
    expect(grants.map(grantName)).toEqual([
      'cluster: list namespaces',
      'system: get secrets ca',
      'organizations: get secrets',
      'organizations: patch secrets',
    ]);
  });

  test.each([
    ['in their namespace only for a listed name', { namespace: 'system', name: 'ca' }, ['system: get secrets ca']],
    ['for no unlisted name', { namespace: 'system', name: 'other' }, []],
    ["in an organization's namespace", { namespace: 'org', name: 'ca' }, ['organizations: get secrets']],
    ['in no other namespace', { namespace: 'kube-system', name: 'ca' }, []],
  ])('cover a request %s', (_, use, expected) => {
    const covering = grants.filter((grant: Grant) => covers(grant, entry(use), new Set(['org'])));
    expect(covering.map(grantName)).toEqual(expected);
  });

  test('counts only admitted requests, and an apply that creates as patch and create', () => {
    const uses = usesOf([entry({ verb: 'patch', code: 201 }), entry({ verb: 'patch' }), entry({ code: 403 })]);
    expect(uses.map(({ verb }) => verb)).toEqual(['patch', 'create', 'patch']);
  });

  test('counts a cluster-wide grant as unused if a narrower one covers the request', () => {
    const everywhere: Grant = { where: 'cluster', group: '', resource: 'secrets', verb: 'get' };
    const unused = (...uses: Partial<AuditEntry>[]) =>
      unusedOf([everywhere, ...grants], uses.map(entry), new Set(['org'])).map(grantName);
    const others = ['cluster: list namespaces', 'system: get secrets ca', 'organizations: patch secrets'];
    expect(unused({ namespace: 'org' })).toEqual(['cluster: get secrets', ...others]);
    expect(unused({ namespace: 'org' }, { namespace: 'kube-system' })).toEqual(others);
  });
});

describe('a denied request', () => {
  const refused = entry({ code: 403, namespace: 'org', time: '2026-01-01T00:01:00Z' });
  const bound = entry({ verb: 'patch', resource: 'rolebindings', name: 'ours', namespace: 'org' });
  const unexplained = (...others: AuditEntry[]) => unexplainedRefusals([...others, refused], 'operator', 'ours');

  test('reports a denial as unexplained while permissions are stable', () => {
    expect(unexplained()).toEqual([refused]);
    expect(unexplained(bound)).toEqual([refused]);
    expect(unexplained({ ...bound, namespace: 'other', time: refused.time })).toEqual([refused]);
    expect(unexplained({ ...bound, code: 403, user: 'anybody', time: refused.time })).toEqual([refused]);
  });

  test('excuses a denial while the RoleBinding changes or the namespace terminates', () => {
    expect(unexplained({ ...bound, time: '2026-01-01T00:00:59Z' })).toEqual([]);
    const going = entry({ verb: 'delete', resource: 'namespaces', name: 'org' });
    const gone = entry({ verb: 'update', resource: 'namespaces/finalize', name: 'org', time: '2026-01-01T00:00:20Z' });
    expect(unexplained(going)).toEqual([]);
    expect(unexplained(going, gone)).toEqual([refused]);
    expect(unexplained(going, { ...gone, time: '2026-01-01T00:00:45Z' })).toEqual([]);
  });

  test('excuses a denial in a new namespace until the first RoleBinding', () => {
    const created = entry({ verb: 'patch', resource: 'namespaces', name: 'org', code: 201 });
    expect(unexplained(created)).toEqual([]);
    expect(unexplained(created, bound)).toEqual([refused]);
    expect(unexplained(created, { ...bound, time: '2026-01-01T00:00:45Z' })).toEqual([]);
  });

  test("ignores another user's denied request", () => {
    expect(unexplainedRefusals([{ ...refused, user: 'anybody' }], 'operator', 'ours')).toEqual([]);
  });
});

test('a denied checklist probe is ignored, but a denied exec on a real pod is not', () => {
  const request = { verb: 'get', resource: 'pods/exec', namespace: 'org', code: 403 };
  const probe = entry({ ...request, name: 'checklist-probe.quorum-operator.io' });
  const other = entry({ ...request, name: 'alpha-validator-0' });
  expect(unexplainedRefusals([probe, other], 'operator', 'binding')).toEqual([other]);
});
