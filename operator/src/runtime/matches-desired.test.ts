import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { matchesDesired } from './matches-desired.ts';

const object = (kind: string, body: Record<string, unknown>): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'n', name: 'a' },
  ...body,
});

const check = (desired: Record<string, unknown>, live: Record<string, unknown>, kind = 'Thing') =>
  matchesDesired(object(kind, desired), object(kind, live));

describe('matchesDesired', () => {
  it.each<[string, Record<string, unknown>, Record<string, unknown>, string?]>([
    ['server defaults', { spec: { a: 1 } }, { spec: { a: 1, b: 2 }, status: {} }],
    ['null and undefined', { spec: { a: null, b: undefined } }, { spec: {} }],
    ['empty maps and lists that the server drops', { spec: { a: {}, b: [], c: { d: {} } } }, {}],
    [
      'an empty map that the server filled with defaults',
      { spec: { emptyDir: {} } },
      { spec: { emptyDir: { medium: 'x' } } },
    ],
    ['zeroes that the server drops', { spec: { hostNetwork: false, minReadySeconds: 0 } }, { spec: {} }],
    ['an empty string', { env: [{ name: 'A', value: '' }] }, { env: [{ name: 'A' }] }],
    [
      'equal quantities in different notations',
      { requests: { cpu: '1000m', memory: 1 } },
      { requests: { cpu: '1', memory: '1' } },
    ],
    [
      'a single quantity in a different notation',
      { emptyDir: { sizeLimit: '1024Ki' } },
      { emptyDir: { sizeLimit: '1Mi' } },
    ],
    ['stringData', { stringData: { a: 'x' }, data: { b: 'Yg==' } }, { data: { a: 'eA==', b: 'Yg==' } }, 'Secret'],
    [
      'a container added by another manager',
      { containers: [{ name: 'a' }] },
      { containers: [{ name: 'mesh' }, { name: 'a', x: 1 }] },
    ],
    [
      'ports that differ only in protocol',
      {
        ports: [
          { port: 1, protocol: 'UDP', name: 'u' },
          { port: 1, name: 't' },
        ],
      },
      {
        ports: [
          { port: 1, protocol: 'TCP', name: 't' },
          { port: 1, protocol: 'UDP', name: 'u' },
        ],
      },
      'Service',
    ],
    [
      'a finalizer added by another manager',
      { metadata: { name: 'a', finalizers: ['x'] } },
      { metadata: { name: 'a', finalizers: ['y', 'x'] } },
    ],
    [
      'a roleRef with a defaulted apiGroup',
      { roleRef: { kind: 'Role', name: 'r' } },
      { roleRef: { kind: 'Role', name: 'r', apiGroup: 'rbac.authorization.k8s.io' } },
    ],
  ])('tolerates %s', (_, desired, live, kind) => {
    expect(check(desired, live, kind)).toBe(true);
  });

  it.each<[string, Record<string, unknown>, Record<string, unknown>, string?]>([
    ['another value', { spec: { a: 1 } }, { spec: { a: 2 } }],
    ['a missing value', { spec: { a: 1 } }, { spec: {} }],
    [
      'a missing false for a field that defaults to true',
      { spec: { automountServiceAccountToken: false } },
      { spec: {} },
    ],
    ['a port as a string instead of a number', { spec: { targetPort: 80 } }, { spec: { targetPort: '80' } }],
    ['a longer list', { args: ['a'] }, { args: ['a', 'b'] }],
    ['a shorter list', { args: ['a', 'b'] }, { args: ['a'] }],
    ['a reordered list', { args: ['a', 'b'] }, { args: ['b', 'a'] }],
    ['an item in a list that should be empty', { egress: [] }, { egress: [{}] }],
    ['an extra selector label', { selector: { app: 'a' } }, { selector: { app: 'a', x: 'y' } }],
    ['a narrowed match-all selector', { podSelector: {} }, { podSelector: { matchLabels: { a: 'b' } } }],
    ['a removed match-all selector', { from: [{ podSelector: {} }] }, { from: [{}] }],
    ['a port added to a policy', { ports: [{ port: 1 }] }, { ports: [{ port: 1 }, { port: 2 }] }, 'NetworkPolicy'],
    ['another quantity', { requests: { cpu: '1000m' } }, { requests: { cpu: '1001m' } }],
    ['a changed secret', { stringData: { a: 'x' } }, { data: { a: 'eQ==' } }, 'Secret'],
    ['a missing container', { containers: [{ name: 'a' }] }, { containers: [{ name: 'b' }] }],
    ['a missing empty storageClassName', { storageClassName: '' }, {}],
    ['a removed label', { metadata: { name: 'a', labels: { x: 'y' } } }, { metadata: { name: 'a' } }],
    [
      'another owner',
      { metadata: { name: 'a', ownerReferences: [{ uid: '1' }] } },
      { metadata: { name: 'a', ownerReferences: [{ uid: '2' }] } },
    ],
    ['a value of another type', { spec: { a: { b: 1 } } }, { spec: { a: [] } }],
  ])('detects %s', (_, desired, live, kind) => {
    expect(check(desired, live, kind)).toBe(false);
  });

  /** JSON whose field names have no meaning to Kubernetes. */
  const json = fc.letrec((tie) => ({
    value: fc.oneof({ maxDepth: 4 }, fc.string(), fc.integer(), fc.boolean(), tie('map'), tie('list')),
    map: fc.dictionary(fc.constantFrom('a', 'b', 'c', 'd'), tie('value'), { maxKeys: 4 }),
    list: fc.array(tie('value'), { maxLength: 3 }),
  }));
  const map = json.map as fc.Arbitrary<Record<string, unknown>>;

  it('accepts an identical object, also with fields added to its maps', () => {
    const grow = (value: unknown): unknown =>
      Array.isArray(value)
        ? value.map(grow)
        : typeof value === 'object' && value !== null
          ? { ...Object.fromEntries(Object.entries(value).map(([name, nested]) => [name, grow(nested)])), added: 1 }
          : value;
    fc.assert(
      fc.property(map, (spec) => {
        expect(check({ spec }, { spec: structuredClone(spec) })).toBe(true);
        expect(check({ spec }, { spec: grow(spec) })).toBe(true);
      }),
    );
  });

  it('detects a changed scalar at any depth', () => {
    const leaves = (value: unknown, path: (string | number)[] = []): (string | number)[][] =>
      typeof value === 'object' && value !== null
        ? Object.entries(value).flatMap(([name, nested]) => leaves(nested, [...path, name]))
        : [path];
    fc.assert(
      fc.property(map, fc.nat(), (spec, choice) => {
        const all = leaves(spec);
        fc.pre(all.length > 0);
        const path = all[choice % all.length]!;
        const live = structuredClone(spec) as Record<string, unknown>;
        let parent = live as Record<string | number, unknown>;
        for (const step of path.slice(0, -1)) {
          parent = parent[step] as Record<string | number, unknown>;
        }
        parent[path.at(-1)!] = 'changed by hand, in no way what it was';
        expect(check({ spec }, { spec: live })).toBe(false);
      }),
    );
  });
});

describe('parseQuantity', () => {
  it.each([
    ['1000m', '1'],
    ['1.5', '1500m'],
    ['1Ki', '1024'],
    ['0.5Ti', '512Gi'],
    ['1e3', '1k'],
    ['1E', '1000P'],
    [2, '2'],
    ['.5', '500m'],
    ['5.', '5'],
    ['-1', '-1000m'],
  ])('parses %s and %s as equal', (a, b) => {
    expect(parseQuantity(a)).toBe(parseQuantity(b));
    expect(parseQuantity(a)).toBeDefined();
  });

  it.each(['', 'm', '1 Gi', '1gi', 'x', '1.2.3', true, null, {}])('returns undefined for %j', (value) => {
    expect(parseQuantity(value)).toBeUndefined();
  });
});
